package node_test

// Simulations of a node in a cluster whose shards change their leaders.

import (
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cache/script"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/cluster/session"
	"duva/config"
	"duva/resp"
)

const shards = 12

// twelve has the setting for 12 shards.
var twelve = []string{"--shards", "12"}

var (
	here    = session.Route{Led: true, Held: true, Address: "10.0.0.1:7000"}
	there   = session.Route{Held: true, Address: "10.0.0.2:7000"}
	unknown = session.Route{Held: true}
)

// integer returns the number in a reply such as :3 or "3", or 0.
func integer(reply string) int {
	n, _ := strconv.Atoi(strings.Trim(reply, `:"`))
	return n
}

// routes returns the same route for all shards.
func routes(r session.Route) *session.Routes {
	to := &session.Routes{Member: true, Level: node.Level, Shards: make([]session.Route, shards)}
	for s := range to.Shards {
		to.Shards[s] = r
	}
	return to
}

func TestClientsWaitForALeader(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Settings: twelve, Seeds: 20}, func(t *testing.T, w *nodetest.World) {
		w.Node.SetRoutes(routes(unknown))
		one, two := w.Pipeline(words("PING"), words("SET a 1"), words("GET a"), words("GET b")), w.Pipeline(words("MGET a b"), words("SET b 2"))
		w.RunFor(500 * time.Millisecond)
		require.Equal(t, words("+PONG"), one.Replies)
		require.Equal(t, 1, len(two.Replies), "CROSSSLOT needs no leader")
		assert.Contains(t, w.Pipeline(words("INFO clients")).Wait()[0], "blocked_clients:2")

		to := routes(unknown)
		to.Shards[w.Node.ShardOf("a")], to.Shards[w.Node.ShardOf("b")] = here, there
		w.Node.SetRoutes(to)
		w.RunFor(100 * time.Millisecond)
		assert.Equal(t, []string{"+PONG", "+OK", `"1"`, "-MOVED 3300 10.0.0.2:7000"}, one.Replies)
		assert.Equal(t, "-MOVED 3300 10.0.0.2:7000", two.Replies[1])
	})
}

func TestClientsDoNotWaitForeverForALeader(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Settings: twelve, Seeds: 20}, func(t *testing.T, w *nodetest.World) {
		to := routes(unknown)
		to.Shards[w.Node.ShardOf("a")] = here
		w.Node.SetRoutes(to)
		p := w.Pipeline(words("SET a 1"), words("SET b 1"), words("GET b"), words("GET a"))
		w.RunFor(500 * time.Millisecond)
		w.Node.SetRoutes(to) // news, but no leader
		w.RunFor(300 * time.Millisecond)
		require.Len(t, p.Replies, 1)
		p.Wait()
		assert.Equal(t, []string{"+OK", "-CLUSTERDOWN Hash slot not served", "-CLUSTERDOWN Hash slot not served", `"1"`}, p.Replies)
		assert.Less(t, p.Times[3], 1200*time.Millisecond)
	})
}

// The routes follow the true leaders with a delay. Each INCR must take effect once if it is answered with a number, and
// not at all if it is answered with an error, and all commands of a client for a key must run in their order.
func TestReturnedBatchesRunOnceOrMove(t *testing.T) {
	var truth sync.Map // the shards that each node leads in truth: *node.Node -> []bool
	fakes := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		leads := make([]bool, shards)
		late := func(int) time.Duration { return time.Duration(1 + sys.Uint64()%uint64(20*time.Millisecond)) }
		n := node.NewWithFakes(sys, cfg, ports, node.Fakes{Late: late, Returns: func(s int) bool { return !leads[s] }})
		truth.Store(n, leads)
		return n
	}
	nodetest.Run(t, nodetest.Options{Settings: twelve, Node: fakes, Seeds: 60}, func(t *testing.T, w *nodetest.World) {
		const clients, commands = 6, 150
		known := routes(here)
		value, _ := truth.LoadAndDelete(w.Node)
		leads := value.([]bool)
		for s := range leads {
			leads[s] = true
		}
		w.Node.SetRoutes(known)
		var all []*nodetest.Pipeline
		for i := range clients {
			var list [][]string
			for range commands / 3 {
				list = append(list, words("INCR a"), words("INCR b"), words("INCR c"))
			}
			if i%2 == 0 {
				all = append(all, w.Pipeline(list...))
			} else {
				all = append(all, w.PingPong(list...))
			}
		}
		keys := words("a b c")
		for range 100 {
			s := w.Node.ShardOf(keys[w.Rand.IntN(3)])
			leads[s] = !leads[s]
			w.RunFor(time.Duration(w.Rand.IntN(30)) * time.Millisecond)
			if w.Rand.IntN(4) == 0 {
				continue // the news about this change is lost
			}
			to := *known
			to.Shards = append([]session.Route(nil), known.Shards...)
			to.Shards[s] = []session.Route{unknown, there}[w.Rand.IntN(2)]
			if leads[s] {
				to.Shards[s] = here
			}
			known = &to
			w.Node.SetRoutes(known)
		}
		for s := range leads {
			leads[s] = true
		}
		w.Node.SetRoutes(routes(here))
		ran := map[string]int{}
		for _, p := range all {
			last := map[string]int{}
			for i, r := range p.Wait() {
				k := keys[i%3]
				if n := integer(r); n > 0 {
					ran[k]++
					assert.Greater(t, n, last[k], "commands ran in another order")
					last[k] = n
					continue
				}
				require.True(t, strings.HasPrefix(r, "-MOVED ") && strings.HasSuffix(r, " 10.0.0.2:7000") || r == "-CLUSTERDOWN Hash slot not served", r)
			}
		}
		for _, k := range keys {
			got := w.Pipeline(words("GET " + k)).Wait()[0]
			assert.Equal(t, ran[k], integer(got), "%s: a command was answered with an error and ran, or ran twice", k)
		}
	})
}

// A shard that returns the same batch for ever must not keep its client waiting, nor the processor busy.
func TestTheNumberOfReturnsIsLimited(t *testing.T) {
	var returns atomic.Int64 // of all seeds
	fakes := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		return node.NewWithFakes(sys, cfg, ports, node.Fakes{Returns: func(int) bool { returns.Add(1); return true }})
	}
	nodetest.Run(t, nodetest.Options{Settings: twelve, Node: fakes, Seeds: 5}, func(t *testing.T, w *nodetest.World) {
		w.Node.SetRoutes(routes(here))
		p := w.Pipeline(words("SET a 1"), words("SET {a}b 1"), words("PING"))
		assert.Equal(t, []string{"-CLUSTERDOWN Hash slot not served", "-CLUSTERDOWN Hash slot not served", "+PONG"}, p.Wait())
		assert.Greater(t, p.Times[0], 900*time.Millisecond)
		assert.Less(t, p.Times[0], 1200*time.Millisecond)
	})
	assert.LessOrEqual(t, int(returns.Load()), 2*5*25)
}

func TestBatchesContinueAtTheEndOfAPause(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Settings: twelve, Node: lateOwners, Seeds: 20}, func(t *testing.T, w *nodetest.World) {
		w.Node.SetRoutes(routes(here))
		var writers []*nodetest.Pipeline
		for range 5 {
			writers = append(writers, w.Pipeline(words("INCR a"), words("INCR b"), words("FLUSHALL"), words("INCR a")))
		}
		w.RunFor(time.Duration(w.Rand.IntN(20)) * time.Millisecond)
		paused := w.PingPong(words("CLIENT PAUSE 500 WRITE"), words("MGET {a}1 a"))
		paused.Wait()
		look := w.Pipeline(words("MGET {a}1 a")).Wait()
		assert.Equal(t, paused.Replies[1], look[0])
		for _, p := range writers {
			p.Wait()
			assert.Equal(t, "+OK", p.Replies[2])
			assert.Positive(t, integer(p.Replies[3]))
		}
		last := w.PingPong(words("FLUSHDB"), words("DBSIZE"), words("GET a"))
		assert.Equal(t, words("+OK :0 nil"), last.Wait())
	})
}

// member starts a node that leads all its shards, with a log for each of them.
func member(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
	c := newFakeCluster(sys, cfg, ports, node.New)
	c.node.SetRoutes(routes(here))
	return c.node
}

func TestPausedMemberChangesNoKey(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Settings: twelve, Node: member, Seeds: 60}, func(t *testing.T, w *nodetest.World) {
		const n = 100
		writers := []*nodetest.Pipeline{w.PingPong(repeat(n, "INCR {t}a")...), w.Pipeline(repeat(n, "INCR {t}b")...), w.PingPong(repeat(n, "MSET {t}c x {t}d x")...), w.PingPong(repeat(n, "APPEND {t}e x")...)}
		w.RunFor(time.Duration(w.Rand.IntN(50)) * time.Millisecond)
		look := words("MGET {t}a {t}b {t}c {t}d {t}e")
		before := w.PingPong(words("CLIENT PAUSE 2000 WRITE"), look)
		before.Wait()
		w.RunFor(time.Second)
		after := w.PingPong(look)
		assert.Equal(t, before.Replies[1], after.Wait()[0], "a key has changed after the reply to CLIENT PAUSE")
		for _, p := range writers {
			for _, r := range p.Wait() {
				require.NotContains(t, r, "-")
			}
		}
		assert.Equal(t, []string{`["100" "100"]`, ":100"}, w.Pipeline(words("MGET {t}a {t}b"), words("STRLEN {t}e")).Wait())
	})
}

func TestFlushOfAMemberEntersTheLogs(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Settings: twelve, Node: member, Seeds: 20}, func(t *testing.T, w *nodetest.World) {
		w.Pipeline(words("SET a 1"), words("SET b 1"), words("SET c 1")).Wait()
		p := w.Pipeline(words("DBSIZE"), words("FLUSHALL"), words("DBSIZE"), words("GET a"), words("SET a 2"), words("FLUSHDB"), words("EXISTS a"))
		assert.Equal(t, words(":3 +OK :0 nil +OK +OK :0"), p.Wait())
	})
}

func TestCommandsWithoutKeysSeeLedShards(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Settings: twelve, Node: member, Seeds: 10}, func(t *testing.T, w *nodetest.World) {
		look := [][]string{words("DBSIZE"), words("KEYS *"), words("SCAN 0 COUNT 100"), words("RANDOMKEY"), words("INFO keyspace")}
		w.Pipeline(words("SET a 1"), words("SET b 1"), words("SET c 1")).Wait()
		to := routes(there)
		to.Shards[w.Node.ShardOf("b")] = here
		w.Node.SetRoutes(to)
		got := w.Pipeline(look...).Wait()
		assert.Equal(t, []string{":1", `["b"]`, `["0" ["b"]]`, `"b"`}, got[:4])
		assert.Contains(t, got[4], "db0:keys=1,")

		replica := routes(there)
		replica.Replica = true
		w.Node.SetRoutes(replica)
		got = w.Pipeline(look...).Wait()
		assert.Equal(t, ":3", got[0])
		assert.Len(t, got[1], len(`["a" "b" "c"]`))
		assert.Contains(t, got[4], "db0:keys=3,")
		w.Node.SetRoutes(routes(there))
		assert.Equal(t, []string{":0", "[]", `["0" []]`, "nil"}, w.Pipeline(look...).Wait()[:4])
	})
}

// A command that runs in slices comes back to its client after each of them. The client must not take this for a loss of the lead.
func TestLongReadsDoNotWaitForALeader(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Settings: twelve, Seeds: 2}, func(t *testing.T, w *nodetest.World) {
		w.Node.SetRoutes(routes(here))
		fill := []string{"SADD", "a"}
		for i := range 40_000 {
			fill = append(fill, strconv.Itoa(i))
		}
		p := w.Pipeline(fill, words("SINTERCARD 1 a"), words("SINTERCARD 1 a"))
		p.Wait()
		assert.Equal(t, words(":40000 :40000 :40000"), p.Replies)
		assert.Less(t, p.Times[2]-p.Times[1], 10*time.Millisecond)
	})
}

// Only a command that cannot write may be repeated without a thought. A script may write. After others the client is disconnected.
func TestTheOutcomeOfAForwardedWriteMayBeUnknown(t *testing.T) {
	o := nodetest.Options{Settings: append([]string{"--redirect", "forward"}, twelve...), Seeds: 1}
	o.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		return newFakeCluster(sys, cfg, ports, node.New).node
	}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		w.Node.SetRoutes(routes(there))
		for _, command := range []string{"SET b 1", "EVAL return{} 1 b", "SPUBLISH b x"} {
			c := connect(t, w)
			assert.Empty(t, c.do(command+"\r\n"), command)
			assert.Contains(t, c.client.DisconnectReason(), "UNKNOWN the outcome", command)
			c.client.Close()
		}
		for _, command := range []string{"GET b", "EVAL_RO return{} 1 b"} {
			began := w.Elapsed()
			assert.Contains(t, w.Pipeline(words(command)).Wait()[0], "-CLUSTERDOWN ", command)
			assert.GreaterOrEqual(t, w.Elapsed()-began, time.Second, "it is repeated for a while")
		}
	})
}

// The log has other arguments for a script than the client has sent. Another node must not get those of the log.
func TestAScriptIsForwardedWhenItsShardMoves(t *testing.T) {
	var c *fakeCluster
	o := nodetest.Options{Settings: append([]string{"--redirect", "forward"}, twelve...), Seeds: 1}
	o.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		c = newFakeCluster(sys, cfg, ports, node.New)
		return c.node
	}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		const text = "return redis.call('INCR',KEYS[1])"
		led, away := routes(here), routes(there)
		w.Node.SetRoutes(led)
		w.Run()
		w.Pipeline([]string{"FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f',function(keys) return redis.call('INCR',keys[1]) end)"}, []string{"SCRIPT", "LOAD", text}).Wait()
		c.lead(w.Node.ShardOf("b"), false)
		all := []*nodetest.Pipeline{w.Pipeline([]string{"EVALSHA", script.Digest([]byte(text)), "1", "b"}), w.Pipeline(words("FCALL f 1 b"))}
		w.RunFor(5 * time.Millisecond)
		w.Node.SetRoutes(away)
		for _, p := range all {
			p.Wait()
		}
		assert.ElementsMatch(t, []string{
			string(resp.AppendCommandString(nil, "eval", text, "1", "b")), string(resp.AppendCommandString(nil, "FCALL", "f", "1", "b")),
		}, c.forwarded)
	})
}
