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

// One replica runs all commands, one begins with a snapshot, and then all read their disks. Their bytes must stay equal.
func TestScenarioDocumentsAndFiltersSurviveSnapshotsAndRestarts(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 5, Segment: 64 << 10, Snapshot: 16 << 10, Scripts: true}, func(t *testing.T, w *World) {
		d := &documenter{w, "documenter"}
		change := func() *talk {
			c := w.talk(w.leaderOf(0))
			for range 60 {
				args := d.next()
				require.NotRegexp(t, "^-(ERR [^c]|[^E])", c.do(args...), "%.100q", args) // only a missing key is expected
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
	})
}
