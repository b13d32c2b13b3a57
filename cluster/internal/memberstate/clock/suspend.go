package clock

import (
	"cmp"
	"sync/atomic"
	"time"

	"duva/raft"
)

// SuspendWatch measures for how long the computer may have been suspended. Leases are measured on the monotonic clock,
// which stops then, so a node would believe in a lease that has ended long ago. The wall clock continues, and the
// difference of the two shows the gap. CLOCK_BOOTTIME would show it too, but Go reads it only by a system call, and
// only on Linux. A wall clock that is set forward looks the same, and only shortens the leases by its step.
//
// A lease that is shortened by Slept is safe:
//
//  1. A lease counts from the moment at which its holder sent a request, and not from the answer. So only the suspends
//     since that request matter, however late the grant or the acknowledgement arrives.
//  2. Each call reads the clocks, so it includes all suspends before it.
//  3. A suspend counts for at least the length of a lease after it was noticed. By then, each lease from an earlier
//     request has ended on the monotonic clock too.
//  4. A leader grants only what remains of its own shortened lease.
//  5. A voter that refuses candidates, and a leader that waits for a holder, use the monotonic clock alone. A suspend
//     makes them wait longer, and no step makes them wait less.
//
// Two clocks cannot show a suspend if the wall clock is set back by the same time, to within largeStep, before the next
// call.
type SuspendWatch struct {
	clocks Clocks
	lease  time.Duration // no lease is longer
	last   atomic.Pointer[steps]
}

// Clocks returns the wall clock and the monotonic clock at the same instant.
type Clocks func() (now time.Time, elapsed time.Duration)

// steps has the changes of the difference between the wall clock and the monotonic clock. Two sums hold any number of
// them: newer grows until older has ended, and then replaces it. So no step counts for longer than two leases.
type steps struct {
	offset       time.Duration // the difference after the last step
	older, newer stepSum
}

// stepSum is a sum of steps, which counts until a time of the monotonic clock.
type stepSum struct{ sum, until time.Duration }

func (s stepSum) at(elapsed time.Duration) time.Duration {
	if elapsed >= s.until {
		return 0
	}
	return s.sum
}

const (
	// jitter is the largest change of the difference that is no step yet. A leader and a follower can each overlook
	// twice as much, which the millisecond covers that package raft takes off each lease.
	jitter = 250 * time.Microsecond

	// A step beyond largeStep, in either direction, ends all leases. It may be the sum of a longer suspend and a
	// correction of the wall clock.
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

// read returns the difference between the two clocks, and the monotonic one.
func (w *SuspendWatch) read() (offset, elapsed time.Duration) {
	now, elapsed := w.clocks()
	return Offset(now, elapsed), elapsed
}

// Slept returns the time by which all present leases must be shortened. Any goroutine may call it.
func (w *SuspendWatch) Slept() time.Duration {
	last := w.last.Load()
	var offset, elapsed time.Duration
	for range 2 { // a thread that is interrupted between the two clocks sees a step once
		offset, elapsed = w.read()
		if (offset - last.offset).Abs() <= jitter {
			return last.at(elapsed)
		}
	}
	next := last.with(offset, elapsed, w.lease)
	w.last.CompareAndSwap(last, &next) // if another call was faster, the next one notices what that has missed
	return next.at(elapsed)
}

func (s steps) at(elapsed time.Duration) time.Duration {
	return s.older.at(elapsed) + s.newer.at(elapsed)
}

// with adds the step to a new offset, which was noticed at elapsed.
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
