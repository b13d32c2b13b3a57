package clock

import (
	"cmp"
	"sync/atomic"
	"time"

	"duva/raft"
)

// SuspendWatch notices that the computer may have been suspended. Leases are measured on the monotonic clock, which
// stops then, so a leader would believe in a lease that has ended long ago. The wall clock continues, and the
// difference of the two shows the gap. CLOCK_BOOTTIME would show it too, but Go reads it only by a system call, and
// only on Linux.
//
// A wall clock that is set looks the same, and does no harm: reads are confirmed until the leases from before have
// ended.
type SuspendWatch struct {
	clocks Clocks
	lease  time.Duration // no lease is longer
	last   atomic.Pointer[step]
}

// Clocks returns the wall clock and the monotonic clock at the same instant.
type Clocks func() (now time.Time, elapsed time.Duration)

// step is a change of the difference between the wall clock and the monotonic clock.
type step struct {
	offset time.Duration // the new difference
	until  time.Duration // by the monotonic clock: all leases from before the change have ended then
}

// jitter is the largest change of the difference that is no step. No computer is suspended for so short a time.
const jitter = time.Millisecond

// NewSuspendWatch returns a watch for replicas with these options. A lease is shorter than ElectionMin, whose default
// is below a second.
func NewSuspendWatch(clocks Clocks, opt raft.Options) *SuspendWatch {
	w := &SuspendWatch{clocks: clocks, lease: cmp.Or(time.Duration(opt.ElectionMin), time.Second)}
	offset, _ := w.read()
	w.last.Store(&step{offset: offset})
	return w
}

// read returns the difference between the two clocks, and the monotonic one.
func (w *SuspendWatch) read() (offset, elapsed time.Duration) {
	now, elapsed := w.clocks()
	return Offset(now, elapsed), elapsed
}

// Awake reports whether the monotonic clock has run since all present leases began. Any goroutine may call it.
func (w *SuspendWatch) Awake() bool {
	last := w.last.Load()
	var offset, elapsed time.Duration
	for range 2 { // a thread that is interrupted between the two clocks sees a step once
		offset, elapsed = w.read()
		if (offset - last.offset).Abs() <= jitter {
			return elapsed >= last.until
		}
	}
	w.last.CompareAndSwap(last, &step{offset: offset, until: elapsed + w.lease})
	return false
}
