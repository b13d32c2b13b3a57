package cache

// ResumeUses corrects the access statistics of a shard (or AllShards) after a restart that replayed a log. Reads are
// not logged, so we don't know which keys were in use between the snapshot and startup. As in Redis, that interval
// therefore doesn't count as idle time. The arguments give the time of the snapshot, or 0 if there was none, and the
// time of startup. Accesses since startup are left unchanged.
func (s *Space) ResumeUses(shard int, snapshot, start Millis) {
	switch s.stores[0].eviction.Order {
	case LeastModified: // the log has all writes, so nothing is missing
	case LeastHitDensity: // LHD ages don't advance with wall-clock time
		// The turnover tracks how quickly the memory is being rewritten, and replay looks like write traffic to it.
		// Forget it if several logs were replayed one after another, or if less than a quarter of the memory has been
		// written, which leaves the protection at its maximum. Keys are then evicted by age. Otherwise keep it: after
		// so much replay, the ages don't reflect reads, so sizes and prefixes are a better guide than age alone.
		several := shard != AllShards && len(s.layout.Present()) > 1
		if m := s.stores[0].lhd.shared; several || m.protection[0].Load() >= timedTicks {
			m.forgetTurnover()
		}
	case LeastFrequent:
		s.eachPlace(shard, func(_ *store, p *place) {
			if p.unusedMinutes(start) > 0 {
				p.setClock(uint32(start/60_000)&minuteMask<<8 | p.meta>>metaClock&lfuMost)
			}
		})
	default:
		s.resumeIdleTimes(shard, snapshot, start)
	}
}

func (s *Space) resumeIdleTimes(shard int, snapshot, start Millis) {
	eachEarlier := func(visit func(p *place, used Millis)) {
		s.eachPlace(shard, func(st *store, p *place) {
			if used := st.lastUse(p, start); used < start {
				visit(p, used)
			}
		})
	}
	logSpan := Millis(0) // time from the snapshot to the last write
	eachEarlier(func(_ *place, used Millis) { logSpan = max(logSpan, used-snapshot) })
	eachEarlier(func(p *place, used Millis) {
		// Keys written by the log count as just accessed, even though they may have been idle for up to logSpan. A key
		// from the snapshot that was idle for no longer than that must not be evicted before them.
		idle := (snapshot/1000 - used/1000) * 1000
		if idle <= logSpan {
			idle = 0
		}
		p.setClock(coarseStamp(start - idle))
	})
}

// eachPlace visits the items of a shard, or of AllShards.
func (s *Space) eachPlace(shard int, visit func(*store, *place)) {
	for _, st := range s.stores {
		for pn := range st.pageEnd {
			selected := st.pages.inUse(pn) && (shard == AllShards || st.owner(pn).shard == s.born(shard))
			if !selected {
				continue
			}
			for _, p := range st.pages.at(pn).each {
				visit(st, p)
			}
		}
	}
}
