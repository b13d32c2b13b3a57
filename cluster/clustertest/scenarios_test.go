package clustertest

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/raft"
	"duva/resp"
)

// send sends a command without waiting for the reply, which will have the returned number.
func (t *talk) send(args ...string) (number int) {
	t.line.Send(resp.AppendCommandString(nil, args...))
	return len(t.replies)
}

// successor waits until another server than old leads a shard.
func (w *World) successor(shard int, old *server) *server {
	w.until(restWithin, func() string {
		if l := w.leaderOf(shard); l == nil || l == old || !l.member.Audit().Groups[shard+1].View.Settled {
			return "no other server leads"
		}
		return ""
	})
	return w.leaderOf(shard)
}

// A leader that was paused believes that it still leads when it continues.
func TestScenarioAPausedLeaderShowsNoOldValue(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		for i := range 10 {
			old := w.leaderOf(0)
			reader := w.talk(old)
			require.Equal(t, "+OK", reader.do("SET", "k", "old"))
			old.host.Pause(2 * time.Second)
			number := reader.send("GET", "k")
			writer := w.talk(w.successor(0, old))
			reply := ""
			for reply != "+OK" && !w.Failed() {
				reply = writer.do("SET", "k", "new"+strconv.Itoa(i))
			}
			assert.NotEqual(t, `"old"`, reader.reply(number))
			w.until(restWithin, w.unrest)
		}
	})
}

// A leader that is cut off may refuse a write only if nobody will execute it.
func TestScenarioARefusedWriteIsNotExecuted(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		for i := range 20 {
			old := w.leaderOf(0)
			c := w.talk(old)
			require.Equal(t, "+OK", c.do("SET", "n", "0"))
			number := c.send("INCR", "n")
			w.pass(w.upTo(2 * time.Millisecond))
			w.isolate(old)
			w.successor(0, old)
			if i%2 == 0 {
				w.net.heal()
			}
			reply := c.reply(number) // a leader that stays cut off cannot know the outcome
			w.net.heal()
			w.until(restWithin, w.unrest)
			now := w.talk(w.leaderOf(0)).do("GET", "n")
			switch {
			case reply == ":1":
				assert.Equal(t, `"1"`, now, "round %d", i)
			case !strings.HasPrefix(reply, "-UNKNOWN"):
				assert.Equal(t, `"0"`, now, "round %d: the reply was %s", i, reply)
			}
		}
	})
}

// After a planned transfer the next leader accepts writes at once, and not only when it next publishes its routes.
func TestScenarioATransferHoldsUpNobody(t *testing.T) { // cluster:G-T
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		for range 10 {
			old := w.leaderOf(0)
			other := w.anyServer()
			if other == old {
				continue
			}
			require.Equal(t, "+OK", w.talk(other).do("CLUSTER", "FAILOVER"))
			c := w.talk(w.successor(0, old))
			began := w.Elapsed()
			require.Equal(t, "+OK", c.do("SET", "k", "v"))
			assert.Less(t, w.Elapsed()-began, 30*time.Millisecond)
			w.until(restWithin, w.unrest)
		}
	})
}

func TestScenarioAFourthServerGetsItsShare(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 3, Shards: 12, Factor: 3}, func(t *testing.T, w *World) {
		w.pass(calmTime)
		w.until(restWithin, w.unrest)
		added := w.newServer()
		added.start()
		w.until(restWithin, w.unrest)
		w.pass(calmTime)
		w.until(restWithin, w.unrest)
		replicas, leads := map[*server]int{}, map[*server]int{}
		for shard := range w.Plan.Shards {
			l := w.leaderOf(shard)
			leads[l]++
			for _, s := range w.holders(&l.member.Audit().Groups[shard+1]) {
				replicas[s]++
			}
		}
		for _, s := range w.servers {
			assert.Equal(t, 9, replicas[s], "replicas on %s", s.name)
			assert.Equal(t, 3, leads[s], "shards that %s leads", s.name)
		}
	})
}

func TestScenarioAllServersGetNewAddresses(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		require.Equal(t, "+OK", w.talk(w.leaderOf(0)).do("SET", "bar", "kept"))
		for _, s := range w.servers {
			s.crash(true)
			s.relocate()
		}
		for _, s := range w.servers {
			s.start()
		}
		w.until(restWithin, w.unrest)
		if !w.Failed() {
			assert.Equal(t, `"kept"`, w.talk(w.leaderOf(0)).do("GET", "bar"))
			w.checkRoutes()
		}
	})
}

// A server that was removed while it ran serves no keys.
func TestScenarioARemovedServerServesNoKeys(t *testing.T) {
	runQuiet(t, Plan{Servers: 4, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		removed := w.leaderOf(0)
		other := w.servers[0]
		if other == removed {
			other = w.servers[1]
		}
		require.Equal(t, "+OK", w.talk(other).do("CLUSTER", "FORGET", removed.id()))
		w.remove(removed)
		w.until(restWithin, w.unrest)
		w.pass(time.Second)
		assert.Equal(t, "-CLUSTERDOWN The cluster is down", w.talk(removed).do("GET", "bar"))
		assert.Equal(t, raft.Vacant, removed.member.Audit().Groups[1].View.Role)
	})
}

// All members learn that a server does not answer.
func TestScenarioADeadServerIsShownAsFailed(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		w.pass(calmTime)
		dead, other := w.servers[0], w.servers[1]
		id := dead.id()
		dead.crash(false)
		c := w.talk(other)
		w.until(10*time.Second, func() string {
			for line := range strings.Lines(c.do("CLUSTER", "NODES")) {
				if strings.Contains(line, id) && strings.Contains(line, ",fail ") {
					return ""
				}
			}
			return "the dead server is not shown as failed"
		})
	})
}

// redis-cli --cluster del-node resets a server at the moment at which the cluster removes it. The pulses of the others still
// arrive while the server deletes its log.
func TestScenarioAServerIsResetWhenItIsRemoved(t *testing.T) {
	runQuiet(t, Plan{Servers: 4, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		for _, s := range w.servers {
			if s.member.Audit().Groups[1].View.Self != 0 {
				continue // it holds the shard
			}
			other := w.leaderOf(0)
			require.Equal(t, "+OK", w.talk(other).do("CLUSTER", "FORGET", s.id()))
			assert.Equal(t, "+OK", w.talk(s).do("CLUSTER", "RESET"))
		}
	})
}

// The operator drains a server, removes it and resets it. The server must not wait for anything of its former cluster.
func TestScenarioADrainedServerIsResetAtOnce(t *testing.T) {
	runQuiet(t, Plan{Servers: 4, Shards: 4, Factor: 2}, func(t *testing.T, w *World) {
		drained := w.leaderOf(0)
		other := w.servers[0]
		if drained == other {
			other = w.servers[1]
		}
		c := w.talk(other)
		require.Equal(t, "+OK", c.do("CLUSTER", "DRAIN", drained.id()))
		w.until(restWithin, func() string { return strings.Trim(c.do("CLUSTER", "MOVES"), "[]") })
		require.Equal(t, "+OK", c.do("CLUSTER", "FORGET", drained.id()))
		require.Equal(t, "+OK", w.talk(drained).do("CLUSTER", "RESET"))
		w.pass(2 * time.Second)
	})
}

// After CLUSTER DRAIN, the operator waits until CLUSTER MOVES is empty on any node. Then the drained server holds no shard.
func TestScenarioEveryMemberShowsTheMovesOfADrainedServer(t *testing.T) {
	runQuiet(t, Plan{Servers: 4, Shards: 4, Factor: 2}, func(t *testing.T, w *World) {
		for i, s := range w.servers[:2] {
			c := w.talk(w.servers[3-i])
			require.Equal(t, "+OK", c.do("CLUSTER", "DRAIN", s.id()))
			w.until(restWithin, func() string { return strings.Trim(c.do("CLUSTER", "MOVES"), "[]") })
			for g, group := range s.member.Audit().Groups[1:] {
				assert.Zero(t, group.View.Self, "%s holds shard %d", s.name, g)
			}
		}
	})
}

// CLUSTER INFO counts the messages between the servers.
func TestScenarioMessagesAreCounted(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		for _, name := range []string{"sent", "received"} {
			_, after, _ := strings.Cut(w.talk(w.servers[0]).do("CLUSTER", "INFO"), "cluster_stats_messages_"+name+":")
			assert.NotContains(t, "0", after[:1], name)
		}
	})
}

// After a leader dies, each survivor logs one failover for each node that takes over some of its shards.
func TestScenarioTheLogNamesTheNextLeaders(t *testing.T) {
	const message = "log: failover: a new leader won the election"
	runQuiet(t, Plan{Servers: 3, Shards: 3, Factor: 3}, func(t *testing.T, w *World) {
		assert.Zero(t, w.labels[message], "balancing the leaders is not a failover")
		want := 0
		for _, power := range []bool{false, true} {
			old := w.leaderOf(0)
			orphans := slices.DeleteFunc([]int{0, 1, 2}, func(shard int) bool { return w.leaderOf(shard) != old })
			old.crash(power)
			successors := map[*server]bool{}
			for _, shard := range orphans {
				w.Await("the shard has a new leader", restWithin, func() bool { return w.leaderOf(shard) != nil })
				successors[w.leaderOf(shard)] = true
			}
			want += 2 * len(successors)
			w.Await("both survivors log the failover", restWithin, func() bool { return w.labels[message] >= want })
			old.start()
			w.until(restWithin, w.unrest)
			assert.Equal(t, want, w.labels[message])
		}
	})
}

func TestScenarioALeaderWithoutFollowersLogsThatItSteppedDown(t *testing.T) {
	const steppedDown = "log: leader lost: this node stepped down; waiting for an election"
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		leader := w.leaderOf(0)
		followers := slices.DeleteFunc(slices.Clone(w.servers), func(s *server) bool { return s == leader })
		for _, s := range followers {
			s.crash(false)
		}
		w.Await("the leader logs that it stepped down", restWithin, func() bool { return w.labels[steppedDown] > 0 })
		assert.Zero(t, w.labels["log: leader lost; waiting for an election"])
		for _, s := range followers {
			s.start()
		}
		w.until(restWithin, w.unrest)
	})
}

func TestScenarioTheLogReportsALostQuorumOnce(t *testing.T) {
	const lost = "log: quorum lost: this node cannot reach a majority of the replicas, so it cannot serve these " +
		"shards; start the unreachable nodes, or fix the network"
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		w.servers[0].crash(false)
		w.servers[1].crash(false)
		w.Await("the survivor logs the lost quorum", restWithin, func() bool { return w.labels[lost] > 0 })
		w.servers[0].start()
		w.servers[1].start()
		w.until(restWithin, w.unrest)
		assert.Equal(t, 1, w.labels[lost])
		assert.Equal(t, 1, w.labels["log: quorum restored"])
	})
}
