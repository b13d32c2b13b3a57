package clustertest

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// One replica runs all commands, one begins with a snapshot, then all read their disks, and finally they evict the
// keys. Their bytes must stay equal.
func TestScenarioDocumentsAndFiltersSurviveSnapshotsAndRestarts(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 5, Segment: 64 << 10, Snapshot: 16 << 10, Scripts: true}, func(t *testing.T, w *World) {
		d := &documenter{w: w, name: "documenter"}
		change := func() *talk {
			c := w.talk(w.leaderOf(0))
			var commands [][]string
			for range 30 {
				commands = append(commands, d.changeDocument("{a}"))
			}
			for _, topic := range topics {
				commands = append(commands, d.visit(topic, "{a}")...)
			}
			for _, args := range commands {
				if reply := c.do(args...); reply[0] == '-' {
					require.Regexp(t, expectedError, reply, "%.100q", args)
				}
			}
			return c
		}
		c := change()
		require.Equal(t, "+OK", c.do("JSON.SET", "kept", "$", `{"price": 1.10, "n": 0.1}`))
		require.Equal(t, ":1", c.do("BF.ADD", "seen", "early"))
		for i := range 200 { // until the log is cut
			c.do("SET", "filler", strings.Repeat("x", 2000)+strconv.Itoa(i))
		}
		added := w.newServer()
		added.start()
		w.pass(5 * time.Second)
		w.until(restWithin, w.unrest)
		require.NotZero(t, added.member.Audit().Groups[1].View.Floor, "the new server has no snapshot")
		c = change()
		c.do("JSON.NUMINCRBY", "kept", "n", "0.2")
		c.do("BF.ADD", "seen", "late")
		w.compare()

		w.blackout()
		w.until(restWithin, w.unrest)
		c = change()
		assert.Equal(t, strconv.Quote(`{"price":1.10,"n":0.30000000000000004}`), c.do("JSON.GET", "kept"))
		assert.Equal(t, "[:1 :1 :0]", c.do("BF.MEXISTS", "seen", "early", "late", "never"))
		w.compare()

		for _, s := range w.servers {
			require.Equal(t, "+OK", w.talk(s).do("CONFIG", "SET", "maxmemory", "2mb", "maxmemory-policy", "allkeys-lru"))
		}
		for i := range 20 {
			c.do("SET", "filler"+strconv.Itoa(i), strings.Repeat("x", 200_000))
		}
		assert.NotContains(t, c.do("KEYS", "*"), "{a}", "all keys of the documenter are older than the fillers")
		change()
		w.compare()
	})
}
