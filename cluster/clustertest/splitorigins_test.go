package clustertest

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cluster/node/nodetest"
)

// splitAt orders the split of the shard that has a key. ended reports whether it is complete on all servers.
func (w *World) splitAt(t *testing.T, key string) (ended func() bool) {
	slot, layout := cache.Slot([]byte(key)), w.servers[0].member.Node.Layout()
	shard := layout.Shard(slot)
	require.Equal(t, "+OK", w.talk(w.anyServer()).do("CLUSTER", "SPLIT", "SLOT", strconv.Itoa(slot), "FORCE"))
	return func() bool {
		return !layout.Has(shard) && !slices.ContainsFunc(w.servers, func(s *server) bool { return s.unsplit() != "" })
	}
}

func TestScenarioASplitFailsNoWriteThrough(t *testing.T) {
	runThrough(t, 3, func(t *testing.T, w *World) {
		for _, s := range w.servers {
			w.countThrough(s)
		}
		for range 2 {
			w.pass(300*time.Millisecond + w.upTo(300*time.Millisecond))
			w.Await("the split", restWithin, w.splitAt(t, "bar"))
		}
	})
}

func TestScenarioAFullClusterSplitsWithinItsLimits(t *testing.T) {
	simtest.Slow(t)
	nodetest.Run(t, nodetest.Options{Bare: true, Usual: 1, Seeds: 16}, func(t *testing.T, bare *nodetest.World) {
		w, fillers := press(bare, "allkeys-lru")
		hot := new(regular)
		w.newClient("regular", hot)
		w.fillUntil(t, func() bool { return fillers[0].written*len(fillers) > 3*slices.Max(w.Plan.Memory) })
		w.fillUntil(t, w.splitAt(t, "hot"))
		assert.Zero(t, hot.evicted, "keys in constant use are evicted")
		for _, f := range fillers {
			assert.Zero(t, f.ooms, "writes are refused although keys can be evicted")
		}
	})
}
