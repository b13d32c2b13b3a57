package origins

import (
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/origin"
)

// transit is the memory of loaded values that maxmemory does not limit: those of the loads under way, and those that the cache
// keeps for a moment although it has no room for them. All origins of a node share it. If it is full, further loads wait, and
// fail after the timeout of their line. A value that is larger than the limit is loaded alone.
type transit struct{ bytes atomic.Int64 }

const (
	mostTransit  = 32 << 20              // bytes
	firstSize    = 64 << 10              // the size that an origin's values are assumed to have before the first load
	transitPause = 10 * time.Millisecond // until a load is tried again
	guestTime    = cache.Millis(1000)    // the longest time for which a value stays without room
)

// full reports whether there is no room for a further value.
func (t *transit) full(size int64) bool {
	n := t.bytes.Load()
	return n > 0 && n+size > mostTransit
}

// beginAgain asks an originActor to begin loads that have waited for the transit.
type beginAgain struct{}

func (beginAgain) toOrigin() {}

// crowded reports whether the next load has to wait for the transit. It refuses the loads that have waited too long.
func (a *originActor) crowded(now time.Duration) bool {
	if _, down := a.breaker.Down(); down || !a.node.transit.full(a.size) {
		return false // loads of an origin that is down fail at once
	}
	for len(a.waiting) > 0 && now-a.waiting[0].asked >= a.line.Timeout {
		m := a.next()
		m.err = origin.ErrBusy
		a.failed.Add(1)
		a.answer(m)
	}
	if len(a.waiting) > 0 && !a.again {
		a.again = true
		actor.After(a.node.sys, transitPause, a.ref, originMessage(beginAgain{}))
	}
	return true
}

// next removes the load that has waited longest.
func (a *originActor) next() *loadedKey {
	m := a.waiting[0]
	a.waiting[0] = nil
	a.waiting = a.waiting[1:]
	return m
}

// enter reserves memory for the value of a load that begins. Its size is not known yet.
func (a *originActor) enter(m *loadedKey) {
	m.size = a.size
	a.node.transit.bytes.Add(m.size)
}

// measure replaces the reservation with the size of the value. The next loads reserve as much, and then less and less if their
// values are smaller.
func (a *originActor) measure(m *loadedKey) {
	size := m.found.Size()
	a.node.transit.bytes.Add(size - m.size)
	m.size = size
	a.size = max(size, a.size-a.size/8)
}

// guest is a group of values that the cache keeps without room until about the same time.
type guest struct{ until, bytes int64 }

const guestGroup = 100 // milliseconds

// leave notes that the value of a load is in the cache, or dropped. until is 0 if the cache has room for it. Otherwise it stays in
// the transit until then.
func (a *Shard) leave(m *loadedKey, until cache.Millis) {
	l := a.fetches
	switch last := len(l.guests) - 1; {
	case until == 0:
		a.node.transit.bytes.Add(-m.size)
	case last >= 0 && until-l.guests[last].until < guestGroup:
		l.guests[last].until = max(until, l.guests[last].until)
		l.guests[last].bytes += m.size
	default:
		l.guests = append(l.guests, guest{until, m.size})
	}
}

// dismiss removes the values from the transit that have expired.
func (a *Shard) dismiss(now cache.Millis) {
	l := a.fetches
	for len(l.guests) > 0 && l.guests[0].until <= now {
		a.node.transit.bytes.Add(-l.guests[0].bytes)
		l.guests = l.guests[1:]
	}
}
