package cluster

import (
	"cmp"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/raft"
)

// suspendWatch notices that the computer may have been suspended. Leases are measured on the monotonic clock, which stops
// then, so a leader would believe in a lease that has ended long ago. The wall clock continues, and the difference of the two
// shows the gap. CLOCK_BOOTTIME would show it too, but Go reads it only by a system call, and only on Linux.
//
// A wall clock that is set looks the same, and does no harm: reads are confirmed until the leases from before have ended.
type suspendWatch struct {
	sys   *actor.System
	lease time.Duration // no lease is longer
	last  atomic.Pointer[clockStep]
}

// clockStep is a change of the difference between the wall clock and the monotonic clock.
type clockStep struct {
	offset time.Duration // the new difference
	until  time.Duration // by the monotonic clock: all leases from before the change have ended then
}

// clockJitter is the largest change of the difference that is no step. No computer is suspended for so short a time.
const clockJitter = time.Millisecond

// newSuspendWatch returns a watch for replicas with these options. A lease is shorter than ElectionMin, whose default is below a second.
func newSuspendWatch(sys *actor.System, opt raft.Options) *suspendWatch {
	w := &suspendWatch{sys: sys, lease: cmp.Or(time.Duration(opt.ElectionMin), time.Second)}
	offset, _ := w.read()
	w.last.Store(&clockStep{offset: offset})
	return w
}

// read returns the difference between the two clocks, and the monotonic one.
func (w *suspendWatch) read() (offset, elapsed time.Duration) {
	now, elapsed := w.sys.Clocks()
	return time.Duration(now.UnixNano()) - elapsed, elapsed
}

// awake reports whether the monotonic clock has run since all present leases began. Any goroutine may call it.
func (w *suspendWatch) awake() bool {
	last := w.last.Load()
	var offset, elapsed time.Duration
	for range 2 { // a thread that is interrupted between the two clocks sees a step once
		if offset, elapsed = w.read(); (offset - last.offset).Abs() <= clockJitter {
			return elapsed >= last.until
		}
	}
	w.last.CompareAndSwap(last, &clockStep{offset: offset, until: elapsed + w.lease})
	return false
}
