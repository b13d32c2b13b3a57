package script

import (
	"sync/atomic"

	"duva/cache"
	"duva/resp"
)

// Rate limiters use TIME as a request ID, so it must increase from one script to the next. A logged script gets its
// time from the log entry, in cache.Call.Tick. Other scripts read the clock when they first call TIME, and store the
// result in Tick.

// timeNow implements TIME. The time is frozen for the duration of a script.
func timeNow(e *Engine, _ [][]byte, out *resp.Reply) {
	if e.micros == 0 {
		e.micros = e.chooseTime()
	}
	out.Array(2)
	out.BulkInt(e.micros / 1e6)
	out.BulkInt(e.micros % 1e6)
}

// chooseTime returns the TIME of the script in microseconds.
func (e *Engine) chooseTime() int64 {
	c, shown := e.call, &e.store.shown
	began := c.Now * 1000
	if c.Below(distinctLevel) || c.Level != 0 && c.Tick == 0 { // a logged call never reads the clock
		return began
	}
	keys := c.Keys
	if c.Cmd.Scope == cache.ScopeAll {
		keys = nil
	}
	if c.Level != 0 || c.Tick != 0 && !c.Clocked {
		shown.note(keys, c.Tick)
		return c.Tick
	}
	now := began
	if e.store.Micros != nil {
		now = max(now, e.store.Micros())
	}
	// If the call's millisecond has already passed, the next call in the batch needs a new timestamp. Late scripts on
	// all shards get the same last microsecond of that millisecond, so compare this one with all shards.
	if now > began+999 {
		c.Slow, keys = true, nil
	}
	// Stay within the millisecond that is used to expire the script's keys, unless another script saw a later time.
	micros := max(min(now, began+999), shown.latest(keys, now+maxAhead)+1)
	shown.note(keys, micros)
	c.Tick, c.Clocked = micros, true
	return micros
}

// maxAhead is how far, in microseconds, TIME may run ahead of a clock that was set back. After a larger step, TIME goes
// back too.
const maxAhead = 2_000_000

// shownTimes holds the last TIME returned to a script, per group of shards. Each script gets at least one microsecond
// more than the previous one, so with a single counter, many CPUs together could push TIME ahead of the clock. A script
// without keys is treated as using all shards.
type shownTimes struct {
	all    timeCell
	shards [timeGroups]timeCell
}

const timeGroups = 32

// timeCell is a time in microseconds, on a cache line of its own.
type timeCell struct {
	atomic.Int64
	_ [56]byte
}

// latest returns the latest TIME returned to a script on the shards of keys, ignoring times after limit.
func (s *shownTimes) latest(keys []cache.Key, limit int64) (micros int64) {
	see := func(cell *timeCell) {
		if t := cell.Load(); t <= limit {
			micros = max(micros, t)
		}
	}
	see(&s.all)
	for i := range keys {
		see(&s.shards[keys[i].Shard%timeGroups])
	}
	for i := 0; len(keys) == 0 && i < timeGroups; i++ {
		see(&s.shards[i])
	}
	return micros
}

// note records the time of a script.
func (s *shownTimes) note(keys []cache.Key, micros int64) {
	if len(keys) == 0 {
		s.all.raise(micros)
	}
	for i := range keys {
		s.shards[keys[i].Shard%timeGroups].raise(micros)
	}
}

// raise stores micros if it is later than the current value, or if the clock was set back by more than maxAhead.
func (c *timeCell) raise(micros int64) {
	for {
		old := c.Load()
		if old >= micros && old <= micros+maxAhead || c.CompareAndSwap(old, micros) {
			return
		}
	}
}
