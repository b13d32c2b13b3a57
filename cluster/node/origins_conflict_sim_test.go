package node_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cache"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

func TestAWriteThroughBeginsWithThePresentRow(t *testing.T) { // origin:O5
	inEachMode(t, withWrites("ttl 1h timeout 2s"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		for _, tt := range [][3]string{
			{"INCR row:a; INCR row:a; GET row:a", `:11 :12 "12"`, "12"},
			{"MULTI; INCR row:a; INCR row:a; EXEC", "+OK +QUEUED +QUEUED [:11 :12]", "12"},
			{"WATCH row:a; GET row:a; MULTI; SET row:a 2; EXEC", `+OK "1" +OK +QUEUED nil`, "10"},
			{"SET row:a 2 IFEQ 1", "nil", "10"},
			{"GETDEL row:a", `"10"`, ""},
			{"SET row:a 2", "+OK", "2"},
		} {
			do("SET row:a 1")
			w.Origin.Values["row:a"] = "10"
			assert.Equal(t, tt[1], inOnePipeline(w, tt[0]))
			assert.Equal(t, tt[2], w.Origin.Values["row:a"], tt[0])
		}
		stores, n := w.Origin.Stores, 100
		w.Origin.Slow, w.Origin.Rival = 50*time.Millisecond, func() {
			n++
			w.Origin.Values["row:a"] = strconv.Itoa(n)
		}
		assert.Regexp(t, "^-ORIGIN (refused: other writers|a key cannot be loaded)", do("INCR row:a"))
		assert.Equal(t, stores, w.Origin.Stores)
	})
}

func TestExpireReachesAKeyThatIsNotCached(t *testing.T) {
	for _, line := range []string{"postgres://simulated/db table rows expires ends", "redis://simulated"} {
		settings := []string{"--origin row:* " + line + " write through"}
		inEachMode(t, settings, func(t *testing.T, w *nodetest.World, do func(string) string) {
			w.Origin.Values["row:a"] = "1"
			assert.Equal(t, "+OK +QUEUED [:0] :0", inOnePipeline(w, "MULTI; PERSIST row:a; EXEC; EXPIRE row:a 9 XX"))
			do("FLUSHALL")
			assert.Equal(t, ":1 :0 :1", inOnePipeline(w, "EXPIRE row:a 99 NX; EXPIRE row:a 9 NX; PERSIST row:a"))
			assert.Equal(t, []string{"row:a 1", "row:a 1"}, w.Origin.History)
		})
	}
}

func TestAConflictDoesNotAbortTheNextTransaction(t *testing.T) {
	inEachMode(t, withWrites("ttl 1h timeout 2s"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		const attempt = "WATCH row:a; GET row:a; MULTI; SET row:a 2; EXEC"
		for range 50 {
			do("SET row:a 1")
			w.Origin.Values["row:a"] = "10"
			got := inOnePipeline(w, attempt+"; "+attempt)
			require.Equal(t, `+OK "1" +OK +QUEUED nil +OK "10" +OK +QUEUED [+OK]`, got)
		}
	})
}

func TestAWriteGivesUpALoadForWhichTheDiskHasNoRoom(t *testing.T) {
	var c *fakeCluster
	start := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		c = newFakeCluster(sys, cfg, ports, node.New)
		c.late = time.Millisecond
		return c.node
	}
	options := nodetest.Options{Seeds: 1, Node: start, Settings: withWrites("ttl 1h timeout 2s")}
	nodetest.Run(t, options, func(t *testing.T, w *nodetest.World) {
		w.RunFor(2 * time.Second)
		w.Origin.Values["row:a"], c.full = "1", true
		assert.Regexp(t, "^-ORIGIN a key cannot be loaded", inOnePipeline(w, "INCR row:a"))
		assert.LessOrEqual(t, w.Origin.Loads["row:a"], cache.MaxWaits+1)
		c.full = false
		assert.Equal(t, ":2", inOnePipeline(w, "INCR row:a"))
	})
}

func TestAConflictIsRepeatedAfterALongWaitForTheLog(t *testing.T) {
	j := new(stallingJournal)
	options := nodetest.Options{Seeds: 1, Node: j.start, Settings: withWrites("ttl 1h timeout 1s")}
	nodetest.Run(t, options, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		w.RunFor(2 * time.Second)
		w.Origin.Values["row:a"], j.log.holds = "1", true
		writer := w.Pipeline(words("INCR row:a"))
		w.RunFor(1500 * time.Millisecond)
		w.Origin.Values["row:a"] = "10"
		j.resume()
		assert.Equal(t, []string{":11"}, writer.Wait())
	})
}
