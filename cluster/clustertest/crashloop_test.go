package clustertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// Each life of an in-memory node is a member until the cluster removes it, so three servers briefly have five members.
func TestScenarioAnInMemoryNodeThatRestartsInQuickSuccessionLosesNoKey(t *testing.T) {
	simtest.Slow(t)
	for _, life := range []time.Duration{200 * time.Millisecond, 500 * time.Millisecond, 900 * time.Millisecond} {
		for _, restarts := range []int{2, 5} {
			runUnstarted(t, inMemory, func(t *testing.T, w *World) {
				for _, s := range w.servers {
					s.start()
				}
				w.until(restWithin, w.unrest)
				require.Equal(t, "+OK", w.talk(w.servers[0]).say("SET key value"))
				s := w.servers[w.Rand.IntN(len(w.servers))]
				for range restarts {
					s.crash(false)
					s.start()
					w.pass(life)
				}
				w.until(healWithin, w.unrest)
				require.Equal(t, ":1", w.talk(w.servers[0]).say("EXISTS key"), "%d lives of %v", restarts, life)
			})
		}
	}
}

// The lives of one server must not fill the places that a high replication factor leaves open.
func TestScenarioQuickRestartsLoseNoKeyIfTheFactorExceedsTheServers(t *testing.T) {
	simtest.Slow(t)
	runUnstarted(t, Plan{Servers: 3, Shards: 3, Factor: 5, Volatile: true}, func(t *testing.T, w *World) {
		for _, s := range w.servers {
			s.start()
		}
		w.until(restWithin, w.unrest)
		keys := []string{"a", "b", "c"} // one in each shard
		for _, key := range keys {
			require.Equal(t, "+OK", w.talk(w.leaderOfKey(key)).do("SET", key, "value"))
		}
		s := w.others(w.leaderOf(0))[0]
		for range 5 {
			s.crash(false)
			s.start()
			w.pass(900 * time.Millisecond)
		}
		w.until(healWithin, w.unrest)
		for _, key := range keys {
			require.Equal(t, ":1", w.talk(w.leaderOfKey(key)).do("EXISTS", key), key)
		}
	})
}
