package clustertest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
)

// packLibrary has a function that changes lists in a way that depends on random numbers, the order of a table and the time.
var packLibrary = "#!lua name=pack\nlocal runs = 0\nredis.register_function('pack', function(KEYS, ARGV) runs = runs + 1" + packText + " + runs end)"

// keyIn returns a key of a shard.
func (w *World) keyIn(shard int) string {
	layout := cache.Layout{Shards: w.Plan.Shards}
	for i := 0; ; i++ {
		if key := fmt.Sprint("key", i); layout.Shard(cache.Slot([]byte(key))) == shard {
			return key
		}
	}
}

func increment(by int) string {
	return fmt.Sprintf("#!lua name=mine\nredis.register_function('increment', function(keys) return redis.call('INCRBY', keys[1], %d) end)", by)
}

// A library that one server has loaded can be called everywhere. Clients of Redis Cluster send each change to all masters, so the
// others accept it, too.
func TestScenarioALibraryIsEverywhere(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 3, Factor: 3}, func(t *testing.T, w *World) {
		for _, s := range w.servers {
			require.Equal(t, `"mine"`, w.talk(s).do("FUNCTION", "LOAD", increment(1)))
		}
		w.pass(100 * time.Millisecond)
		for shard := range 3 {
			key := w.keyIn(shard)
			require.Equal(t, ":1", w.talk(w.leaderOf(shard)).do("FCALL", "increment", "1", key))
		}
		require.Equal(t, "-ERR Library 'mine' already exists", w.talk(w.servers[0]).do("FUNCTION", "LOAD", increment(2)))
		require.Equal(t, `"mine"`, w.talk(w.servers[1]).do("FUNCTION", "LOAD", "REPLACE", increment(2)))
		w.pass(100 * time.Millisecond)
		require.Equal(t, ":3", w.talk(w.leaderOf(0)).do("FCALL", "increment", "1", w.keyIn(0)))
		for _, s := range w.servers {
			require.Equal(t, "+OK", w.talk(s).do("FUNCTION", "DELETE", "mine"))
		}
		w.pass(100 * time.Millisecond)
		for _, s := range w.servers {
			require.Equal(t, "-ERR Function not found", w.talk(s).do("FCALL", "increment", "0"))
		}
	})
}

// Servers die and return while clients call a function. All replicas have the same keys, and every server knows the library when it is
// back, even if all others are down.
func TestScenarioServersDieWhileAFunctionRuns(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Snapshot: 8 << 10}, func(t *testing.T, w *World) {
		require.Equal(t, `"pack"`, w.talk(w.servers[0]).do("FUNCTION", "LOAD", packLibrary))
		w.pass(100 * time.Millisecond)
		for i, s := range w.servers {
			for range 10 {
				reply := w.talk(w.leaderOf(0)).do("FCALL", "pack", "1", "list", fmt.Sprint(w.Rand.IntN(8)))
				require.Regexp(t, "^(:[0-9]+|-user_function|-ERR user_function).*", reply)
			}
			s.crash(i%2 == 0)
			s.start()
			w.until(restWithin, w.unrest)
			w.compare()
		}
		for _, s := range w.servers {
			s.crash(true)
		}
		w.servers[2].start()
		assert.Contains(t, w.talk(w.servers[2]).do("FUNCTION", "LIST"), "pack")
	})
}
