package clustertest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestARefusedSplitNamesTwoKeysToThoseWhoMayReadThem(t *testing.T) {
	runQuiet(t, threeAsOneWithList, func(t *testing.T, w *World) {
		c, admin := w.talk(w.servers[0]), w.talk(w.servers[1])
		names := func(keys string) {
			require.Regexp(t, `^-ERR .*spread-keys.*Two of the keys are `+keys+`$`, admin.say("CLUSTER SPLIT"))
			w.pass(time.Second)
		}
		c.do("EVAL", callScript, "0", "DEL", "job", "queue")
		require.Empty(t, w.servers[0].member.Node.SplitHazards(0), "a script without KEYS may use the home")
		c.exec("DEL a b", "INCR total", "DEL c")
		names(`"a" and "total"`)
		c.do("RENAME", "a\r\n", strings.Repeat("x", 1000))
		names(`"a\\r\\n" and "x{64}"...`)
		c.do("EVAL", callScript, "1", "secret", "DEL", "b")
		names(`"secret" and "b"`)

		admin.say("ACL SETUSER operator on >word ~b +@all")
		w.pass(time.Second) // the other servers learn of the user
		for _, s := range w.servers {
			operator := w.talk(s)
			require.Equal(t, "+OK", operator.say("AUTH operator word"))
			reply := operator.say("CLUSTER SPLIT")
			require.Contains(t, reply, "spread-keys")
			require.NotContains(t, reply, "secret")
		}
	})
}

func TestASurveyShowsWhatStaysInTheHome(t *testing.T) {
	runQuiet(t, threeAsOneWithList, func(t *testing.T, w *World) {
		c, large := w.talk(w.leaderOf(0)), strings.Repeat("x", 1000)
		c.pipe("SET a "+large, "SET lock:{a} 1", "SET job:1 "+large, "SELECT 9", "SET job:2 "+large, "SELECT 3")
		const want = `^\["keys" :2 "bytes" :2\d\d\d .*"prefixes" \[\["prefix" "job" "keys" :2 `
		require.Regexp(t, want, c.say("MEMORY SURVEY HOME"))
		require.Equal(t, "-ERR syntax error", c.say("MEMORY SURVEY AWAY"))
		w.splitAndSpread(t)
		require.Regexp(t, want, w.talk(w.leaderOf(1)).say("MEMORY SURVEY HOME"))
	})
	runQuiet(t, Plan{Servers: 1, Shards: 1, Factor: 1}, func(t *testing.T, w *World) {
		require.Regexp(t, "^-ERR .*spread-keys", w.talk(w.servers[0]).say("MEMORY SURVEY HOME"))
	})
}

func TestAFindingSaysWhenTheHomeOutgrowsItsNodes(t *testing.T) {
	plan := Plan{Servers: 1, Shards: 3, Factor: 1, SpreadKeys: "b*", Memory: []int{4 << 20}, Policy: "noeviction"}
	runQuiet(t, plan, func(t *testing.T, w *World) {
		c := w.talk(w.servers[0])
		findingsWith := func(key string) string {
			c.do("FLUSHALL")
			for range 25 {
				require.Regexp(t, "^:", c.do("RPUSH", key, strings.Repeat("x", 100_000)))
			}
			w.pass(15 * time.Second)
			return c.say("HEALTH FINDINGS")
		}
		require.Contains(t, findingsWith("queue"), "home-too-large")
		require.NotContains(t, findingsWith("b"), "home-too-large", "this key only shares the shard of the home")
	})
}
