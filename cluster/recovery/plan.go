package recovery

import (
	"cmp"
	"fmt"
	"slices"

	"duva/cache"
	"duva/cluster/node"
	"duva/raft"
)

// planner chooses among the replicas. It does no I/O.
type planner struct {
	layout    *cache.Layout // the meta group's layout; nil for a standalone server
	until     cache.Millis
	histories map[int][]*history // by shard
}

// plan lists the ways to rebuild a shard.
type plan struct {
	shard  int
	root   int // the shard's oldest ancestor
	slots  string
	routes []route // best first; empty if the slots cannot be recovered
	stale  bool    // every route comes from a node that had missed writes; see absentees
}

// route is one way to rebuild a shard: an optional snapshot (the base), followed by entries from the logs of the shard
// or its ancestors.
type route struct {
	base      base
	legs      []leg
	committed uint64 // the entries up to this index are known to be committed
	behind    bool   // the route is, or may be, missing entries from before --until
}

// leg is a range of entries, from after+1 to last, in a history (a contiguous run of a replica's log).
type leg struct {
	*history
	after, last uint64
}

func (r route) final() leg { return r.legs[len(r.legs)-1] }

// upTo returns the route without the entries after index.
func (r route) upTo(index uint64) route {
	r.legs = slices.DeleteFunc(slices.Clone(r.legs), func(l leg) bool { return l.after > index })
	r.legs[len(r.legs)-1].last = min(r.final().last, index)
	return r
}

// planAll returns the plans in slot order. If the files don't go back as far as --until, it also returns the earliest
// later time that can be recovered, and otherwise 0.
func (p *planner) planAll() (plans []plan, earliest cache.Millis) {
	absent := p.absentees()
	for _, shard := range p.shards() {
		plan := p.plan(shard)
		plan.stale = !slices.ContainsFunc(plan.routes, func(r route) bool { return !absent[r.final().node] })
		if !slices.ContainsFunc(plan.routes, func(r route) bool { return !r.behind }) {
			earliest = max(earliest, p.nextBase(shard))
		}
		plans = append(plans, plan)
	}
	if first := p.beginning(); earliest == 0 && p.until < first && first != never {
		earliest = first + 1
	}
	return plans, earliest
}

// absenceTime is how far a node's last write must lag for the node to count as absent. A follower normally lags far
// less.
const absenceTime cache.Millis = 5000

// absentees returns the nodes that were down or partitioned while other replicas of their shards accepted writes.
func (p *planner) absentees() map[raft.NodeID]bool {
	lastWrite, absent := map[raft.NodeID]cache.Millis{}, map[raft.NodeID]bool{}
	for _, all := range p.histories {
		for _, h := range all {
			lastWrite[h.node] = max(lastWrite[h.node], h.lastWrite)
		}
	}
	for _, all := range p.histories {
		for _, h := range all {
			overtakes := func(other *history) bool {
				return other.stop.compare(h.end()) > 0 && other.lastWrite > lastWrite[h.node]+absenceTime
			}
			absent[h.node] = absent[h.node] || !h.Dropped && slices.ContainsFunc(all, overtakes)
		}
	}
	return absent
}

// beginning returns the earliest time in the files. An --until before that is treated as a mistake, not as a request
// for an empty data set.
func (p *planner) beginning() cache.Millis {
	first := never
	for _, all := range p.histories {
		for _, h := range all {
			first = min(first, cmp.Or(h.firstWrite, never))
			for _, b := range h.bases {
				first = min(first, b.latest)
			}
		}
	}
	return first
}

// shards returns the shards that have not been split. The layout may predate a split, so a shard also counts as split
// if there is a replica of one of its descendants.
func (p *planner) shards() []int {
	if p.layout == nil {
		return []int{node.Whole}
	}
	split := map[int]bool{}
	for shard := range p.histories {
		for _, ancestor := range p.lineage(shard)[1:] {
			split[ancestor] = true
		}
	}
	shards := slices.Clone(p.layout.Present())
	for i := 0; i < len(shards); i++ {
		for split[shards[i]] {
			shards = slices.Replace(shards, i, i+1, p.layout.Children(shards[i])...)
		}
	}
	return shards
}

// lineage returns a shard, its parent, and so on.
func (p *planner) lineage(shard int) []int {
	if p.layout != nil {
		if parent, ok := p.layout.Parent(shard); ok {
			return append([]int{shard}, p.lineage(parent)...)
		}
	}
	return []int{shard}
}

func (p *planner) plan(shard int) plan {
	lineage := p.lineage(shard)
	result := plan{shard: shard, root: lineage[len(lineage)-1], slots: allSlots}
	if p.layout != nil {
		result.slots = fmt.Sprintf("%d-%d", p.layout.FirstSlot(shard), p.layout.EndSlot(shard)-1)
	}
	newest := position{shard: shard}
	for _, h := range p.histories[shard] {
		if !h.Dropped && h.end().compare(newest) > 0 {
			newest = h.end()
		}
	}
	for _, r := range p.routes(lineage) {
		h := r.final().history
		current := !h.Dropped && h.end() == newest && h.isMember() && (h.stop == newest || h.firstExcluded != 0)
		r.committed, r.behind = p.committed(h), !current && !p.passesUntil(h)
		if !r.behind || !h.Dropped { // skip a deleted replica that is behind, as it may be of any age
			result.routes = append(result.routes, r)
		}
	}
	slices.SortStableFunc(result.routes, func(a, b route) int {
		return cmp.Or(
			falseFirst(a.base.Damaged, b.base.Damaged),
			falseFirst(a.behind, b.behind),
			b.final().stop.compare(a.final().stop),
			falseFirst(a.final().Halted != "", b.final().Halted != ""),
			cmp.Compare(b.base.Index, a.base.Index),
		)
	})
	return result
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// routes returns all routes that end in lineage[0] or in one of its ancestors.
func (p *planner) routes(lineage []int) []route {
	if len(lineage) == 0 {
		return nil
	}
	inherited := p.routes(lineage[1:])
	all := slices.Clone(inherited)
	for _, h := range p.histories[lineage[0]] {
		for _, b := range h.bases {
			if b.Index <= h.stop.index && (h.early || b.latest < p.until) {
				all = append(all, route{base: b, legs: []leg{{h, b.Index, h.stop.index}}})
			}
		}
		whole := leg{h, h.From.Index, h.stop.index}
		switch {
		case h.From.Chain != 0 || h.Hard.Last == 0: // no route: h lacks its first entries, or awaits its initial copy
		case len(lineage) > 1:
			all = append(all, continued(inherited, lineage[1], whole)...)
		// Only a cluster's shard starts empty. A standalone server's log starts from an RDB file's keys.
		case h.From.Index == 0 && p.layout != nil:
			all = append(all, route{legs: []leg{whole}})
		}
	}
	return all
}

// continued appends a child's first entries to each route that reaches the parent's seal (its last entry before the
// split) on the same node.
func continued(routes []route, parent int, child leg) (all []route) {
	for _, r := range routes {
		l := r.final()
		seals := l.shard == parent && l.config.Sealed && uint64(l.config.Version) == child.after
		if seals && l.node == child.node && l.after <= child.after && child.after <= l.last {
			r = r.upTo(child.after)
			r.legs = append(r.legs, child)
			all = append(all, r)
		}
	}
	return all
}

// isMember returns false if the replica had not yet caught up to the entry that added it, or had been removed.
func (h *history) isMember() bool {
	isSelf := func(m raft.Member) bool { return m.Node == h.node }
	return len(h.config.Members) == 0 || slices.ContainsFunc(h.config.Members, isSelf)
}

// passesUntil reports whether a history is known to have all writes before --until, even if it is not the newest.
func (p *planner) passesUntil(h *history) bool {
	return h.firstExcluded != 0 && h.firstExcluded <= h.Hard.Commit || h.Kept >= p.until && !h.config.Sealed
}

// nextBase returns the earliest time after --until for which a shard has a snapshot to start from, or 0 if there is
// none.
func (p *planner) nextBase(shard int) (earliest cache.Millis) {
	for _, s := range p.lineage(shard) {
		for _, h := range p.histories[s] {
			for _, b := range h.bases {
				if b.latest >= p.until && b.latest != never {
					earliest = min(cmp.Or(earliest, never), b.latest+1)
				}
			}
		}
	}
	return earliest
}

// committed returns the index up to which a history is known to be committed, either from a replica's commit index, or
// because a majority of voters stored the entries during their leader's term.
func (p *planner) committed(h *history) uint64 {
	index, stored := h.Hard.Commit, map[raft.NodeID]uint64{}
	for _, other := range p.histories[h.shard] {
		if other.LastTerm <= h.LastTerm {
			index = max(index, other.Hard.Commit)
		}
		if other.LastTerm == h.LastTerm && other.Hard.Term == h.LastTerm {
			stored[other.node] = max(stored[other.node], other.Hard.Last)
		}
	}
	var lasts []uint64
	for _, m := range h.config.Members {
		if m.Voter {
			lasts = append(lasts, stored[m.Node])
		}
	}
	if len(lasts) == 0 {
		return index
	}
	slices.Sort(lasts)
	return max(index, lasts[(len(lasts)-1)/2])
}
