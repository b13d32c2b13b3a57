package origin

import "container/list"

// DueQueue schedules background work for keys, such as a reload after an outage. A timer per key would cost too much,
// and scanning the cache would take too long, so each expiration cycle takes the due keys from this queue instead.
//
// It is a FIFO rather than a heap, so a key that is due still waits for the keys ahead of it. It holds each key at most
// once. Times are in Unix milliseconds. Limit must be set, and a DueQueue must not be copied after first use.
type DueQueue struct {
	Limit int // the queue is full once it uses this many bytes

	order  list.List // of DueKey
	places map[string]*list.Element
	bytes  int
}

// DueKey is a key in a DueQueue.
type DueKey struct {
	Key      string
	Due      int64
	Deadline int64 // the cached value's expiration time, for callers that need to recognize the value
	Failures int   // how often the work has failed
}

// dueKeyBytes is the memory overhead of a queued DueKey, excluding its key.
const dueKeyBytes = 128

// Add adds a key, replacing any entry that it already has. If the queue is full, it returns false and the key is not
// queued.
func (q *DueQueue) Add(next DueKey) bool {
	q.Remove(next.Key)
	if q.bytes >= q.Limit {
		return false
	}
	if q.places == nil {
		q.places = map[string]*list.Element{}
	}
	q.places[next.Key] = q.order.PushBack(next)
	q.bytes += dueKeyBytes + len(next.Key)
	return true
}

// Len returns the number of keys.
func (q *DueQueue) Len() int { return q.order.Len() }

// Has reports whether a key is in the queue.
func (q *DueQueue) Has(key []byte) bool { return q.places[string(key)] != nil }

// Remove removes a key, if it is in the queue.
func (q *DueQueue) Remove(key string) {
	place := q.places[key]
	if place == nil {
		return
	}
	q.order.Remove(place)
	delete(q.places, key)
	q.bytes -= dueKeyBytes + len(key)
	if q.bytes == 0 {
		q.places = nil // release it, because Go maps never shrink
	}
}

// Next removes and returns the first key. It returns false if the queue is empty, or that key is not due yet.
func (q *DueQueue) Next(now int64) (first DueKey, due bool) {
	if q.order.Len() == 0 {
		return first, false
	}
	first = q.order.Front().Value.(DueKey)
	if first.Due > now {
		return DueKey{}, false
	}
	q.Remove(first.Key)
	return first, true
}
