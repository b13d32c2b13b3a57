package clustertest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// others returns all servers but one.
func (w *World) others(one *server) []*server {
	return slices.DeleteFunc(slices.Clone(w.servers), func(s *server) bool { return s == one })
}

func TestScenarioNoServerIsForgottenRightAfterAnotherOneHasDied(t *testing.T) { // cluster:N3
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		leader := w.leader(0)
		others := w.others(leader)
		others[0].crash(true)
		assert.Contains(t, w.talk(leader).do("CLUSTER", "FORGET", others[1].id()), "without a majority")
	})
}

// One server is forgotten, and another one dies before the shard has removed the first one.
func TestScenarioAForgottenServerIsNotResetWhileAShardNeedsItsVote(t *testing.T) { // cluster:I2
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		leader := w.leader(0)
		forgotten, dead := w.others(leader)[0], w.others(leader)[1]
		w.talk(leader).send("CLUSTER", "FORGET", forgotten.id())
		w.Await("the server is forgotten", time.Second, func() bool { return len(leader.member.Audit().Topology.Members) == 2 })
		dead.crash(true)
		w.pass(2 * time.Second)
		assert.Contains(t, w.talk(forgotten).do("CLUSTER", "RESET"), "may still need the vote of this node")
	})
}

// An operator replaces the disks of all servers, and waits for /readyz after each one.
func TestScenarioAServerWithANewDiskIsReadyWhenItHasReplacedItsOldID(t *testing.T) { // cluster:I2
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		for _, s := range w.servers {
			s.crash(false)
			s.newDisk(nil)
			s.replaced = true
			s.start()
			w.until(restWithin, s.member.Obstacle)
		}
		w.until(restWithin, w.unrest)
	})
}

// Clients and balancers may still have the address of a server that redis-cli --cluster del-node has removed and reset.
func TestScenarioARemovedServerServesNoKeysAfterItsReset(t *testing.T) { // cluster:I6
	runQuiet(t, Plan{Servers: 2, Shards: 1, Factor: 1}, func(t *testing.T, w *World) {
		removed := w.others(w.leaderOf(0))[0]
		c := w.talk(removed)
		require.Equal(t, "+OK", c.do("CLUSTER", "RESET"))
		assert.Contains(t, c.do("SET", "k", "v"), "-CLUSTERDOWN")
		assert.Contains(t, removed.member.Obstacle(), "CLUSTER MEET")
		assert.Contains(t, c.do("CLUSTER", "INFO"), "cluster_state:fail")
		require.Equal(t, "+OK", c.do("CLUSTER", "ADDSLOTSRANGE", "0", "16383"))
		assert.Contains(t, c.do("CLUSTER", "INFO"), "cluster_state:ok")
		assert.Equal(t, "+OK", c.do("SET", "k", "v"))
	})
}

// One of the servers has created the cluster. Once removed, it has no topology, as before the creation.
func TestScenarioEachRemovedServerCanBeResetAndJoinAgain(t *testing.T) {
	simtest.Slow(t)
	for i := range 4 {
		t.Run(fmt.Sprint("n", i+1), func(t *testing.T) {
			runQuiet(t, Plan{Servers: 4, Shards: 3, Factor: 3}, func(t *testing.T, w *World) {
				removed, operator := w.servers[i], w.talk(w.servers[(i+1)%4])
				require.Equal(t, "+OK", operator.say("CLUSTER FORGET "+removed.id()))
				w.pass(calmTime)
				w.forked = true
				require.Equal(t, "+OK", w.talk(removed).say("CLUSTER RESET"))
				require.Equal(t, "+OK", operator.do("CLUSTER", "MEET", removed.peer.Addr().String(), "7000"))
				w.settle()
				assert.Len(t, w.topology().Members, 4)
			})
		})
	}
}

func TestScenarioAMemberAlwaysHasALog(t *testing.T) {
	runQuiet(t, Plan{Servers: 1, Shards: 1, Factor: 1}, func(t *testing.T, w *World) {
		c := w.talk(w.servers[0])
		assert.Equal(t, `["appendonly" "yes"]`, c.do("CONFIG", "GET", "appendonly"))
		assert.Contains(t, c.do("CONFIG", "SET", "appendonly", "no"), "a member of a cluster always has a log")
	})
}

// The old and the new id of a server have the same address. While both are silent, the cluster cannot know which one will return.
func TestScenarioAServerWithANewDiskMayPause(t *testing.T) {
	runQuiet(t, Plan{Servers: 5, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		leader := w.leader(0)
		s := w.others(leader)[0]
		s.crash(false)
		s.newDisk(nil)
		s.start()
		id := s.member.Self().Node
		w.Await("the server joins", time.Second, func() bool { return leader.member.Audit().Topology.Member(id) != nil })
		s.host.Pause(3 * time.Second)
		w.pass(3 * time.Second)
		require.Len(t, leader.member.Audit().Topology.Members, 6)
		w.until(restWithin, w.unrest)
	})
}

// Two voters of the meta group become learners. For that the group removes their replicas, and adds new ones.
func TestScenarioAServerThatCeasesToVoteRemainsAMember(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 1}, func(t *testing.T, w *World) {
		leader := w.leader(0)
		require.Equal(t, "+OK", w.talk(leader).do("CLUSTER", "DRAIN", w.others(leader)[0].id()))
		w.pass(3 * time.Second)
		for label := range w.labels {
			assert.NotContains(t, label, "the cluster has removed this node")
		}
	})
}

// The log of a removed server says that CLUSTER MEET takes it back, so the operator may send the command to that server.
func TestScenarioARemovedServerMeetsAMember(t *testing.T) {
	runQuiet(t, Plan{Servers: 4, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		others := w.others(w.leader(0))
		removed, member := others[0], others[1]
		require.Equal(t, "+OK", w.talk(member).do("CLUSTER", "FORGET", removed.id()))
		w.pass(w.upTo(10 * time.Second))
		require.Equal(t, "+OK", w.talk(removed).do("CLUSTER", "MEET", member.peer.Addr().String(), "7000"))
		w.until(restWithin, w.unrest)
	})
}

// A server was forgotten while it was down. When it returns, its old topology lacks the new member that sends MEET.
func TestScenarioANewMemberMeetsAServerThatMissedItsRemoval(t *testing.T) {
	runQuiet(t, Plan{Servers: 4, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		leader := w.leader(0)
		removed := w.others(leader)[0]
		removed.crash(false)
		w.remove(removed)
		added := w.newServer()
		added.start()
		w.forgetDead(removed.id())
		w.until(restWithin, w.unrest)
		w.servers = append(w.servers, removed)
		removed.start()
		w.Await("the server has read its topology", time.Second, func() bool { return removed.member.Audit().Topology.Version != 0 })
		require.Equal(t, "+OK", w.talk(added).do("CLUSTER", "MEET", removed.peer.Addr().String(), "7000"))
		w.until(restWithin, w.unrest)
	})
}

// A member that is cut off has missed the removal of a server. It must not confirm that this server is a member.
func TestScenarioAMemberWithAnOldTopologyConfirmsNoMeet(t *testing.T) {
	runQuiet(t, Plan{Servers: 5, Shards: 1, Factor: 5}, func(t *testing.T, w *World) {
		leader := w.leader(0)
		removed, late := w.others(leader)[0], w.others(leader)[1]
		w.isolate(late)
		w.talk(leader).do("CLUSTER", "FORGET", removed.id())
		require.Len(t, leader.member.Audit().Topology.Members, 4)
		delete(w.net.cuts, wire{late.number, removed.number})
		delete(w.net.cuts, wire{removed.number, late.number})
		assert.Regexp(t, "^-", w.talk(late).do("CLUSTER", "MEET", removed.peer.Addr().String(), "7000"))
	})
}

// Two of three servers have lost their disks. They cannot join again, and must say why.
func TestScenarioNewServersWaitQuietlyForAClusterWithoutMajority(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		for _, s := range w.servers[1:] {
			s.crash(false)
			s.newDisk(nil)
		}
		w.pass(time.Second)
		for _, s := range w.servers[1:] {
			s.start()
		}
		w.pass(5 * time.Second)
		dialled := w.labels["node connected"]
		w.pass(10 * time.Second)
		assert.Equal(t, dialled, w.labels["node connected"], "the connections stay open")
		assert.Contains(t, w.talk(w.servers[1]).do("HEALTH", "FINDINGS"), "a majority of its members")
	})
}
