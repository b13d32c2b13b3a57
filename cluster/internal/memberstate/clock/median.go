package clock

import (
	"slices"
	"sync/atomic"
	"time"

	"duva/cluster/internal/sliceutil"
)

// Median bounds the time at which the commands of this node take effect. If the wall clock of a leader jumped ahead by
// a day, every key with a time to live would expire, on all replicas. So the time differs from the median of the
// members' clocks by maxError at most. The zero value bounds nothing.
//
// Of an even number of clocks, the median is the lower one in the middle: a key that stays for too long does less harm
// than one that is lost.
type Median struct {
	offset atomic.Int64 // 0: no other node has been heard
	agreed atomic.Bool
}

const maxError = 500 * time.Millisecond

// Offset returns the offset of a wall clock that shows now while the monotonic clock shows elapsed.
func Offset(now time.Time, elapsed time.Duration) time.Duration {
	return time.Duration(now.UnixNano()) - elapsed
}

// Update computes the median for a cluster with a number of members. offsets has the offset of this node, and the
// recent ones of the others. Update sorts it.
func (m *Median) Update(offsets []time.Duration, members int) {
	slices.Sort(offsets)
	median := offsets[(len(offsets)-1)/2]
	near := sliceutil.Count(offsets, func(offset time.Duration) bool { return (offset - median).Abs() <= 2*maxError })
	m.agreed.Store(2*near > members)
	if len(offsets) > 1 || m.Known() {
		m.offset.Store(int64(median))
	}
}

// Known reports whether another node has told its clock since the start of this one.
func (m *Median) Known() bool { return m.offset.Load() != 0 }

// Agreed reports whether most members have a clock near the median. Only then is the clock of a log set back.
func (m *Median) Agreed() bool { return m.agreed.Load() }

// Bound returns the time at which a command takes effect. now and elapsed are the clocks of this node.
//
// Beyond maxError, the error that remains shrinks to nothing. It does so gradually, because otherwise the time would
// jump back and forth while a clock is near that limit.
func (m *Median) Bound(now time.Time, elapsed time.Duration) time.Time {
	ahead := m.Ahead(now, elapsed)
	allowed := max(0, 2*maxError-ahead.Abs())
	return now.Add(min(max(ahead, -allowed), allowed) - ahead)
}

// Correct returns the median if the clock of this node is wrong, and otherwise now. That is then more exact, because
// the median lags by the delay of the pulses.
func (m *Median) Correct(now time.Time, elapsed time.Duration) time.Time {
	if ahead := m.Ahead(now, elapsed); ahead.Abs() > maxError {
		return now.Add(-ahead)
	}
	return now
}

// Ahead returns the time by which the clock of this node is ahead of the median. now and elapsed are its clocks.
func (m *Median) Ahead(now time.Time, elapsed time.Duration) time.Duration {
	median := time.Duration(m.offset.Load())
	if median == 0 {
		return 0
	}
	return Offset(now, elapsed) - median
}
