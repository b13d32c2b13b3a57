package clock

import (
	"slices"
	"sync/atomic"
	"time"

	"duva/cluster/internal/sliceutil"
)

// Median bounds the time at which this node's commands take effect. If a leader's wall clock jumped ahead by a day,
// every key with a TTL would expire on all replicas. The time is therefore kept within maxError of the median of the
// members' clocks. The zero value imposes no bound.
//
// With an even number of clocks, the median is the lower of the middle two, because keeping a key too long does less
// harm than losing it.
type Median struct {
	offset atomic.Int64 // 0 until another node has been heard from
	agreed atomic.Bool
}

const maxError = 500 * time.Millisecond

// Offset returns the difference between a wall clock reading and a reading of this node's monotonic clock.
func Offset(now time.Time, elapsed time.Duration) time.Duration {
	return time.Duration(now.UnixNano()) - elapsed
}

// Update recomputes the median for a cluster with the given number of members. The slice holds this node's offset and
// the other nodes' recent offsets, and Update sorts it in place.
func (m *Median) Update(offsets []time.Duration, members int) {
	slices.Sort(offsets)
	median := offsets[(len(offsets)-1)/2]
	near := sliceutil.Count(offsets, func(offset time.Duration) bool { return (offset - median).Abs() <= 2*maxError })
	m.agreed.Store(2*near > members)
	if len(offsets) > 1 || m.Known() {
		m.offset.Store(int64(median))
	}
}

// Known reports whether any other node has reported its clock since this node started.
func (m *Median) Known() bool { return m.offset.Load() != 0 }

// Agreed reports whether a majority of members have clocks near the median. A log's clock is only set back if they do.
func (m *Median) Agreed() bool { return m.agreed.Load() }

// Bound returns the time at which a command takes effect, given this node's wall and monotonic clocks.
//
// A local clock within maxError of the median is used as it is. Beyond that, the result moves toward the median, and
// equals it at twice maxError. The transition is gradual, because otherwise the time would jump back and forth while a
// clock is near the limit.
func (m *Median) Bound(now time.Time, elapsed time.Duration) time.Time {
	ahead := m.Ahead(now, elapsed)
	allowed := max(0, 2*maxError-ahead.Abs())
	return now.Add(min(max(ahead, -allowed), allowed) - ahead)
}

// Correct returns the median time if this node's clock is off by more than maxError. Otherwise it returns the local
// time, which is more accurate, because the median lags by the heartbeats' transit time.
func (m *Median) Correct(now time.Time, elapsed time.Duration) time.Time {
	if ahead := m.Ahead(now, elapsed); ahead.Abs() > maxError {
		return now.Add(-ahead)
	}
	return now
}

// Ahead returns how far this node's clock is ahead of the median, given its wall and monotonic clocks.
func (m *Median) Ahead(now time.Time, elapsed time.Duration) time.Duration {
	median := time.Duration(m.offset.Load())
	if median == 0 {
		return 0
	}
	return Offset(now, elapsed) - median
}
