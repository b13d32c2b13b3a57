package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/replica"
	"duva/raft"
)

func TestANewReplicaHasNotStalledSinceTheStartOfItsNode(t *testing.T) {
	var c catchUp
	c.note(&replica.Report{View: raft.View{Self: 2, Leader: 1}, Progress: raft.Progress{Goal: 9}}, time.Hour)
	require.Equal(t, time.Hour, c.movedAt)
}
