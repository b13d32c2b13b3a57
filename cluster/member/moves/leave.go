package moves

import (
	"slices"
	"time"

	"duva/cluster/member/groups"
	"duva/cluster/member/placement"
	"duva/raft"
)

// Transferable returns the Raft groups that this node leads and that have other voters. Inherited shards, whose
// preferred leader is another node, come first; see "Stops" in the package comment.
func Transferable(f groups.Facts) []raft.Group {
	var inherited, own []raft.Group
	otherVoter := func(m raft.Member) bool { return m.Voter && m.Node != f.Self }
	for i := range f.Reports {
		r := &f.Reports[i]
		leads := r.View.Role == raft.Leader && !f.Shown.HasSplit(groups.Shard(r.Group))
		switch shard := groups.Shard(r.Group); {
		case !leads || !slices.ContainsFunc(r.Config.Members, otherVoter):
		case len(f.Shown.Present()) > 1 && f.Shown.Has(shard) && f.Shown.Shards[shard].Preferred() != f.Self:
			inherited = append(inherited, r.Group)
		default:
			own = append(own, r.Group)
		}
	}
	return append(inherited, own...)
}

// Successor returns the replica to which a stopping node transfers a group's leadership. For a shard in a sharded
// cluster, that is its placement.Heir. Otherwise it returns 0, which means the voter with the longest log.
func (m *Mover) Successor(f groups.Facts, g raft.Group) raft.ReplicaID {
	if g == groups.Meta || len(f.Shown.Present()) <= 1 {
		return 0
	}
	shares := heirRanks(f, groups.Shard(g))
	seen, r := &m.group(g).seen, &f.Reports[g]
	seen.Observe(raft.Time(f.Now), r.View.Self, seen.Want, r.Members) // a restarted node may just have caught up
	return placement.Heir(seen, shares).Replica
}

// heirRanks ranks the candidates for leading a shard by the number of shards that they already lead, fewest first.
// There are two exceptions: the shard's preferred leader ranks first, and nodes that don't lead any of their own shards
// yet rank last.
func heirRanks(f groups.Facts, passed int) map[raft.NodeID]int {
	present := f.Shown.Present()
	ranks, leadsOwn := map[raft.NodeID]int{}, map[raft.NodeID]bool{}
	for _, shard := range present {
		leader, _ := f.Leader(groups.Of(shard))
		preferred := f.Shown.Shards[shard].Preferred()
		ranks[leader]++
		leadsOwn[preferred] = leadsOwn[preferred] || leader == preferred
	}
	for node, leads := range leadsOwn {
		if !leads {
			ranks[node] += len(present)
		}
	}
	if f.Shown.Has(passed) {
		ranks[f.Shown.Shards[passed].Preferred()] = -1
	}
	return ranks
}

// returnTime is the period after a node begins to stop during which shards return to their preferred leaders without
// delay. It allows for 30 transfers.
const returnTime = 30 * TransferPeriod

// stop records that another node has begun to stop.
type stop struct {
	node  raft.NodeID
	until time.Duration
}

// NoteStop records that another node has begun to stop.
func (m *Mover) NoteStop(node raft.NodeID, now time.Duration) { m.stop = stop{node, now + returnTime} }

// hurry lets a group's members take over leadership without delay after a stop. It excludes the stopping node, whose
// replicas may not be refusing leadership yet.
func (s stop) hurry(g *placement.Group, now time.Duration) {
	for i := range g.Members {
		g.Members[i].Awaited = now < s.until && g.Members[i].Node != s.node
	}
}
