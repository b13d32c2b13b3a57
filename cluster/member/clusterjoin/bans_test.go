package clusterjoin

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/topology"
	"duva/raft"
)

func TestEachBanEndsAMinuteAfterItBecameKnown(t *testing.T) {
	first, second := topology.Tombstone{ID: raft.NodeID{1}}, topology.Tombstone{ID: raft.NodeID{2}}
	var bans Bans
	bans.Learn(&topology.Topology{Tombstones: []topology.Tombstone{first}}, 0)
	bans.Learn(&topology.Topology{Tombstones: []topology.Tombstone{first, second}}, time.Second)
	assert.Contains(t, bans.Refusal(first.ID, time.Minute-1), "use CLUSTER MEET")
	assert.Empty(t, bans.Refusal(first.ID, time.Minute))
	assert.NotEmpty(t, bans.Refusal(second.ID, time.Minute))

	bans.Learn(&topology.Topology{}, time.Minute)
	assert.Empty(t, bans.Refusal(second.ID, time.Minute), "CLUSTER MEET has taken the node back")
}
