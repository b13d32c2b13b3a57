package cache

// A stamp records an item's last access time in the 24 clock bits of its table entry (place). Seconds would be too
// coarse for a small or busy cache that turns over all its keys in a few seconds, where the newest key would be as
// likely to be evicted as any other. Milliseconds would wrap around in under five hours. So recent accesses get fine
// stamps, and older ones coarse stamps:
//
//	0 .. 2^19-1       fine: 8 ms ticks in the current or previous period; a period lasts 35 minutes
//	2^19 .. 2^24-1    coarse: seconds, modulo 188 days
//
// The expiration sweep starts each new period, and then converts the previous period's stamps to coarse ones, a few
// pages at a time. An access at a time outside the current period gets a coarse stamp, so a clock jump never produces a
// wrong stamp.
const (
	tickBits      = 3  // a tick is 2^3 ms, which divides a second evenly
	periodBits    = 21 // a period is 2^21 ms
	periodTicks   = 1 << (periodBits - tickBits)
	fineStamps    = 2 * periodTicks
	coarseSeconds = 1<<24 - fineStamps

	// agingSweeps is the most expiration sweeps that it takes to convert all pages. Even at the lowest sweep rate, a
	// period has twice as many.
	agingSweeps = 1024
)

// stamp returns the stamp for an access at time now.
func (st *store) stamp(now Millis) uint32 {
	if now>>periodBits == st.period {
		return uint32(now>>tickBits) % fineStamps
	}
	return coarseStamp(now)
}

func coarseStamp(at Millis) uint32 {
	return fineStamps + uint32((at/1000%coarseSeconds+coarseSeconds)%coarseSeconds)
}

// lastUse returns an item's last access time, which may be after now if the clock was set back. The result is
// meaningless if the item's clock bits hold an LFU counter or a state of the active LHD policy.
func (st *store) lastUse(s *place, now Millis) Millis {
	stamp := int64(s.meta >> metaClock)
	if stamp < fineStamps {
		period := st.period - (st.period^stamp/periodTicks)&1
		return period<<periodBits + stamp%periodTicks<<tickBits
	}
	if st.formerLHD.has(uint32(stamp)) {
		return st.formerLHD.lastUse(uint32(stamp))
	}
	ago := (int64(coarseStamp(now)) - stamp + coarseSeconds) % coarseSeconds
	if ago > coarseSeconds-aheadMost {
		ago = 0
	}
	return (now/1000 - ago) * 1000
}

// age converts the old stamps on a few pages to coarse ones, and starts a new period when one is due. If the clock has
// jumped, it converts all pages at once.
func (st *store) age(now Millis) {
	if st.unaged == 0 {
		st.formerLHD = formerLHD{}
	}
	period := now >> periodBits
	if period == st.period || period == st.period-1 { // the clock may be set back a little
		st.agePages(1 + st.pageEnd/agingSweeps)
		return
	}
	st.agePages(st.unaged)
	st.period, st.unaged = st.period+1, st.pageEnd
	if period != st.period {
		st.agePages(st.unaged)
		st.period = period
	}
}

// agePages ages the next n pages.
func (st *store) agePages(n uint32) {
	for ; n > 0 && st.unaged > 0; n-- {
		if st.unaged--; st.pages.inUse(st.unaged) {
			st.agePage(st.unaged)
		}
	}
}

// agePage converts a page's stamps from the previous period, and any states left over from LHD, to coarse stamps. This
// doesn't count as modifying the page, because the times stay the same to the second.
func (st *store) agePage(pn uint32) {
	if st.lfu {
		return
	}
	for _, s := range st.pages.at(pn).each {
		if s.meta>>metaClock < fineStamps {
			if at := st.lastUse(s, 0); at>>periodBits != st.period {
				s.setClock(coarseStamp(at))
			}
		} else if st.formerLHD.has(s.meta >> metaClock) {
			s.setClock(coarseStamp(st.lastUse(s, 0)))
		}
	}
}
