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
)

// wants returns the wanted replicas of all shards, as text.
func (w *World) wants() (text []string) {
	for _, s := range w.leader(0).member.Audit().Topology.Shards {
		for _, m := range s.Want {
			text = append(text, strconv.FormatBool(m.Voter)+string(m.Node[:]))
		}
	}
	return text
}

// Two of five servers die together. All their shards have new leaders within a second.
func TestScenarioTwoOfFiveServersDie(t *testing.T) { // cluster:K3
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 5, Shards: 5, Factor: 5}, func(t *testing.T, w *World) {
		w.pass(calmTime)
		w.until(restWithin, w.unrest)
		dead := w.servers[:2]
		for _, s := range dead {
			s.crash(false)
		}
		w.pass(time.Second)
		for shard := range w.Plan.Shards {
			l := w.leaderOf(shard)
			require.NotNil(t, l, "shard %d", shard)
			assert.True(t, l.member.Audit().Groups[shard+1].View.Settled)
		}
		for _, key := range []string{"foo", "bar", "hello", "123456789"} {
			served := false
			for _, s := range w.servers[2:] {
				served = served || w.talk(s).do("SET", key, "v") == "+OK"
			}
			assert.True(t, served, key)
		}
	})
}

// The network loses the long packets of a leader, but its heartbeats arrive. After a long value another server leads, and the shard accepts
// writes again.
func TestScenarioLongPacketsOfALeaderAreLost(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		old := w.leaderOf(0)
		c := w.talk(old)
		w.losesLong(old)
		require.Equal(t, "+OK", c.do("SET", "short", "v"))
		c.send("SET", "long", strings.Repeat("v", 10_000))
		require.Equal(t, "+OK", w.talk(w.successor(0, old)).do("SET", "short", "w"))
	})
}

// No datagram arrives, so the failure detector may consider any server dead. The cluster serves all keys and elects leaders, and no
// replica moves.
func TestScenarioNoDatagramArrives(t *testing.T) { // cluster:K4
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 4, Shards: 4, Factor: 3, Loss: 1000, ReplaceAfter: 2 * time.Second}, func(t *testing.T, w *World) {
		w.pass(calmTime)
		w.until(restWithin, w.unrest)
		before := w.wants()
		w.pass(10 * time.Second)
		assert.True(t, slices.Equal(before, w.wants()), "a replica has moved")
		old := w.leaderOf(0)
		old.crash(false)
		require.Equal(t, "+OK", w.talk(w.successor(0, old)).do("SET", "hello", "v"))
	})
}

// Of two servers both vote. If either dies, everything waits for its return, except reads that may be old.
func TestScenarioOneOfTwoServersDies(t *testing.T) { // cluster:K5
	runQuiet(t, Plan{Servers: 2, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		voter := w.leaderOf(0)
		other := w.others(voter)[0]
		require.Equal(t, 2, w.voters(0))
		require.Equal(t, "+OK", w.talk(voter).do("SET", "k", "v"))
		other.crash(true)
		w.pass(time.Second)
		require.Contains(t, w.talk(voter).do("SET", "k", "w"), "-CLUSTERDOWN")
		other.start()
		w.until(restWithin, w.unrest)
		voter.crash(true)
		w.pass(time.Second)
		c := w.talk(other)
		require.Equal(t, "-CLUSTERDOWN Hash slot not served", c.do("SET", "k", "w"))
		require.Equal(t, "+OK", c.do("READONLY"))
		require.Contains(t, c.do("GET", "k"), "-CLUSTERDOWN")
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "reads", "local"))
		require.Equal(t, `"v"`, c.do("GET", "k"))
		voter.start()
		w.until(restWithin, w.unrest)
	})
}
