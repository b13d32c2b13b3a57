package node_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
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
		assert.Equal(t, "*3\r\n$10\r\nssubscribe\r\n$1\r\nb\r\n:1\r\n", c.do("SSUBSCRIBE b\r\n"))
		assert.Equal(t, "*3\r\n$12\r\nsunsubscribe\r\n$1\r\nb\r\n:0\r\n", c.do("SUNSUBSCRIBE b\r\n"))
	})
}

func TestMessagesKeepTheOrderOfTheirWrites(t *testing.T) {
	const script = "redis.call('RPUSH', KEYS[1], ARGV[1]) redis.call('PUBLISH', 'news', ARGV[1])"
	for _, log := range []string{"no", "yes"} {
		settings := append([]string{"--appendonly", log}, twelve...)
		nodetest.Run(t, nodetest.Options{Settings: settings, Seeds: 5}, func(t *testing.T, w *nodetest.World) {
			var heard []string
			subscriber := lineTo(w, func(r nodetest.Reply) { heard = append(heard, string(r.List[2].Text)) })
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
				lineTo(w, func(nodetest.Reply) {}).Send(all)
			}
			w.Await("all messages", 10*time.Second, func() bool { return len(heard) == 1+2*writers*rounds })
			var want []string
			lineTo(w, func(r nodetest.Reply) {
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

// lineTo opens a connection with short delays, and passes on its replies.
func lineTo(w *nodetest.World, replied func(nodetest.Reply)) *nodetest.Line {
	return w.Line(w.Host(), w.Node, func() time.Duration { return w.UpTo(20 * time.Microsecond) }, replied, func() {})
}

func TestATransactionSubscribesWithoutAGap(t *testing.T) {
	const script = "redis.call('PUBLISH', 'news', redis.call('INCR', KEYS[1]))"
	for _, log := range []string{"no", "yes"} {
		options := nodetest.Options{Settings: append([]string{"--appendonly", log}, twelve...), Seeds: 5}
		nodetest.Run(t, options, func(t *testing.T, w *nodetest.World) {
			const subscribers = 10
			served := 0
			for range 4 {
				var writer *nodetest.Line
				write := func() { writer.Send(resp.AppendCommandString(nil, "EVAL", script, "1", "n")) }
				writer = lineTo(w, func(nodetest.Reply) {
					if served < subscribers {
						write()
					}
				})
				write()
			}
			for i := range subscribers {
				last := int64(0)
				line := lineTo(w, func(r nodetest.Reply) {
					switch {
					case len(r.List) == 2:
						last = r.List[0].Int
					case len(r.List) == 3 && last > 0:
						first, _ := strconv.ParseInt(string(r.List[2].Text), 10, 64)
						assert.LessOrEqual(t, first, last+1)
						last, served = 0, served+1
					}
				})
				line.Send([]byte("MULTI\r\nINCRBY n 1\r\nSUBSCRIBE news\r\nEXEC\r\n"))
				w.Await("a message", time.Second, func() bool { return served == i+1 })
			}
		})
	}
}

func TestATransactionGetsOnlyTheMessagesThatFollowItsSubscribe(t *testing.T) {
	const script = "EVAL \"redis.call('PUBLISH', 'a', ARGV[1])\" 1 k"
	for commands, want := range map[string][]string{
		"MULTI;SUBSCRIBE a;" + script + " later;EXEC":                  {"later"},
		"MULTI;" + script + " earlier;SUBSCRIBE a;EXEC":                nil,
		"MULTI;SET k 1;PUBLISH a earlier;SUBSCRIBE a;PUBLISH a b;EXEC": {"b"},
		"WATCH k;SET k 1;MULTI;SET k 2;SUBSCRIBE a;EXEC;PUBLISH a b":   nil,
	} {
		nodetest.Run(t, nodetest.Options{Seeds: 1}, func(t *testing.T, w *nodetest.World) {
			var heard []string
			ended := false
			line := lineTo(w, func(r nodetest.Reply) {
				if len(r.List) == 3 && string(r.List[0].Text) == "message" {
					heard = append(heard, string(r.List[2].Text))
				}
				ended = ended || strings.Contains(r.Value.String(), "the end")
			})
			line.Send([]byte(strings.ReplaceAll(commands+`;PING "the end";`, ";", "\r\n")))
			w.Await("the replies", time.Second, func() bool { return ended })
			subscribers := "1"
			if strings.HasPrefix(commands, "WATCH") {
				subscribers = "0"
			}
			assert.Equal(t, "*2\r\n$1\r\na\r\n:"+subscribers+"\r\n", connect(t, w).do("PUBSUB NUMSUB a\r\n"), commands)
			assert.Equal(t, want, heard, commands)
		})
	}
}

func TestMessagesKeepTheOrderOfWritesThroughToAnOrigin(t *testing.T) {
	for _, log := range []string{"no", "yes"} {
		settings := slices.Concat(withOrigin("write through ttl 1h"), []string{"--appendonly", log}, twelve)
		nodetest.Run(t, nodetest.Options{Settings: settings, Seeds: 5}, func(t *testing.T, w *nodetest.World) {
			w.Origin.Slow = time.Millisecond
			var heard []string
			lineTo(w, func(r nodetest.Reply) { heard = append(heard, string(r.List[2].Text)) }).Send([]byte("SUBSCRIBE news\r\n"))
			w.Await("the subscription", time.Second, func() bool { return len(heard) == 1 })
			want, answered := make([]string, 12), 0
			for i := range want {
				name := strconv.Itoa(i)
				lineTo(w, func(r nodetest.Reply) {
					if len(r.List) == 2 {
						assert.EqualValues(t, 1, r.List[1].Int)
						want[r.List[0].Int-1], answered = name, answered+1
					}
				}).Send([]byte("MULTI\r\nINCR row:n\r\nPUBLISH news " + name + "\r\nEXEC\r\n"))
			}
			w.Await("all replies", 10*time.Second, func() bool { return answered == len(want) && len(heard) > len(want) })
			assert.Equal(t, want, heard[1:])
		})
	}
}

func TestAFunctionReturnsTheSubscribersOfAnEarlierMessage(t *testing.T) {
	const library = `#!lua name=l
		redis.register_function('f', function(keys)
			local n = redis.call('PUBLISH', 'user:' .. redis.call('INCR', keys[1]), 'x')
			redis.call('PUBLISH', 'nobody', 'x')
			redis.call('SET', keys[1], 1)
			return n
		end)`
	for _, log := range []string{"no", "yes"} {
		settings := []string{"--appendonly", log, "--notify-keyspace-events", "KA"}
		nodetest.Run(t, nodetest.Options{Settings: settings, Seeds: 1}, func(t *testing.T, w *nodetest.World) {
			connect(t, w).do("SUBSCRIBE user:1\r\n")
			c := connect(t, w)
			c.do(string(resp.AppendCommandString(nil, "FUNCTION", "LOAD", library)))
			assert.Equal(t, ":1\r\n", c.do("FCALL f 1 k\r\n"))
			assert.Equal(t, ":0\r\n", c.do("FCALL f 1 k\r\n"))
		})
	}
}
