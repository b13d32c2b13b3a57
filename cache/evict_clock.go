package cache

// A stamp is the time of an item's last access, in the 24 clock bits of its place. Seconds would be too coarse for a small or busy
// cache, which replaces all its keys within a few of them: the newest key would be evicted as likely as any other. Milliseconds would
// repeat after five hours. So recent accesses have fine stamps, and older ones coarse stamps:
//
//	0 .. 2^19-1       fine: ticks of 8 ms in the present period or the one before; a period has 35 minutes
//	2^19 .. 2^24-1    coarse: seconds, modulo 188 days
//
// The sweep for expired keys begins each period, and then makes the stamps of the period before coarse, some pages at a time. An access
// at a time outside the present period gets a coarse stamp, so a clock that jumps causes no wrong stamp.
const (
	tickBits      = 3  // a tick has 2^3 ms, which divide a second
	periodBits    = 21 // a period has 2^21 ms
	periodTicks   = 1 << (periodBits - tickBits)
	fineStamps    = 2 * periodTicks
	coarseSeconds = 1<<24 - fineStamps

	agingSweeps = 1024 // sweeps in which all pages are aged; a period has twice as many at the lowest rate
)

// stamp returns the stamp for an access.
func (st *store) stamp(now Millis) uint32 {
	if now>>periodBits == st.period {
		return uint32(now>>tickBits) % fineStamps
	}
	return coarseStamp(now)
}

func coarseStamp(at Millis) uint32 {
	return fineStamps + uint32((at/1000%coarseSeconds+coarseSeconds)%coarseSeconds)
}

// lastUse returns the time of the last access to an item, which may be after now if the clock was set back. Under an
// LFU or LHD policy the result is meaningless.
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

// age makes the old stamps of some pages coarse, and begins a new period when its time has come. If the clock has jumped, it visits all
// pages at once.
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

// agePage makes the stamps of the period before coarse, and likewise the states that LHD has left. This is no change
// of the page, because the times stay the same to the second.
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
