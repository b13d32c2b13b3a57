package clustertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
	"duva/cluster/topology"
)

// The leader of the meta group dies when it has applied a change, before its answer arrives.
func TestScenarioAChangeWhoseAnswerIsLostSucceeds(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true}, func(t *testing.T, w *World) {
		require.Equal(t, "+OK", w.talk(w.leader(0)).say("ACL SETUSER app"))
		for _, tt := range []struct {
			args  []string
			reply string
		}{
			{[]string{"FUNCTION", "LOAD", increment(1)}, `"mine"`},
			{[]string{"FUNCTION", "DELETE", "mine"}, "+OK"},
			{[]string{"ACL", "DELUSER", "app"}, ":1"},
			{[]string{"FT.CREATE", "docs", "SCHEMA", "n", "NUMERIC"}, "+OK"},
			{[]string{"FT.DROPINDEX", "docs"}, "+OK"},
		} {
			w.pass(time.Second)
			leader := w.leader(0)
			asked, before := w.others(leader)[0], leader.member.AuditLast(0)
			c := w.talk(asked)
			c.send(tt.args...)
			w.Await("the entry", time.Second, func() bool { return leader.member.AuditLast(0) > before })
			w.net.cuts[wire{leader.number, asked.number}] = true
			w.pass(50 * time.Millisecond)
			leader.crash(false)
			assert.Equal(t, tt.reply, c.reply(0), tt.args)
			w.net.heal()
			leader.start()
		}
	})
}

func TestScenarioAChangeKnowsTheChangesAtOtherServers(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true}, func(t *testing.T, w *World) {
		first, late := w.lagging()
		a, b := w.talk(first), w.talk(late)
		require.Equal(t, `"mine"`, a.do("FUNCTION", "LOAD", increment(1)))
		assert.Equal(t, "+OK", b.say("FUNCTION DELETE mine"))
		require.Equal(t, "+OK", a.say("ACL SETUSER app on nopass"))
		assert.Equal(t, ":1", b.say("ACL DELUSER app"))
	})
}

func TestScenarioAChangeWithoutAnOutcomeIsUnknown(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		leader := w.leader(0)
		w.isolate(leader)
		assert.Regexp(t, "^-UNKNOWN", w.talk(leader).say("ACL SETUSER app"))
	})
}

// The first drain makes the leader of the meta group pass on its lead, while further commands arrive.
func TestScenarioClusterCommandsWaitForTheNextLeader(t *testing.T) {
	runQuiet(t, Plan{Servers: 4, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		leader := w.leader(0)
		c := w.talk(w.others(leader)[0])
		for end := w.Elapsed() + restWithin; w.leader(0) == leader || w.leader(0) == nil; {
			require.Equal(t, "+OK", c.do("CLUSTER", "DRAIN", leader.id()))
			require.Less(t, w.Elapsed(), end)
		}
		w.until(restWithin, w.unrest)
		w.leader(0).crash(false)
		w.pass(10 * time.Millisecond)
		assert.Equal(t, "+OK", w.talk(leader).say("CLUSTER FACTOR 2"))
	})
}

func TestScenarioAServerMeetsAnotherRightAfterItsStart(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 4}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{
			Servers: 1, Shards: 1, Factor: 3, SyncMax: 20 * time.Millisecond, Segment: 256 << 10, Snapshot: 16 << 20,
		})
		at := w.servers[0]
		at.start()
		w.until(restWithin, w.unrest)
		w.fillShards()
		other := w.newServer()
		other.flags = []string{"--join", other.client}
		other.start()
		w.Await("its own cluster", time.Second, func() bool { return other.member.Self().Repl != [20]byte{} })
		require.Equal(t, topology.New(1), other.member.Audit().Topology)
		if w.Seed()%2 == 0 {
			at, other = other, at
		}
		assert.Equal(t, "+OK", w.talk(at).do("CLUSTER", "MEET", other.peer.Addr().String(), "7000"))
	})
}

func TestScenarioARemovedServerServesNoKeysAfterARestart(t *testing.T) {
	runQuiet(t, Plan{Servers: 2, Shards: 1, Factor: 1}, func(t *testing.T, w *World) {
		removed := w.others(w.leaderOf(0))[0]
		restart := func() *talk {
			removed.crash(true)
			removed.start()
			w.pass(time.Second)
			return w.talk(removed)
		}
		require.Equal(t, "+OK", w.talk(removed).say("CLUSTER RESET"))
		c := restart()
		assert.Regexp(t, "^-ERR Invalid", c.say("CLUSTER ADDSLOTSRANGE x y"))
		assert.Regexp(t, "^-CLUSTERDOWN", c.say("SET k v"))
		assert.Contains(t, removed.member.Obstacle(), "CLUSTER MEET")
		require.Equal(t, "+OK", c.sayAll("CLUSTER ADDSLOTSRANGE 0 16383;SET k v"))
		assert.Equal(t, `"v"`, restart().say("GET k"))
	})
}

// The first server of a cluster has often been started without the addresses of the others.
func TestScenarioAServerWithANewDiskServesNoKeysBesideItsCluster(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		s, old := w.servers[0], w.servers[0].id()
		s.crash(false)
		s.newDisk(nil)
		s.flags = []string{"--join", s.client}
		s.start()
		w.pass(2 * time.Second)
		c := w.talk(s)
		require.Regexp(t, "^-CLUSTERDOWN", c.say("SET k v"))
		require.Equal(t, "+OK", c.do("CLUSTER", "MEET", w.servers[1].peer.Addr().String(), "7000"))
		w.forgetDead(old)
		w.until(restWithin, w.unrest)
	})
}
