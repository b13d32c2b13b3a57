package clustertest

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cache/evict/hittest"
	"duva/cluster/node/nodetest"
	"duva/persist/vfs"
)

func TestNewClusterTakesOverACompressedDump(t *testing.T) {
	for _, name := range []string{"all-types.rdb", "blocks.rdb"} {
		t.Run(name, func(t *testing.T) { takeOverCompressedDump(t, name) })
	}
}

func takeOverCompressedDump(t *testing.T, name string) {
	dump, err := os.ReadFile("../../testdata/dumps/compressed/" + name)
	require.NoError(t, err)
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 1}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{Servers: 3, Shards: 1, Factor: 3, SyncMax: time.Millisecond, Segment: 4 << 20,
			Snapshot: 16 << 20})
		require.NoError(t, vfs.WriteFile(w.servers[0].disk, "dump.rdb", dump))
		for _, s := range w.servers {
			s.start()
		}
		w.pass(5 * time.Second)
		w.peace()
		c, records := w.talk(w.leaderOf(0)), hittest.NewRecords(1)
		require.Equal(t, fmt.Sprintf("%q", records.JSON(7, 16)), c.do("GET", "row:7"))
		require.Equal(t, ":9000000000000", c.do("PEXPIRETIME", "row:7"))
		require.Equal(t, ":801", c.do("LLEN", "list"))
		require.Equal(t, fmt.Sprintf("%q", records.JSON(799, 16)), c.do("LINDEX", "list", "799"))
		require.Equal(t, ":801", c.do("HLEN", "table"))
	})
}
