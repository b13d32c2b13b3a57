package node_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
	"duva/resp"
)

// memoryPrefixes returns the reply to MEMORY PREFIXES, by prefix and field.
func memoryPrefixes(t *testing.T, d *nodetest.Direct) map[string]map[string]int64 {
	reply, rows := d.Do("MEMORY", "PREFIXES"), map[string]map[string]int64{}
	require.Equal(t, resp.KindArray, reply.Kind, "%s", reply.Text)
	for _, row := range reply.List {
		fields := map[string]int64{}
		for i := 2; i < len(row.List); i += 2 {
			fields[string(row.List[i].Text)] = row.List[i+1].Int
		}
		rows[string(row.List[1].Text)] = fields
	}
	return rows
}

func TestMemoryPrefixesShowsWhatIsReadAndWhatLeaves(t *testing.T) {
	simtest.Slow(t)
	for _, policy := range []string{"allkeys-lru", "allkeys-lhd"} {
		withLimit(t, policy, func(t *testing.T, w *nodetest.World) {
			d := w.Direct()
			w.Pipeline(numbered(300, "SET", "app:page:#", strings.Repeat("v", 5000))...).Wait()
			w.Pipeline(numbered(200, "SET", "app:code:#", "v", "EX", "5")...).Wait()
			w.Pipeline(numbered(400, "STRLEN", "app:page:#")...).Wait()
			w.RunFor(10 * time.Second)
			rows := memoryPrefixes(t, d)
			for field, want := range map[string]int{"keys": 300, "bytes": 1_550_000, "hits": 300, "misses": 100} {
				assert.InEpsilon(t, want, rows["app:page:"][field], 0.1, field)
			}
			assert.EqualValues(t, 200, rows["app:code:"]["expiries"])
			metrics, _ := w.Node.Metrics()
			assert.Contains(t, metrics, `duva_prefix_misses_total{prefix="app:page:"} 100`)

			w.Pipeline(numbered(600, "SET", "app:log:#", strings.Repeat("v", 5000))...).Wait()
			pages := memoryPrefixes(t, d)["app:page:"]
			assert.InDelta(t, 300, pages["keys"]+pages["evictions"], 10)
			assert.Greater(t, pages["evicted-idle-ms"], int64(5000))
			d.Do("CONFIG", "RESETSTAT")
			assert.Zero(t, memoryPrefixes(t, d)["app:page:"]["evictions"])
		})
	}
}

func TestMemoryPrefixesShowsAUserOnlyWhatItMayRead(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		for _, key := range []string{"mine:#", "theirs:#", "#"} {
			w.Pipeline(numbered(60, "SET", key, "v")...).Wait()
		}
		d := w.Direct()
		assert.Len(t, memoryPrefixes(t, d), 3)
		d.Do("ACL", "SETUSER", "app", "on", ">secret", "+@all", "~mine:*", "%W~theirs:*", "~theirs:1*")
		d.Do("AUTH", "app", "secret")
		rows := memoryPrefixes(t, d)
		assert.Len(t, rows, 1)
		assert.Contains(t, rows, "mine:")
	})
}
