package clustertest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/evict/hittest"
	"duva/cluster/node/nodetest"
)

// writeRows turns compression on in a replicated cluster, and writes keys of 800 bytes.
func (w *World) writeRows(t *testing.T, keys int) {
	c, records := w.talk(w.leaderOf(0)), hittest.NewRecords(1)
	require.Equal(t, "+OK", c.say("CONFIG SET compression yes"))
	for first := 0; first < keys; first += 200 {
		args := []string{"MSET"}
		for i := first; i < first+200; i++ {
			args = append(args, fmt.Sprint("row:", i), records.JSON(i, 32))
		}
		require.Equal(t, "+OK", c.do(args...))
		w.pass(20 * time.Millisecond)
	}
}

func TestScenarioANodeInMemoryHoldsLittleOfASnapshotAndKeepsAllKeys(t *testing.T) {
	simtest.Slow(t)
	const keys, limit = 12_000, 5 << 20
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 1}, func(t *testing.T, bare *nodetest.World) {
		p := threeAsOne
		p.Volatile, p.Memory, p.Policy = true, []int{limit, limit, limit}, "allkeys-lru"
		w := newWorld(bare, p)
		for _, s := range w.servers {
			s.start()
		}
		w.until(restWithin, w.unrest)
		w.writeRows(t, keys)
		leader, followers := w.roles()
		f, held := followers[0], int64(0)
		f.crash(false)
		f.start()
		w.RunUntil(func() bool {
			held = max(held, f.member.Memory())
			return false
		}, 5*time.Second)
		w.until(restWithin, w.unrest)
		assert.Positive(t, held)
		assert.Less(t, held, int64(3<<20))
		assert.Equal(t, fmt.Sprint(":", keys), w.talk(leader).say("DBSIZE"))
		assert.Contains(t, w.talk(f).say("INFO duva"), fmt.Sprint("compressed_values:", keys))
	})
}
