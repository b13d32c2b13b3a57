package clock

import (
	"cmp"
	"sync/atomic"
	"time"

	"duva/raft"
)

// SuspendWatch measures how long the machine may have been suspended. Leases use the monotonic clock, which stops
// during a suspend, so a node could rely on a lease that expired long ago. The wall clock keeps running, so the
// difference between the two reveals the gap. CLOCK_BOOTTIME would reveal it too, but Go can read it only with a system
// call, and only on Linux. Setting the wall clock forward looks like a suspend, and merely shortens or ends the current
// leases.
//
// A lease that is shortened by Slept is safe, because:
//
//  1. A lease runs from when its holder sent the request, not from the reply. Only suspends since that request matter,
//     however late the grant or acknowledgment arrives.
//  2. Each call reads the clocks, so it includes all earlier suspends.
//  3. A suspend is counted for at least one lease duration after it is detected. By then, every lease from an earlier
//     request has also expired on the monotonic clock.
//  4. A leader grants only what remains of its own shortened lease.
//  5. A voter that rejects candidates, and a leader that waits for a lease holder, use only the monotonic clock. A
//     suspend makes them wait longer, and no clock step makes them wait less.
//
// Two clocks cannot reveal a suspend if the wall clock is set back by the same amount, to within largeStep, before the
// next call.
type SuspendWatch struct {
	clocks Clocks
	lease  time.Duration // an upper bound on the duration of a lease
	last   atomic.Pointer[steps]
}

// Clocks returns the wall clock and the monotonic clock at the same instant.
type Clocks func() (now time.Time, elapsed time.Duration)

// steps accumulates clock steps, which are changes in the difference between the wall clock and the monotonic clock.
// Two sums are enough for any number of steps: the newer sum grows until the older one has expired, and then replaces
// it. No step is therefore counted for longer than two lease durations.
type steps struct {
	offset       time.Duration // the difference after the last step
	older, newer stepSum
}

// stepSum is a sum of steps, and the monotonic time at which it stops being counted.
type stepSum struct{ sum, until time.Duration }

func (s stepSum) at(elapsed time.Duration) time.Duration {
	if elapsed >= s.until {
		return 0
	}
	return s.sum
}

const (
	// jitter is the largest change in the difference that is not treated as a clock step. A leader and a follower can
	// each miss twice this much, which is covered by the millisecond that package raft subtracts from every lease.
	jitter = 250 * time.Microsecond

	// largeStep is the size above which a step, in either direction, ends all leases, since it may be the net effect of
	// a longer suspend and a wall clock correction.
	largeStep = 10 * time.Millisecond

	// defaultLease must not be below the default of raft.Options.ElectionMin.
	defaultLease = 200 * time.Millisecond
)

// NewSuspendWatch returns a watch for replicas with these options. A lease is shorter than ElectionMin.
func NewSuspendWatch(clocks Clocks, opt raft.Options) *SuspendWatch {
	w := &SuspendWatch{clocks: clocks, lease: cmp.Or(time.Duration(opt.ElectionMin), defaultLease)}
	offset, _ := w.read()
	w.last.Store(&steps{offset: offset})
	return w
}

// read returns the difference between the two clocks, and the monotonic time.
func (w *SuspendWatch) read() (offset, elapsed time.Duration) {
	now, elapsed := w.clocks()
	return Offset(now, elapsed), elapsed
}

// Slept returns the amount by which all current leases must be shortened. It is safe for concurrent use.
func (w *SuspendWatch) Slept() time.Duration {
	last := w.last.Load()
	var offset, elapsed time.Duration
	for range 2 { // retry once, because preemption between the two clock reads looks like a step
		offset, elapsed = w.read()
		if (offset - last.offset).Abs() <= jitter {
			return last.at(elapsed)
		}
	}
	next := last.with(offset, elapsed, w.lease)
	w.last.CompareAndSwap(last, &next) // if we lose the race, the next call picks up what the winner missed
	return next.at(elapsed)
}

func (s steps) at(elapsed time.Duration) time.Duration {
	return s.older.at(elapsed) + s.newer.at(elapsed)
}

// with returns s plus the step to a new offset. The elapsed argument is the monotonic time at which it was detected.
func (s steps) with(offset, elapsed, lease time.Duration) steps {
	step := offset - s.offset
	s.offset = offset
	switch {
	case step.Abs() > largeStep:
		s.older, s.newer = stepSum{sum: lease, until: elapsed + lease}, stepSum{}
	case step > 0:
		if elapsed >= s.older.until {
			s.older, s.newer = s.newer, stepSum{}
		}
		s.newer = stepSum{sum: s.newer.sum + step, until: elapsed + lease}
	}
	return s
}
