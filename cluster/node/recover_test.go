package node_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cluster/node"
)

func TestTheChildrenOfAnOfflineShardDivideItsKeys(t *testing.T) {
	values, sum := map[string]string{"a": "1", "b": "2", "c": "3", "d": "4"}, 0
	for _, child := range (&cache.Layout{Shards: 1}).Children(0) {
		o, err := node.NewOffline(node.Shape{Shards: 1, Databases: 1}, 0)
		require.NoError(t, err)
		t.Cleanup(o.Close)
		require.NoError(t, o.Install(bytes.NewReader(snapshotOf(values))))
		require.NoError(t, o.Descend(child))
		keys, _, err := o.Count()
		require.NoError(t, err)
		sum += int(keys)
	}
	assert.Equal(t, len(values), sum)
}
