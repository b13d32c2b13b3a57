package recovery

import (
	"cmp"
	"maps"
	"slices"

	"duva/cache"
)

// After a clock was set back, a log has some times twice, so a time alone does not name a place in it. But the usual
// reason for --until is the first flush at or after it. Its entry is the cut of a shard: neither it nor any later entry
// or snapshot counts as older than --until, whatever its time.
//
//	times    58 59 FLUSHALL at 60 | 01 02 snapshot at 03
//	count as 58 59             60 | 60 60             60

// cutSpread is the most by which the times of one flush differ between shards, whose leaders have their own clocks.
const cutSpread cache.Millis = 10_000

// read passes the entries to their histories. entries lists those of one. With an until, it is called twice for each.
func (p *planner) read(entries func(h *history, take func(step))) {
	cuts := p.findCuts(entries)
	for _, shard := range slices.Sorted(maps.Keys(p.histories)) {
		for _, h := range p.histories[shard] {
			for _, s := range p.lineage(shard) { // that of the first ancestor comes first in the log
				h.cut = cmp.Or(cuts[s], h.cut)
			}
			for i := range h.bases {
				if b := &h.bases[i]; h.reachesCut(b.Index) {
					b.latest = max(b.latest, h.cut.time)
				}
			}
			h.stop = position{h.shard, h.From.Term, h.From.Index}
			h.previous = h.stop
			entries(h, func(s step) { h.add(s, p.until) })
		}
	}
}

// findCuts returns the cuts by shard. It leaves out those that belong to a later flush than the others.
func (p *planner) findCuts(entries func(*history, func(step))) map[int]step {
	cuts, nearest := map[int]step{}, never
	if p.until == never {
		return cuts
	}
	for shard, all := range p.histories {
		for _, h := range all {
			deposed := h.Kept == 0 && slices.ContainsFunc(all, func(o *history) bool { return o.LastTerm > h.LastTerm })
			entries(h, func(s step) {
				distance, best := s.distance(p.until), cuts[shard]
				if distance == never || deposed && s.index > h.Hard.Commit { // another leader may have replaced it
					return
				}
				if cmp.Or(cmp.Compare(distance, best.distance(p.until)), cmp.Compare(s.index, best.index)) < 0 {
					cuts[shard], nearest = s, min(nearest, distance)
				}
			})
		}
	}
	maps.DeleteFunc(cuts, func(_ int, s step) bool { return s.distance(p.until)-nearest > cutSpread })
	return cuts
}

// distance is the lower the likelier the entry is the reason for until, and never if it cannot be. Most scripts do not
// flush, so one counts only with the exact time, and after the flushes that the report shows under this time.
func (s step) distance(until cache.Millis) cache.Millis {
	switch {
	case s.harmful && s.time >= until:
		return s.time - until
	case s.scripted && s.time == until:
		return flushSpread
	}
	return never
}

// reachesCut reports whether an index is that of the cut, or a later one.
func (h *history) reachesCut(index uint64) bool { return h.cut.index != 0 && index >= h.cut.index }

// setsClockBackToCut reports whether the next entry has set the clock back for the very flush that until names. A log
// does that only when a write arrives, so no entry with a time before until may lie between the two.
func (h *history) setsClockBackToCut(s step, until cache.Millis) bool {
	if s.time == 0 || s.index > h.cut.index || s.time > h.cut.time || h.cut.time-until >= flushSpread {
		return false
	}
	if h.lastWrite != 0 {
		return h.lastWrite-s.time > flushSpread
	}
	return slices.ContainsFunc(h.bases, func(b base) bool {
		return b.Index < s.index && b.latest != never && b.latest-s.time > flushSpread
	})
}
