package placement

import (
	"math"
	"slices"
)

// flow describes how load may move between nodes.
type flow struct {
	ways func(shard int, from seat) (to nodes) // one unit of the shard's load may move to any of these
	cost func(shard, from, to int) int         // the cheapest shard moves
	move func(shard, from, to int)             // also updates the load
}

// spreader is the state of plan.spread. A move costs time for the shards of the nodes concerned, not for all shards.
type spreader struct {
	*plan
	flow
	units  []int     // by node: its load
	offers [][]offer // by node, in the order of the shards
	next   []nodes   // by node, if it is known: the nodes to which it can give load
	known  nodes

	before, queue []int // scratch space of search
}

// offer has the nodes to which one node can give its load of a shard, if they have room.
type offer struct {
	shard int
	to    nodes
}

// spread moves load from the node with most to the node with least until they differ by less than 2. If no shard can
// move between the two, one moves to a third node and another one from there.
func (p *plan) spread(load []int, f flow) {
	if len(load) == 0 || slices.Max(load)-slices.Min(load) < 2 {
		return
	}
	s := spreader{plan: p, flow: f, units: load}
	s.offers, s.next, s.before = make([][]offer, p.count), make([]nodes, p.count), make([]int, p.count)
	for shard := range p.shards {
		s.list(shard)
	}
	for path := s.path(); path != nil; path = s.path() {
		for i := len(path) - 1; i > 0; i-- { // the last hop first: it makes no other hop impossible
			s.hop(path[i-1], path[i])
		}
	}
}

func (s *spreader) find(node, shard int) (int, bool) {
	return slices.BinarySearchFunc(s.offers[node], shard, func(o offer, shard int) int { return o.shard - shard })
}

// list updates the offers of the holders of a shard.
func (s *spreader) list(shard int) {
	for _, w := range s.shards[shard] {
		s.offer(w.node, offer{shard, s.ways(shard, w)})
	}
}

// offer replaces the offer of a node for a shard.
func (s *spreader) offer(node int, o offer) {
	i, found := s.find(node, o.shard)
	switch {
	case found && o.to.empty():
		s.offers[node] = slices.Delete(s.offers[node], i, i+1)
	case found:
		s.offers[node][i] = o
	case !o.to.empty():
		s.offers[node] = slices.Insert(s.offers[node], i, o)
	}
	s.known = s.known.without(node)
}

// hop moves the cheapest shard between two nodes.
func (s *spreader) hop(giver, taker int) {
	best, least, to := -1, math.MaxInt, only(taker)
	for _, o := range s.offers[giver] {
		if s.roomy(o.shard, o.to.and(to)).empty() {
			continue
		}
		cost := s.cost(o.shard, giver, taker)
		if cost < least {
			best, least = o.shard, cost
		}
	}
	wasTight := s.room.tight.has(giver)
	s.move(best, giver, taker)
	s.offer(giver, offer{shard: best})
	s.list(best)
	if wasTight || s.room.tight.has(taker) { // other shards may fit now, or no longer
		s.known = nodes{}
	}
}

// reach returns the nodes to which a node can give load.
func (s *spreader) reach(node int) nodes {
	if !s.known.has(node) {
		var to nodes
		for _, o := range s.offers[node] {
			further := o.to.except(to)
			if !further.empty() {
				to = to.or(s.roomy(o.shard, further))
			}
		}
		s.next[node], s.known = to, s.known.with(node)
	}
	return s.next[node]
}

// path returns the shortest path from the node with most load that can give some to a node with at least 2 less.
func (s *spreader) path() []int {
	var seen nodes // a search that has failed rules out all that it has reached, since later sources have no more load
	least := slices.Min(s.units)
	for {
		source, most := -1, least+1
		for i, units := range s.units {
			if units > most && len(s.offers[i]) > 0 && !seen.has(i) {
				source, most = i, units
			}
		}
		if source < 0 {
			return nil
		}
		best := s.search(source, least, &seen)
		if most-s.units[best] < 2 {
			continue
		}
		path := []int{best}
		for path[0] != source {
			path = slices.Insert(path, 0, s.before[path[0]])
		}
		return path
	}
}

// search returns the nearest of the emptiest nodes that the load of a source can reach. No node has less than least.
func (s *spreader) search(source, least int, seen *nodes) (best int) {
	best, *seen = source, seen.with(source)
	s.queue = append(s.queue[:0], source)
	for i := 0; i < len(s.queue) && s.units[best] > least; i++ {
		found := s.reach(s.queue[i]).except(*seen)
		for node := range found.all {
			s.before[node], s.queue = s.queue[i], append(s.queue, node)
			if s.units[node] < s.units[best] {
				best = node
			}
		}
		*seen = seen.or(found)
	}
	return best
}
