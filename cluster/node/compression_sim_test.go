package node_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/hittest"
	"duva/cluster/node/nodetest"
)

func TestThreeTimesTheValuesFitAndKeepFitting(t *testing.T) {
	simtest.Slow(t)
	const keys = 15_000 // 12 MB
	records := hittest.NewRecords(1)
	settings := []string{"--maxmemory", "4mb", "--maxmemory-policy", "allkeys-lru", "--compression", "yes"}
	nodetest.Run(t, nodetest.Options{Seeds: 1, Settings: settings}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		for i := range keys {
			if require.Equal(t, "OK", d.Text("SET", "row:"+strconv.Itoa(i), records.JSON(i, 32))); i%200 == 0 {
				w.RunFor(10 * time.Millisecond)
			}
		}
		assert.EqualValues(t, keys, d.Int("DBSIZE"))
		d.Close()
		saveAndRestart(t, w)
		w.RunFor(2 * time.Second)
		d = w.Direct()
		require.Equal(t, "OK", d.Text("CONFIG", "SET", "compression", "no"))
		w.RunFor(2 * time.Second)
		assert.Contains(t, d.Text("INFO"), "compressed_values:15000")
		metrics, _ := w.Node.Metrics()
		assert.Contains(t, metrics, "\nduva_compression_ratio 4.")
		assert.Equal(t, records.JSON(7, 32), d.Text("GET", "row:7"))
	})
}
