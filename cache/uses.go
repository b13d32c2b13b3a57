package cache

import (
	"encoding/binary"
	"math"
	"math/bits"

	"duva/cache/internal/lhd"
	"duva/persist/rdb"
)

// This file converts the clock bits of an item to an rdb.Use and back, so that a restart remembers which keys are in
// use. No digest covers them, because they differ between replicas.
//
//	policy    Idle                          Freq                                Ticks
//	LRU, LRM  seconds since the last use
//	LFU                                     the counter
//	LHD       seconds since its tick ended  that of a new item, plus the hits   the age

// UseTime says how the idle times of some items were measured.
type UseTime struct {
	At          Millis // when they ended; 0: they end when the items are loaded, so a downtime does not count
	TickSeconds uint32 // unless 0, the idle times are ages under LHD times this factor, as in files of 0.7.0
	TickMillis  uint32 // unless 0, the recent duration of a tick of LHD when they were measured
}

// useClock is an instant at which uses are measured. With the zero value, items have none.
type useClock struct {
	UseTime
	model *sharedModel // nil: the policy is not LHD
	tick  lhd.Tick
}

func (st *store) useClock(now Millis) useClock {
	if st.lhd == nil {
		return useClock{UseTime: UseTime{At: now}}
	}
	model := st.lhd.shared
	return useClock{UseTime{At: now, TickMillis: uint32(model.tickMillis.load())}, model, model.tick()}
}

// KeepUses gives the items of a new cut their Cursor.Use. The caller still holds the owners.
func (c *Cut) KeepUses(now Millis) {
	for i := range c.parts {
		if p := &c.parts[i]; !p.ended {
			p.uses = p.store.useClock(now)
			c.useTime = p.uses.UseTime
		}
	}
}

// UseTime describes the uses of the items. Any goroutine may call it.
func (c *Cut) UseTime() UseTime { return c.useTime }

// useOf returns the use of an item. An item that was used after the instant has not been idle.
func (u *useClock) useOf(it item) rdb.Use {
	switch st := it.d.st; {
	case u.At == 0:
		return rdb.Use{}
	case st.lfu:
		return rdb.Use{Freq: uint8(st.frequency(it.s, u.At)), HasFreq: true}
	case st.lhd == nil:
		return rdb.Use{Idle: uint32(it.idle(u.At)), HasIdle: true}
	case st.lhd.shared != u.model: // the policy has changed since the instant
		return rdb.Use{}
	}
	state, tagged := it.d.st.lhd.state(it.s)
	if !tagged {
		return u.untaggedUse(it)
	}
	now := u.model.tick()
	age := state.Age(now) - min(state.Age(now), uint32(now-u.tick))
	return rdb.Use{
		Idle: u.model.times.idle(u.tick-lhd.Tick(age), u.At), HasIdle: true,
		Freq: uint8(lfuInitial + state.Hits()), HasFreq: true,
		Ticks: uint16(age), HasTicks: true,
	}
}

// untaggedUse is useOf for an item that has not been used since the policy has become LHD.
func (u *useClock) untaggedUse(it item) rdb.Use {
	l := it.d.st.lhd
	rated := l.untaggedIdle(it.s, u.At)
	idle := uint32(rated / 1000)
	if l.afterLFU { // then the rating is no time, and only the minute of the last use is known
		idle = uint32(max(0, it.s.unusedMinutes(u.At)-1) * 60)
	}
	ticks := min(float32(rated)/u.model.tickMillis.load()+float32(u.tick), oldestTick) // see untaggedScore
	return rdb.Use{Idle: idle, HasIdle: true, Ticks: uint16(ticks), HasTicks: true}
}

// oldestTick is the highest age that LHD keeps.
const oldestTick = timedTicks / 2

// takesUse reports whether a use has what the policy needs.
func (st *store) takesUse(use rdb.Use) bool {
	return use.HasIdle && !st.lfu || use.HasFreq && (st.lfu || st.lhd != nil)
}

// setUse gives an item a use that the store takes.
func (st *store) setUse(it item, use rdb.Use, t UseTime, now Millis) {
	switch s := it.s; {
	case st.lfu:
		s.setClock(uint32(now/60_000)&minuteMask<<8 | uint32(use.Freq))
	case st.lhd != nil:
		model, usedAt := st.lhd.shared, now
		if t.TickSeconds == 0 {
			usedAt -= 1000 * Millis(use.Idle)
		}
		tick := model.tick()
		state := lhd.Restored(int(use.Freq)-lfuInitial, t.ticks(use, st.roughSize(it.pn, it.i, s)), tick)
		st.lhd.setState(s, state)
		model.times.note(tick-lhd.Tick(state.Age(tick)), usedAt)
	default:
		s.setClock(coarseStamp(t.lastUse(use, now)))
	}
}

// lastUse returns the beginning of an idle time, as far as a stamp can hold it.
func (t UseTime) lastUse(use rdb.Use, now Millis) Millis {
	end := now
	if t.At > 0 {
		end = min(t.At, now)
	}
	return max(end-1000*Millis(use.Idle), now-1000*(coarseSeconds-aheadMost))
}

// ticks returns the age of an item of so many bytes under LHD. The pace of a cache with another policy is unknown, so
// then only the order of the items is kept. The root fits both seconds and weeks into the range of ages.
func (t UseTime) ticks(use rdb.Use, bytes int) uint32 {
	switch {
	case use.HasTicks:
		return uint32(use.Ticks)
	case !use.HasIdle:
		return lhd.TurnTicks * lfuInitial / (uint32(use.Freq) + 1)
	case t.TickSeconds != 0:
		return use.Idle / t.TickSeconds
	}
	ticks := 4 * math.Sqrt(float64(use.Idle))
	// By the root alone, all keys of a cache that turns over in seconds would soon seem equally old. The pace may be
	// that of a burst or a pause, so it only adds to the root, which keeps the order.
	if t.TickMillis != 0 {
		// The order within a second is unknown, so there the larger items count as older, and leave first.
		seconds := float64(use.Idle) + float64(bits.Len(uint(bytes)))/32
		ticks += min(1000*seconds/float64(t.TickMillis), oldestTick/2)
	}
	return uint32(ticks)
}

// The sizes of a use in Items, and in the lists of AppendUses, where it ends before Ticks:
//
//	| Idle (4) | Freq (1) | HasIdle + 2 x HasFreq (1) | Ticks + 1, or 0 (2) |
const (
	listedUseBytes = 6
	useBytes       = listedUseBytes + 2
)

func appendUse(dst []byte, use rdb.Use) []byte {
	ticks := uint16(0)
	if use.HasTicks {
		ticks = min(use.Ticks, oldestTick) + 1
	}
	return binary.LittleEndian.AppendUint16(appendListedUse(dst, use), ticks)
}

func parseUse(b []byte) rdb.Use {
	use := parseListedUse(b)
	if ticks := binary.LittleEndian.Uint16(b[listedUseBytes:]); ticks > 0 {
		use.Ticks, use.HasTicks = ticks-1, true
	}
	return use
}

func appendListedUse(dst []byte, use rdb.Use) []byte {
	dst = binary.LittleEndian.AppendUint32(dst, use.Idle)
	return append(dst, use.Freq, byte(oneIf(use.HasIdle)+2*oneIf(use.HasFreq)))
}

func parseListedUse(b []byte) rdb.Use {
	return rdb.Use{Idle: binary.LittleEndian.Uint32(b), Freq: b[4], HasIdle: b[5]&1 != 0, HasFreq: b[5]&2 != 0}
}
