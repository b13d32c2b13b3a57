package cluster

import (
	"cmp"
	"slices"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/raft"
)

// clock bounds the time at which the commands of this node take effect. If the wall clock of a leader jumps ahead by a day,
// every key with a time to live would expire, on all replicas. So the time differs from the median of the members' clocks by
// clockError at most. Pulses bring the clocks of the others.
//
// Of an even number of clocks, the median is the lower one in the middle: an item that stays for too long does less harm
// than one that is lost.
type clock struct {
	median atomic.Int64 // of all recent clocks, minus actor.System.Elapsed, in nanoseconds; 0: no other node has been heard
	agreed atomic.Bool  // most members have a clock near the median; only then is the clock of a log set back
}

const (
	clockError = 500 * time.Millisecond
	clockTerm  = 5 * time.Second // after its last pulse, the clock of a node counts no more
)

// known reports whether another node has told its clock since the start of this one.
func (c *clock) known() bool { return c.median.Load() != 0 }

// bound returns the time at which a command takes effect. now and elapsed are the clocks of this node.
func (c *clock) bound(now time.Time, elapsed time.Duration) time.Time {
	ahead := c.ahead(now, elapsed)
	return now.Add(min(max(ahead, -clockError), clockError) - ahead)
}

// ahead returns the time by which the clock of this node is ahead of the median. now and elapsed are its clocks.
func (c *clock) ahead(now time.Time, elapsed time.Duration) time.Duration {
	median := c.median.Load()
	if median == 0 {
		return 0
	}
	return time.Duration(now.UnixNano() - int64(elapsed) - median)
}

// compareClocks computes the median of the members' clocks.
func (a *memberActor) compareClocks() {
	now, elapsed := a.m.sys.Clocks()
	own := now.UnixNano() - int64(elapsed)
	all := append(a.clocks[:0], own)
	for _, n := range a.known {
		if n.heard != 0 && elapsed < n.heard+clockTerm {
			all = append(all, n.clock)
		}
	}
	a.clocks = all
	slices.Sort(all)
	median, near := all[(len(all)-1)/2], 0
	for _, c := range all {
		if time.Duration(c-median).Abs() <= 2*clockError {
			near++
		}
	}
	a.m.clock.agreed.Store(2*near > len(a.topo.Members))
	if len(all) > 1 || a.m.clock.known() {
		a.m.clock.median.Store(median)
	}
}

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
