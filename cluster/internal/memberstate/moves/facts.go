package moves

import (
	"slices"
	"time"

	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/internal/memberstate/neighbours"
	"duva/cluster/placement"
	"duva/raft"
)

const (
	// SilentAfter is the time without a pulse after which a member gets no further replicas.
	SilentAfter = time.Second

	// absentAfter is the time without a pulse after which a member loses the places for which it has no data yet.
	absentAfter = 5 * time.Second

	// CalmTime is the time without a change of the members after which the nodes get equal shares.
	CalmTime = 5 * time.Second
)

// Facts is the knowledge on which moves depend.
type Facts struct {
	groups.Facts
	Neighbours *neighbours.Table
	Dead       func(raft.NodeID) bool // the verdict of the failure detector

	Life         uint64        // of this node
	Changed      time.Duration // when the members or their properties last changed
	Splitting    bool          // splits make progress. The shares are evened out afterwards, so no key moves twice
	ReplaceAfter time.Duration // the setting
	InMemory     bool          // the setting storage is memory
}

// Input returns the input for a plan that does not know the sizes of the shards.
func (f Facts) Input() *placement.Input {
	even := f.Now-f.Changed >= CalmTime && !f.Splitting
	in := &placement.Input{Topology: f.Topology, Even: even, Have: f.Members}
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

// Silent reports whether a member has sent no pulse for SilentAfter.
func (f Facts) Silent(id raft.NodeID) bool {
	return f.Topology.Member(id) != nil && f.silence(id) > SilentAfter
}

func (f Facts) silence(id raft.NodeID) time.Duration {
	switch n := f.Neighbours.Of(id); {
	case id == f.Self:
		return 0
	case n.Heard == 0: // this node has started later
		return f.Now - f.Changed
	default:
		return n.Silence(f.Now)
	}
}

// AtRest reports whether no shard is about to split or move. autoSplit is that setting, and expected is the number of
// addresses in join.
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
