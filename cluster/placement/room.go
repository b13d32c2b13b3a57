package placement

import (
	"slices"

	"duva/cluster/topology"
	"duva/raft"
)

// tolerance is the part of its limit by which a plan may overfill a node. Sizes are estimates, and a new node must be
// able to replace a full one with the same limit.
const tolerance = 32

// room is the memory that the nodes have left for further replicas. The zero value limits nothing.
type room struct {
	sizes   []int64 // by shard
	largest int64   // of the sizes
	limited nodes
	tight   nodes   // those that lack room for the largest shard
	left    []int64 // by node, if it is limited
	counted []nodes // by shard: the nodes that had or awaited a replica before the plan
}

// newRoom counts the replicas that the nodes have or await. One that leaves makes room only when it is gone, because
// its successor is copied first.
func newRoom(in *Input, index map[raft.NodeID]int) room {
	if len(in.Limits) == 0 {
		return room{}
	}
	t := in.Topology
	r := room{sizes: in.Sizes, left: make([]int64, len(t.Members)), counted: make([]nodes, len(t.Shards))}
	for _, size := range in.Sizes {
		r.largest = max(r.largest, size)
	}
	for i, m := range t.Members {
		limit, limited := in.Limits[m.ID]
		if limited {
			r.limited = r.limited.with(i)
			r.change(i, limit+limit/tolerance)
		}
	}
	count := func(shard int, id raft.NodeID) {
		i, member := index[id]
		if member {
			r.book(shard, i, 1)
			r.counted[shard] = r.counted[shard].with(i)
		}
	}
	for s := range t.Shards {
		for _, w := range t.Shards[s].Want {
			count(s, w.Node)
		}
		if in.Have != nil {
			for _, h := range in.Have(raft.Group(s + 1)) {
				count(s, h.Node)
			}
		}
	}
	return r
}

// change adds to the room of a limited node.
func (r *room) change(node int, bytes int64) {
	r.left[node] += bytes
	r.tight = r.tight.without(node)
	if max(0, r.left[node]) < r.largest {
		r.tight = r.tight.with(node)
	}
}

// cost returns the room that a replica of a shard takes from a node.
func (r *room) cost(shard, node int) int64 {
	if !r.limited.has(node) || r.counted[shard].has(node) {
		return 0
	}
	return r.sizes[shard]
}

// book records that a node gets one replica of a shard more, or with -1 one less.
func (r *room) book(shard, node int, replicas int64) {
	if r.limited.has(node) {
		r.change(node, -replicas*r.cost(shard, node))
	}
}

// takers returns the nodes that may get a further replica of a shard.
func (p *plan) takers(shard int) nodes {
	return p.roomy(shard, p.take.except(p.holders(shard)))
}

// roomy returns the nodes of a set that hold a shard, or have room for it.
func (p *plan) roomy(shard int, set nodes) nodes {
	tight := set.and(p.room.tight)
	if tight.empty() {
		return set
	}
	for i := range tight.except(p.holders(shard)).all {
		if p.room.cost(shard, i) > max(0, p.room.left[i]) {
			set = set.without(i)
		}
	}
	return set
}

// Copied returns the shards of which a plan makes further replicas.
func Copied(t *topology.Topology, places []topology.Place) (shards []int) {
	for _, p := range places {
		if slices.ContainsFunc(p.Want, func(w topology.Want) bool { return !t.Shards[p.Shard].Wants(w.Node) }) {
			shards = append(shards, p.Shard)
		}
	}
	return shards
}

// Stranded returns the shards that would stay on a member after its drain, only because no other node has room.
func Stranded(in Input, id raft.NodeID) (shards []int) {
	t := *in.Topology
	t.Members = slices.Clone(t.Members)
	t.Member(id).Draining = true
	in.Topology, in.Even, in.Have = &t, false, nil // the moves under way will end
	after := func() []topology.Shard {
		all := slices.Clone(t.Shards)
		for _, p := range Plan(&in) {
			all[p.Shard].Want = p.Want
		}
		return all
	}
	limited := after()
	in.Limits = nil
	for s, unlimited := range after() {
		if limited[s].Wants(id) && !unlimited.Wants(id) {
			shards = append(shards, s)
		}
	}
	return shards
}
