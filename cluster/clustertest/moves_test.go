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
	"duva/cache"
	"duva/cluster/node/nodetest"
	"duva/cluster/replica/replicatest"
	"duva/cluster/topology"
	"duva/raft"
)

const stepTaken = "log: a change of the members or the leader of a group has ended"

// reach waits until an event has occurred n times since the beginning.
func (w *World) reach(label string, n int) bool {
	return w.RunUntil(func() bool { return w.Failed() || w.labels[label] >= n }, 10*time.Second)
}

// voters returns the number of voters in a shard's group, by its leader's configuration.
func (w *World) voters(shard int) (n int) {
	if l := w.leaderOf(shard); l != nil {
		for _, m := range l.member.Audit().Groups[shard+1].Config.Members {
			if m.Voter {
				n++
			}
		}
	}
	return n
}

// A new server takes the place of one that leaves. One of the servers crashes after each step, and returns. The move ends
// nevertheless, and no value is lost.
func TestScenarioAServerCrashesDuringAMove(t *testing.T) { // cluster:R1, cluster:R2, cluster:R3, cluster:R4, cluster:R7
	simtest.Slow(t)
	victims := []struct {
		name string
		find func(w *World, old, added *server) *server
	}{
		{"the leader", func(w *World, _, _ *server) *server { return w.leaderOf(0) }},
		{"the leader of the meta group", func(w *World, _, _ *server) *server { return w.leader(0) }},
		{"the new server", func(_ *World, _, added *server) *server { return added }},
		{"the old server", func(_ *World, old, _ *server) *server { return old }},
	}
	for _, v := range victims {
		t.Run(v.name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Bare: true, Part: 8}, func(t *testing.T, bare *nodetest.World) {
				w := newWorld(bare, Plan{Servers: 3, Shards: 2, Factor: 3, SyncMax: time.Millisecond, Segment: 64 << 10, Snapshot: 8 << 10})
				for _, s := range w.servers {
					s.start()
				}
				w.until(restWithin, w.unrest)
				c := w.talk(w.leaderOf(0))
				for i := range 100 {
					require.Equal(t, "+OK", c.do("SET", "{bar}"+strconv.Itoa(i), strconv.Itoa(i)))
				}
				old, added := w.servers[w.Rand.IntN(3)], w.newServer()
				added.start()
				w.until(restWithin, func() string {
					if !w.allMembers() {
						return "the new server is no member yet"
					}
					return ""
				})
				before := w.labels[stepTaken]
				require.Equal(t, "+OK", w.talk(w.servers[0]).do("CLUSTER", "DRAIN", old.id()))
				w.reach(stepTaken, before+1+int(w.Seed()%6))
				if victim := v.find(w, old, added); victim != nil {
					victim.crash(w.OneIn(2))
					w.pass(w.upTo(2 * time.Second))
					victim.start()
				}
				w.until(restWithin, func() string {
					for shard := range w.Plan.Shards {
						if l := w.leaderOf(shard); l == nil || l == old || w.voters(shard) != 3 || old.member.Audit().Groups[shard+1].View.Role != raft.Vacant {
							return "the old server still has a replica"
						}
					}
					return ""
				})
				w.compare()
				c = w.talk(w.leaderOf(0))
				for i := range 100 {
					require.Equal(t, strconv.Quote(strconv.Itoa(i)), c.do("GET", "{bar}"+strconv.Itoa(i)))
				}
			})
		})
	}
}

// newcomer returns a server that should vote in a shard, but does not yet, or nil.
func (w *World) newcomer() *server {
	for shard := range w.Plan.Shards {
		l := w.leaderOf(shard)
		if l == nil {
			continue
		}
		a := l.member.Audit()
		for _, s := range w.servers {
			same := func(node raft.NodeID) bool { return node == s.member.Self().Node }
			wanted := slices.ContainsFunc(a.Topology.Shards[shard].Want, func(m topology.Want) bool { return m.Voter && same(m.Node) })
			if wanted && !slices.ContainsFunc(a.Groups[shard+1].Config.Members, func(m raft.Member) bool { return m.Voter && same(m.Node) }) {
				return s
			}
		}
	}
	return nil
}

// While a server is drained, the one that should take its place dies for good. Every shard always has a majority, and the drained server becomes free.
func TestScenarioAServerDiesDuringADrain(t *testing.T) { // cluster:I11
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 5, Shards: 4, Factor: 3, SyncMax: time.Millisecond}, func(t *testing.T, w *World) {
		w.pass(calmTime)
		w.until(restWithin, w.unrest)
		drained := w.servers[w.Rand.IntN(5)]
		require.Equal(t, "+OK", w.talk(w.servers[0]).do("CLUSTER", "DRAIN", drained.id()))
		var dead *server
		w.until(restWithin, func() string {
			dead = w.newcomer()
			if dead == nil {
				return "no server should receive a copy"
			}
			return ""
		})
		dead.crash(true)
		w.until(restWithin, func() string {
			for shard := range w.Plan.Shards {
				if l := w.leaderOf(shard); l == nil || l == drained || drained.member.Audit().Groups[shard+1].View.Self != 0 {
					return "the drained server still holds shard " + strconv.Itoa(shard)
				}
			}
			return ""
		})
		drained.crash(true)
		for i := range 20 { // keys of all shards
			shard := ((cache.Slot([]byte{'a' + byte(i)})+1)*w.Plan.Shards - 1) / 16384
			w.soon(func() string { // the lead may just move to the preferred server
				return strings.TrimPrefix(w.talk(w.successor(shard, drained)).do("SET", string(rune('a'+i)), "v"), "+OK")
			})
		}
	})
}

// Clients write while a shard moves to other servers. They notice nothing but redirections.
func TestScenarioClientsNoticeOnlyRedirectionsDuringAMove(t *testing.T) { // cluster:R9
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Keys: 1, Think: 5 * time.Millisecond}, func(t *testing.T, w *World) {
		w.registers = registers{w: w, calls: make([][]replicatest.Call, 1)}
		for i := range 3 {
			c := w.newClient("sharer"+strconv.Itoa(i), &sharer{r: &w.registers})
			c.leader[c.slot()] = w.leaderOf(0)
		}
		old := w.leaderOf(0)
		w.newServer().start()
		w.pass(time.Second)
		w.labels = map[string]int{}
		require.Equal(t, "+OK", w.talk(w.servers[3]).do("CLUSTER", "DRAIN", old.id()))
		w.pass(2 * time.Second)
		require.NotEqual(t, old, w.leaderOf(0))
		w.healing = true
		w.pass(time.Second)
		w.registers.judge()
		assert.Zero(t, w.labels["reply: CLUSTERDOWN"]+w.labels["unclear outcome"]+w.labels["history not judged"])
		assert.LessOrEqual(t, w.labels["reply: MOVED"], 6)
		assert.Greater(t, w.Answered, 500)
	})
}

// The disk of a new server fails or is full while it receives a snapshot. The group does not wait for it.
func TestScenarioTheDiskOfANewServerFails(t *testing.T) { // cluster:R8, cluster:R10
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 5, Segment: 64 << 10, Snapshot: 16 << 10}, func(t *testing.T, w *World) {
		c := w.talk(w.leaderOf(0))
		write := func(from, to int) {
			for i := from; i < to; i++ {
				key := strconv.Itoa(i)
				require.Equal(t, "+OK", c.do("SET", key, key+"0123456789012345678901234567890123456789", "PX", strconv.Itoa(100+i%7*1000)))
				if i%3 == 0 {
					c.do("DEL", strconv.Itoa(i/2))
				}
			}
		}
		write(0, 1000)
		added := w.newServer()
		added.start()
		w.until(restWithin, func() string {
			if !w.allMembers() {
				return "the new server is no member yet"
			}
			return ""
		})
		if w.Seed()%2 == 0 {
			added.fails = "sync"
		} else {
			added.full = true
		}
		write(1000, 1500)
		added.full = false
		w.until(restWithin, w.unrest)
		w.compare()
		write(1500, 1600)
		w.compare()
	})
}

// A single server grows to three. It remains the only voter until both others have caught up, and so it does not need them
// before.
func TestScenarioOneServerGrowsToThree(t *testing.T) { // cluster:R12
	runQuiet(t, Plan{Servers: 1, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		first := w.servers[0]
		require.Equal(t, "+OK", w.talk(first).do("SET", "k", "v"))
		fast, slow := w.newServer(), w.newServer()
		fast.start()
		slow.start()
		w.until(restWithin, func() string {
			if len(w.holders(&first.member.Audit().Groups[1])) < 3 {
				return "the shard has no learners"
			}
			w.net.clogs[wire{first.number, slow.number}] = 300 * time.Millisecond
			return ""
		})
		w.until(restWithin, func() string {
			switch n := w.voters(0); n {
			case 1:
				return "one voter"
			case 2:
				assert.True(t, slow.member.Audit().Groups[1].View.Applied > 0, "the slow server has nothing yet")
				return "two voters"
			}
			return ""
		})
		w.until(restWithin, w.unrest)
		slow.crash(true)
		require.Equal(t, "+OK", w.talk(w.leaderOf(0)).do("SET", "k", "w"))
	})
}

// A server is dead for longer than replace-after. Without a spare server its shards keep two of three replicas. A new server
// takes its place, and the group never has four voters.
func TestScenarioADeadServerIsReplaced(t *testing.T) { // cluster:R13, cluster:R14
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3, ReplaceAfter: 3 * time.Second}, func(t *testing.T, w *World) {
		w.pass(calmTime)
		dead := w.servers[w.Rand.IntN(3)]
		dead.crash(true)
		w.pass(6 * time.Second)
		for shard, key := range []string{"bar", "foo"} {
			require.Equal(t, 3, w.voters(shard))
			require.Equal(t, "+OK", w.talk(w.leaderOf(shard)).do("SET", key, "v"))
		}
		if w.Seed()%2 == 0 { // it returns, and catches up from its log
			dead.start()
			w.until(restWithin, w.unrest)
			return
		}
		added := w.newServer()
		added.start()
		w.until(restWithin, func() string {
			for shard := range w.Plan.Shards {
				if w.voters(shard) > 3 {
					w.Failf("shard %d has %d voters", shard, w.voters(shard))
				}
				if r := &added.member.Audit().Groups[shard+1]; r.View.Role != raft.Follower && r.View.Role != raft.Leader {
					return "the new server does not vote in " + strconv.Itoa(shard)
				}
			}
			return ""
		})
		dead.start()
		w.until(restWithin, w.unrest)
	})
}
