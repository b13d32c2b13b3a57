package node_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cache/evict/hittest"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

func TestUsedMemoryShowsTheUnsentWritesThatFillTheServer(t *testing.T) {
	const limit = 2 << 20
	options := nodetest.Options{Seeds: 1, Settings: append(writesBehind(""), "--shards", "1", "--maxmemory", "2mb")}
	options.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		return newFakeCluster(sys, cfg, ports, node.NewSingle).node
	}
	nodetest.Run(t, options, func(t *testing.T, w *nodetest.World) {
		w.Origin.Fails = 1
		d, reply := w.Direct(), "OK"
		for i := 0; reply == "OK" && i < 1000; i++ {
			reply = d.Text("SET", "row:"+strconv.Itoa(i%10), strings.Repeat("v", 10_000))
			w.RunFor(10 * time.Millisecond)
		}
		require.Contains(t, reply, "OOM")
		info := d.Text("INFO")
		assert.InEpsilon(t, limit, fact(t, info, "used_memory"), 0.1)
		assert.Less(t, int(fact(t, info, "used_memory_dataset")), limit/4)
	})
}

// checkGrowthByReads reads some megabytes of compressed values repeatedly, and checks by how much that raises a field
// of INFO.
func checkGrowthByReads(t *testing.T, machine int64, maxMemory, field string, least, most int) {
	const keys = 80
	records := hittest.NewRecords(1)
	options := nodetest.Options{Seeds: 1, Settings: []string{"--maxmemory", maxMemory, "--compression", "yes"}}
	options.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		ports.Memory = machine
		return node.New(sys, cfg, ports)
	}
	nodetest.Run(t, options, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		for i := range keys {
			d.Do("SET", "row:"+strconv.Itoa(i), records.JSON(i, 2000))
		}
		w.RunFor(5 * time.Second)
		before := d.Text("INFO")
		require.EqualValues(t, keys, fact(t, before, "compressed_values"))
		for i := range 3 * keys {
			d.Do("GET", "row:"+strconv.Itoa(i%keys))
		}
		growth := int(fact(t, d.Text("INFO"), field) - fact(t, before, field))
		assert.GreaterOrEqual(t, growth, least)
		assert.LessOrEqual(t, growth, most)
	})
}

func TestReadsDoNotRaiseUsedMemory(t *testing.T) {
	checkGrowthByReads(t, 1<<30, "8mb", "used_memory", -64<<10, 64<<10)
}

func TestReadsTakeOnlyMemoryThatTheMachineHas(t *testing.T) {
	checkGrowthByReads(t, 1<<30, "0", "allocator_active", 3<<20, 8<<20)
	checkGrowthByReads(t, 8<<20, "0", "allocator_active", 0, 2<<20)
	checkGrowthByReads(t, 8<<20, "1gb", "allocator_active", 0, 2<<20)
}
