package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor"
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
	require.Zero(t, a.catchUpFacts())
}
