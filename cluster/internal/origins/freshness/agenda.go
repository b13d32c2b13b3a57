package freshness

import "container/list"

// Agenda is a set of keys, each of which is due at some time. All wait equally long, so they leave in the order in
// which they were added. Times are in Unix milliseconds. An Agenda needs a Limit, and must not be copied after use.
type Agenda struct {
	Limit int // bytes of memory

	order  list.List // of Appointment
	places map[string]*list.Element
	bytes  int
}

// Appointment is a key in an Agenda.
type Appointment struct {
	Key      string
	Due      int64
	Deadline int64 // of the cached value, for callers that have to recognize it
	Failures int   // of the work for which the key is due
}

// appointmentBytes is the memory of an Appointment in an Agenda, without its key.
const appointmentBytes = 128

// Add adds a key, or replaces its appointment. It returns false if there is no room for a new key.
func (a *Agenda) Add(next Appointment) bool {
	a.Remove(next.Key)
	if a.bytes >= a.Limit {
		return false
	}
	if a.places == nil {
		a.places = map[string]*list.Element{}
	}
	a.places[next.Key] = a.order.PushBack(next)
	a.bytes += appointmentBytes + len(next.Key)
	return true
}

// Len returns the number of appointments.
func (a *Agenda) Len() int { return a.order.Len() }

// Has reports whether a key has an appointment.
func (a *Agenda) Has(key []byte) bool { return a.places[string(key)] != nil }

// Remove cancels the appointment of a key, if it has one.
func (a *Agenda) Remove(key string) {
	place := a.places[key]
	if place == nil {
		return
	}
	a.order.Remove(place)
	delete(a.places, key)
	a.bytes -= appointmentBytes + len(key)
	if a.bytes == 0 {
		a.places = nil // a map never shrinks
	}
}

// Next removes and returns the first appointment. It returns false if none is due.
func (a *Agenda) Next(now int64) (first Appointment, due bool) {
	if a.order.Len() == 0 {
		return first, false
	}
	first = a.order.Front().Value.(Appointment)
	if first.Due > now {
		return Appointment{}, false
	}
	a.Remove(first.Key)
	return first, true
}
