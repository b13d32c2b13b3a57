package node_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// The slots of a and b belong to different shards.
func TestShardChannelsFollowTheLeader(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Settings: twelve, Seeds: 5}, func(t *testing.T, w *nodetest.World) {
		to := routes(here)
		to.Shards[w.Node.ShardOf("b")] = there
		w.Node.SetRoutes(to)
		c, other := connect(t, w), connect(t, w)
		assert.Equal(t, "-MOVED 3300 10.0.0.2:7000\r\n", c.do("SSUBSCRIBE b\r\n"))
		assert.Equal(t, "-CROSSSLOT Keys in request don't hash to the same slot\r\n", c.do("SSUBSCRIBE a b\r\n"))
		assert.Equal(t, "*3\r\n$10\r\nssubscribe\r\n$1\r\na\r\n:1\r\n", c.do("SSUBSCRIBE a\r\n"))
		assert.Equal(t, "-MOVED 3300 10.0.0.2:7000\r\n", other.do("SPUBLISH b x\r\n"))
		assert.Equal(t, ":1\r\n", other.do("SPUBLISH a x\r\n"))
		w.Run()
		assert.Equal(t, "*3\r\n$8\r\nsmessage\r\n$1\r\na\r\n$1\r\nx\r\n", c.lines())

		w.Node.SetRoutes(routes(there))
		w.Run()
		assert.Equal(t, "*3\r\n$12\r\nsunsubscribe\r\n$1\r\na\r\n:0\r\n", c.lines())
		assert.Equal(t, "+PONG\r\n", c.do("PING\r\n"), "the client has no subscriptions left")
		assert.Equal(t, "*0\r\n", other.do("PUBSUB SHARDCHANNELS\r\n"))
	})
}

// Other clients use the connections to other nodes, too, so a subscription must not begin there.
func TestSubscriptionsAreNotForwarded(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Settings: append([]string{"--redirect", "forward"}, twelve...), Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		w.Node.SetRoutes(routes(there))
		c := connect(t, w)
		assert.Equal(t, "-MOVED 3300 10.0.0.2:7000\r\n", c.do("SSUBSCRIBE b\r\n"))
		assert.Equal(t, "-MOVED 3300 10.0.0.2:7000\r\n", c.do("SUNSUBSCRIBE b\r\n"))
	})
}

func TestMessagesKeepTheOrderOfTheirWrites(t *testing.T) {
	const script = "redis.call('RPUSH', KEYS[1], ARGV[1]) redis.call('PUBLISH', 'news', ARGV[1])"
	for _, log := range []string{"no", "yes"} {
		settings := append([]string{"--appendonly", log}, twelve...)
		nodetest.Run(t, nodetest.Options{Settings: settings, Seeds: 5}, func(t *testing.T, w *nodetest.World) {
			var heard []string
			open := func(replied func(nodetest.Reply)) *nodetest.Line {
				delay := func() time.Duration { return w.UpTo(20 * time.Microsecond) }
				return w.Line(w.Host(), w.Node, delay, replied, func() {})
			}
			subscriber := open(func(r nodetest.Reply) { heard = append(heard, string(r.List[2].Text)) })
			subscriber.Send([]byte("SUBSCRIBE news\r\n"))
			w.Await("the subscription", time.Second, func() bool { return len(heard) == 1 })
			const writers, rounds = 6, 10
			for i := range writers {
				var all []byte
				for round := range rounds {
					name := fmt.Sprint(i, ".", round)
					all = fmt.Appendf(all, "MULTI\r\nRPUSH list %s\r\nPUBLISH news %[1]s\r\nEXEC\r\n", name)
					all = resp.AppendCommandString(all, "EVAL", script, "1", "list", name+"s")
				}
				open(func(nodetest.Reply) {}).Send(all)
			}
			w.Await("all messages", 10*time.Second, func() bool { return len(heard) == 1+2*writers*rounds })
			var want []string
			open(func(r nodetest.Reply) {
				for _, v := range r.List {
					want = append(want, string(v.Text))
				}
			}).Send([]byte("LRANGE list 0 -1\r\n"))
			w.Await("the list", time.Second, func() bool { return want != nil })
			assert.Equal(t, want, heard[1:])
		})
	}
}

func TestAScriptReturnsTheSubscribersOfAComputedChannel(t *testing.T) {
	const script = `redis.call('PUBLISH', 'news', 'unused')
		if redis.call('INCR', KEYS[1]) == 3 then return 0 end
		return redis.call('PUBLISH', 'user:' .. redis.call('GET', KEYS[1]), 'x')`
	for _, log := range []string{"no", "yes"} {
		options := nodetest.Options{Settings: []string{"--appendonly", log}, Seeds: 1}
		nodetest.Run(t, options, func(t *testing.T, w *nodetest.World) {
			connect(t, w).do("SUBSCRIBE news user:1 user:3\r\n")
			connect(t, w).do("PSUBSCRIBE user:*\r\n")
			c := connect(t, w)
			for _, want := range []string{":2\r\n", ":1\r\n", ":0\r\n"} {
				assert.Equal(t, want, c.do(string(resp.AppendCommandString(nil, "EVAL", script, "1", "k"))))
			}
		})
	}
}

func TestKeysThatATransactionReadsAfterClientTrackingDoNotStayInTheClient(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 2}, func(t *testing.T, w *nodetest.World) {
		var replies []string
		w.Line(w.Host(), w.Node, func() time.Duration { return 0 }, func(r nodetest.Reply) {
			replies = append(replies, r.Value.String())
		}, func() {}).Send([]byte("HELLO 3\r\nMULTI\r\nGET a\r\nCLIENT TRACKING ON\r\nGET b\r\nEXEC\r\n"))
		w.Await("the replies", time.Second, func() bool { return len(replies) >= 6 })
		connect(t, w).do("MSET a 1 b 1\r\n")
		w.Await("the invalidation", time.Second, func() bool { return len(replies) >= 7 })
		assert.Equal(t, []string{`>["invalidate" ["b"]]`}, replies[6:])
	})
}
