package origins

import (
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/origin"
)

// loadBudget is the memory of loaded values that maxmemory does not limit: those of the loads under way, and those that the cache
// keeps for a moment although it has no room for them. All origins of a node share it. If it is full, further loads wait, and
// fail after the timeout of their line. A value that is larger than the limit is loaded alone.
type loadBudget struct{ bytes atomic.Int64 }

const (
	loadBudgetBytes = 32 << 20              // bytes
	firstSize       = 64 << 10              // the size that an origin's values are assumed to have before the first load
	budgetPause     = 10 * time.Millisecond // until a load is tried again
	overLimitTime   = cache.Millis(1000)    // the longest time for which a value stays without room
)

// full reports whether there is no room for a further value.
func (t *loadBudget) full(size int64) bool {
	n := t.bytes.Load()
	return n > 0 && n+size > loadBudgetBytes
}

// beginAgain asks an originActor to begin loads that have waited for the transit.
type beginAgain struct{}

func (beginAgain) toOrigin() {}

// awaitsBudget reports whether the next load has to wait for the transit. It refuses the loads that have waited too long.
func (a *originActor) awaitsBudget(now time.Duration) bool {
	if _, down := a.breaker.Down(); down || !a.engine.loadBudget.full(a.size) {
		return false // loads of an origin that is down fail at once
	}
	for len(a.waiting) > 0 && now-a.waiting[0].asked >= a.cfg.Timeout {
		m := a.next()
		m.err = origin.ErrBusy
		a.failed.Add(1)
		a.answer(m)
	}
	if len(a.waiting) > 0 && !a.again {
		a.again = true
		actor.After(a.engine.sys, budgetPause, a.ref, originMessage(beginAgain{}))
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

// reserve reserves memory for the value of a load that begins. Its size is not known yet.
func (a *originActor) reserve(m *loadedKey) {
	m.size = a.size
	a.engine.loadBudget.bytes.Add(m.size)
}

// measure replaces the reservation with the size of the value. The next loads reserve as much, and then less and less if their
// values are smaller.
func (a *originActor) measure(m *loadedKey) {
	size := m.found.Size()
	a.engine.loadBudget.bytes.Add(size - m.size)
	m.size = size
	a.size = max(size, a.size-a.size/8)
}

// overLimit is a group of values that the cache keeps without room until about the same time.
type overLimit struct{ until, bytes int64 }

const overLimitGroup = 100 // milliseconds

// releaseBudget notes that the value of a load is in the cache, or dropped. until is 0 if the cache has room for it. Otherwise it stays in
// the transit until then.
func (a *Shard) releaseBudget(m *loadedKey, until cache.Millis) {
	l := a.loader
	switch last := len(l.overLimit) - 1; {
	case until == 0:
		a.engine.loadBudget.bytes.Add(-m.size)
	case last >= 0 && until-l.overLimit[last].until < overLimitGroup:
		l.overLimit[last].until = max(until, l.overLimit[last].until)
		l.overLimit[last].bytes += m.size
	default:
		l.overLimit = append(l.overLimit, overLimit{until, m.size})
	}
}

// expireOverLimit removes the values from the transit that have expired.
func (a *Shard) expireOverLimit(now cache.Millis) {
	l := a.loader
	for len(l.overLimit) > 0 && l.overLimit[0].until <= now {
		a.engine.loadBudget.bytes.Add(-l.overLimit[0].bytes)
		l.overLimit = l.overLimit[1:]
	}
}
