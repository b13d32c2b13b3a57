package rdb

// Use holds an item's access statistics for eviction. Redis writes the idle time under an LRU policy and the frequency
// under an LFU policy. It can load files that have both, and uses the one that its policy needs. The zero value has
// neither.
type Use struct {
	Idle uint32 // seconds since the last use
	Freq uint8  // the counter of OBJECT FREQ

	HasIdle, HasFreq bool

	// Ticks is the item's age under an LHD policy, for which seconds are too coarse. It requires HasIdle. It is written
	// as an extra idle time before the real one, because Redis uses only the last.
	Ticks    uint16
	HasTicks bool
}

// Portable reduces a use recorded under the LHD (least hit density) policy to its idle time. Redis writes only one
// idle time or frequency opcode before a key, and some RDB readers rely on that. The idle time preserves the access
// order, which is what the policy's guarantees depend on.
func (u Use) Portable() Use {
	if u.HasTicks {
		return Use{Idle: u.Idle, HasIdle: true}
	}
	return u
}

// appendTo appends the idle time and frequency opcodes, which go between an item's expiration time and its type.
func (u Use) appendTo(dst []byte) []byte {
	if u.HasIdle && u.HasTicks {
		dst = appendLength(append(dst, opIdle), uint64(u.Ticks))
	}
	if u.HasIdle {
		dst = appendLength(append(dst, opIdle), uint64(u.Idle))
	}
	if u.HasFreq {
		dst = append(dst, opFreq, u.Freq)
	}
	return dst
}
