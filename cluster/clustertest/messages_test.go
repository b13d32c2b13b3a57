package clustertest

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/internal/level"
	"duva/cluster/node/nodetest"
)

// inBothKinds runs a test in a quiet replicated cluster, and in a sharded one whose nodes forward commands.
func inBothKinds(t *testing.T, servers int, f func(t *testing.T, w *World)) {
	t.Run("replicated", func(t *testing.T) {
		runQuiet(t, Plan{Servers: servers, Shards: 1, Factor: 3, Replicated: true}, f)
	})
	t.Run("sharded", func(t *testing.T) {
		runQuiet(t, Plan{Servers: servers, Shards: 3, Factor: 3}, func(t *testing.T, w *World) {
			for _, s := range w.servers {
				s.flags = append(s.flags, "--redirect", "forward")
				w.ask(s, "CONFIG", "SET", "redirect", "forward")
			}
			f(t, w)
		})
	})
}

func TestScenarioSubscribersGetAllMessagesAfterAShortFault(t *testing.T) { // conv:P3
	inBothKinds(t, 3, func(t *testing.T, w *World) {
		w.until(restWithin, func() string { return w.unrest() + w.uneven() })
		own := w.leaderOf(0) // of the key bar
		far := w.servers[(own.number+1)%3]
		p, s := w.talk(own), w.talk(far)
		s.say("SUBSCRIBE bar")
		s.say("SSUBSCRIBE bar")
		var want []string
		for _, fault := range []func(){func() { far.host.Pause(3 * time.Second) }, func() { w.isolate(far) }} {
			fault()
			for range 4 {
				n := strconv.Itoa(len(want))
				p.do("EVAL", "redis.call('PUBLISH', KEYS[1], ARGV[1])", "1", "bar", "a"+n)
				p.say("PUBLISH bar b" + n)
				p.exec("PUBLISH bar c" + n)
				p.say("SPUBLISH bar d" + n)
				for i, kind := range []string{"message", "message", "message", "smessage"} {
					want = append(want, fmt.Sprintf(`[%q "bar" "%c%s"]`, kind, 'a'+i, n))
				}
				w.pass(500 * time.Millisecond)
			}
			w.net.heal()
			w.pass(2 * time.Second)
			require.Equal(t, want, s.replies[2:])
		}
		if w.Plan.Replicated {
			assert.Equal(t, ":1", p.say("PUBLISH bar x"), "the subscribers of the other node count again")
			assert.Equal(t, "[:1]", p.exec("PUBLISH bar x"))
		}
	})
}

func TestScenarioSubscribersThatMissAMessageAreDisconnected(t *testing.T) { // conv:P3
	inBothKinds(t, 3, func(t *testing.T, w *World) {
		far := w.servers[1]
		p, near, cut, plain := w.talk(w.servers[0]), w.talk(w.servers[2]), w.talk(far), w.talk(far)
		near.say("SUBSCRIBE news")
		cut.say("PSUBSCRIBE n*")
		w.isolate(far)
		p.say("PUBLISH news lost")
		w.pass(11 * time.Second)
		w.net.heal()
		w.pass(2 * time.Second)
		assert.True(t, cut.line.Ended())
		assert.False(t, near.line.Ended())
		plain.say("SUBSCRIBE news")
		p.say("PUBLISH news next")
		assert.Equal(t, `["message" "news" "next"]`, plain.reply(1))
	})
}

func TestScenarioSubscribersOfEventsAreDisconnectedWhenTheReplicaGoes(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		old := followers[0]
		events, all, news := w.talk(old), w.talk(old), w.talk(old)
		events.say("CONFIG SET notify-keyspace-events EA")
		events.say("SUBSCRIBE __keyevent@0__:set")
		all.say("PSUBSCRIBE *")
		news.say("PSUBSCRIBE news*")
		w.newServer().start()
		w.until(restWithin, w.unrest)
		require.Equal(t, "+OK", w.talk(leader).say("CLUSTER DRAIN "+old.id()))
		w.Await("the end of the connections", restWithin, func() bool { return events.line.Ended() && all.line.Ended() })
		w.pass(time.Second)
		assert.False(t, news.line.Ended())
		require.Equal(t, "+OK", w.talk(leader).say("CLUSTER FORGET "+old.id()))
		w.Await("the end of the last connection", restWithin, news.line.Ended)
	})
}

func TestScenarioABurstOfMessagesIsNotLost(t *testing.T) {
	runQuiet(t, Plan{Servers: 1, Shards: 1, Factor: 1}, func(t *testing.T, w *World) {
		s, c := w.servers[0], w.talk(w.servers[0])
		c.say("SUBSCRIBE news")
		for i := range 5000 {
			s.member.Node.Publish("news", []byte(strconv.Itoa(i)))
		}
		assert.Equal(t, `["message" "news" "4999"]`, c.reply(5000))

		long := make([]byte, 1<<20)
		for range 65 {
			s.member.Node.Publish("other", long)
		}
		w.Await("the end of the connection after more bytes than may wait", time.Second, c.line.Ended)
	})
}

func TestScenarioClientsCannotSpeakForSentinel(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		p, near, far := w.talk(w.servers[0]), w.talk(w.servers[0]), w.talk(w.servers[1])
		near.say("PSUBSCRIBE *")
		far.say("PSUBSCRIBE *")
		for channel := range strings.FieldsSeq("+switch-master +sdown -sdown +slave +sentinel") {
			assert.Contains(t, p.do("PUBLISH", channel, "x"), "-ERR this channel is reserved")
			assert.Contains(t, p.exec("PUBLISH "+channel+" x"), "-ERR this channel is reserved")
			assert.Equal(t, ":0", p.do("EVAL", "return redis.call('PUBLISH', ARGV[1], 'x')", "0", channel))
			w.servers[0].member.Publish([]byte(channel), []byte("as from an older release"))
		}
		assert.Equal(t, ":2", p.say("PUBLISH +4930123 x"))
		for _, c := range []*talk{near, far} {
			assert.Equal(t, `["pmessage" "*" "+4930123" "x"]`, c.reply(1))
		}
	})
}

func TestScenarioMessagesPassBetweenReleases(t *testing.T) {
	for _, replicated := range []bool{false, true} {
		nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 1}, func(t *testing.T, bare *nodetest.World) {
			w := newWorld(bare, Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: replicated, Think: time.Second / 4,
				Segment: 256 << 10, Snapshot: 16 << 20})
			for _, s := range w.servers {
				s.level = level.Broadcast - 1
				s.start()
			}
			w.until(restWithin, w.unrest)
			for _, s := range w.servers {
				s.level = 0
				w.restartGently(s)
				w.healing = false
				m := w.newMessages()
				w.pass(time.Second)
				w.healing = true
				w.pass(time.Second)
				require.Empty(t, m.missing(true))
				require.Len(t, m.subscribers, len(w.servers))
				for _, s := range w.servers {
					w.ask(s, "CLIENT", "KILL", "TYPE", "pubsub")
				}
			}
		})
	}
}
