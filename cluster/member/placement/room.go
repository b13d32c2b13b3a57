package placement

import (
	"slices"

	"duva/cluster/topology"
	"duva/raft"
)

// tolerance lets a plan exceed a node's memory limit by 1/tolerance of that limit. Sizes are estimates, and a new node
// must be able to replace a full one that has the same limit.
const tolerance = 32

// room tracks how much memory each node has left for additional replicas. The zero value imposes no limits.
type room struct {
	sizes   []int64 // indexed by shard
	largest int64   // the maximum of sizes
	limited nodes
	tight   nodes   // nodes without enough room for the largest shard
	left    []int64 // free bytes per node; only valid for limited nodes
	counted []nodes // per shard, the nodes that held or were assigned a replica before this plan
}

// newRoom charges each node for the replicas that it holds or has been assigned. A replica that is moving away frees
// its memory only once it is gone, because its replacement is copied first.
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

// change adjusts a limited node's free memory by bytes.
func (r *room) change(node int, bytes int64) {
	r.left[node] += bytes
	r.tight = r.tight.without(node)
	if max(0, r.left[node]) < r.largest {
		r.tight = r.tight.with(node)
	}
}

// cost returns how much additional memory a replica of shard would use on node.
func (r *room) cost(shard, node int) int64 {
	if !r.limited.has(node) || r.counted[shard].has(node) {
		return 0
	}
	return r.sizes[shard]
}

// book records that node gains (replicas = 1) or loses (replicas = -1) a replica of shard.
func (r *room) book(shard, node int, replicas int64) {
	if r.limited.has(node) {
		r.change(node, -replicas*r.cost(shard, node))
	}
}

// candidates returns the nodes that may receive a new replica of shard.
func (p *plan) candidates(shard int) nodes {
	return p.withRoom(shard, p.take.except(p.holders(shard)))
}

// withRoom returns the nodes in set that already hold shard or have room for it.
func (p *plan) withRoom(shard int, set nodes) nodes {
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

// Copied returns the shards for which the planned places require a new replica to be copied.
func Copied(t *topology.Topology, places []topology.Place) (shards []int) {
	for _, p := range places {
		if slices.ContainsFunc(p.Want, func(w topology.Want) bool { return !t.Shards[p.Shard].Wants(w.Node) }) {
			shards = append(shards, p.Shard)
		}
	}
	return shards
}

// Stranded returns the shards that could not be drained from member id solely because no other node has room for them.
func Stranded(in Input, id raft.NodeID) (shards []int) {
	t := *in.Topology
	t.Members = slices.Clone(t.Members)
	t.Member(id).Draining = true
	in.Topology, in.Even, in.Have = &t, false, nil // assume that the moves in progress complete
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
