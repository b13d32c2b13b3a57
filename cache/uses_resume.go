package cache

// ResumeUses corrects the uses of a shard, or of AllShards, after a restart with a log. A log has no reads, so it is
// unknown which keys were in use between the snapshot and the start. That time therefore does not count as idle, as in
// Redis. snapshot is 0 if there was none. Uses after the start stay as they are.
func (s *Space) ResumeUses(shard int, snapshot, start Millis) {
	switch s.stores[0].eviction.Order {
	case LeastModified: // the log has all writes
	case LeastHitDensity: // its ages do not grow with the time
		// Logs that replay one after the other look like writes. A long replay of the only log stays counted: its ages
		// lack the reads, so sizes and prefixes are a better guide than the age alone.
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
	logSpan := Millis(0) // from the snapshot to the last write
	eachEarlier(func(_ *place, used Millis) { logSpan = max(logSpan, used-snapshot) })
	eachEarlier(func(p *place, used Millis) {
		// The keys of the log count as just used, although they may have been idle for its whole span. A key of the
		// snapshot that was idle for less must not leave before them.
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
