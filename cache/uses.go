package cache

import (
	"encoding/binary"
	"math"
	"math/bits"

	"duva/cache/evict/lhd"
	"duva/persist/rdb"
)

// This file converts an item's clock bits (its eviction state) to and from an rdb.Use (its access statistics), so that
// a restarted server remembers which keys are in use. The statistics differ between replicas, so digests exclude them.
// The fields of an rdb.Use depend on the eviction policy. LHD measures a key's age in ticks, which advance with
// traffic.
//
//	policy    Idle                           Freq                              Ticks
//	LRU       seconds since the last access
//	LRM       seconds since the last write
//	LFU                                      the counter
//	LHD       seconds since its tick ended   the initial count plus the hits   the age

// UseTime describes how a set of idle times was measured.
type UseTime struct {
	At          Millis // time of measurement; if 0, the load time is used, so downtime doesn't count
	TickSeconds uint32 // if not 0, the idle times are LHD ages times this factor, as in 0.7.0 files
	TickMillis  uint32 // if not 0, the recent duration of an LHD tick at the time of measurement
}

// useClock is the instant as of which access statistics are measured. With the zero value, items get no statistics.
type useClock struct {
	UseTime
	model *sharedModel // nil unless the policy is LHD
	tick  lhd.Tick
}

func (st *store) useClock(now Millis) useClock {
	if st.lhd == nil {
		return useClock{At: now}
	}
	model := st.lhd.shared
	return useClock{UseTime{At: now, TickMillis: uint32(model.tickMillis.load())}, model, model.tick()}
}

// KeepUses makes a new cut (copy-on-write view) record each item's Cursor.Use. The caller must still hold the shard
// actors with which it began the cut.
func (c *Cut) KeepUses(now Millis) {
	for i := range c.parts {
		if p := &c.parts[i]; !p.ended {
			p.uses = p.store.useClock(now)
			c.useTime = p.uses.UseTime
		}
	}
}

// UseTime describes how the cut's idle times were measured. Any goroutine may call it.
func (c *Cut) UseTime() UseTime { return c.useTime }

// useOf returns an item's access statistics. An item that was accessed after u's instant has an idle time of 0.
func (u *useClock) useOf(it item) rdb.Use {
	switch st := it.d.st; {
	case u.At == 0:
		return rdb.Use{}
	case st.lfu:
		return rdb.Use{Freq: uint8(st.frequency(it.s, u.At)), HasFreq: true}
	case st.lhd == nil:
		return rdb.Use{Idle: uint32(it.idle(u.At)), HasIdle: true}
	case st.lhd.shared != u.model: // the policy has changed since u was taken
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

// untaggedUse implements useOf for an item that has not been accessed since the policy became LHD.
func (u *useClock) untaggedUse(it item) rdb.Use {
	l := it.d.st.lhd
	rated := l.untaggedIdle(it.s, u.At)
	idle := uint32(rated / 1000)
	// After LFU, untaggedIdle is a ranking rather than a real idle time, so use the minute of the last access.
	if l.afterLFU {
		idle = uint32(max(0, it.s.unusedMinutes(u.At)-1) * 60)
	}
	ticks := min(float32(rated)/u.model.tickMillis.load()+float32(u.tick), oldestTick) // see untaggedScore
	return rdb.Use{Idle: idle, HasIdle: true, Ticks: uint16(ticks), HasTicks: true}
}

// oldestTick is the highest age that LHD tracks.
const oldestTick = timedTicks / 2

// takesUse reports whether use has the fields that the store's policy needs.
func (st *store) takesUse(use rdb.Use) bool {
	return use.HasIdle && !st.lfu || use.HasFreq && (st.lfu || st.lhd != nil)
}

// setUse sets an item's clock bits from use, for which takesUse must be true.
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

// lastUse returns the access time that use's idle time implies, clamped to the range that the clock bits can represent.
func (t UseTime) lastUse(use rdb.Use, now Millis) Millis {
	end := now
	if t.At > 0 {
		end = min(t.At, now)
	}
	return max(end-1000*Millis(use.Idle), now-1000*(coarseSeconds-aheadMost))
}

// ticks returns the LHD age for an item of the given size. If the statistics come from another policy, the tick rate is
// unknown, so only the order of the items is preserved. Taking the square root of the idle time fits both seconds and
// weeks into the range of ages.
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
	// With the square root alone, all keys in a cache that turns over in seconds would soon look equally old, so add
	// the idle time converted to ticks. That term can't replace the root, because TickMillis may reflect a burst or a
	// pause. The root keeps the items in order even then.
	if t.TickMillis != 0 {
		// The order within a second is unknown, so treat larger items as older, which evicts them first.
		seconds := float64(use.Idle) + float64(bits.Len(uint(bytes)))/32
		ticks += min(1000*seconds/float64(t.TickMillis), oldestTick/2)
	}
	return uint32(ticks)
}

// The encoded size of an rdb.Use in Items, and in the lists from AppendUses, which omit Ticks:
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
