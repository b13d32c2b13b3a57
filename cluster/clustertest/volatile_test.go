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
)

func TestSimulatedClustersInMemoryKeepTheirPromises(t *testing.T) { // cluster:I15, cluster:I16
	simtest.Slow(t)
	runSeeds(t, 10, DrawVolatilePlan)
}

func TestAReplacedVersionIsFound(t *testing.T) { // cluster:I15
	for _, tt := range []struct {
		name   string
		writes []versionWrite
		wrong  bool
	}{
		{"replaced", []versionWrite{{called: 1, acked: 2}, {called: 3, acked: 4}}, true},
		{"refused", []versionWrite{{called: 1, refused: true}}, true},
		{"written at the same time", []versionWrite{{called: 1, acked: 3}, {called: 2, acked: 4}}, false},
		{"replaced during the read", []versionWrite{{called: 1, acked: 2}, {called: 3, acked: 6}}, false},
		{"followed by a write without a reply", []versionWrite{{called: 1, acked: 2}, {called: 3}}, false},
	} {
		assert.Equal(t, tt.wrong, (&versions{writes: tt.writes}).violation("", 5, "0") != "", tt.name)
	}
}

// votersOf returns the servers that vote in a group, the leader first, and the others.
func (w *World) votersOf(g raft.Group) (voters, others []*server) {
	leader := w.leader(g)
	voters = []*server{leader}
	for _, s := range w.servers {
		votes := slices.ContainsFunc(leader.member.Audit().Groups[g].Config.Members, func(m raft.Member) bool { return m.Voter && m.Node == s.member.Self().Node })
		if !votes {
			others = append(others, s)
		} else if s != leader {
			voters = append(voters, s)
		}
	}
	return voters, others
}

// settle waits until the nodes are at rest and have equal shares.
func (w *World) settle() {
	w.pass(tailTime)
	w.until(restWithin, func() string { return w.unrest() + w.uneven() })
}

// forwarded sends a command to a server, which passes it on to the leader.
func (w *World) forwarded(s *server, args ...string) string {
	c := w.talk(s)
	c.do("CONFIG", "SET", "redirect", "forward")
	return c.do(args...)
}

// volatileLosses are clusters in which shard 0, with the key bar, can lose two of its three nodes: with the meta group, and without it.
var volatileLosses = map[string]Plan{
	"cluster":            {Volatile: true, Servers: 3, Shards: 2, Factor: 3},
	"shard":              {Volatile: true, Servers: 5, Shards: 2, Factor: 3},
	"replicated cluster": {Volatile: true, Servers: 3, Shards: 1, Factor: 3, Replicated: true},
	"replicated shard":   {Volatile: true, Servers: 5, Shards: 1, Factor: 3, Replicated: true},
}

// The survivor of a shard lacks the last write. The shard waits until the other nodes run again, and is empty then.
func TestScenarioAShardInMemoryReturnsEmpty(t *testing.T) { // cluster:I15
	simtest.Slow(t)
	for name, plan := range volatileLosses {
		t.Run(name, func(t *testing.T) {
			runQuiet(t, plan, func(t *testing.T, w *World) {
				w.settle()
				voters, _ := w.votersOf(1)
				survivor, c := voters[2], w.talk(voters[0])
				require.Equal(t, "+OK", c.do("SET", "bar", "old"))
				w.pass(100 * time.Millisecond)
				w.isolate(survivor)
				require.Equal(t, "+OK", c.do("SET", "bar", "new"))
				voters[0].crash(false)
				voters[1].crash(false)
				w.net.heal()
				w.pass(10 * time.Second)
				require.Regexp(t, "^-(CLUSTERDOWN|TRYAGAIN)", w.forwarded(survivor, "GET", "bar"))
				require.Empty(t, w.emptied, "silence proves nothing")

				voters[0].start()
				voters[1].start()
				w.settle()
				for _, s := range w.servers {
					assert.Equal(t, "nil", w.forwarded(s, "GET", "bar"), s.name)
				}
				w.compare()
				assert.Equal(t, "+OK", w.forwarded(survivor, "SET", "bar", "next"))
				assert.Contains(t, w.emptied, "lost the majority")
				assert.Contains(t, w.ask(survivor, "HEALTH", "FINDINGS"), "shard-emptied")
				assert.Contains(t, w.ask(survivor, "HEALTH", "EVENTS", "100"), "all keys in")
				w.pass(time.Second)
			})
		})
	}
}

func TestScenarioWatchersAndCopiesLearnOfAnEmptiedShard(t *testing.T) {
	simtest.Slow(t)
	for name, plan := range volatileLosses {
		t.Run(name, func(t *testing.T) {
			runQuiet(t, plan, func(t *testing.T, w *World) {
				w.settle()
				voters, _ := w.votersOf(1)
				survivor := voters[0]
				watcher, copier := w.talk(survivor), w.talk(survivor)
				require.Equal(t, "+OK", watcher.do("SET", "bar", "1"))
				require.Equal(t, "+OK", watcher.do("WATCH", "bar"))
				copier.do("HELLO", "3")
				copier.do("CLIENT", "TRACKING", "ON")
				require.Equal(t, `"1"`, copier.do("GET", "bar"))
				for _, s := range voters[1:] {
					s.crash(false)
					s.start()
				}
				w.settle()
				assert.Equal(t, `>["invalidate" nil]`, copier.reply(3))
				watcher.do("MULTI")
				watcher.do("SET", "bar", "2")
				assert.Contains(t, []string{"nil", "-EXECABORT Transaction discarded because of previous errors."}, watcher.do("EXEC"), "another node may lead the shard")
			})
		})
	}
}

// Two nodes of a shard are cut off from its third node and from the leader of the meta group. They go on serving it.
func TestScenarioAPartitionEmptiesNoShard(t *testing.T) { // cluster:I16
	simtest.Slow(t)
	runQuiet(t, volatileLosses["shard"], func(t *testing.T, w *World) {
		w.settle()
		voters, others := w.votersOf(1)
		for _, a := range voters[:2] {
			for _, b := range append(others, voters[2]) {
				w.net.cuts[wire{a.number, b.number}], w.net.cuts[wire{b.number, a.number}] = true, true
			}
		}
		w.pass(10 * time.Second)
		require.Equal(t, "+OK", w.talk(voters[0]).do("SET", "bar", "kept"))
		w.net.heal()
		w.settle()
		assert.Equal(t, `"kept"`, w.forwarded(others[0], "GET", "bar"))
		assert.Empty(t, w.emptied)
	})
}

func TestScenarioForgottenNodesEndTheWaitOfAShard(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, volatileLosses["shard"], func(t *testing.T, w *World) {
		w.settle()
		voters, others := w.votersOf(1)
		require.Equal(t, "+OK", w.talk(voters[0]).do("SET", "bar", "1"))
		for _, s := range voters[:2] {
			s.crash(false)
			w.remove(s)
		}
		w.pass(7 * time.Second)
		assert.NotZero(t, w.labels["log: no leader can be elected while these nodes are unreachable: start them, or fix the network; "+
			"if they are permanently gone, run CLUSTER FORGET for each, which deletes the keys in the affected shards"])
		c := w.talk(others[0])
		assert.Contains(t, c.do("CLUSTER", "FORGET", voters[0].id()), "the node is forgotten, but")
		assert.Equal(t, "+OK", c.do("CLUSTER", "FORGET", voters[1].id()))
		w.settle()
		assert.Equal(t, "nil", w.forwarded(others[0], "GET", "bar"))
	})
}

// A voter that is cut off gets replaced. At no moment would the end of one other node empty the shard.
func TestScenarioASilentVoterInMemoryStaysUntilItsSuccessorVotes(t *testing.T) { // cluster:I16
	simtest.Slow(t)
	runQuiet(t, Plan{Volatile: true, Servers: 5, Shards: 1, Factor: 3, ReplaceAfter: 2 * time.Second}, func(t *testing.T, w *World) {
		w.settle()
		voters, _ := w.votersOf(1)
		leader, silent := voters[0], voters[2]
		w.isolate(silent)
		fewest, replaced := len(voters), false
		w.RunUntil(func() bool {
			if w.leader(1) == leader {
				voters, _ = w.votersOf(1)
				fewest, replaced = min(fewest, len(voters)), len(voters) == 3 && !slices.Contains(voters, silent)
			}
			return replaced
		}, restWithin)
		require.True(t, replaced)
		assert.Equal(t, 3, fewest)
		w.net.heal()
	})
}

// The setting join of the first server names only itself. When it starts again, the others call it before it creates a second cluster.
func TestScenarioARestartedFounderIsCalledBack(t *testing.T) {
	runQuiet(t, Plan{Volatile: true, Servers: 1, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		first := w.servers[0]
		w.grow()
		w.grow()
		w.settle()
		require.Equal(t, "+OK", w.forwarded(first, "SET", "bar", "kept"))
		first.crash(true)
		first.start()
		w.settle()
		assert.Equal(t, `"kept"`, w.forwarded(first, "GET", "bar"))
	})
}

// A restarted node receives 16 MB while a client writes. It and the leader hold a small part of them at a time, and
// nothing in the end.
func TestScenarioASnapshotInMemoryIsStreamed(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, Plan{Volatile: true, Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		w.settle()
		voters, _ := w.votersOf(1)
		c, value := w.talk(voters[0]), strings.Repeat("v", 64<<10)
		for i := range 256 {
			require.Equal(t, "+OK", c.do("SET", strconv.Itoa(i), value))
		}
		w.pass(time.Second)
		voters[1].crash(false)
		voters[1].start()
		w.net.slow = 10 * time.Millisecond
		var sender, receiver int64
		for voters[1].member.Obstacle() != "" && !w.Failed() {
			require.Regexp(t, "^:", c.do("INCR", "n"))
			sender, receiver = max(sender, voters[0].member.Memory()), max(receiver, voters[1].member.Memory())
		}
		assert.Less(t, sender, int64(5<<20), "two windows of eight chunks")
		assert.Positive(t, receiver)
		assert.Less(t, receiver, int64(5<<20), "it loads the chunks while they arrive")
		w.compare()
		w.pass(time.Second)
		for _, s := range w.servers {
			assert.Zero(t, s.member.Memory(), s.name)
		}
	})
}

// A follower is cut off while clients write five times the backlog, which is an eighth of maxmemory.
func TestScenarioEntriesInMemoryAreBoundedAndCounted(t *testing.T) {
	simtest.Slow(t)
	const limit = 8 << 20
	runQuiet(t, Plan{Volatile: true, Servers: 3, Shards: 1, Factor: 3, Memory: []int{limit, limit, limit}, Policy: "noeviction"}, func(t *testing.T, w *World) {
		w.settle()
		voters, _ := w.votersOf(1)
		c, value := w.talk(voters[0]), strings.Repeat("v", 16<<10)
		w.isolate(voters[2])
		for range 5 * limit / 8 / len(value) {
			require.Equal(t, "+OK", c.do("SET", "k", value))
		}
		w.pass(2500 * time.Millisecond) // only memory that lasts counts
		for _, s := range voters[:2] {
			assert.InDelta(t, limit/8, s.member.Memory(), limit/80, s.name)
			assert.Contains(t, w.ask(s, "INFO", "memory"), "mem_not_counted_for_evict:0\r\n")
		}
		stored := 0
		for ; c.do("SETRANGE", strconv.Itoa(stored), strconv.Itoa(len(value)), "v")[0] == ':'; stored++ {
		}
		assert.Less(t, stored*len(value), limit-limit/8, "the entries leave less room for keys")
		w.net.heal()
		w.compare()
	})
}

// Clients write more than the backlog while a restarted node receives its snapshot. It must not load that one, because it would need the next
// one at once, and memory for both.
func TestScenarioAnOvertakenSnapshotInMemoryIsNotLoaded(t *testing.T) {
	simtest.Slow(t)
	const limit = 8 << 20
	runQuiet(t, Plan{Volatile: true, Servers: 3, Shards: 1, Factor: 3, Memory: []int{limit, limit, limit}, Policy: "noeviction"}, func(t *testing.T, w *World) {
		w.settle()
		voters, _ := w.votersOf(1)
		leader, next := voters[0], voters[1]
		c, value := w.talk(leader), strings.Repeat("v", 64<<10)
		write := func(keys int) {
			for i := range keys {
				require.Equal(t, "+OK", c.do("SET", strconv.Itoa(i), value))
			}
		}
		write(84)
		next.crash(false)
		next.start()
		w.net.clogs[wire{leader.number, next.number}] = 900 * time.Millisecond
		w.Await("a part of the snapshot", restWithin, func() bool { return next.member.Memory() > 64<<10 })
		require.Equal(t, "+OK", c.do("SET", "long", strings.Repeat(value, 18))) // short writes would wait for the node
		write(1)
		w.Await("the snapshot", restWithin, func() bool { return next.member.Audit().Groups[1].View.Floor > 0 })
		assert.Equal(t, leader.member.AuditLast(1), next.member.Audit().Groups[1].View.Floor)
	})
}

func TestScenarioStoragesDoNotMix(t *testing.T) {
	for _, volatile := range []bool{false, true} {
		runQuiet(t, Plan{Volatile: volatile, Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
			s := w.newServer()
			s.mayEnd, s.flags = true, []string{"--storage", map[bool]string{false: "memory", true: "disk"}[volatile]}
			s.start()
			w.pass(time.Second)
			assert.ErrorContains(t, s.dying, "all nodes need the same --storage")
		})
	}
}
