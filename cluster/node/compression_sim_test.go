package node_test

import (
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/evict/hittest"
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

func TestValuesThatAreEditedInTurnBorrowFreeMemoryAndReturnIt(t *testing.T) {
	const keys, limit = 40, 8 << 20
	records := hittest.NewRecords(1)
	settings := []string{"--maxmemory", "8mb", "--compression", "yes"}
	nodetest.Run(t, nodetest.Options{Seeds: 1, Settings: settings}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		figure := func(name string) int { return infoFigure(t, d, name) }
		for i := range keys {
			d.Do("SET", "row:"+strconv.Itoa(i), records.JSON(i, 2000))
		}
		w.RunFor(5 * time.Second)
		require.Equal(t, keys, figure("compressed_values"))
		for i := range 2 * keys {
			d.Do("SETBIT", "row:"+strconv.Itoa(i%keys), "7", strconv.Itoa(i/keys))
		}
		require.Zero(t, figure("compressed_values"))
		require.Greater(t, figure("compression_warm_bytes"), limit/10)

		noise, random := make([]byte, 32<<10), rand.NewChaCha8([32]byte{})
		for i, reply := 0, "OK"; reply == "OK"; i++ {
			_, _ = random.Read(noise)
			reply = d.Text("SET", "noise:"+strconv.Itoa(i), string(noise))
		}
		uncounted := figure("mem_not_counted_for_evict")
		assert.Less(t, uncounted+figure("compression_warm_bytes"), limit/20)
		assert.InEpsilon(t, limit, figure("used_memory")-uncounted, 0.02, "no write is refused early")
		assert.Equal(t, records.JSON(7, 2000), d.Text("GET", "row:7"))
	})
}
