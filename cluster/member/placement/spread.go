package placement

import (
	"math"
	"slices"
)

// flow describes how load may move between nodes.
type flow struct {
	ways func(shard int, from seat) (to nodes) // nodes that could take a unit of the shard's load
	cost func(shard, from, to int) int         // the shard with the lowest cost is moved
	move func(shard, from, to int)             // must also update the load
}

// spreader holds the state of plan.spread. It is indexed so that a move takes time proportional to the shards on the
// nodes involved, not to all shards.
type spreader struct {
	*plan
	flow
	units  []int     // load per node
	offers [][]offer // per node, sorted by shard
	next   []nodes   // per node, the cached result of reach; valid if the node is in known
	known  nodes

	parent, queue []int // scratch space for search
}

// offer lists the nodes that could take over one node's load for a shard, provided that they have room.
type offer struct {
	shard int
	to    nodes
}

// spread moves load until no node can pass any to a node whose load is lower by 2 or more. It starts with the most
// loaded nodes. If no shard can move directly between two nodes, load is passed along a path of intermediate nodes.
func (p *plan) spread(load []int, f flow) {
	if len(load) == 0 || slices.Max(load)-slices.Min(load) < 2 {
		return
	}
	s := spreader{plan: p, flow: f, units: load}
	s.offers, s.next, s.parent = make([][]offer, p.count), make([]nodes, p.count), make([]int, p.count)
	for shard := range p.shards {
		s.updateOffers(shard)
	}
	for path := s.path(); path != nil; path = s.path() {
		for i := len(path) - 1; i > 0; i-- { // start with the last hop, which cannot invalidate the earlier ones
			s.hop(path[i-1], path[i])
		}
	}
}

func (s *spreader) find(node, shard int) (int, bool) {
	return slices.BinarySearchFunc(s.offers[node], shard, func(o offer, shard int) int { return o.shard - shard })
}

// updateOffers updates the offers of all nodes that hold shard.
func (s *spreader) updateOffers(shard int) {
	for _, w := range s.shards[shard] {
		s.offer(w.node, offer{shard, s.ways(shard, w)})
	}
}

// offer replaces node's offer for o.shard.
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

// hop moves the cheapest shard from giver to taker.
func (s *spreader) hop(giver, taker int) {
	best, minCost, to := -1, math.MaxInt, only(taker)
	for _, o := range s.offers[giver] {
		if s.withRoom(o.shard, o.to.and(to)).empty() {
			continue
		}
		cost := s.cost(o.shard, giver, taker)
		if cost < minCost {
			best, minCost = o.shard, cost
		}
	}
	wasTight := s.room.tight.has(giver)
	s.move(best, giver, taker)
	s.offer(giver, offer{shard: best})
	s.updateOffers(best)
	if wasTight || s.room.tight.has(taker) { // the set of shards that fit on these nodes may have changed
		s.known = nodes{}
	}
}

// reach returns the nodes to which node can pass load directly.
func (s *spreader) reach(node int) nodes {
	if !s.known.has(node) {
		var to nodes
		for _, o := range s.offers[node] {
			further := o.to.except(to)
			if !further.empty() {
				to = to.or(s.withRoom(o.shard, further))
			}
		}
		s.next[node], s.known = to, s.known.with(node)
	}
	return s.next[node]
}

// path returns the shortest path from a loaded node to the least loaded node that it can reach, provided that their
// loads differ by at least 2. It tries the most loaded nodes first, and returns nil if there is no such path.
func (s *spreader) path() []int {
	// Later searches can skip the nodes that a failed search reached. Those nodes were too loaded to take load from
	// that source, and later sources are at most as loaded.
	var seen nodes
	minLoad := slices.Min(s.units)
	for {
		source, maxLoad := -1, minLoad+1
		for i, units := range s.units {
			if units > maxLoad && len(s.offers[i]) > 0 && !seen.has(i) {
				source, maxLoad = i, units
			}
		}
		if source < 0 {
			return nil
		}
		best := s.search(source, minLoad, &seen)
		if maxLoad-s.units[best] < 2 {
			continue
		}
		path := []int{best}
		for path[0] != source {
			path = slices.Insert(path, 0, s.parent[path[0]])
		}
		return path
	}
}

// search runs a breadth-first search from source and returns the least loaded node that it reaches, preferring the
// nearest. It stops early at minLoad, the lowest load in the cluster.
func (s *spreader) search(source, minLoad int, seen *nodes) (best int) {
	best, *seen = source, seen.with(source)
	s.queue = append(s.queue[:0], source)
	for i := 0; i < len(s.queue) && s.units[best] > minLoad; i++ {
		found := s.reach(s.queue[i]).except(*seen)
		for node := range found.all {
			s.parent[node], s.queue = s.queue[i], append(s.queue, node)
			if s.units[node] < s.units[best] {
				best = node
			}
		}
		*seen = seen.or(found)
	}
	return best
}
