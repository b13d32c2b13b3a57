package node_test

import (
	"bytes"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cache/evict/hittest"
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

func TestARecoveryDoesNotHoldAllValuesRaw(t *testing.T) {
	simtest.Slow(t)
	values, records := map[string]string{}, hittest.NewRecords(1)
	for i := range 15_000 {
		values["row:"+strconv.Itoa(i)] = records.JSON(i, 32)
	}
	o, err := node.NewOffline(node.Shape{Shards: 1, Databases: 1}, 0)
	require.NoError(t, err)
	t.Cleanup(o.Close)
	require.NoError(t, o.Install(bytes.NewReader(snapshotOf(values))))
	compressed, err := o.CompressedValues()
	require.NoError(t, err)
	assert.Greater(t, compressed, len(values)/2)
}
