package origincache

import (
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/origin"
)

// loadBudget limits the memory of loaded values that maxmemory does not cover: values of loads in flight, and values
// that the cache keeps briefly even though it has no room for them. Without it, a thousand misses on large rows could
// exhaust the machine's memory.
//
// All of a node's origins share the budget. When it is used up, new loads wait, and fail after their origin's timeout.
// Values that are expected to exceed the whole budget are loaded one at a time.
type loadBudget struct{ bytes atomic.Int64 }

const (
	loadBudgetBytes = 32 << 20
	firstSize       = 64 << 10              // the assumed size of an origin's values before the first load
	budgetPause     = 10 * time.Millisecond // delay before a waiting load is retried
	overLimitTime   = cache.Millis(1000)    // how long a value may stay cached beyond maxmemory
)

// full reports whether there is no room for another value of the given size. An unused budget has room for any value.
func (b *loadBudget) full(size int64) bool {
	n := b.bytes.Load()
	return n > 0 && n+size > loadBudgetBytes
}

// beginAgain tells an originActor to retry the loads that are waiting for the budget.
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
	if len(a.waiting) > 0 && !a.beginScheduled {
		a.beginScheduled = true
		actor.After(a.engine.sys, budgetPause, a.ref, originMessage(beginAgain{}))
	}
	return true
}

// next dequeues the oldest waiting load.
func (a *originActor) next() *loadedKey {
	m := a.waiting[0]
	a.waiting[0] = nil
	a.waiting = a.waiting[1:]
	return m
}

// reserve reserves an estimated amount of memory for a load that is starting.
func (a *originActor) reserve(m *loadedKey) {
	m.size = a.size
	a.engine.loadBudget.bytes.Add(m.size)
}

// measure replaces a load's reservation with the value's actual size, and updates the estimate. The estimate rises
// immediately after a large value, and decays gradually after smaller ones.
func (a *originActor) measure(m *loadedKey) {
	size := m.found.Size()
	a.engine.loadBudget.bytes.Add(size - m.size)
	m.size = size
	a.size = max(size, a.size-a.size/8)
}

// overLimit accounts for a group of loaded values that do not fit in maxmemory. Each stays cached for at most a second,
// so that the waiting clients can read it. The group's bytes are released when its last value expires.
type overLimit struct{ until, bytes int64 }

// overLimitGroup is in milliseconds. A value joins the newest group unless it expires at least this much later.
const overLimitGroup = 100

// releaseBudget releases a load's share of the budget once its value has been cached or dropped. If the value is kept
// only briefly (see Shard.keep), until is its expiration time, and the share is released no earlier than that.
// Otherwise until is 0.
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

// expireOverLimit releases the budget held by over-limit values that have expired.
func (s *Shard) expireOverLimit(now cache.Millis) {
	ld := s.loader
	for len(ld.overLimit) > 0 && ld.overLimit[0].until <= now {
		s.engine.loadBudget.bytes.Add(-ld.overLimit[0].bytes)
		ld.overLimit = ld.overLimit[1:]
	}
}
