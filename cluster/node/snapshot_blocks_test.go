package node_test

import (
	"bytes"
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cluster/level"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/cluster/session"
	"duva/persist/rdb"
)

// withCompressedShard runs a test with a member whose only shard has compressed values. Its key "expired" has a
// deadline in simulated time, which is long past.
func withCompressedShard(t *testing.T, test func(t *testing.T, n *node.Node)) {
	nodetest.Run(t, nodetest.Options{Seeds: 1, Settings: savesCompressed}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		expectReplies(t, d, "SET expired v EX 100 => +OK")
		saveInBlocks(t, w, d)
		n := newMember(t, "1")
		require.NoError(t, installShard(n, 0, bytes.NewReader(savedFile(w))))
		test(t, n)
	})
}

// snapshotAt returns the snapshot that a node takes of its first shard while the cluster is at the given level.
func snapshotAt(n *node.Node, at int) (file []byte) {
	n.SetRoutes(&session.Routes{Member: true, Level: at, Databases: n.Layout().Databases, Shards: make([]session.Route, 1)})
	done := make(chan struct{})
	n.SnapshotShard(0, func(p node.CutPart, next func()) {
		if file = append(file, p.Data...); p.Last {
			close(done)
		} else {
			next()
		}
	})
	<-done
	return file
}

func hasBlocks(t *testing.T, file []byte) bool {
	in := rdb.NewReader(bytes.NewReader(file), rdb.Options{Containers: true, Modules: cache.LoadsModule, Stored: true})
	for e, err := in.Next(); err != io.EOF; e, err = in.Next() {
		if require.NoError(t, err); e.Kind == rdb.KindBlock {
			return true
		}
	}
	return false
}

func TestSnapshotsHaveBlocksFromLevel13On(t *testing.T) {
	withCompressedShard(t, func(t *testing.T, n *node.Node) {
		plain, want := cutShard(n, 0)
		require.True(t, bytes.Contains(bytes.Join(plain, nil), []byte("expired")))
		for at := level.Floor; at <= level.Newest; at++ {
			file, replica := snapshotAt(n, at), newMember(t, "1")
			assert.Equal(t, at >= level.SnapshotBlocks, hasBlocks(t, file), "level %d", at)
			require.NoError(t, installShard(replica, 0, bytes.NewReader(file)))
			_, got := cutShard(replica, 0)
			assert.Equal(t, want, got, "level %d", at)
		}
	})
}

func TestASnapshotWithoutCompressedValuesHasNoBlocks(t *testing.T) {
	withCompressedShard(t, func(t *testing.T, n *node.Node) {
		require.NoError(t, installShard(n, 0, bytes.NewReader(snapshotOf(map[string]string{"foo": "bar"}))))
		assert.False(t, hasBlocks(t, snapshotAt(n, level.Newest)))
	})
}

func TestABlockWithKeysOfAnotherShardIsRefused(t *testing.T) {
	withCompressedShard(t, func(t *testing.T, whole *node.Node) {
		file := snapshotAt(whole, level.Newest)
		assert.ErrorContains(t, installShard(newMember(t, "2"), 0, bytes.NewReader(file)), "in a block of another shard")
	})
}
