package freshness

import "container/list"

// DueQueue schedules work for keys that no client asks for, such as a reload after an outage. A timer for each key
// would cost too much, and a scan of the cache would take too long. So each sweep takes the keys that are due from this
// queue.
//
// All keys of a queue wait equally long, so they leave in the order in which they were added, and no heap is necessary.
// A key is in the queue once at most. Times are in Unix milliseconds. A DueQueue needs a Limit, and must not be copied
// after use.
type DueQueue struct {
	Limit int // bytes of memory

	order  list.List // of DueKey
	places map[string]*list.Element
	bytes  int
}

// DueKey is a key in a DueQueue.
type DueKey struct {
	Key      string
	Due      int64
	Deadline int64 // of the cached value, for callers that have to recognize it
	Failures int   // of the work for which the key is due
}

// dueKeyBytes is the memory of a DueKey in a DueQueue, without its key.
const dueKeyBytes = 128

// Add adds a key, or replaces its entry. It returns false if there is no room for a new key.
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
		q.places = nil // a map never shrinks
	}
}

// Next removes and returns the first key. It returns false if none is due.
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
