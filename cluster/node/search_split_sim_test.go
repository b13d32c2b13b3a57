package node_test

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

func TestSearchesStayCompleteWhileShardsSplit(t *testing.T) {
	runSealer(t, 3, nil, func(t *testing.T, w *nodetest.World, c sealer) {
		d := w.Direct()
		expectReplies(t, d, "FT.CREATE docs SCHEMA n NUMERIC => +OK")
		for i := range 40 {
			require.Empty(t, d.Do("HSET", strconv.Itoa(i), "n", "2").Err())
		}
		const rounds = 15
		searches := w.PingPong(slices.Repeat([][]string{
			{"FT.SEARCH", "docs", "*", "LIMIT", "0", "0"},
			{"FT.AGGREGATE", "docs", "*", "GROUPBY", "0", "REDUCE", "SUM", "1", "n", "AS", "sum"},
		}, rounds)...)
		for _, shard := range []int{0, 2, 7} {
			w.RunFor(w.UpTo(3 * time.Millisecond))
			c.split(shard)
		}
		require.Equal(t, slices.Repeat([]string{"[:40]", `[:1 ["sum" "80"]]`}, rounds), searches.Wait())

		synced, err := w.Node.SyncedShards()
		require.NoError(t, err)
		require.Equal(t, []int{1, 6, 16, 17, 3}, synced)
		require.Equal(t, []int{6, 16, 17}, w.Node.Heirs(2))
		require.Equal(t, []int{4}, w.Node.Heirs(4), "its ancestor has other slots, too")
		_, takesBackups := w.Node.Leader(0)
		require.True(t, takesBackups)
	})
}
