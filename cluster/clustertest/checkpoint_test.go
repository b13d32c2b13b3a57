package clustertest

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/resp"
)

func TestScenarioThePipelineBehindASlowScriptRunsOnce(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		for i, s := range w.servers {
			// The script counts at least as many steps as its argument says. No node has seen a slow run of it.
			text := fmt.Sprint("redis.log(0, ('x'):rep(8 * ARGV[1])) return redis.call('INCR', KEYS[1]) --", i)
			w.talk(s).do("EVAL", text, "1", "n", "1")
			w.talk(s).say("DEL n before after")
			first, second, c := w.talk(s), w.talk(s), w.talk(s)
			first.send("BLPOP", "before", "0")
			second.send("BLPOP", "after", "0")
			w.talk(s).say("SET n 0")

			pipeline := resp.AppendCommandString(nil, "RPUSH", "before", "a", "b")
			pipeline = resp.AppendCommandString(pipeline, "EVAL", text, "1", "n", "400000")
			pipeline = resp.AppendCommandString(pipeline, "RPUSH", "after", "c", "d")
			c.line.Send(resp.AppendCommandString(pipeline, "INCR", "n"))
			for n, want := range []string{":2", ":1", ":2", ":2"} {
				require.Equal(t, want, c.reply(n))
			}
			require.Equal(t, `["before" "a"] ["after" "c"]`, first.reply(0)+" "+second.reply(0))
			for _, other := range w.servers {
				c := w.talk(other)
				require.Equal(t, `["b"]["d"]"2"`, c.say("LRANGE before 0 -1")+c.say("LRANGE after 0 -1")+c.say("GET n"))
			}
		}
	})
}
