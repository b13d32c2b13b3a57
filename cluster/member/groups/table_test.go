package groups_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/member/groups"
	"duva/cluster/member/groups/groupstest"
	"duva/cluster/replica"
	"duva/raft"
)

func TestAChildIsShownBeforeTheTopologyHasIt(t *testing.T) {
	n := groupstest.NewNode(2)
	children := n.Topology.Layout().Children(0)
	n.Table.Extend(slices.Max(children) + 1)
	n.Facts()
	child := replica.Report{Group: groups.Of(children[0]), View: raft.View{Self: 1}}
	assert.True(t, n.Table.Note([]replica.Report{child}, nil, groupstest.A, n.Now))
	f := n.Facts()
	assert.True(t, f.Shown.HasSplit(0))
	assert.False(t, f.Topology.HasSplit(0))
	assert.False(t, f.HasLedChild(0), "one replica is no majority")

	n.Table.Hear(groupstest.B, &groups.Claim{Group: child.Group, Term: 2}, 1, 0, n.Now)
	assert.True(t, n.Facts().HasLedChild(0))
}

func TestAForgottenNodeIsNeededUntilEachLeaderHasDroppedIt(t *testing.T) {
	n := groupstest.NewNode(1)
	shard := &n.Reports[groups.Of(0)].Config
	shard.Members = shard.Members[:2]
	n.Topology.Version = 5
	all := n.Follow(groups.Meta).Config.Members
	needs := func(members []raft.Member, highest raft.ReplicaID, version raft.Index) string {
		n.Table.Hear(groupstest.B, &groups.Claim{Term: 2, Highest: highest, Members: members}, version, 0, n.Now)
		return n.Facts().Needs(groupstest.C, 5)
	}
	assert.Contains(t, needs(all, 3, 5), "may still need")
	assert.Contains(t, needs(all[:2], 0, 5), "may still need", "the removal is not committed")
	assert.Contains(t, needs(all[:2], 3, 4), "may still need", "the leader might add it again")
	assert.Empty(t, needs(all[:2], 3, 5))
	n.Now += time.Minute
	assert.Contains(t, n.Facts().Needs(groupstest.C, 5), "has no leader")
}

func TestAnEarlierClaimDoesNotShowThatTheTopologyWasSetBack(t *testing.T) { // cluster:I9
	n := groupstest.NewNode(1)
	claim := &groups.Claim{Term: 2, Members: n.Follow(groups.Meta).Config.Members}
	n.Table.Hear(groupstest.B, claim, 18, 0, n.Now)
	replaced := n.Now + time.Second
	n.Now += 2 * time.Second
	assert.False(t, n.Facts().MetaLeaderHas(18, replaced))
	n.Table.Hear(groupstest.B, claim, 18, 0, n.Now)
	assert.True(t, n.Facts().MetaLeaderHas(18, replaced))
}

func TestAClaimExcludesOnlyAReplicaThatCannotBeAMember(t *testing.T) {
	const own = 2<<16 + 1 // given in term 2
	assert.False(t, (&groups.Claim{Term: 3}).Excludes(own), "a change is under way")
	assert.False(t, (&groups.Claim{Term: 3, Highest: own, Yours: own}).Excludes(own))
	assert.False(t, (&groups.Claim{Term: 2, Highest: 3}).Excludes(own), "the claim is older than the addition")
	assert.True(t, (&groups.Claim{Term: 3, Highest: 3}).Excludes(own))
	assert.True(t, (&groups.Claim{Term: 2, Highest: own}).Excludes(own))
}

func TestAShardStaysInTheScopeOfItsFormerMaster(t *testing.T) {
	n := groupstest.NewNode(1)
	scope := func(after time.Duration) [2]bool {
		n.Now += after
		flushed, dumped := n.Table.NoteScope(0, n.Facts().Self, false, n.Now)
		return [2]bool{flushed, dumped}
	}
	assert.Equal(t, [2]bool{true, true}, scope(0))
	n.Follow(groups.Of(0))
	slices.Reverse(n.Topology.Shards[0].Want)
	assert.Equal(t, [2]bool{true, true}, scope(time.Second))
	assert.Equal(t, [2]bool{false, true}, scope(time.Minute))
	assert.Equal(t, [2]bool{false, false}, scope(10*time.Minute))
}
