package clustertest

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
	"duva/raft"
	"duva/resp"
)

// runQuiet runs a cluster without faults and without clients of its own for a few seeds. f begins when it is at rest.
func runQuiet(t *testing.T, p Plan, f func(t *testing.T, w *World)) {
	p.SyncMax, p.Segment, p.Snapshot = time.Millisecond, cmp.Or(p.Segment, 256<<10), cmp.Or(p.Snapshot, 16<<20)
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 2}, func(t *testing.T, bare *nodetest.World) {
		w := StartQuiet(bare, p)
		if !w.Failed() {
			f(t, w)
		}
	})
}

// talk is a connection whose commands the test function sends itself.
type talk struct {
	w       *World
	line    *nodetest.Line
	replies []string // and pushed messages, formatted by resp.Value
}

// talk connects to a server.
func (w *World) talk(to *server) *talk {
	t := &talk{w: w}
	t.line = w.Line(to.host, to.member.Node, w.net.delay, func(r nodetest.Reply) { t.replies = append(t.replies, r.Value.String()) }, func() {})
	return t
}

// do sends a command and returns its reply.
func (t *talk) do(args ...string) string {
	n := len(t.replies)
	t.line.Send(resp.AppendCommandString(nil, args...))
	return t.reply(n)
}

// reply waits for the reply or message with the number i.
func (t *talk) reply(i int) string {
	if !t.w.Await("a reply", 10*time.Second, func() bool { return len(t.replies) > i }) {
		return ""
	}
	return t.replies[i]
}

func TestMessagesReachTheSubscribersOfAllNodes(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		var subscribers []*talk
		for _, s := range w.servers {
			c := w.talk(s)
			c.do("SUBSCRIBE", "news")
			c.do("PSUBSCRIBE", "n*")
			subscribers = append(subscribers, c)
		}
		publisher := w.talk(w.servers[0])
		require.Equal(t, ":2", publisher.do("PUBLISH", "news", "one"), "only the subscribers of this node count")
		publisher.do("PUBLISH", "news", "two")
		for _, c := range subscribers {
			c.reply(5)
			require.Equal(t, []string{`["message" "news" "one"]`, `["pmessage" "n*" "news" "one"]`, `["message" "news" "two"]`, `["pmessage" "n*" "news" "two"]`}, c.replies[2:])
		}
	})
}

func TestOnlyTheLeaderPublishesEvents(t *testing.T) { // conv:P4
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		var subscribers []*talk
		for _, s := range w.servers {
			c := w.talk(s)
			c.do("CONFIG", "SET", "notify-keyspace-events", "EA")
			c.do("PSUBSCRIBE", "*")
			subscribers = append(subscribers, c)
		}
		leader := w.leaderOf(0)
		w.talk(leader).do("SET", "bar", "1", "PX", "50")
		w.RunFor(time.Second)
		for i, c := range subscribers {
			want := []string{}
			if w.servers[i] == leader {
				for _, event := range []string{"set", "expire", "expired"} {
					want = append(want, `["pmessage" "*" "__keyevent@0__:`+event+`" "bar"]`)
				}
			}
			require.Equal(t, want, c.replies[2:])
		}
	})
}

func TestSubscribersLearnTheVersionOfTheTopology(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		c := w.talk(w.servers[1])
		c.do("SUBSCRIBE", "__cluster__:topology")
		w.newServer().start()
		require.Contains(t, c.reply(1), `["message" "__cluster__:topology" "`)
	})
}

func TestWaitWithoutALimitEndsWhenTheClusterHasGrown(t *testing.T) {
	runQuiet(t, Plan{Servers: 1, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		c := w.talk(w.servers[0])
		c.send("WAIT", "1", "0")
		w.pass(10 * time.Second)
		require.Empty(t, c.replies)
		w.newServer().start()
		w.newServer().start()
		require.Contains(t, []string{":1", ":2"}, c.reply(0))
	})
}

// A client keeps copies of the values that it has read from a leader. Once another node leads the shard, this one no longer
// learns of each change in time.
func TestCopiesEndWithTheLead(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		for shard, key := range []string{"bar", "foo"} { // bar is in shard 0, foo in shard 1
			leader := w.leaderOf(shard)
			c := w.talk(leader)
			c.do("HELLO", "3")
			c.do("CLIENT", "TRACKING", "ON")
			require.Equal(t, "nil", c.do("GET", key))
			w.isolate(leader)
			require.Equal(t, `>["invalidate" nil]`, c.reply(3))
			w.net.heal()
			w.pass(time.Second) // the server may be about to lose its other shard, too
			w.until(restWithin, w.unrest)
		}
	})
}

// leaderOf returns the server that leads a shard.
func (w *World) leaderOf(shard int) *server {
	return w.leader(raft.Group(shard + 1))
}

func TestForwardedCommands(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		moved := 0
		for _, s := range w.servers {
			c, three := w.talk(s), w.talk(s)
			require.Equal(t, "+OK", c.do("CONFIG", "SET", "redirect", "forward"))
			three.do("HELLO", "3")
			for _, key := range []string{"foo", "bar"} {
				require.Equal(t, "+OK", c.do("SET", key, s.name))
				require.Equal(t, `"`+s.name+`"`, c.do("GET", key))
				require.Equal(t, ":1", c.do("DEL", key))
				require.Equal(t, "nil", c.do("GET", key))
				three.do("GET", key)
				require.Contains(t, c.do("INCR"), "-ERR wrong number")
				require.Equal(t, "nil", c.do("BLPOP", key, "0.1"))
				require.Equal(t, ":1", three.do("RPUSH", key, "x"))
				require.Equal(t, `["`+key+`" "x"]`, c.do("BLPOP", key, "0"))
			}
			require.Regexp(t, "^-CROSSSLOT Keys in request don't hash to the same slot: .*--replicated", c.do("RENAME", "foo", "bar"))
			three.do("CLIENT", "TRACKING", "ON")
			for _, key := range []string{"foo", "bar"} {
				if strings.HasPrefix(three.do("GET", key), "-MOVED") {
					moved++
				}
			}
		}
		require.Equal(t, 4, moved, "only the leader can tell a client about changes")
	})
}

// A client waits at a server that forwards its command. When another server takes over the shard, the client waits there.
func TestAForwardedWaitFollowsTheLeader(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		for _, own := range []bool{false, true} {
			var others []*server
			for _, s := range w.servers {
				if s != w.leaderOf(0) {
					others = append(others, s)
				}
			}
			c := w.talk(others[0])
			require.Equal(t, "+OK", c.do("CONFIG", "SET", "redirect", "forward"))
			c.send("BLPOP", "foo", "0")
			w.pass(100 * time.Millisecond)
			next := others[1]
			if own {
				next = others[0]
			}
			require.Equal(t, "+OK", w.talk(next).do("CLUSTER", "FAILOVER"))
			w.until(restWithin, func() string {
				if w.leaderOf(0) != next {
					return "the server does not lead the shard yet"
				}
				return ""
			})
			require.Equal(t, ":1", w.talk(next).do("RPUSH", "foo", "x"))
			require.Equal(t, `["foo" "x"]`, c.reply(1))
		}
	})
}
