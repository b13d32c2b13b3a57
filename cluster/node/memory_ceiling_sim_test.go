package node_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

// writeKeys sets keys with a deadline and up to so many bytes, in pipelines. It returns the number of OOM errors.
func writeKeys(t *testing.T, w *nodetest.World, prefix string, keys, bytes int) (refused int) {
	for done := 0; done < keys; {
		list := make([][]string, min(500, keys-done))
		for i := range list {
			list[i] = []string{"SET", fmt.Sprint(prefix, done), strings.Repeat("v", w.Rand.IntN(bytes)), "EX", "9999"}
			done++
		}
		for _, reply := range w.Pipeline(list...).Wait() {
			if !strings.Contains(reply, "OK") {
				require.Equal(t, "-"+cache.ErrMemory, reply)
				refused++
			}
		}
	}
	return refused
}

func TestACeilingActsLikeMaxmemory(t *testing.T) {
	simtest.Slow(t)
	const most, written = 6000, 8000
	member := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		return newFakeCluster(sys, cfg, ports, node.NewSingle).node
	}
	modes := map[string]func(*actor.System, *config.Config, node.Ports) *node.Node{
		"alone": node.New, "journal": withSlowLog, "member": member,
	}
	for mode, start := range modes {
		for _, tt := range [][2]string{{"100gb", "allkeys-lru"}, {"100gb", "noeviction"}, {"0", "noeviction"}} {
			o := nodetest.Options{Seeds: 1, Node: start}
			o.Settings = []string{"--shards", "1", "--maxmemory", tt[0], "--maxmemory-policy", tt[1]}
			t.Run(mode+" "+tt[0]+" "+tt[1], func(t *testing.T) {
				nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
					w.Node.LimitKeys(most)
					refused, d := writeKeys(t, w, "k", written, 20), w.Direct()
					keys := d.Int("DBSIZE")
					assert.InDelta(t, most, keys, most/10)
					script := w.Pipeline([]string{"EVAL", "return redis.call('SET', KEYS[1], 1)", "1", "new"}).Wait()[0]
					if tt[1] != "noeviction" {
						assert.Zero(t, refused)
						assert.Contains(t, script, "OK")
						return
					}
					assert.EqualValues(t, written-refused, keys)
					assert.Contains(t, script, "OOM")
					d.Do("FLUSHALL")
					assert.Zero(t, writeKeys(t, w, "k", 10, 20))
				})
			})
		}
	}
}

func TestMaxmemoryHoldsKeysOnManyCores(t *testing.T) {
	simtest.Slow(t)
	const limit = 16 << 20
	for _, bytes := range []int{2000, 24_000} {
		o := nodetest.Options{Seeds: 1, Cores: 64}
		o.Settings = []string{"--shards", "128", "--maxmemory-policy", "allkeys-lru"}
		nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
			d, fitting := w.Direct(), limit/(bytes/2)
			assert.Zero(t, writeKeys(t, w, "before", fitting/2, bytes))
			require.Equal(t, "OK", d.Text("CONFIG", "SET", "maxmemory", fmt.Sprint(limit)))
			assert.Zero(t, writeKeys(t, w, "after", fitting*3/2, bytes))
			assert.Greater(t, int(d.Int("DBSIZE")), fitting/2, "values of up to %d bytes", bytes)
		})
	}
}

func TestALoweredMaxmemoryLeavesRoomOnManyCores(t *testing.T) {
	simtest.Slow(t)
	o := nodetest.Options{Seeds: 1, Cores: 64}
	o.Settings = []string{"--shards", "128", "--maxmemory-policy", "allkeys-lru"}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		const bytes = 400
		d := w.Direct()
		writeKeys(t, w, "before", 15_000, bytes)
		for _, limit := range []int{3 << 20, 2 << 20, 1 << 20} {
			require.Equal(t, "OK", d.Text("CONFIG", "SET", "maxmemory", fmt.Sprint(limit)))
			assert.Zero(t, writeKeys(t, w, fmt.Sprint(limit), 2000, bytes), "refused at %d", limit)
			stored := int(d.Int("DBSIZE")) * bytes / 2
			assert.Greater(t, stored, limit/16)
			assert.Less(t, stored, limit)
		}
		d.Do("FLUSHALL")
		d.Do("CONFIG", "SET", "maxmemory", "1000", "maxmemory-policy", "noeviction")
		assert.Equal(t, 1, writeKeys(t, w, "k", 1, bytes))
	})
}
