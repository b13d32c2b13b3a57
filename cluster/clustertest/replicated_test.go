package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

var threeAsOne = Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true}

// roles returns the leader of a replicated server and its other nodes.
func (w *World) roles() (leader *server, followers []*server) {
	leader = w.leaderOf(0)
	return leader, slices.DeleteFunc(slices.Clone(w.servers), func(s *server) bool { return s == leader })
}

func TestScenarioClientsOfFollowersOnlyWaitForTheNextLeader(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		writer, waiter, listener, cacher := w.talk(followers[0]), w.talk(followers[1]), w.talk(followers[1]), w.talk(followers[1])
		require.Equal(t, "+OK", writer.do("SELECT", "2"))
		require.Equal(t, "+OK", writer.do("MSET", "foo", "1", "bar", "2"))
		waiter.do("SELECT", "2")
		require.Equal(t, `"1"`, waiter.do("GET", "foo"))
		waiter.send("BLPOP", "foo:jobs", "bar:jobs", "0")
		listener.do("CONFIG", "SET", "notify-keyspace-events", "E$")
		listener.do("SUBSCRIBE", "__keyevent@2__:set")
		cacher.do("HELLO", "3")
		cacher.do("SELECT", "2")
		cacher.do("CLIENT", "TRACKING", "ON")
		require.Equal(t, `"2"`, cacher.do("GET", "bar"))

		const increments = 200
		first := len(writer.replies)
		for i := range increments {
			writer.send("INCR", "foo")
			w.pass(200 * time.Microsecond)
			if i == increments/2 {
				leader.crash(false)
			}
		}
		for i := range increments {
			require.Equal(t, fmt.Sprint(":", i+2), writer.reply(first+i), "each write takes effect once")
		}

		require.Equal(t, "[:1 +OK]", writer.exec("RPUSH bar:jobs job", "SET bar 3"))
		require.Equal(t, `["bar:jobs" "job"]`, waiter.reply(2))
		require.Equal(t, `>["invalidate" ["bar"]]`, cacher.reply(4), "copies stay valid until their key changes")
		w.pass(100 * time.Millisecond)
		require.Equal(t, []string{`["message" "__keyevent@2__:set" "bar"]`}, listener.replies[2:])
	})
}

func TestScenarioAFollowerWithoutAMajorityReturnsNoOldValue(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		cut := w.talk(followers[0])
		require.Equal(t, "+OK", cut.do("SET", "k", "old"))
		w.isolate(followers[0])
		require.Equal(t, "+OK", w.talk(leader).do("SET", "k", "new"))
		require.Regexp(t, "^-CLUSTERDOWN", cut.do("GET", "k"))
		w.net.heal()
		w.until(restWithin, w.unrest)
		require.Equal(t, `"new"`, cut.do("GET", "k"))
	})
}

func TestScenarioATrackingClientForgetsWhatTheLeaderHasReadForIt(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		_, followers := w.roles()
		c := w.talk(followers[0])
		c.do("HELLO", "3")
		c.do("CLIENT", "TRACKING", "ON")
		c.do("SET", "k", "v")
		c.do("WATCH", "k")
		require.Equal(t, `["v"]`, c.exec("GET k"))
		w.pass(10 * time.Millisecond)
		require.Equal(t, []string{`["v"]`, `>["invalidate" ["k"]]`}, c.replies[len(c.replies)-2:])
	})
}

func TestScenarioAllReplicatedNodesKnowALoadedScript(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		digest := strings.Trim(w.talk(w.servers[1]).do("SCRIPT", "LOAD", "return 7"), `"`)
		for _, s := range w.servers {
			require.Equal(t, ":7", w.talk(s).do("EVALSHA", digest, "0"), s.name)
		}
		require.Equal(t, "+OK", w.talk(w.servers[2]).do("SCRIPT", "FLUSH"))
		for _, s := range w.servers {
			require.Equal(t, "[:0]", w.talk(s).do("SCRIPT", "EXISTS", digest), s.name)
		}
	})
}

// A node that has joined knows the leader before it votes. Its writes must wait like those of the leader's own clients.
func TestScenarioANewReplicatedServerAcknowledgesNoWriteWithOneCopy(t *testing.T) {
	p := threeAsOne
	p.SyncMax, p.Segment, p.Snapshot = 20*time.Millisecond, 256<<10, 16<<20
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 6}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, p)
		for _, s := range w.servers {
			s.start()
		}
		var writers []*talk
		for end := w.Elapsed() + restWithin; ; w.pass(time.Millisecond) {
			require.Less(t, w.Elapsed(), end, "no write succeeds")
			if slices.ContainsFunc(writers, func(c *talk) bool { return slices.Contains(c.replies, "+OK") }) {
				break
			}
			if w.Elapsed()%(10*time.Millisecond) < time.Millisecond {
				writers = append(writers, w.talk(w.anyServer()))
				writers[len(writers)-1].send("SET", "k", "v")
			}
		}
		leader, followers := w.roles()
		leader.crash(false)
		c := w.talk(followers[0])
		w.until(restWithin, func() string {
			if reply := c.do("GET", "k"); reply != `"v"` {
				return "GET returns " + reply
			}
			return ""
		})
	})
}
