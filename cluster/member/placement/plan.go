package placement

import (
	"cmp"
	"slices"

	"duva/cluster/topology"
	"duva/raft"
)

// Input is everything on which a plan depends.
type Input struct {
	Topology *topology.Topology
	Silent   []raft.NodeID // members that do not answer now: they get no further replicas and leaders
	Dead     []raft.NodeID // members that have not answered for so long that others take their places
	Absent   []raft.NodeID // silent members, for some seconds: others take the places for which they lack the data
	Even     bool          // also even out replicas and preferred leaders, so that all zones and then all nodes have equal shares

	Pairs   bool // both replicas in a group of two should vote; see Pairs
	Growing bool // a third member may be about to join, so the second replica should not begin to vote yet

	InMemory bool // each start of a server is a new member, so members with one address are lives of the same server

	// Have returns the members of a group as its leader has reported them lately, or nil. It may be nil.
	Have func(raft.Group) []raft.Member

	Limits map[raft.NodeID]int64 // the bytes that members may hold; the others have no limit
	Sizes  []int64               // by shard, if there are limits: the bytes of a replica that no eviction can free
}

// Plan returns the shards whose wanted replicas should change, in ascending order.
func Plan(in *Input) []topology.Place {
	present := in.Topology.Present()
	places := planDense(in.dense(present), len(present) < len(in.Topology.Shards))
	for i := range places {
		places[i].Shard = present[places[i].Shard]
	}
	slices.SortFunc(places, func(a, b topology.Place) int { return a.Shard - b.Shard })
	return places
}

// dense returns the input with only the present shards, which are numbered in the order of their slots.
func (in Input) dense(present []int) *Input {
	t, have, sizes := in.Topology, in.Have, in.Sizes
	in.Topology = &topology.Topology{Factor: t.Factor, Members: t.Members, Shards: make([]topology.Shard, len(present))}
	in.Sizes = make([]int64, len(present))
	for i, shard := range present {
		in.Topology.Shards[i] = t.Shards[shard]
		if shard < len(sizes) {
			in.Sizes[i] = sizes[shard]
		}
	}
	if have != nil {
		in.Have = func(g raft.Group) []raft.Member { return have(raft.Group(present[g-1] + 1)) }
	}
	return &in
}

func planDense(in *Input, hasSplit bool) []topology.Place {
	p := newPlan(in)
	for s := range p.shards {
		p.complete(in.Topology, s)
		if in.Even {
			p.separate(s)
		}
	}
	p.spreadReplicas(in.Even)
	for s := range p.shards {
		p.vote(s)
		if in.Even {
			p.separateVoters(s)
		}
	}
	if in.Even {
		p.spreadLeaders(false)
		p.spreadLeaders(true)
	}
	if in.Even && !hasSplit {
		p.orderLeaders(in)
	}
	return p.changes(in.Topology)
}

// seat is a wanted replica.
type seat struct {
	node  int
	voter bool
	fresh bool // the topology does not have it yet, so moving it costs nothing
}

type plan struct {
	count   int   // of members
	servers int   // see Servers
	stay    nodes // those that may keep their replicas
	take    nodes // those that may get further replicas and leaders
	absent  nodes
	near    []nodes // by node: the others in its zone
	have    func(raft.Group) []raft.Member
	shards  [][]seat // the first voter is the preferred leader
	load    []int    // replicas of each node
	room    room
	pairs   bool // see Voters
}

func newPlan(in *Input) *plan {
	t := in.Topology
	p := &plan{count: len(t.Members), near: zonesOf(t.Members), have: in.Have, load: make([]int, len(t.Members)), shards: make([][]seat, len(t.Shards))}
	p.pairs, p.servers = in.Pairs && !in.Growing, Servers(t, in.InMemory)
	index := make(map[raft.NodeID]int, p.count)
	for i, m := range t.Members {
		index[m.ID] = i
		if in.Have != nil && slices.Contains(in.Absent, m.ID) {
			p.absent = p.absent.with(i)
		}
		if !m.Draining && !slices.Contains(in.Dead, m.ID) {
			p.stay = p.stay.with(i)
			if !slices.Contains(in.Silent, m.ID) {
				p.take = p.take.with(i)
			}
		}
	}
	p.room = newRoom(in, index)
	seats := make([]seat, 0, len(t.Shards)*t.Factor)
	for s := range t.Shards {
		begin := len(seats)
		for _, w := range t.Shards[s].Want {
			seats = append(seats, seat{node: index[w.Node], voter: w.Voter})
			p.load[index[w.Node]]++
		}
		p.shards[s] = slices.Clip(seats[begin:])
	}
	return p
}

// holders returns the nodes that should hold the shard.
func (p *plan) holders(shard int) (n nodes) {
	for _, w := range p.shards[shard] {
		n = n.with(w.node)
	}
	return n
}

// voters returns the nodes that should vote in the shard.
func (p *plan) voters(shard int) (n nodes) {
	for _, w := range p.shards[shard] {
		if w.voter {
			n = n.with(w.node)
		}
	}
	return n
}

func (p *plan) remove(shard, i int) {
	p.load[p.shards[shard][i].node]--
	p.room.book(shard, p.shards[shard][i].node, -1)
	p.shards[shard] = slices.Delete(p.shards[shard], i, i+1)
}

func (p *plan) add(shard, node int) {
	p.load[node]++
	p.room.book(shard, node, 1)
	p.shards[shard] = append(p.shards[shard], seat{node: node, fresh: true})
}

// stays reports whether a replica may remain where it is. A member that died while it received the data does not stay: the
// replica that it should replace could not leave before its return.
func (p *plan) stays(t *topology.Topology, shard int, w seat) bool {
	if !p.stay.has(w.node) || !w.voter || !p.absent.has(w.node) {
		return p.stay.has(w.node)
	}
	have := p.have(raft.Group(shard + 1))
	return have == nil || slices.ContainsFunc(have, func(m raft.Member) bool { return m.Node == t.Members[w.node].ID && m.Voter })
}

// complete gives the shard as many replicas as the factor and the number of nodes allow, and replaces those that cannot
// stay. If no other node can take the place of such a node, it stays.
func (p *plan) complete(t *topology.Topology, shard int) {
	replicas := max(1, min(t.Factor, p.servers))
	for len(p.shards[shard]) > replicas {
		p.remove(shard, p.dispensable(shard))
	}
	for i := 0; i < len(p.shards[shard]); i++ {
		if p.stays(t, shard, p.shards[shard][i]) {
			continue
		}
		to, _ := p.newcomer(shard, p.holders(shard).and(p.stay).without(p.shards[shard][i].node))
		if to >= 0 {
			p.remove(shard, i)
			p.add(shard, to)
			i--
		}
	}
	for len(p.shards[shard]) < replicas {
		to, _ := p.newcomer(shard, p.holders(shard))
		if to < 0 {
			break
		}
		p.add(shard, to)
	}
}

// dispensable returns the replica to be removed first: one on a node that is dead or drained, else one on a node that does
// not answer, else one in the zone with most replicas, else a learner, else the one on the node with most replicas.
func (p *plan) dispensable(shard int) (best int) {
	rank := func(w seat) int {
		r := p.load[w.node] + p.crowd(w.node, p.holders(shard))<<15
		if !w.voter {
			r += 1 << 14
		}
		if !p.take.has(w.node) {
			r += 1 << 24
		}
		if !p.stay.has(w.node) {
			r += 1 << 25
		}
		return r
	}
	for i, w := range p.shards[shard] {
		if rank(w) >= rank(p.shards[shard][best]) {
			best = i
		}
	}
	return best
}

// emptiest returns the node of a set that has the fewest replicas, or -1 if the set is empty.
func (p *plan) emptiest(set nodes) int {
	best := -1
	for i := range set.all {
		if best < 0 || p.load[i] < p.load[best] {
			best = i
		}
	}
	return best
}

// vote turns learners into voters until there are as many as Voters asks for: first those on nodes that answer, and
// of these in the zones with the fewest votes, and of these the oldest, since they have the data already. It never turns a voter into a learner: that would cost a copy of
// the data.
func (p *plan) vote(shard int) {
	seats := p.shards[shard]
	for voters := p.voters(shard); voters.len() < Voters(len(seats), p.pairs); voters = p.voters(shard) {
		learners := p.holders(shard).except(voters)
		best, _ := p.apart(cmp.Or(learners.and(p.take), learners), voters)
		seats[slices.IndexFunc(seats, func(w seat) bool { return best.has(w.node) })].voter = true
	}
}

// spreadReplicas evens out the number of replicas per node. Unless all may move, only fresh ones do. None moves to a
// zone that has more replicas of its shard.
func (p *plan) spreadReplicas(all bool) {
	p.spread(p.load, flow{
		ways: func(shard int, w seat) (to nodes) {
			if !w.fresh && !(all && p.stay.has(w.node)) {
				return nodes{}
			}
			others := p.holders(shard).without(w.node)
			return p.within(p.take.except(p.holders(shard)), others, p.crowd(w.node, others))
		},
		cost: func(shard, from, _ int) int {
			i := p.seat(shard, from)
			switch w := p.shards[shard][i]; {
			case w.fresh:
				return 0
			case !w.voter:
				return 1
			case from != p.leader(shard):
				return 2
			}
			return 3
		},
		move: func(shard, from, to int) {
			p.remove(shard, p.seat(shard, from))
			p.add(shard, to)
		},
	})
}

func (p *plan) seat(shard, node int) int {
	return slices.IndexFunc(p.shards[shard], func(w seat) bool { return w.node == node })
}

// leader returns the shard's preferred leader.
func (p *plan) leader(shard int) int {
	for _, w := range p.shards[shard] {
		if w.voter {
			return w.node
		}
	}
	return p.shards[shard][0].node
}

// spreadLeaders evens out the number of shards that each node should lead. With swap a learner may become the leader,
// and another voter a learner. That costs a copy of the data. It does not happen between two nodes: there either both
// vote, or all voters stay on one node, so that the loss of the other stops nothing.
func (p *plan) spreadLeaders(swap bool) {
	if swap && p.count < 3 {
		return
	}
	load := make([]int, p.count)
	for s := range p.shards {
		load[p.leader(s)]++
	}
	p.spread(load, flow{
		ways: func(shard int, w seat) (to nodes) {
			switch {
			case w.node != p.leader(shard):
				return nodes{}
			case swap:
				return p.holders(shard).and(p.take)
			}
			return p.voters(shard).and(p.take)
		},
		cost: func(shard, _, to int) (cost int) {
			if !p.shards[shard][p.seat(shard, to)].voter {
				cost = 10
			}
			for _, s := range []int{shard - 1, shard + 1} { // neighbours with one leader make short lists of slots
				if s >= 0 && s < len(p.shards) && p.leader(s) == to {
					cost--
				} else if s >= 0 && s < len(p.shards) {
					cost++
				}
			}
			return cost
		},
		move: func(shard, from, to int) {
			load[from]--
			load[to]++
			p.lead(shard, p.seat(shard, to))
		},
	})
}

// lead makes replica i of the shard the preferred leader.
func (p *plan) lead(shard, i int) {
	seats := p.shards[shard]
	w := seats[i]
	if !w.voter {
		seats[p.mostCrowdedVoter(shard, p.voters(shard).with(w.node))].voter = false
		w.voter = true
	}
	copy(seats[1:i+1], seats[:i])
	seats[0] = w
}

// changes returns the shards whose replicas differ from those of the topology.
func (p *plan) changes(t *topology.Topology) (places []topology.Place) {
	var want []topology.Want
	for s, seats := range p.shards {
		want = want[:0]
		for _, w := range seats {
			want = append(want, topology.Want{Node: t.Members[w.node].ID, Voter: w.voter})
		}
		if !slices.Equal(want, t.Shards[s].Want) {
			places = append(places, topology.Place{Shard: s, Want: slices.Clone(want)})
		}
	}
	return places
}
