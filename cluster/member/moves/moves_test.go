package moves

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/member/groups"
	"duva/cluster/member/groups/groupstest"
	"duva/cluster/member/neighbours"
	"duva/cluster/member/placement"
	"duva/cluster/topology"
	"duva/raft"
)

// hearing returns the facts of a node that has just had pulses of some others.
func hearing(n *groupstest.Node, others ...raft.NodeID) Facts {
	f := Facts{Facts: n.Facts(), Neighbours: new(neighbours.Table), Dead: func(raft.NodeID) bool { return false }}
	for _, id := range others {
		f.Neighbours.Connected(id)
		f.Neighbours.Hear(f.Facts, id, new(neighbours.Pulse))
	}
	return f
}

func TestAMemberIsReplacedOnlyIfTheFailureDetectorAgrees(t *testing.T) {
	f := hearing(groupstest.NewNode(1), groupstest.B)
	assert.Equal(t, []raft.NodeID{groupstest.C}, f.Input().Absent)
	assert.Empty(t, f.Input().Dead)
	f.Dead = func(raft.NodeID) bool { return true }
	assert.Equal(t, []raft.NodeID{groupstest.C}, f.Input().Dead)
}

func TestOnlyANewMemberReplacesTheSilentOneAtItsAddress(t *testing.T) {
	n := groupstest.NewNode(1)
	b := n.Topology.Member(groupstest.B)
	b.Peer = "c:2"
	want := &topology.Entry{Kind: topology.ForgetEntry, Node: topology.Member{ID: groupstest.C}}
	assert.Equal(t, want, hearing(n, groupstest.B).RemoveReplaced())
	assert.Nil(t, hearing(n, groupstest.B, groupstest.C).RemoveReplaced())
	b.Life = 2
	assert.Nil(t, hearing(n, groupstest.B).RemoveReplaced())
}

func TestAReplicaIsReleasedBeforeItsRemoval(t *testing.T) {
	n, g := groupstest.NewNode(1), groups.Of(0)
	n.Topology.Shards[0].Want = n.Topology.Shards[0].Want[:2]
	r := &n.Reports[g]
	r.Config.Members[2].Voter = false
	for _, m := range r.Config.Members {
		r.Members = append(r.Members, raft.MemberStatus{Member: m, Caught: true, Heard: raft.Time(n.Now)})
	}
	removal := Order{Kind: placement.Remove, Node: groupstest.C, Replica: 3, Group: g}
	assert.Equal(t, removal, new(Mover).Next(hearing(n, groupstest.B), g), "a silent node is not asked")

	m, f := new(Mover), hearing(n, groupstest.B, groupstest.C)
	assert.True(t, m.Next(f, g).ReleaseFirst)
	assert.Zero(t, m.Next(f, g))
	m.Resume(g)
	assert.Equal(t, removal, m.Next(f, g))
	assert.Equal(t, raft.Change{ID: 7, Kind: raft.Remove, Replica: 3}, removal.Change(7))

	m.Ended(g, raft.NotExecuted, f.Now)
	assert.Zero(t, m.Next(f, g))
	f.Now += retryPause
	assert.Equal(t, removal, m.Next(f, g))
}

func TestASurveyGivesNoRoomToAMemberThatHasNotAnswered(t *testing.T) {
	f := hearing(groupstest.NewNode(1))
	s := NewSurvey(f.Facts, 1, map[raft.NodeID]Measures{
		groupstest.A: {Limit: 100, Sizes: []int64{10}},
		groupstest.B: {Sizes: []int64{20}},
	}, false)
	in := f.Input()
	s.Limit(in)
	assert.Equal(t, map[raft.NodeID]int64{groupstest.A: 100, groupstest.C: 0}, in.Limits)
	assert.Equal(t, []int64{15}, in.Sizes)
	assert.True(t, s.Valid(f.Facts))
	f.Topology.Version++
	assert.False(t, s.Valid(f.Facts))
}

func TestAMemberInMemoryMayReturnUntilItIsForgotten(t *testing.T) {
	n := groupstest.NewNode(1)
	n.Topology.Members = n.Topology.Members[:2]
	r := &n.Reports[groups.Of(0)]
	for _, m := range r.Config.Members {
		r.Members = append(r.Members, raft.MemberStatus{Member: m})
	}
	for _, inMemory := range []bool{true, false} {
		g, f := new(group), hearing(n)
		f.InMemory = inMemory
		g.observe(f, r)
		assert.Equal(t, inMemory, g.seen.Members[1].MayReturn)
		assert.False(t, g.seen.Members[2].MayReturn)
	}
}

// prefer makes a node the preferred leader of a shard.
func prefer(n *groupstest.Node, shard int, node raft.NodeID) {
	want := n.Topology.Shards[shard].Want
	i := slices.Index(want, topology.Want{Node: node, Voter: true})
	want[0], want[i] = want[i], want[0]
}

// keepUp lets all members of a shard's group answer its leader.
func keepUp(n *groupstest.Node, shard int) {
	r := &n.Reports[groups.Of(shard)]
	r.Members = nil
	for _, m := range r.Config.Members {
		r.Members = append(r.Members, raft.MemberStatus{Member: m, Caught: true, Heard: raft.Time(n.Now)})
	}
}

func TestAShardReturnsAtOnceWhenAThirdNodeStops(t *testing.T) {
	for _, tt := range []struct {
		stops raft.NodeID
		ago   time.Duration
		want  placement.StepKind
	}{
		{groupstest.C, 0, placement.Transfer},
		{groupstest.C, returnTime, placement.None},
		{groupstest.B, 0, placement.None},
	} {
		n, m := groupstest.NewNode(2), new(Mover)
		prefer(n, 0, groupstest.B)
		keepUp(n, 0)
		m.NoteStop(tt.stops, n.Now-tt.ago)
		assert.Equal(t, tt.want, m.Next(hearing(n), groups.Of(0)).Kind, "%+v", tt)
	}
}

func TestAStoppingNodeReturnsInheritedShardsFirstAndPassesOverAWaitingNode(t *testing.T) {
	const b, c raft.ReplicaID = 2, 3
	n, m := groupstest.NewNode(3), new(Mover)
	prefer(n, 1, groupstest.B)
	prefer(n, 2, groupstest.C)
	n.Follow(groups.Of(1))
	for _, shard := range []int{0, 2} {
		keepUp(n, shard)
		m.Next(hearing(n), groups.Of(shard))
	}
	assert.Equal(t, []raft.Group{groups.Of(2), groups.Meta, groups.Of(0)}, Transferable(n.Facts()))
	assert.Equal(t, c, m.Successor(n.Facts(), groups.Of(2)))
	assert.Equal(t, b, m.Successor(n.Facts(), groups.Of(0)), "C leads fewer shards, but none of its own")
}
