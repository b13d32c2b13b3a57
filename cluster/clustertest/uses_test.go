package clustertest

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func idleTime(t *testing.T, c *talk, key string) int {
	idle, err := strconv.Atoi(c.do("OBJECT", "IDLETIME", key)[1:])
	require.NoError(t, err)
	return idle
}

func TestScenarioIdleTimesCoverTheReadsAtAllReplicatedNodes(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		reader := w.talk(followers[0])
		reader.say("CONFIG SET maxmemory-policy noeviction")
		reader.say("SELECT 1")
		reader.say("MSET used 1 queued 1 unused 1")
		w.pass(6 * time.Second)
		reader.say("MGET used queued")
		for _, s := range []*server{leader, followers[1]} {
			c := w.talk(s)
			c.say("SELECT 1")
			assert.LessOrEqual(t, idleTime(t, c, "used"), 2)
			assert.GreaterOrEqual(t, idleTime(t, c, "unused"), 6)
			c.say("MULTI")
			c.say("OBJECT IDLETIME queued")
			assert.Regexp(t, `:[012]\b`, c.do("EXEC"))
		}
		w.isolate(followers[0])
		c := w.talk(leader)
		c.say("SELECT 1")
		assert.GreaterOrEqual(t, idleTime(t, c, "unused"), 6, "a silent node causes no error")
	})
}

func TestScenarioARollingRestartKeepsTheIdleTimes(t *testing.T) {
	simtest.Slow(t)
	for name, plan := range map[string]Plan{"sharded": {Servers: 3, Shards: 2, Factor: 3}, "replicated": threeAsOne} {
		t.Run(name, func(t *testing.T) {
			runQuiet(t, plan, func(t *testing.T, w *World) {
				const keys, policy = 16, "CONFIG SET maxmemory-policy allkeys-lru"
				for _, s := range w.servers {
					w.talk(s).say(policy)
				}
				c := w.forwarding(w.servers[0])
				for i := range keys {
					require.Equal(t, "+OK", c.do("SET", strconv.Itoa(i), "v"))
				}
				w.pass(10 * time.Second)
				for i := range keys / 2 {
					c.do("GET", strconv.Itoa(i))
				}
				readAt := w.Elapsed()
				w.pass(300 * time.Millisecond)
				for _, s := range w.servers {
					w.restartGently(s)
					w.talk(s).say(policy)
					w.pass(2 * time.Second)
				}
				c = w.forwarding(w.servers[0])
				for i := range keys {
					want := (w.Elapsed() - readAt).Seconds() + float64(i/(keys/2)*10)
					assert.InDelta(t, want, idleTime(t, c, strconv.Itoa(i)), 3, "key %d", i)
				}
			})
		})
	}
}

func TestScenarioAPipelineAsksForItsIdleTimesTogether(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		const keys = 1100 // more than one wave
		leader, followers := w.roles()
		reader := w.talk(followers[0])
		reader.say("CONFIG SET maxmemory-policy noeviction")
		set, get, questions := []string{"MSET"}, []string{"MGET"}, []string{"OBJECT IDLETIME missing"}
		for i := range keys {
			key := strconv.Itoa(i)
			set, questions = append(set, key, "v"), append(questions, "OBJECT IDLETIME "+key)
			if i%3 == 0 {
				get = append(get, key)
			}
		}
		reader.do(set...)
		w.pass(10 * time.Second)
		reader.do(get...)
		forwarded := func() int { return w.labels["command forwarded"] + w.labels["transaction forwarded"] }
		before := forwarded()
		replies := w.talk(leader).pipe(questions...)
		require.Less(t, forwarded()-before, keys/4)
		for i, reply := range replies[1:] {
			idle, err := strconv.Atoi(reply[1:])
			require.NoError(t, err)
			require.Equal(t, i%3 == 0, idle < 9, "key %d", i)
		}
	})
}
