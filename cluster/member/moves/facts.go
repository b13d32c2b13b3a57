package moves

import (
	"slices"
	"time"

	"duva/cluster/member/groups"
	"duva/cluster/member/neighbours"
	"duva/cluster/member/placement"
	"duva/raft"
)

const (
	// SilentAfter is how long a member can go without a pulse (heartbeat) before it stops getting new replicas.
	SilentAfter = time.Second

	// absentAfter is how long a member can go without a pulse before it loses the replica assignments for which it has
	// no data yet.
	absentAfter = 5 * time.Second

	// growthTime is how long a cluster of two waits for a third member before its second one votes. Nodes that are
	// started together then join without the cluster ever depending on one of them.
	growthTime = time.Second

	// CalmTime is how long membership must be stable before shards are rebalanced evenly.
	CalmTime = 5 * time.Second
)

// Facts holds the inputs to decisions about moves.
type Facts struct {
	groups.Facts
	Neighbours *neighbours.Table
	Dead       func(raft.NodeID) bool // the failure detector's verdict

	Life         uint64        // this node's life (incarnation) number
	Changed      time.Duration // when the topology last changed, other than by a move or a split
	Splitting    bool          // splits are progressing; rebalancing waits so that no key moves twice
	ReplaceAfter time.Duration // the replace-after setting
	InMemory     bool          // the storage setting is memory
	Founders     int           // the number of servers that are creating the cluster, or 0 once it serves clients
}

// Input returns the input for a plan, without shard sizes.
func (f Facts) Input() *placement.Input {
	even := f.Now-f.Changed >= CalmTime && !f.Splitting
	in := &placement.Input{Topology: f.Topology, Even: even, Have: f.Members, InMemory: f.InMemory}
	in.Pairs, in.Growing = placement.Pairs(f.Topology, f.InMemory), f.growing()
	for i := range f.Topology.Members {
		id := f.Topology.Members[i].ID
		silence := f.silence(id)
		if silence > SilentAfter {
			in.Silent = append(in.Silent, id)
		}
		if silence > absentAfter {
			in.Absent = append(in.Absent, id)
		}
		if silence > f.ReplaceAfter && f.Dead(id) {
			in.Dead = append(in.Dead, id)
		}
	}
	return in
}

// growing reports whether a cluster of two may be about to get a third replica.
func (f Facts) growing() bool {
	if len(f.Topology.Members) != 2 || f.Topology.Factor <= 2 {
		return false
	}
	return f.Founders > 2 || f.Founders < 2 && f.Now-f.Changed < growthTime
}

// Silent reports whether a member has sent no pulse for SilentAfter.
func (f Facts) Silent(id raft.NodeID) bool {
	return f.Topology.Member(id) != nil && f.silence(id) > SilentAfter
}

func (f Facts) silence(id raft.NodeID) time.Duration {
	switch n := f.Neighbours.Of(id); {
	case id == f.Self:
		return 0
	case n.Heard == 0: // this node has not heard from it since startup
		return f.Now - f.Changed
	default:
		return n.Silence(f.Now)
	}
}

// AtRest reports whether no shard is about to split or move. autoSplit is the auto-split setting, and expected is the
// number of addresses in the join setting.
func (f Facts) AtRest(autoSplit bool, expected int) bool {
	in, sharded := f.Input(), len(f.Topology.Shards) > 1
	switch {
	case f.Topology.Version == 0:
		return false
	case !in.Even && (sharded || len(f.Topology.Members) < expected):
		return false
	case len(placement.Plan(in)) > 0 || autoSplit && len(placement.Outgrown(in)) > 0:
		return false
	}
	for _, s := range f.Topology.Present() {
		shard, have := &f.Topology.Shards[s], f.Members(groups.Of(s))
		leader, led := f.Leader(groups.Of(s))
		unwanted := func(m raft.Member) bool { return !shard.Wants(m.Node) }
		moves := len(have) != len(shard.Want) || slices.ContainsFunc(have, unwanted)
		if shard.Splitting || moves || !led || sharded && leader != shard.Preferred() {
			return false
		}
	}
	return true
}
