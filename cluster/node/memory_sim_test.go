package node_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
	"duva/resp"
)

func TestMemoryFiguresAddUp(t *testing.T) { // seed:C7
	simtest.Slow(t)
	o := nodetest.Options{Settings: []string{"--shards", "4"}, Seeds: 3}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		startup := fact(t, d.Text("INFO", "memory"), "used_memory_startup")
		assert.Equal(t, startup+(8<<10), fact(t, d.Text("INFO", "memory"), "used_memory"), "one connection has been added")
		assert.Contains(t, d.Text("MEMORY", "DOCTOR"), "very little memory")
		assert.True(t, d.Do("MEMORY", "USAGE", "k").Null)

		const n, size = 20_000, 480
		sum := int64(0)
		for _, k := range keysOf(w, 0, n) {
			d.Do("SET", k, strings.Repeat("v", size))
		}
		for _, k := range keysOf(w, 0, 3) {
			sum = d.Int("MEMORY", "USAGE", k, "SAMPLES", "0")
			assert.InDelta(t, size+30, sum, 60)
			d.Do("EXPIRE", k, "100")
			assert.Equal(t, sum+8, d.Int("MEMORY", "USAGE", k), "a deadline takes 8 bytes")
		}
		facts := d.Text("INFO", "memory")
		used := fact(t, facts, "used_memory")
		assert.InDelta(t, n*sum, used-startup, float64(n*sum)/10, "the sum of all keys, and free space in pages and chunks")
		assert.Equal(t, used, fact(t, facts, "used_memory_peak"))
		assert.Greater(t, fact(t, facts, "used_memory_dataset"), n*size)
		assert.Equal(t, used, fact(t, facts, "used_memory_dataset")+fact(t, facts, "used_memory_overhead"))
		assert.Equal(t, "No problem found with the memory of this node.\n", d.Text("MEMORY", "DOCTOR"))

		stats := map[string]resp.Value{}
		list := d.Do("MEMORY", "STATS").List
		for i := 0; i+1 < len(list); i += 2 {
			stats[string(list[i].Text)] = list[i+1]
		}
		assert.Equal(t, int64(used), stats["total.allocated"].Int)
		assert.Equal(t, int64(n), stats["keys.count"].Int)
		assert.Len(t, stats["db.0"].List, 6)
		assert.InDelta(t, sum, stats["keys.bytes-per-key"].Int, float64(sum)/10)

		d.Do("FLUSHALL")
		assert.Less(t, fact(t, d.Text("INFO", "memory"), "used_memory"), used/2)
		assert.Equal(t, used, fact(t, d.Text("INFO", "memory"), "used_memory_peak"), "the peak stays")
		d.Close()
	})
}

func TestFreeMemoryIsReturnedAfterMassDeletion(t *testing.T) {
	purged := 0
	o := nodetest.Options{Seeds: 1, Node: func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		ports.Purge, purged = func(bool) { purged++ }, 0
		return node.New(sys, cfg, ports)
	}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		keys := keysOf(w, 0, 200)
		d.Do("SET", keys[0], strings.Repeat("v", 1<<20))
		for _, k := range keys[1:] {
			d.Do("COPY", keys[0], k) // the copies share one value in RAM, but each counts
		}
		w.RunFor(10 * time.Second)
		assert.Zero(t, purged)
		for _, k := range keys[:80] {
			d.Do("DEL", k)
		}
		w.RunFor(10 * time.Second)
		assert.Zero(t, purged, "less than half of the memory is free")
		d.Do("FLUSHALL")
		w.RunFor(10 * time.Second)
		assert.Equal(t, 1, purged)
		require.Equal(t, "OK", d.Text("MEMORY", "PURGE"))
		assert.Equal(t, 2, purged)
		d.Close()
	})
}

// The program alone may take more than the slack.
func TestResidentMemoryThatIsHighFromTheStartIsNotPurgedEverySecond(t *testing.T) {
	var purged int
	o := nodetest.Options{Seeds: 1, Node: func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		ports.Purge, purged = func(bool) { purged++ }, 0
		ports.Process = func() node.ProcessStats { return node.ProcessStats{RSS: 24 << 20} }
		return node.New(sys, cfg, ports)
	}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		w.RunFor(25 * time.Second)
		assert.Equal(t, 2, purged)
	})
}

func TestExcessResidentMemoryIsReturnedLessAndLessOften(t *testing.T) {
	simtest.Slow(t)
	var purged int
	var resident int64
	var used []int64
	o := nodetest.Options{Seeds: 1, Node: func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		purged, resident, used = 0, 0, nil
		ports.Purge = func(bool) { purged++ }
		ports.Process = func() node.ProcessStats { return node.ProcessStats{RSS: resident} }
		ports.Pace = func(n, _ int64) { used = append(used, n) }
		return node.New(sys, cfg, ports)
	}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		d.Do("SET", "k", strings.Repeat("v", 32<<20))
		resident = 32<<20 + 4<<20 + 15<<20 // exceeds the memory in use by an eighth and almost 16 MiB
		w.RunFor(20 * time.Second)
		assert.Zero(t, purged)
		resident += 10 << 20
		w.RunFor(2 * time.Second)
		assert.Equal(t, 1, purged)
		w.RunFor(35 * time.Second)
		assert.Equal(t, 3, purged, "resident memory stays high, so purges follow after 10 and 20 seconds")
		resident = 32 << 20
		purged = 0
		w.RunFor(20 * time.Second)
		assert.Zero(t, purged)
		assert.InDelta(t, 77, len(used), 2, "Pace is called once a second")
		assert.GreaterOrEqual(t, used[len(used)-1], int64(32<<20))
		d.Close()
	})
}

func TestPercentagesAndBudgetsFollowAResizedContainer(t *testing.T) {
	var present, recent int64
	o := nodetest.Options{Seeds: 1, Node: func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		present, recent = 4<<20, 4<<20
		ports.MemoryNow = func(wait bool) int64 {
			if wait {
				recent = present
			}
			return recent
		}
		return node.New(sys, cfg, ports)
	}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		large := []string{"EVAL", "return redis.call('SETRANGE', KEYS[1], 8000000, 'x')", "1", "k"}
		assert.Contains(t, d.Do(large...).Err(), "too much for the free memory")
		present, recent = 1<<30, 1<<30
		w.RunFor(2 * time.Second)
		assert.Empty(t, d.Do(large...).Err())
		present = 2000 << 20
		d.Do("CONFIG", "SET", "maxmemory", "50%")
		assert.Contains(t, d.Text("INFO", "memory"), "maxmemory_human:1000.00M")
		d.Close()
	})
}

func TestMemoryHighSizesAPercentageButRefusesNoWrite(t *testing.T) {
	o := nodetest.Options{Seeds: 1, Node: func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		ports.Memory = 1 << 30
		ports.UnthrottledMemory = func() int64 { return 4 << 20 }
		return node.New(sys, cfg, ports)
	}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		d.Do("CONFIG", "SET", "maxmemory", "50%")
		assert.Contains(t, d.Text("INFO", "memory"), "maxmemory_human:2.00M")
		require.Equal(t, "OK", d.Text("CONFIG", "SET", "maxmemory", "100mb"))
		assert.Empty(t, d.Do("EVAL", "return redis.call('SETRANGE', KEYS[1], 8000000, 'x')", "1", "k").Err())
		d.Close()
	})
}
