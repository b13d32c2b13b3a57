package clustertest

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestScenarioADeadLeaderCostsNoSubscriberAtANodeWithoutAReplica(t *testing.T) {
	runQuiet(t, Plan{Servers: 4, Shards: 1, Factor: 3, Replicated: true}, func(t *testing.T, w *World) {
		leader := w.leaderOf(0)
		spare := w.servers[slices.IndexFunc(w.servers, func(s *server) bool { return s.report(1).View.Last == 0 })]
		listener, writer := w.talk(spare), w.talk(leader)
		listener.say("SUBSCRIBE " + announcedKey)

		// The last message of the leader reaches only the replicas, so they have no need for the copy in their logs.
		w.net.cuts[wire{leader.number, spare.number}] = true
		writer.announce("last")
		w.pass(100 * time.Millisecond)
		leader.crash(false)
		w.pass(3 * time.Second)
		w.talk(w.leaderOf(0)).announce("next")
		w.pass(3 * time.Second)
		require.False(t, listener.line.Ended())
		require.Equal(t, []string{announced("last"), announced("next")}, listener.replies[1:])
	})
}

func TestScenarioAReplicaRelaysAMessageWhileItsShardHasNoLeader(t *testing.T) {
	runQuiet(t, Plan{Servers: 4, Shards: 1, Factor: 3, Replicated: true}, func(t *testing.T, w *World) {
		leader := w.leaderOf(0)
		follows := func(s *server) bool { return s != leader && s.report(1).View.Last > 0 }
		follower := w.servers[slices.IndexFunc(w.servers, follows)]
		spare := w.servers[slices.IndexFunc(w.servers, func(s *server) bool { return s != leader && !follows(s) })]
		listener := w.talk(spare)
		listener.say("SUBSCRIBE " + announcedKey)

		before := leader.member.AuditLast(1)
		w.talk(follower).announce("last")
		w.Await("the entry", time.Second, func() bool { return leader.member.AuditLast(1) > before })
		follower.crash(false)
		w.pass(120 * time.Millisecond) // the other follower applies the entry, and still waits for the stream
		leader.crash(false)
		w.pass(time.Second)
		require.Equal(t, []string{announced("last")}, listener.replies[1:])
	})
}

func TestScenarioAMessageThatIsGoneDelaysTheNextForASecond(t *testing.T) {
	runQuiet(t, Plan{Servers: 4, Shards: 1, Factor: 3, Replicated: true}, func(t *testing.T, w *World) {
		leader, spare := w.leaderOf(0), w.withoutHome()
		listener := w.talk(spare)
		listener.say("SUBSCRIBE " + announcedKey)
		w.isolate(spare)
		w.talk(leader).announce("gone")
		w.pass(100 * time.Millisecond)
		leader.crash(false)
		leader.start()
		w.pass(3 * time.Second) // the connections break, and lose what the replicas relay
		w.net.heal()
		w.pass(3 * time.Second)
		require.False(t, listener.line.Ended())
		w.talk(w.leaderOf(0)).announce("next")
		w.pass(1200 * time.Millisecond)
		require.True(t, listener.line.Ended())
	})
}
