package node

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/indexset"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

// Of two flushes at the same time, the second one finds no index.
func TestTheDefinitionsOfDroppedIndexesOutlastASecondFlush(t *testing.T) {
	disk := vfs.NewSim(nil, vfs.Faults{}, vfs.Mildest)
	require.NoError(t, vfs.WriteFile(disk, datadir.DroppedIndexes, []byte("of the first flush")))
	n, none := startOn(t, Ports{Disk: disk, Journal: closedJournal{}}), new(indexset.Set)
	_, err := n.indexes.keepingDropped(func(*indexset.Set) (*indexset.Set, error) { return none, nil })(none)
	require.NoError(t, err)
	kept, err := vfs.ReadFile(disk, datadir.DroppedIndexes, 100)
	require.NoError(t, err)
	assert.Equal(t, "of the first flush", string(kept))
}
