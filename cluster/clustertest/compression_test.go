package clustertest

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/evict/hittest"
)

func TestScenarioCompressedValuesKeepFittingAfterANewDiskARestartAndASplit(t *testing.T) {
	simtest.Slow(t)
	const keys, limit = 15_000, 4 << 20 // their values have 12 MB
	plan := threeAsOne
	plan.Memory, plan.Policy, plan.Segment = []int{limit, limit, limit}, "allkeys-lru", 4<<20
	plan.Snapshot = 8 << 20 // so a node has both a snapshot and a log that exceed its memory
	runQuiet(t, plan, func(t *testing.T, w *World) {
		_, followers := w.roles()
		c, records := w.talk(followers[0]), hittest.NewRecords(1)
		require.Equal(t, "+OK", c.say("CONFIG SET compression yes"))
		for first := 0; first < keys; first += 200 {
			args := []string{"MSET"}
			for i := first; i < first+200; i++ {
				args = append(args, "row:"+strconv.Itoa(i), records.JSON(i, 32))
			}
			require.Equal(t, "+OK", c.do(args...))
			w.pass(20 * time.Millisecond)
		}
		for i, accident := range []func(){
			func() {},
			func() { w.replaceDisk(followers[0]) },
			func() { followers[1].restartWith() },
			func() { w.splitAndSpread(t) },
		} {
			accident()
			w.pass(3 * time.Second)
			w.until(restWithin, w.unrest)
			c = w.talk(w.servers[0])
			require.Equal(t, "+OK", c.do("SET", "row:0", records.JSON(0, 32)), "accident %d", i)
			require.Equal(t, ":15000", c.do("DBSIZE"), "accident %d", i)
		}
		for _, s := range w.servers {
			require.Contains(t, w.talk(s).do("INFO", "duva"), "compressed_values:15000")
		}
	})
}
