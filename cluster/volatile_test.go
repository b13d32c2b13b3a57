package cluster

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/peer"
	"duva/config"
	"duva/persist/vfs"
	"duva/raft"
)

func TestANodeInMemoryRefusesADirectoryWithKeys(t *testing.T) {
	cfg, err := config.Load([]string{"--storage", "memory", "--cluster", "--join", "a:1"}, nil, nil)
	require.NoError(t, err)
	for name, fault := range map[string]string{"super": "has the log of a server", "dump.rdb": "has dump.rdb", "appendonly.aof": "has appendonly.aof"} {
		disk := vfs.OS(t.TempDir())
		require.NoError(t, vfs.WriteFile(disk, "duva.conf", nil))
		assert.NoError(t, CheckStorage(cfg, disk))
		require.NoError(t, vfs.WriteFile(disk, name, []byte("keys")))
		assert.ErrorContains(t, CheckStorage(cfg, disk), fault)
	}
}

func TestServersWithDifferentStoragesFormNoCluster(t *testing.T) {
	all := []contact{{target: "a:1", from: peer.Identity{Shards: 12 | memoryMark}}, {target: "b:1", from: peer.Identity{Shards: 12}}, {err: errors.New("timeout")}}
	_, err := mixedModes(12, all)
	assert.ErrorContains(t, err, "a:1 was started with --storage memory, and this server without it")
	_, err = mixedModes(12|memoryMark, all)
	assert.ErrorContains(t, err, "this server was started with --storage memory, and b:1 without it")
	assert.ErrorContains(t, otherLayout("a:1", 12|memoryMark, 6|memoryMark), "start it again with --shards 12")
}

// Between the answers of one census a group can move from a node that answers late to one that has answered early.
func TestOneCensusDoesNotFindAGroupLost(t *testing.T) {
	census := func(s raft.Standing) *count {
		return &count{witnesses: map[raft.NodeID]testimony{{1}: {Groups: []raft.Standing{s}}}}
	}
	vacant, voter := raft.Standing{Branch: 1}, raft.Standing{Branch: 1, Self: 1, Campaigns: true, Voters: []raft.ReplicaID{1}}
	assert.False(t, census(vacant).lost(0, nil))
	assert.False(t, census(vacant).lost(0, census(voter)))
	assert.False(t, census(voter).lost(0, census(voter)))
	assert.True(t, census(vacant).lost(0, census(vacant)))
}
