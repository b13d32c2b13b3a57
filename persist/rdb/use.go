package rdb

// Use says how an item has been used. Redis writes the idle time under an LRU policy, and the frequency under an LFU
// policy. It loads files with both, and takes the one that its policy needs. The zero value has neither.
type Use struct {
	Idle uint32 // seconds since the last use
	Freq uint8  // the counter of OBJECT FREQ

	HasIdle, HasFreq bool

	// Ticks is the age under an LHD policy, for which seconds are too coarse. It needs HasIdle. A file has it as a
	// further idle time before the true one, because Redis takes the last.
	Ticks    uint16
	HasTicks bool
}

// appendTo appends the parts that lie between the deadline and the type of an item.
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
