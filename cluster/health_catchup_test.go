package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/peer"
	"duva/cluster/replica"
	"duva/config"
	"duva/raft"
)

func TestANewReplicaHasNotStalledSinceTheStartOfItsNode(t *testing.T) {
	var c catchUp
	c.note(&replica.Report{View: raft.View{Self: 2, Leader: 1}, Progress: raft.Progress{Goal: 9}}, time.Hour)
	require.Equal(t, time.Hour, c.movedAt)
}

// The birth of a child is published before the next beat looks at its progress.
func TestAReplicaThatIsNotWatchedYetHasNotStalled(t *testing.T) {
	sys := actor.New(actor.Options{})
	defer sys.Stop()
	a := newMemberActor(&Member{sys: sys, cfg: &config.Config{Shards: 1}})
	a.reports[group(0)] = replica.Report{View: raft.View{Self: 2}, Progress: raft.Progress{Goal: 9}}
	require.Zero(t, a.catchUps.facts(a.m, a.shown.Present(), a.reports))
}

// currentFollower returns a replica that has caught up at time 0, and its last report.
func currentFollower() (*catchUp, *replica.Report) {
	c, r := new(catchUp), &replica.Report{View: raft.View{Self: 2, Leader: 1}}
	c.note(r, 0)
	c.readEnded(true)
	return c, r
}

func TestABusyFollowerStaysCurrentOnlyIfItKeepsPace(t *testing.T) {
	for perSecond, want := range map[raft.Index]bool{100: true, 10: false} {
		c, r := currentFollower()
		for now := time.Second; now < 3*mostLag; now += time.Second {
			r.Progress.Goal += 100
			c.note(r, now)
			r.View.Applied += perSecond
		}
		require.Equal(t, want, c.current, "%d entries a second", perSecond)
		require.Equal(t, !want, c.behind, "%d entries a second", perSecond)
	}
}

func TestAReplicaThatBeginsAnewIsCurrentOnlyAfterARead(t *testing.T) {
	for name, change := range map[string]func(*replica.Report){
		"snapshot": func(r *replica.Report) { r.Progress.Received = 1 },
		"halted":   func(r *replica.Report) { r.View.Role = raft.Halted },
		"replaced": func(r *replica.Report) { r.View.Self++ },
	} {
		c, r := currentFollower()
		change(r)
		c.note(r, time.Millisecond)
		require.False(t, c.current, name)
		c.readEnded(false)
		require.False(t, c.current, name)
		c.readEnded(true)
		require.True(t, c.current, name)
	}
}

// holderOfAShard returns the actor of a sharded node that has one replica. It receives no messages.
func holderOfAShard(t *testing.T, voter bool) *memberActor {
	sys := actor.New(actor.Options{})
	t.Cleanup(sys.Stop)
	m := &Member{sys: sys, cfg: &config.Config{Shards: 1}}
	m.self.Store(&peer.Identity{Node: raft.NodeID{1}})
	a := newMemberActor(m)
	r := &a.reports[group(0)]
	r.Group, r.View = group(0), raft.View{Self: 2, Leader: 1}
	r.Config.Members = []raft.Member{{Replica: 1, Voter: true}, {Replica: 2, Voter: voter}}
	return a
}

func TestAShardedNodeIsUnreadyWhileAVoterIsBehind(t *testing.T) {
	for voter, want := range map[bool]string{true: "the copy of shard 0 lacks the last 9 entries", false: ""} {
		a := holderOfAShard(t, voter)
		r := &a.reports[group(0)]
		r.Progress.Goal = 9
		a.catchUps[0].note(r, 0)
		require.Empty(t, a.catchUps.fallenBehind(a.m, a.shown.Present(), a.reports))
		a.catchUps[0].note(r, mostLag)
		require.Equal(t, want, a.catchUps.fallenBehind(a.m, a.shown.Present(), a.reports))
	}
}

func TestAShardedNodeIsLoadingWhileAVoterLoads(t *testing.T) {
	for _, voter := range []bool{true, false} {
		a := holderOfAShard(t, voter)
		require.False(t, a.loading())
		a.reports[group(0)].View.Loading = true
		require.Equal(t, voter, a.loading())
	}
}
