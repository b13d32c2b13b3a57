package clustertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
)

var threeSmall = Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true, RAM: 64 << 20}

func TestScenarioAllReplicasAbortAScriptAtTheSameMessage(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, threeSmall, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		require.Equal(t, "+OK", w.talk(followers[1]).do("CONFIG", "SET", "notify-keyspace-events", "EA"))
		writer := w.talk(followers[0])
		require.Equal(t, `"news"`, writer.do("FUNCTION", "LOAD", `#!lua name=news
			redis.register_function('flood', function(keys)
				local page = ('x'):rep(100000)
				for i = 1, 600 do redis.call('INCR', keys[1]) redis.call('PUBLISH', 'news', page) end
			end)`))
		require.Contains(t, writer.do("FCALL", "flood", "1", "sent"), "its messages need more memory")
		sent := writer.do("GET", "sent")
		leader.crash(false)
		for _, s := range followers {
			assert.Equal(t, sent, w.talk(s).do("GET", "sent"))
		}
	})
}

func TestScenarioOnlySubscribersThatMissAScriptsEventsAreDisconnected(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, threeSmall, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		require.Equal(t, "+OK", w.talk(followers[0]).do("CONFIG", "SET", "notify-keyspace-events", "KEg"))
		closed := map[*talk]bool{}
		listen := func(command, name string) *talk {
			listener, at := &talk{w: w}, followers[0]
			listener.line = w.Line(at.host, at.member.Node, w.net.delay,
				func(r nodetest.Reply) { listener.replies = append(listener.replies, r.Value.String()) },
				func() { closed[listener] = true })
			listener.do(command, name)
			return listener
		}
		affected := []*talk{
			listen("SUBSCRIBE", "__keyevent@0__:expire"), listen("PSUBSCRIBE", "__keyevent@*__:exp*"),
			listen("SUBSCRIBE", "__keyspace@0__:session:1"), listen("PSUBSCRIBE", "__keyspace@0__:sess*"),
		}
		others := []*talk{
			listen("SUBSCRIBE", "__keyevent@0__:del"), listen("PSUBSCRIBE", "__keyevent@*__:del"),
			listen("PSUBSCRIBE", "__keyspace@0__:oth*"), listen("SUBSCRIBE", "news"),
		}
		require.Equal(t, ":1", w.talk(leader).do("EVAL", `redis.call('MSET', KEYS[1], 1, KEYS[2], 1)
			for i = 1, 200000 do redis.call('EXPIRE', KEYS[1], 1800) end
			redis.call('DEL', KEYS[2]) return redis.call('PUBLISH', 'news', 'done')`, "2", "session:1", "other"))
		w.pass(time.Second)
		for i, listener := range affected {
			assert.True(t, closed[listener], i)
		}
		for i, listener := range others {
			assert.False(t, closed[listener], i)
			assert.Len(t, listener.replies, 2, i)
		}
	})
}
