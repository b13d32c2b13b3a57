package health

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/member/groups"
	"duva/cluster/member/groups/groupstest"
	"duva/cluster/replica"
	"duva/raft"
)

func TestANewReplicaHasNotStalledSinceTheStartOfItsNode(t *testing.T) {
	var c catchUp
	c.note(&replica.Report{View: raft.View{Self: 2, Leader: 1}, Progress: raft.Progress{Goal: 9}}, time.Hour)
	require.Equal(t, time.Hour, c.movedAt)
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
		for now := time.Second; now < 3*maxLag; now += time.Second {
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

// The birth of a child is published before the next beat looks at its progress.
func TestAReplicaThatIsNotWatchedYetHasNotStalled(t *testing.T) {
	n := groupstest.NewNode(1)
	n.Follow(groups.Of(0)).Progress.Goal = 9
	require.Zero(t, new(Readiness).Progress(n.Facts()))
}
