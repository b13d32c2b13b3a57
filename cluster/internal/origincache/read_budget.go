package origincache

import (
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/origin"
)

// loadBudget limits the memory of loaded values that maxmemory does not count: those of the loads in flight, and those
// that the cache keeps for a moment although it has no room for them. Without it, a thousand misses of large rows could
// exhaust the memory of the machine.
//
// All origins of a node share it. If it is full, further loads wait, and fail after the timeout of their origin. A
// value that is larger than the limit is loaded alone.
type loadBudget struct{ bytes atomic.Int64 }

const (
	loadBudgetBytes = 32 << 20
	firstSize       = 64 << 10              // the assumed size of an origin's values before the first load
	budgetPause     = 10 * time.Millisecond // until a load is tried again
	overLimitTime   = cache.Millis(1000)    // the longest time for which a value stays without room
)

// full reports whether there is no room for a further value.
func (b *loadBudget) full(size int64) bool {
	n := b.bytes.Load()
	return n > 0 && n+size > loadBudgetBytes
}

// beginAgain asks an originActor to begin loads that have waited for the budget.
type beginAgain struct{}

func (beginAgain) toOrigin() {}

// awaitsBudget reports whether the next load has to wait for the budget. It refuses the loads that have waited too
// long.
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

// measure replaces the reservation with the size of the value. The next loads reserve as much, and then less and less
// if their values are smaller.
func (a *originActor) measure(m *loadedKey) {
	size := m.found.Size()
	a.engine.loadBudget.bytes.Add(size - m.size)
	m.size = size
	a.size = max(size, a.size-a.size/8)
}

// overLimit counts loaded values for which maxmemory has no room. They stay for a second at most, so that the waiting
// clients can read them. Values that expire at about the same time share one overLimit.
type overLimit struct{ until, bytes int64 }

const overLimitGroup = 100 // milliseconds between the deadlines of two groups, at least

// releaseBudget notes that the value of a load is in the cache, or dropped. until is 0 if the cache has room for it.
// Otherwise it stays in the budget until then.
func (s *Shard) releaseBudget(m *loadedKey, until cache.Millis) {
	ld := s.loader
	switch last := len(ld.overLimit) - 1; {
	case until == 0:
		s.engine.loadBudget.bytes.Add(-m.size)
	case last >= 0 && until-ld.overLimit[last].until < overLimitGroup:
		ld.overLimit[last].until = max(until, ld.overLimit[last].until)
		ld.overLimit[last].bytes += m.size
	default:
		ld.overLimit = append(ld.overLimit, overLimit{until, m.size})
	}
}

// expireOverLimit removes the values from the budget that have expired.
func (s *Shard) expireOverLimit(now cache.Millis) {
	ld := s.loader
	for len(ld.overLimit) > 0 && ld.overLimit[0].until <= now {
		s.engine.loadBudget.bytes.Add(-ld.overLimit[0].bytes)
		ld.overLimit = ld.overLimit[1:]
	}
}
