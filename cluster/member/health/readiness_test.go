package health

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/member/groups"
	"duva/cluster/member/groups/groupstest"
	"duva/cluster/member/neighbours"
	"duva/raft"
)

func nobodyDead(raft.NodeID) bool { return false }

func factsOf(n *groupstest.Node) *Facts {
	return &Facts{Facts: n.Facts(), Neighbours: new(neighbours.Table), Dead: nobodyDead, Client: "a:1", Peer: "a:2"}
}

func TestANodeInMemoryNeedsAllCopiesOnlyToBecomeReady(t *testing.T) {
	n, r := groupstest.NewNode(1), Readiness{InMemory: true}
	f := factsOf(n)
	assert.Contains(t, r.Obstacle(f), "has yet to confirm")
	r.ReadEnded(0, true)
	assert.Contains(t, r.Obstacle(f), "does not have all its copies yet")
	f.Neighbours.Hear(f.Facts, groupstest.B, new(neighbours.Pulse))
	f.Neighbours.Hear(f.Facts, groupstest.C, new(neighbours.Pulse))
	assert.Empty(t, r.Obstacle(f))
	assert.Empty(t, r.Obstacle(factsOf(n)), "the others are silent again")
	f.Now += time.Minute
	assert.Equal(t, "no shard has a leader", r.Obstacle(f))
}

func TestAShardedNodeIsUnreadyWhileAVoterIsBehind(t *testing.T) {
	for voter, want := range map[bool]string{true: "the copy of shard 0 lacks the last 9 entries", false: ""} {
		n, r := groupstest.NewNode(1), Readiness{wasReady: true}
		report := n.Follow(groups.Of(0))
		report.Config.Members[0].Voter, report.Progress.Goal = voter, 9
		r.Watch(n.Facts(), 0)
		require.Empty(t, r.Obstacle(factsOf(n)))
		n.Now += maxLag
		r.Watch(n.Facts(), 0)
		require.Equal(t, want, r.Obstacle(factsOf(n)))
	}
}

func TestAShardedNodeIsLoadingWhileAVoterLoads(t *testing.T) {
	for _, voter := range []bool{true, false} {
		n, r := groupstest.NewNode(1), new(Readiness)
		report := n.Follow(groups.Of(0))
		report.Config.Members[0].Voter = voter
		require.False(t, r.Loading(factsOf(n)))
		report.View.Loading = true
		require.Equal(t, voter, r.Loading(factsOf(n)))
	}
}

func TestClientsUseALearnerOnlyWhenItHasCaughtUp(t *testing.T) {
	n, r := groupstest.NewNode(1), new(Readiness)
	n.Follow(groups.Of(0)).Config.Members[0].Voter = false
	assert.False(t, r.Usable(n.Facts(), 0))
	r.ReadEnded(0, true)
	assert.True(t, r.Usable(n.Facts(), 0))
}

func TestANewClusterWaitsForCopiesWhileTheyMakeProgress(t *testing.T) {
	n := groupstest.NewNode(1)
	c, report := AwaitFirstCopies(3, false, n.Now), &n.Reports[groups.Of(0)]
	report.Config.Members[2].Voter, report.View.Taking = false, true
	n.Now += time.Hour
	assert.Empty(t, c.Update(n.Facts(), nobodyDead, false))
	assert.True(t, c.Pending())
	report.View.Taking = false
	n.Now += stallTime
	assert.Equal(t, "shard 0", c.Update(n.Facts(), nobodyDead, false))
	assert.False(t, c.Pending())
}

func TestARestartedNodeWaitsForBothConnectionsToEachRunningPeer(t *testing.T) {
	for name, tt := range map[string]struct {
		linked, heard, dead bool
		later               time.Duration
		want                string
	}{
		"connected":            {linked: true, heard: true},
		"down":                 {dead: true},
		"has our old address":  {linked: true, want: "has not connected to this node yet"},
		"we have its old one":  {heard: true, want: "this node has not connected to"},
		"never connects":       {linked: true, later: time.Minute},
		"only looks dead":      {linked: true, dead: true, want: "has not connected to this node yet"},
		"died after its pulse": {heard: true, later: 2 * time.Second},
	} {
		n, r := groupstest.NewNode(1), new(Readiness)
		n.Now = time.Second
		f := factsOf(n)
		r.ReadEnded(0, true)
		if tt.linked {
			f.Neighbours.Connected(groupstest.C)
		}
		if tt.heard {
			f.Neighbours.Hear(f.Facts, groupstest.C, new(neighbours.Pulse))
		}
		f.Dead = func(raft.NodeID) bool { return tt.dead }
		f.Now += tt.later
		if tt.want == "" {
			assert.Empty(t, r.Obstacle(f), name)
		} else {
			assert.Contains(t, r.Obstacle(f), tt.want, name)
		}
	}
}
