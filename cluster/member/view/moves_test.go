package view

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/topology"
	"duva/raft"
)

// A node that has just joined has no report about the replicas yet. The operator must not take the drain for complete.
func TestAShardWithUnknownReplicasMovesDuringADrain(t *testing.T) {
	old, next := raft.NodeID{1}, raft.NodeID{2}
	v := &View{master: []int{0}, present: []int{0}}
	v.Have = map[int][]raft.Member{}
	v.Topology = &topology.Topology{
		Members: []topology.Member{{ID: old}, {ID: next}},
		Shards:  []topology.Shard{{Want: []topology.Want{{Node: next, Voter: true}}}},
	}
	assert.Empty(t, v.moves())
	v.Topology.Members[0].Draining = true
	assert.Equal(t, []move{{removing: []raft.NodeID{old}}}, v.moves())
	v.Have[0] = []raft.Member{{Node: next, Voter: true}}
	assert.Empty(t, v.moves())
}
