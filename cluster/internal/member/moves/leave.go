package moves

import (
	"slices"

	"duva/cluster/internal/member/groups"
	"duva/cluster/placement"
	"duva/raft"
)

// Transferable returns the groups that this node leads, and that have other voters.
func Transferable(f groups.Facts) (led []raft.Group) {
	otherVoter := func(m raft.Member) bool { return m.Voter && m.Node != f.Self }
	for i := range f.Reports {
		r := &f.Reports[i]
		leads := r.View.Role == raft.Leader && !f.Shown.HasSplit(groups.Shard(r.Group))
		if leads && slices.ContainsFunc(r.Config.Members, otherVoter) {
			led = append(led, r.Group)
		}
	}
	return led
}

// Successor returns the replica to which a stopping node passes the lead of a group. For one of several shards that is
// its placement.Heir. Otherwise the result is 0, which stands for the voter with the longest log.
func (m *Mover) Successor(f groups.Facts, g raft.Group) raft.ReplicaID {
	present := f.Shown.Present()
	if g == groups.Meta || len(present) <= 1 {
		return 0
	}
	shares := map[raft.NodeID]int{}
	for _, shard := range present {
		leader, _ := f.Leader(groups.Of(shard))
		shares[leader]++
	}
	seen, r := &m.group(g).seen, &f.Reports[g]
	seen.Observe(raft.Time(f.Now), r.View.Self, seen.Want, r.Members) // a restarted node may just have caught up
	return placement.Heir(seen, shares).Replica
}
