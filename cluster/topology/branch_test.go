package topology

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/raft"
)

func TestAShardIsClosedAndOpenedInTurn(t *testing.T) {
	founder := Member{ID: raft.NodeID{1}, Life: 1, Highest: BranchLevel, Client: "a:1", Peer: "a:2"}
	topo := New(2)
	require.Empty(t, topo.Apply(1, &Entry{Kind: CreateEntry, Node: founder, Number: 3}))
	apply := func(base raft.Index, want ...Want) string {
		return topo.Apply(topo.Version+1, &Entry{Kind: BranchEntry, Base: base, Places: []Place{{Shard: 1, Want: want}}})
	}
	voter := Want{Node: founder.ID, Voter: true}
	assert.Contains(t, apply(1, voter), "in turn")
	require.Empty(t, apply(1))
	assert.True(t, topo.Shards[1].Closed())
	assert.Contains(t, apply(2), "in turn")
	assert.Contains(t, apply(1, voter), "has changed", "the census may have missed a member")
	assert.Contains(t, apply(2, Want{Node: raft.NodeID{9}, Voter: true}), "not a member")
	require.Empty(t, apply(2, voter))
	assert.Equal(t, []Shard{{Want: []Want{voter}}, {Want: []Want{voter}, Branch: 2, Founders: []raft.NodeID{founder.ID}}}, topo.Shards)

	decoded, err := Decode(topo.Encode())
	require.NoError(t, err)
	assert.Equal(t, topo.Shards, decoded.Shards)
}
