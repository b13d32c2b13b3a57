package placement

import (
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cluster/topology"
	"duva/raft"
)

func TestShardsDoubleAsNodesJoin(t *testing.T) {
	in := &Input{Topology: topology.New(12), Even: true}
	top, doublings := in.Topology, map[int]int{}
	top.Level = 5
	for nodes := 1; nodes <= 40; nodes++ {
		top.Members = append(top.Members, topology.Member{})
		require.Empty(t, Outgrown(&Input{Topology: top}), "the members are not calm")
		require.Empty(t, Outgrown(&Input{Topology: top, Even: true, Silent: make([]raft.NodeID, 1)}))
		for _, shard := range Outgrown(in) {
			top.Split(shard)
			doublings[nodes] = len(top.Present())
		}
	}
	require.Equal(t, map[int]int{5: 24, 7: 48, 14: 96, 19: 192, 37: 384}, doublings)
}
