package clustertest

import (
	"slices"
	"strconv"
	"strings"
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

func TestScenarioKeysOfManySlotsAreWrittenThroughSplits(t *testing.T) {
	runThrough(t, 3, func(t *testing.T, w *World) {
		if strings.Contains(w.through.setting, "http:") {
			t.Skip("a web service takes one key for each command, in any mode")
		}
		version := 0
		write := func() {
			version++
			c, value := w.talk(w.anyServer()), strconv.Itoa(version)
			keys, mset := []string(nil), []string{"MSET"}
			for i := range 20 {
				keys = append(keys, "now:many"+strconv.Itoa(i))
				mset = append(mset, keys[i], value)
			}
			require.Equal(t, "+OK", c.do(mset...))
			if version%2 == 0 { // the values come from the origin then
				require.Equal(t, "+OK", c.do("FLUSHALL"))
			}
			want := strings.Repeat(" "+strconv.Quote(value), len(keys))
			require.Equal(t, "["+want[1:]+"]", c.do(append([]string{"MGET"}, keys...)...))
		}
		for range 3 {
			for ended := w.splitAt(t, "bar"); !ended(); {
				write()
			}
			write()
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
