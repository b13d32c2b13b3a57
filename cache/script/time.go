package script

import (
	"sync/atomic"

	"duva/cache"
	"duva/resp"
)

// Rate limiters name requests by TIME, so it has to rise from script to script. A script that runs with a log entry
// gets its time from there, as cache.Call.Tick. The others read the clock when they first ask, and set that field.

// timeNow returns the time of the script, which stands still while it runs.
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
	if c.Below(distinctLevel) || c.Level != 0 && c.Tick == 0 { // a call from a log never reads a clock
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
	if now > began+999 { // the batch needs a new time, and the scripts of all shards compete for its last microsecond
		c.Slow, keys = true, nil
	}
	// The time stays in the millisecond by which the script's keys expire, unless another script has seen a later one.
	micros := max(min(now, began+999), shown.latest(keys, now+mostAhead)+1)
	shown.note(keys, micros)
	c.Tick, c.Clocked = micros, true
	return micros
}

// mostAhead is the largest step back of the clock, in microseconds, that TIME does not follow.
const mostAhead = 2_000_000

// shownTimes has the last TIME of the scripts for each group of shards. With a single counter, many processors
// together could count faster than the clock. A script without keys counts as one that uses all shards.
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

// latest returns the last time that a script with one of the keys has seen. It ignores times beyond a limit.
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

// raise stores a time if it is later, or if the clock has been set back.
func (c *timeCell) raise(micros int64) {
	for {
		old := c.Load()
		if old >= micros && old <= micros+mostAhead || c.CompareAndSwap(old, micros) {
			return
		}
	}
}
