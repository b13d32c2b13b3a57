package script

import (
	"math"

	"duva/cache"
)

// Commands that share a round or a log entry get their time together, so a TTL behind a long script would begin too
// early. This file counts the work of a run, by which all replicas end an entry at the same place. It also predicts
// the next run. That only saves time, so nodes may disagree.

const (
	slowSteps = 1_000   // some 40 us, beside which a look at the clock is cheap
	longSteps = 250_000 // some 10 ms
	probation = 100     // short runs after which a long one is forgotten
)

// MayRunLong reports whether one of the last runs of the script was long. Before the first run, it reports whether the
// script may have a loop.
func (s *Script) MayRunLong() bool {
	return s.suspected.Load() > 0 || s.facts.loops && !s.hasRun.Load()
}

// Straight reports whether the script is no more than a few of its Commands: it has no loop, and its runs were short.
func (s *Script) Straight() bool {
	return s.Confined && !s.facts.loops && s.hasRun.Load() && s.Foresee() == 0
}

// Foresee estimates the Work of the next run. It is 0 for a script that takes less than slowSteps.
func (s *Script) Foresee() cache.Work {
	if s.MayRunLong() {
		return cache.LongWork
	}
	return int(s.lastSteps.Load()) * workPerStep
}

// These numbers decide cache.Call.Work, so a change needs a new level.
const (
	workPerStep  = cache.LongWork / longSteps
	removalSteps = 12 // for an element that a command removes, which the budget leaves out
)

// ran notes the steps that a call of the script has taken. Usually it writes no memory that processors share.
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
