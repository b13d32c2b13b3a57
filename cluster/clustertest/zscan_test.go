package clustertest

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func TestScenarioZScanIsCompleteAcrossAFailover(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		const members = 1000
		add := []string{"ZADD", "z"}
		for i := range members {
			add = append(add, strconv.Itoa(i), "m"+strconv.Itoa(i))
		}
		first := w.leaderOf(0)
		require.Equal(t, ":1000", w.talk(first).do(add...))
		begun := w.talk(first).do("ZSCAN", "z", "0", "COUNT", "500")
		first.crash(false)
		w.pass(calmTime)
		rest := w.talk(w.leaderOf(0)).do("ZSCAN", "z", strings.Split(begun, `"`)[1], "COUNT", "1000")
		seen := map[string]bool{}
		for _, member := range regexp.MustCompile(`m\d+`).FindAllString(begun+rest, -1) {
			seen[member] = true
		}
		assert.Equal(t, members, len(seen))
	})
}

func TestScenarioTheCursorOfAScriptSurvivesAFailoverAndARestart(t *testing.T) {
	simtest.Slow(t)
	const step = `local page = redis.call('SCAN', ARGV[1], 'COUNT', 100)
		for _, key in ipairs(page[2]) do redis.call('APPEND', key, ARGV[2]) end
		return page[1]`
	for _, replicated := range []bool{false, true} {
		runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: replicated, Snapshot: 1 << 9}, func(t *testing.T, w *World) {
			eval := func(text string, args ...string) string {
				return strings.Trim(w.talk(w.leaderOf(0)).do(append([]string{"EVAL", text, "1", "1"}, args...)...), `"`)
			}
			eval("for i = 1, 400 do redis.call('SET', i, '') end")
			cursor := "0"
			for round := range 4 {
				cursor = eval(step, cursor, strconv.Itoa(round))
				old := w.leaderOf(0)
				old.crash(false)
				w.successor(0, old)
				old.start()
				w.until(restWithin, w.unrest)
			}
			assert.Equal(t, "0", cursor)
			assert.Equal(t, "nil", eval("for i = 1, 400 do if redis.call('STRLEN', i) ~= 1 then return i end end"))
			w.compare()
		})
	}
}

func TestPublishInAScriptCountsSubscribersAlikeOnAllReplicas(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true}, func(t *testing.T, w *World) {
		w.talk(w.servers[0]).do("SUBSCRIBE", "news")
		w.talk(w.servers[0]).do("PSUBSCRIBE", "n*", "other*")
		w.talk(w.servers[0]).do("EVAL", "redis.call('SET', 'heard', redis.call('PUBLISH', 'news', 'hello'))", "0")
		for _, s := range w.servers {
			assert.Equal(t, `"2"`, w.talk(s).do("GET", "heard"), s.name)
		}
	})
}
