package recovery

import (
	"cmp"
	"fmt"
	"slices"

	"duva/cache"
	"duva/cluster/node"
	"duva/raft"
)

// planner chooses among the replicas. It reads no file.
type planner struct {
	layout    *cache.Layout // as the meta group has it; nil: the server is standalone
	until     cache.Millis
	histories map[int][]*history // by shard
}

// plan has the ways to rebuild a shard.
type plan struct {
	shard  int
	root   int // its first ancestor
	slots  string
	routes []route // the best first; none: the slots are missing
	stale  bool    // all of them are from nodes that had missed writes: see absentees
}

// route leads from a base through the logs of one shard, or of ancestors and their descendants.
type route struct {
	base      base
	legs      []leg
	committed uint64 // the entries up to this index are known to be committed
	behind    bool   // there were later entries before --until, or may have been
}

// leg has the entries after+1 to last of a history.
type leg struct {
	*history
	after, last uint64
}

func (r route) final() leg { return r.legs[len(r.legs)-1] }

// upTo returns the route without the entries after an index.
func (r route) upTo(index uint64) route {
	r.legs = slices.DeleteFunc(slices.Clone(r.legs), func(l leg) bool { return l.after > index })
	r.legs[len(r.legs)-1].last = min(r.final().last, index)
	return r
}

// planAll returns the plans in the order of their slots. If the files do not reach until, earliest is the next time
// that they do, and otherwise 0.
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

// absenceTime is much more than the usual lag of a follower.
const absenceTime cache.Millis = 5000

// absentees returns the nodes that had stopped, or were cut off, while other replicas of their shards took writes.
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

// beginning returns the earliest time in the files. An --until before it is a mistake, and not a wish for no keys.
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

// shards returns the shards that have not split. The replica of a child may be newer than the layout.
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
		current := !h.Dropped && h.end() == newest && h.isMember() && (h.stop == newest || h.refused != 0)
		r.committed, r.behind = p.committed(h), !current && !p.passesUntil(h)
		if !r.behind || !h.Dropped { // a deleted replica may be of any age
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

// routes returns all routes that end in a shard of a lineage.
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
		case h.From.Chain != 0 || h.Hard.Last == 0: // it lacks the first entries, or waits for its copy
		case len(lineage) > 1:
			all = append(all, continued(inherited, lineage[1], whole)...)
		case h.From.Index == 0 && p.layout != nil: // a standalone log begins with the keys of an RDB file
			all = append(all, route{legs: []leg{whole}})
		}
	}
	return all
}

// continued adds the first entries of a child to the routes that reach the seal of its parent on the same node.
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

// isMember reports false if the replica had not caught up with the entry that added it, or if it had been removed.
func (h *history) isMember() bool {
	isSelf := func(m raft.Member) bool { return m.Node == h.node }
	return len(h.config.Members) == 0 || slices.ContainsFunc(h.config.Members, isSelf)
}

// passesUntil reports whether a history has all writes before --until, whatever has followed it.
func (p *planner) passesUntil(h *history) bool {
	return h.refused != 0 && h.refused <= h.Hard.Commit || h.Kept >= p.until && !h.config.Sealed
}

// nextBase returns the earliest time after until from which a shard can be rebuilt, or 0 if there is none.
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

// committed returns the index up to which a history is known to be committed: by the commit index of a replica, or
// because most voters have stored the entries in the term of their leader.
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
