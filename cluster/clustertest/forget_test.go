package clustertest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// The leader of a shard is forgotten. It learns that the meta group has removed it before it gets the last topology, because
// the connection for data is slow. Then it must not lead the shard for ever.
func TestScenarioAForgottenLeaderHandsOver(t *testing.T) { // cluster:N4
	runQuiet(t, Plan{Servers: 4, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		w.pass(calmTime) // then each shard has a leader of its own
		w.until(restWithin, w.unrest)
		for _, shard := range []int{0, 1} {
			if old := w.leaderOf(shard); old != w.leader(0) {
				for _, s := range w.servers {
					w.net.clogs[wire{s.number, old.number}] = time.Second
				}
				c := w.talk(w.leader(0))
				number := c.send("CLUSTER", "FORGET", old.id())
				w.successor(shard, old)
				require.Equal(t, "+OK", c.reply(number))
				w.remove(old)
				w.until(restWithin, w.unrest)
				return
			}
		}
		t.Error("the leader of the meta group leads both shards")
	})
}

// After the reply OK to CLUSTER FORGET, the node may be switched off at once: no group needs its vote. Here it is about to
// become a voter, and the leader of the shard learns later that it is forgotten.
func TestScenarioAForgottenServerMayStop(t *testing.T) { // cluster:N3
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 1}, func(t *testing.T, w *World) {
		w.pass(calmTime)
		w.until(restWithin, w.unrest)
		meta := w.leader(0)
		shard := 0
		if w.leaderOf(shard) == meta {
			shard = 1
		}
		leader := w.leaderOf(shard)
		require.NotEqual(t, meta, leader)
		require.Equal(t, "+OK", w.talk(meta).do("CLUSTER", "FACTOR", "3"))
		var forgotten *server
		w.until(restWithin, func() string {
			for _, s := range w.holders(&leader.member.Audit().Groups[shard+1]) {
				if s != leader && s != meta {
					forgotten = s
					return ""
				}
			}
			return "the shard has no learner"
		})
		w.net.clogs[wire{meta.number, leader.number}] = 300 * time.Millisecond
		require.Equal(t, "+OK", w.talk(meta).do("CLUSTER", "FORGET", forgotten.id()))
		forgotten.crash(true)
		w.remove(forgotten)
		w.until(restWithin, w.unrest)
	})
}

// A server is forgotten while it is down. When it returns, it learns that the cluster has removed it, instead of waiting for
// a majority for ever.
func TestScenarioAServerReturnsAfterItWasForgotten(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 4, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		w.pass(calmTime)
		w.until(restWithin, w.unrest)
		forgotten := w.leaderOf(0)
		if forgotten == w.leader(0) {
			forgotten = w.leaderOf(1)
		}
		id := forgotten.id()
		forgotten.crash(false)
		w.remove(forgotten)
		w.until(restWithin, func() string { return strings.TrimPrefix(w.talk(w.servers[0]).do("CLUSTER", "FORGET", id), "+OK") })
		w.until(restWithin, w.unrest)
		w.pass(10 * time.Second) // then the others keep no connection to it
		w.servers = append(w.servers, forgotten)
		forgotten.start()
		w.until(restWithin, func() string {
			return strings.TrimPrefix(w.talk(forgotten).do("GET", "bar"), "-CLUSTERDOWN The cluster is down")
		})
	})
}

// A forgotten server starts again, and does not know of its removal. The wall clocks say that an hour has passed.
func TestScenarioAWrongClockDoesNotEndABan(t *testing.T) { // cluster:N4
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 4, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		w.pass(calmTime)
		leader := w.leader(0)
		forgotten := w.others(leader)[0]
		id := forgotten.id()
		forgotten.crash(false)
		w.remove(forgotten)
		w.until(restWithin, func() string { return strings.TrimPrefix(w.talk(leader).do("CLUSTER", "FORGET", id), "+OK") })
		leader.host.Ahead = time.Hour
		w.servers = append(w.servers, forgotten)
		forgotten.start()
		w.pass(10 * time.Second)
		require.Len(t, leader.member.Audit().Topology.Members, 3)
	})
}

// The meta group takes the replica of a voter away to make it a learner, and the new replica takes long to arrive.
func TestScenarioAMemberWithoutAMetaReplicaStaysAMember(t *testing.T) {
	simtest.Slow(t)
	for name, delay := range map[string]func(w *World, s *server){
		"isolated": (*World).isolate,
		"slow":     func(w *World, s *server) { w.net.clogs[wire{w.leader(0).number, s.number}] = 5 * time.Second },
	} {
		t.Run(name, func(t *testing.T) {
			runQuiet(t, Plan{Servers: 5, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
				leader := w.leader(0)
				w.talk(leader).send("CLUSTER", "DRAIN", w.others(leader)[0].id())
				hasNone := func(s *server) bool { return s.report(0).View.Self == 0 }
				w.Await("a replica is removed", restWithin, func() bool { return slices.ContainsFunc(w.servers, hasNone) })
				s := w.servers[slices.IndexFunc(w.servers, hasNone)]
				delay(w, s)
				w.pass(4 * time.Second)
				require.True(t, hasNone(s))
				require.Len(t, s.member.Audit().Topology.Members, 5)
				require.Equal(t, ":0", w.talk(s).do("PUBLISH", "bell", "ring"))
			})
		})
	}
}

// The disk of a leader is replaced. Before the others consider the old node silent, the operator lowers the number of replicas,
// so that the old node is the only one that should have the shard. The cluster removes it nevertheless.
func TestScenarioTheOnlyWantedReplicaLosesItsDisk(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		w.pass(calmTime)
		w.until(restWithin, w.unrest)
		for shard := range w.Plan.Shards {
			if old, other := w.leaderOf(shard), w.leader(0); old != other {
				old.crash(false)
				old.newDisk(nil)
				old.start()
				w.pass(700 * time.Millisecond)
				require.Equal(t, "+OK", w.talk(other).do("CLUSTER", "FACTOR", "1"))
				w.until(restWithin, w.unrest)
				return
			}
		}
		t.Error("the leader of the meta group leads both shards")
	})
}

// The forgotten leader passes the command on to its successor, which may not have committed its first entry yet.
func TestScenarioTheLeaderOfTheMetaGroupIsForgottenAtTheFirstAttempt(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		w.pass(calmTime)
		old := w.leader(0)
		for _, s := range w.others(old) {
			s.slow = 20 * time.Millisecond
		}
		require.Equal(t, "+OK", w.talk(w.others(old)[0]).do("CLUSTER", "FORGET", old.id()))
	})
}
