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

const day = 24 * time.Hour

// number returns the number in a reply.
func number(t *testing.T, reply string) int {
	n, err := strconv.Atoi(strings.TrimPrefix(reply, ":"))
	require.NoError(t, err, reply)
	return n
}

// The clock of the leader jumps. Neither does a key expire too early, nor does it stay for a day.
func TestScenarioAWrongClockExpiresNoKey(t *testing.T) {
	simtest.Slow(t)
	for _, jump := range []time.Duration{day, -day} {
		runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
			leader := w.leaderOf(0)
			c := w.talk(leader)
			require.Equal(t, "+OK", c.do("SET", "hour", "v", "EX", "3600"))
			leader.host.Ahead = jump
			require.Equal(t, `"v"`, c.do("GET", "hour"))
			require.Equal(t, "+OK", c.do("SET", "soon", "v", "EX", "2"))
			w.pass(time.Second)
			require.Equal(t, `"v"`, c.do("GET", "soon"))
			w.pass(2 * time.Second)
			require.Equal(t, "nil", c.do("GET", "soon"))
			require.Equal(t, `"v"`, c.do("GET", "hour"))
			require.InDelta(t, 3597, number(t, c.do("TTL", "hour")), 1)
			require.Equal(t, ":1", c.do("DBSIZE"))

			leader.crash(false) // it has not heard the others yet when it starts again
			w.successor(0, leader)
			leader.start()
			w.until(restWithin, w.unrest)
			w.pass(calmTime)
			for _, s := range w.servers {
				if s == w.leaderOf(0) {
					assert.Equal(t, `"v"`, w.talk(s).do("GET", "hour"), s.name)
				}
			}
		})
	}
}
