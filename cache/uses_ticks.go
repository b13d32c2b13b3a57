package cache

import (
	"sync/atomic"

	"duva/cache/evict/lhd"
)

// tickTimes maps each LHD tick to the latest Unix second at which a key with that tick may have been accessed. Ticks
// advance with traffic, so a mean tick duration can't convert an age to a time. The table is a ring buffer with as many
// ticks as an lhd.State can distinguish, and 0 means that the time is unknown. Any goroutine may call its methods.
type tickTimes struct {
	seconds [timedTicks]atomic.Uint32
	open    atomic.Uint32 // the first lhd.Tick that is not known to have ended
}

const timedTicks = 1 << 14

// endBefore records that all ticks before tick have ended by now. It must not be called concurrently with itself.
func (t *tickTimes) endBefore(tick lhd.Tick, now Millis) {
	for back := range min(tick-lhd.Tick(t.open.Load()), timedTicks) {
		t.note(tick-1-back, now)
	}
	t.open.Store(uint32(tick))
}

// note records that a key with the given tick may have been accessed at time at.
func (t *tickTimes) note(tick lhd.Tick, at Millis) {
	latest, second := &t.seconds[tick%timedTicks], uint32(max(0, at/1000))
	for {
		before := latest.Load()
		if before >= second || latest.CompareAndSwap(before, second) {
			return
		}
	}
}

// idle returns a lower bound on the idle time, in seconds, of a key with the given tick.
func (t *tickTimes) idle(tick lhd.Tick, now Millis) uint32 {
	ended := int32(t.open.Load()-uint32(tick)) > 0
	latest := t.seconds[tick%timedTicks].Load()
	if !ended || latest == 0 {
		return 0
	}
	return uint32(max(0, now/1000-Millis(latest)))
}
