package recovery

import (
	"cmp"
	"maps"
	"slices"

	"duva/cache"
)

// After a clock is set back, some times occur twice in a log, so a time alone does not identify a position. But the
// usual reason for --until is the first flush at or after that time (see step.distance for other reasons). We call that
// entry the shard's cut. The cut and all later entries and snapshots are never treated as older than --until, whatever
// their timestamps say. In this example, the clock is set back at the vertical bar:
//
//	timestamps  58 59 FLUSHALL at 60 | 01 02 snapshot at 03
//	treated as  58 59             60 | 60 60             60

// cutSpread is how far apart the times of one flush may be in different shards, whose leaders each use their own clock.
const cutSpread cache.Millis = 10_000

// read finds the cuts, and then passes each history's entries to history.add. The entries callback iterates over one
// history's entries, and is called twice per history if --until is set.
func (p *planner) read(entries func(h *history, take func(step))) {
	cuts := p.findCuts(entries)
	for _, shard := range slices.Sorted(maps.Keys(p.histories)) {
		for _, h := range p.histories[shard] {
			for _, s := range p.lineage(shard) { // the oldest ancestor's cut wins, as it comes first in the log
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

// findCuts returns each shard's cut. It omits a cut that is more than cutSpread later than the earliest one, because
// that must be a different flush.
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
				if distance == never || deposed && s.index > h.Hard.Commit { // another leader may have overwritten it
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

// distance scores how likely the entry is to be the reason for --until. The lowest score wins, and a result of never
// rules the entry out. A flush or crash scores its delay after --until. Most scripts don't flush, so a script counts
// only if its time matches exactly. It scores flushSpread, so that it loses to the flushes that the report lists under
// that time.
func (s step) distance(until cache.Millis) cache.Millis {
	switch {
	case s.flushOrCrash && s.time >= until:
		return s.time - until
	case s.scripted && s.time == until:
		return flushSpread
	}
	return never
}

// reachesCut reports whether index is at or after the cut.
func (h *history) reachesCut(index uint64) bool { return h.cut.index != 0 && index >= h.cut.index }

// setsClockBackToCut reports whether the log's clock jumps back at the next entry, s, on the way to the flush that
// --until refers to. The entries before the jump then precede the flush, despite their later timestamps. history.add
// cannot wait for an entry older than --until to reveal this, because the flush may be the first write after the jump.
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
