package cluster_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/evict/hittest"
	"duva/cluster/node/nodetest"
)

// writeSlowly writes keys at a rate with which the training keeps up.
func writeSlowly(t *testing.T, w *nodetest.World, db, prefix string, keys int, value func(i int) string) {
	d := w.Direct()
	defer d.Close()
	d.Do("SELECT", db)
	for first := 0; first < keys; first += 250 {
		args := []string{"MSET"}
		for i := first; i < first+250; i++ {
			args = append(args, fmt.Sprint(prefix, i), value(i))
		}
		require.Equal(t, "OK", d.Text(args...))
		w.RunFor(50 * time.Millisecond)
	}
	w.RunFor(2 * time.Second)
}

func rowValues() func(int) string {
	records := hittest.NewRecords(1)
	return func(i int) string { return records.JSON(i, 32) }
}

const smallCache = "--maxmemory 4mb --maxmemory-policy allkeys-lru --compression yes"

// The counters come first in the dump, and leave too little room for the raw values of the second database.
func TestKeysInSeveralDatabasesKeepFittingAfterARestart(t *testing.T) {
	simtest.Slow(t)
	o := nodetest.Options{Seeds: 1, Settings: strings.Fields(smallCache)}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		writeSlowly(t, w, "1", "row:", 1000, rowValues())
		writeSlowly(t, w, "0", "hits:", 66_000, func(int) string { return "1" })
		before := w.Direct().Text("INFO", "keyspace")
		require.Contains(t, before, "keys=1000,")
		require.Equal(t, "OK", w.Direct().Text("SAVE"))
		w.PowerCut()
		w.Restart()
		// A simulated training takes no time, but a real one would come too late if the keys did not fit by now.
		assert.Less(t, w.Node.DataBytes(), int64(4<<20))
		w.RunFor(3 * time.Second)
		assert.Equal(t, before, w.Direct().Text("INFO", "keyspace"))
	})
}

func TestADumpThatCannotFitStillLoadsAndEvicts(t *testing.T) {
	simtest.Slow(t)
	o := nodetest.Options{Seeds: 1, Settings: strings.Fields(smallCache)}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		w.Direct().Do("CONFIG", "SET", "maxmemory", "0")
		writeSlowly(t, w, "0", "hits:", 90_000, func(int) string { return "1" })
		require.Equal(t, "OK", w.Direct().Text("SAVE"))
		w.PowerCut()
		w.Restart()
		w.RunFor(time.Second)
		assert.InDelta(t, 60_000, w.Direct().Int("DBSIZE"), 20_000)
		assert.Equal(t, "OK", w.Direct().Text("SET", "new", "1"))
	})
}

func TestTheDiskOfTheRuleHoldsAllKeysThatFitCompressed(t *testing.T) {
	simtest.Slow(t)
	const keys = 12_000 // 10 MB
	settings := strings.Fields(smallCache + " --appendonly yes --maxdisk 140mb")
	o := nodetest.Options{Seeds: 1, Settings: settings, Node: withLog(t, 1<<30)}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		writeSlowly(t, w, "0", "row:", keys, rowValues())
		for _, from := range []string{"the log", "a snapshot"} {
			w.PowerCut()
			w.Restart()
			w.Direct().Do("BGREWRITEAOF")
			w.RunFor(3 * time.Second)
			assert.EqualValues(t, keys, w.Direct().Int("DBSIZE"), "after a start from %s", from)
		}
	})
}
