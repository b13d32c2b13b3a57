package cache

import (
	"sync/atomic"

	"duva/cache/internal/lhd"
)

// tickTimes has for each tick of LHD the latest Unix second at which a key with that tick may have been used. Ticks
// follow the traffic, so no mean duration can turn an age into a time. It is a ring with as many ticks as an lhd.State
// tells apart, and 0 stands for an unknown time. Any goroutine may call its methods.
type tickTimes struct {
	seconds [timedTicks]atomic.Uint32
	open    atomic.Uint32 // the first lhd.Tick that is not known to have ended
}

const timedTicks = 1 << 14

// endBefore notes that all ticks before one have ended by now. One goroutine at a time may call it.
func (t *tickTimes) endBefore(tick lhd.Tick, now Millis) {
	for back := range min(tick-lhd.Tick(t.open.Load()), timedTicks) {
		t.note(tick-1-back, now)
	}
	t.open.Store(uint32(tick))
}

// note records that a key with a tick may have been used at some time.
func (t *tickTimes) note(tick lhd.Tick, at Millis) {
	latest, second := &t.seconds[tick%timedTicks], uint32(max(0, at/1000))
	for {
		before := latest.Load()
		if before >= second || latest.CompareAndSwap(before, second) {
			return
		}
	}
}

// idle returns the seconds for which a key with a tick has at least been unused.
func (t *tickTimes) idle(tick lhd.Tick, now Millis) uint32 {
	ended := int32(t.open.Load()-uint32(tick)) > 0
	latest := t.seconds[tick%timedTicks].Load()
	if !ended || latest == 0 {
		return 0
	}
	return uint32(max(0, now/1000-Millis(latest)))
}
