package clustertest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A missing key is loaded once, however many clients of all nodes wait for it, and the replicas have the value.
func TestScenarioAMissingKeyIsLoadedOnceInTheCluster(t *testing.T) { // origin:O2
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Rows: 1, Follow: true}, func(t *testing.T, w *World) {
		w.rows.change("row:a")
		w.pass(time.Second)
		old := w.leaderOf(0)
		var all []*talk
		for range 20 {
			c := w.talk(old)
			c.send("GET", "row:a")
			c.send("GET", "row:none")
			all = append(all, c)
		}
		for _, c := range all {
			require.Equal(t, `"v1"`, c.reply(0))
			require.Equal(t, "nil", c.reply(1))
		}
		assert.Equal(t, 1, w.rows.loads["row:a"])
		assert.Equal(t, 1, w.rows.loads["row:none"])
		for _, s := range w.servers {
			if s != old {
				c := w.talk(s)
				c.do("READONLY")
				assert.Equal(t, `"v1"`, c.do("GET", "row:a"))
				assert.True(t, strings.HasPrefix(c.do("GET", "row:none"), "-MOVED "), "only the leader knows whether the row exists")
				require.Equal(t, "+OK", c.do("CONFIG", "SET", "redirect", "forward"))
				before := len(c.replies)
				for _, key := range []string{"row:a", "row:none", "row:none", "row:a"} {
					c.send("GET", key)
				}
				c.reply(before + 3)
				assert.Equal(t, []string{`"v1"`, "nil", "nil", `"v1"`}, c.replies[before:], "the leader runs these commands")
			}
		}
		old.crash(false)
		assert.Equal(t, `"v1"`, w.talk(w.successor(0, old)).do("GET", "row:a"))
		assert.Equal(t, 2, w.rows.loads["row:a"], "the old leader may have missed a notice")
	})
}

// A server learns the time of the cluster after its start. That must not make it forget that it has missed notices.
func TestScenarioAServerWithAWrongClockLoadsRowsAgainAfterARestart(t *testing.T) { // origin:O4
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 1, Rows: 1, Follow: true}, func(t *testing.T, w *World) {
		w.rows.change("row:a")
		w.pass(time.Second)
		s := w.leaderOf(0)
		require.Equal(t, `"v1"`, w.talk(s).do("GET", "row:a"))
		s.crash(false)
		w.rows.change("row:a")
		s.host.Ahead = -time.Hour
		s.start()
		w.until(restWithin, w.unrest)
		w.pass(time.Second)
		assert.Equal(t, `"v2"`, w.talk(s).do("GET", "row:a"))
	})
}
