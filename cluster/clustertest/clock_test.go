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

// The monotonic clock of a leader stands still while its computer sleeps, so afterwards its lease seems to hold.
func TestScenarioASuspendedLeaderShowsNoOldValueByItsLease(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Reads: "lease"}, func(t *testing.T, w *World) {
		old := w.leaderOf(0)
		reader := w.talk(old)
		require.Equal(t, "+OK", reader.do("SET", "k", "old"))
		require.Equal(t, `"old"`, reader.do("GET", "k"))
		w.isolate(old)
		require.Equal(t, `"old"`, reader.do("GET", "k"), "the lease needs no other node")
		old.host.Suspend(3 * time.Second)
		require.Equal(t, "+OK", w.talk(w.successor(0, old)).do("SET", "k", "new"))
		assert.NotEqual(t, `"old"`, reader.do("GET", "k"))

		w.net.heal()
		w.until(restWithin, w.unrest)
		w.pass(calmTime)
		leader := w.leaderOf(0)
		reader = w.talk(leader)
		leader.host.Ahead = 100 * time.Millisecond
		require.Equal(t, `"new"`, reader.do("GET", "k"))
		w.pass(2 * time.Second)
		w.isolate(leader)
		assert.Equal(t, `"new"`, reader.do("GET", "k"), "leases serve again after a step of the wall clock")
		w.net.heal()
	})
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

func TestScenarioALockEndsInTimeAfterAllClocksWereCorrected(t *testing.T) {
	for _, p := range []Plan{{Servers: 1, Shards: 2}, {Servers: 3, Shards: 2}, {Servers: 3, Shards: 1, Replicated: true}} {
		p.Factor = 3
		runQuiet(t, p, func(_ *testing.T, w *World) { w.correctClocks() })
	}
}
