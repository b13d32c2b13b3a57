package script

import (
	"math"

	"duva/cache"
)

// Commands in the same batch or log entry share one timestamp, so a TTL set after a long script would start too early.
// This file counts the work of each run, so that all replicas can end an entry at the same command, and the remaining
// commands get a new timestamp. It also predicts the next run's work. Predictions are only an optimization, so nodes
// may disagree on them.

const (
	slowSteps = 1_000   // about 40 us; after such a run, it is worth reading the clock again
	longSteps = 250_000 // about 10 ms
	probation = 100     // number of short runs after which a long one is forgotten
)

// MayRunLong reports whether one of the script's recent runs was long. Before the first run, it reports whether the
// script may have a loop.
func (s *Script) MayRunLong() bool {
	return s.suspected.Load() > 0 || s.facts.loops && !s.hasRun.Load()
}

// Straight reports whether the script is equivalent to a short sequence of its Commands: it is Confined, it has no
// loop, and its recent runs have been short.
func (s *Script) Straight() bool {
	return s.Confined && !s.facts.loops && s.hasRun.Load() && s.Foresee() == 0
}

// Foresee estimates the Work of the next run. Unless MayRunLong is true, it returns 0 if the last run took fewer than
// slowSteps steps.
func (s *Script) Foresee() cache.Work {
	if s.MayRunLong() {
		return cache.LongWork
	}
	return int(s.lastSteps.Load()) * workPerStep
}

// These constants determine cache.Call.Work, so changing them requires a new level.
const (
	workPerStep  = cache.LongWork / longSteps
	removalSteps = 12 // per element removed by a cache.RemovesRange command; not charged to the budget
)

// ran records how many steps a call took. In the common case, it avoids writing to memory shared between CPUs.
func (s *Script) ran(c *cache.Call, steps int64) {
	c.Work = int32(min(steps*int64(workPerStep), math.MaxInt32))
	if steps >= slowSteps {
		c.Slow = true
		s.lastSteps.Store(int32(min(steps, longSteps)))
	} else if s.lastSteps.Load() > 0 {
		s.lastSteps.Store(0)
	}
	if steps >= longSteps {
		s.suspected.Store(probation)
	} else if s.suspected.Load() > 0 {
		s.suspected.Add(-1)
	}
	if !s.hasRun.Load() {
		s.hasRun.Store(true)
	}
}
