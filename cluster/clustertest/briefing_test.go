package clustertest

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/resp"
)

// Scripts take a result of 0 from PUBLISH to mean that a worker has died, or that nobody wants further events.
func TestScenarioAScriptCountsTheSubscribersOfAllNodes(t *testing.T) {
	const publish = "local n = redis.call('PUBLISH', 'news', 'x') redis.call('RPUSH', KEYS[1], n) return n"
	const count = "return redis.call('PUBSUB', 'NUMSUB', 'news')[2]"
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		w.talk(followers[0]).say("PSUBSCRIBE n*")
		for _, s := range followers {
			w.talk(s).say("SUBSCRIBE news")
		}
		for _, s := range w.servers {
			c := w.talk(s)
			require.Equal(t, ":3", c.do("EVAL", publish, "1", "counts"))
			require.Equal(t, ":2", c.do("EVAL_RO", count, "0"))
			c.say("MULTI")
			c.do("EVAL", publish, "1", "counts")
			require.Equal(t, "[:3]", c.say("EXEC"))
			require.Contains(t, c.say("PUBSUB CHANNELS * counted"), "-ERR")
		}
		for _, s := range w.servers {
			require.Equal(t, `["3" "3" "3" "3" "3" "3"]`, w.talk(s).say("LRANGE counts 0 -1"))
		}
		w.isolate(followers[0])
		require.Equal(t, ":1", w.talk(leader).do("EVAL", publish, "1", "counts"))
	})
}

func TestScenarioAScriptCountsAnyNumberOfChannelsHoweverItNamesThem(t *testing.T) {
	const channels = 1100
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		subscribe := []string{"SUBSCRIBE"}
		for i := range channels {
			subscribe = append(subscribe, fmt.Sprint("user:", i))
		}
		w.talk(followers[0]).do(subscribe...)
		w.talk(followers[1]).say("PSUBSCRIBE *:7")
		w.talk(leader).say("MSET command PUBLISH channel user:7")
		for heard := 1; heard <= 2; heard++ {
			for _, tt := range []struct {
				count string
				want  int
			}{
				{"redis.call(ARGV[1], 'user:' .. ARGV[2], 'x')", heard + 1},
				{"redis.call(redis.call('GET', 'command'), redis.call('GET', 'channel'), 'x')", heard + 1},
				{"redis.call('PUBSUB', 'NUMSUB', 'none', 'user:7')[4]", heard},
				{"#redis.call('PUBSUB', 'CHANNELS')", channels},
			} {
				for _, s := range w.servers {
					text := "redis.call('DEL', KEYS[1]) return redis.call('INCRBY', KEYS[1], " + tt.count + ")"
					reply := w.talk(s).do("EVAL", text, "1", "n", "PUBLISH", "7")
					require.Equal(t, fmt.Sprint(":", tt.want), reply, text)
					require.Equal(t, fmt.Sprintf(`"%d"`, tt.want), w.talk(leader).say("GET n"), text)
				}
			}
			w.talk(followers[0]).say("SUBSCRIBE user:7")
		}
	})
}

func TestScenarioAllReplicasGiveAScriptTheSameInfo(t *testing.T) {
	const store = `
		local id = redis.call('INFO', 'server'):match('run_id:%x+')
		local rest = redis.call('INFO', 'memory', 'replication') .. redis.call('LASTSAVE')
		redis.call('SET', KEYS[1], id .. rest)
		return redis.status_reply(id)`
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		_, followers := w.roles()
		c := w.talk(followers[0])
		require.Equal(t, "+OK", c.say("CONFIG SET follower-role slave"))
		require.Contains(t, c.say("INFO server"), c.do("EVAL", store, "1", "facts")[1:])
		facts := c.say("GET facts")
		require.Regexp(t, "maxmemory_policy:noeviction.*role:master", facts)
		for _, s := range w.servers {
			require.Equal(t, facts, w.talk(s).say("GET facts"))
		}
	})
}

func TestScenarioAForwardedScriptGetsInfoIfItsNodeTakesTheLead(t *testing.T) {
	const count = "assert(redis.call('INFO', 'memory'):find('used_memory')) return redis.call('INCR', KEYS[1])"
	runForwarding(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World, _ []string) {
		next := w.others(w.leaderOf(0))[0]
		c, calls := w.talk(next), 0
		c.line.Forward()
		w.talk(next).send("CLUSTER", "FAILOVER")
		for w.leaderOf(0) != next {
			require.Less(t, calls, 1000, "the lead does not move")
			c.line.Send(bytes.Repeat(resp.AppendCommandString(nil, "EVAL", count, "1", "b"), 20))
			for range 20 {
				require.Equal(t, fmt.Sprint(":", calls+1), c.reply(calls))
				calls++
			}
		}
	})
}
