package freshness

import "container/list"

// DueQueue is a set of keys, each of which is due at some time. All wait equally long, so they leave in the order in
// which they were added. Times are in Unix milliseconds. An Agenda needs a Limit, and must not be copied after use.
type DueQueue struct {
	Limit int // bytes of memory

	order  list.List // of Appointment
	places map[string]*list.Element
	bytes  int
}

// DueKey is a key in an Agenda.
type DueKey struct {
	Key      string
	Due      int64
	Deadline int64 // of the cached value, for callers that have to recognize it
	Failures int   // of the work for which the key is due
}

// dueKeyBytes is the memory of an Appointment in an Agenda, without its key.
const dueKeyBytes = 128

// Add adds a key, or replaces its appointment. It returns false if there is no room for a new key.
func (a *DueQueue) Add(next DueKey) bool {
	a.Remove(next.Key)
	if a.bytes >= a.Limit {
		return false
	}
	if a.places == nil {
		a.places = map[string]*list.Element{}
	}
	a.places[next.Key] = a.order.PushBack(next)
	a.bytes += dueKeyBytes + len(next.Key)
	return true
}

// Len returns the number of appointments.
func (a *DueQueue) Len() int { return a.order.Len() }

// Has reports whether a key has an appointment.
func (a *DueQueue) Has(key []byte) bool { return a.places[string(key)] != nil }

// Remove cancels the appointment of a key, if it has one.
func (a *DueQueue) Remove(key string) {
	place := a.places[key]
	if place == nil {
		return
	}
	a.order.Remove(place)
	delete(a.places, key)
	a.bytes -= dueKeyBytes + len(key)
	if a.bytes == 0 {
		a.places = nil // a map never shrinks
	}
}

// Next removes and returns the first appointment. It returns false if none is due.
func (a *DueQueue) Next(now int64) (first DueKey, due bool) {
	if a.order.Len() == 0 {
		return first, false
	}
	first = a.order.Front().Value.(DueKey)
	if first.Due > now {
		return DueKey{}, false
	}
	a.Remove(first.Key)
	return first, true
}
