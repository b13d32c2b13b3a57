package clustertest

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/level"
	"duva/cluster/member/groups"
	"duva/cluster/node/nodetest"
	"duva/raft"
)

var twoAsOne = Plan{Servers: 2, Shards: 1, Factor: 3, Replicated: true}

// runUnstarted is like runQuiet, but leaves it to f to start the servers.
func runUnstarted(t *testing.T, p Plan, f func(t *testing.T, w *World)) {
	p.SyncMax, p.Segment, p.Snapshot = time.Millisecond, 1<<18, 1<<24
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 2}, func(t *testing.T, bare *nodetest.World) {
		f(t, newWorld(bare, p))
	})
}

// votersByGroup returns the number of voters in each group, starting with the meta group.
func (w *World) votersByGroup() (counts []int) {
	for _, g := range w.topology().Groups() {
		counts = append(counts, groups.Voters(w.leader(g).report(g).Config.Members))
	}
	return counts
}

func TestScenarioAGroupOfTwoAcknowledgesOnlyWhatBothHave(t *testing.T) { // cluster:K5
	for name, c := range map[string]struct {
		plan   Plan
		voters []int
	}{
		"replicated": {twoAsOne, []int{2, 2}},
		"sharded":    {Plan{Servers: 2, Shards: 2, Factor: 3}, []int{2, 2, 2}},
		"factor 2":   {Plan{Servers: 3, Shards: 3, Factor: 2}, []int{3, 2, 2, 2}},
	} {
		t.Run(name, func(t *testing.T) {
			runQuiet(t, c.plan, func(t *testing.T, w *World) {
				require.Equal(t, c.voters, w.votersByGroup())
				leader := w.leaderOf(0)
				client := w.talk(leader)
				w.isolate(leader)
				require.Regexp(t, "^-(UNKNOWN|CLUSTERDOWN)", client.say("SET bar lost")) // bar is in shard 0
				w.net.heal()
				w.pass(time.Second)
				w.until(restWithin, w.unrest)
				require.Equal(t, "+OK", w.talk(w.leaderOf(0)).say("SET bar kept"))
			})
		})
	}
}

func TestScenarioTheFirstWriteToTwoNodesIsOnBoth(t *testing.T) {
	runUnstarted(t, twoAsOne, func(t *testing.T, w *World) {
		for _, s := range w.servers {
			s.start()
		}
		clients := []*talk{w.talk(w.servers[0]), w.talk(w.servers[1])}
		for i := 0; clients[i%2].say("SET k v") != "+OK" && !w.Failed(); i++ {
			require.Less(t, i, 10_000)
			w.pass(time.Millisecond)
		}
		require.Equal(t, []int{2, 2}, w.votersByGroup())
	})
}

func TestScenarioASecondNodeVotesOnceItHasCaughtUp(t *testing.T) {
	p := twoAsOne
	p.Servers = 1
	runQuiet(t, p, func(t *testing.T, w *World) {
		c, second := w.talk(w.servers[0]), w.newServer()
		second.start()
		w.Await("the second member", restWithin, func() bool { return len(w.topology().Members) == 2 })
		second.crash(true)
		w.pass(3 * time.Second)
		require.Equal(t, "+OK", c.say("SET k v"), "a node that has no copy yet is not needed")
		second.start()
		w.until(restWithin, func() string {
			if !groups.Votes(second.report(0)) || !groups.Votes(second.report(1)) {
				return "the second node does not vote"
			}
			return w.unrest()
		})
		require.Equal(t, []int{2, 2}, w.votersByGroup())
	})
}

func TestScenarioASecondNodeIsReadyOnlyOnceItVotes(t *testing.T) {
	runQuiet(t, Plan{Servers: 1, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		second := w.newServer()
		second.start()
		w.Await("readiness", restWithin, func() bool { return second.member.Obstacle() == "" })
		for g := range raft.Group(3) {
			require.True(t, groups.Votes(second.report(g)), "group %d", g)
		}
	})
}

func TestScenarioOneNodeGrowsToThreeThoughANewOneDies(t *testing.T) {
	p := twoAsOne
	p.Servers = 1
	runQuiet(t, p, func(t *testing.T, w *World) {
		c, second := w.talk(w.servers[0]), w.newServer()
		second.start()
		w.Await("the second member", restWithin, func() bool { return len(w.topology().Members) == 2 })
		w.pass(500 * time.Millisecond)
		second.crash(true)
		w.newServer().start()
		w.Await("the third member", restWithin, func() bool { return len(w.topology().Members) == 3 })
		require.Equal(t, "+OK", c.say("SET k v"))
		second.start()
		w.until(restWithin, w.unrest)
		require.Equal(t, []int{3, 3}, w.votersByGroup())
	})
}

func TestScenarioEitherOfTwoRunningNodesCanBeForgotten(t *testing.T) {
	for i := range 2 {
		runQuiet(t, twoAsOne, func(t *testing.T, w *World) {
			stays, leaves := w.servers[i], w.servers[1-i]
			c := w.talk(stays)
			require.Equal(t, "+OK", c.say("SET k v"))
			require.Equal(t, "+OK", c.say("CLUSTER FORGET "+leaves.id()))
			leaves.crash(false)
			w.pass(time.Second)
			require.Equal(t, `"v"`, c.say("GETSET k w"))
		})
	}
}

// The cluster must not get stuck, whenever a node crashes while it is being removed.
func TestScenarioTwoNodesSurviveACrashDuringAForget(t *testing.T) {
	simtest.Slow(t)
	for i := range 4 {
		for delay := time.Duration(0); delay < 150*time.Millisecond; delay += 7 * time.Millisecond {
			runQuiet(t, twoAsOne, func(t *testing.T, w *World) {
				stays, leaves, crashes := w.servers[i%2], w.servers[1-i%2], w.servers[i/2]
				require.Equal(t, "+OK", w.talk(stays).say("SET k v"))
				leaves.dismissed = true
				w.talk(stays).send("CLUSTER", "FORGET", leaves.id())
				w.pass(delay)
				crashes.crash(true)
				w.pass(2 * time.Second)
				crashes.start()
				w.pass(3 * time.Second)
				c := w.talk(stays)
				w.until(restWithin, func() string {
					return strings.TrimPrefix(c.say("CLUSTER FORGET "+leaves.id()), "+OK")
				})
				leaves.crash(false)
				w.pass(time.Second)
				require.Equal(t, `"v"`, c.say("GETSET k w"))
			})
		}
	}
}

func TestScenarioTwoNodesInMemorySurviveTheRestartOfTheFollower(t *testing.T) {
	p := twoAsOne
	p.Volatile = true
	runQuiet(t, p, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		c := w.talk(leader)
		require.Equal(t, "+OK", c.say("SET k v"))
		followers[0].restartWith()
		require.Equal(t, `"v"`, c.say("GET k"))
	})
}

func TestScenarioTheSecondNodeVotesOnceBothAreUpgraded(t *testing.T) {
	simtest.Slow(t)
	runUnstarted(t, twoAsOne, func(t *testing.T, w *World) {
		for _, s := range w.servers {
			s.level = level.Pairs - 1
			s.start()
		}
		w.until(restWithin, w.unrest)
		restartAt := func(s *server, known int, voters ...int) {
			s.level = known
			s.restartWith()
			w.pass(2 * time.Second)
			require.Equal(t, voters, w.votersByGroup())
			require.Equal(t, "+OK", w.talk(s).say("SET k "+strconv.Itoa(known)))
		}
		restartAt(w.servers[0], level.Pairs, 1, 1)
		restartAt(w.servers[1], level.Pairs, 2, 2)
		restartAt(w.servers[0], level.Pairs-1, 1, 2) // an older release keeps a shard's voters, but not the meta group's
		restartAt(w.servers[0], level.Pairs, 2, 2)
	})
}

// Every shard has two replicas, under all the faults and workloads of DrawPlan.
func TestSimulatedGroupsOfTwoKeepThePromises(t *testing.T) { // cluster:K5
	simtest.Slow(t)
	runSeeds(t, 2, func(w *nodetest.World) Plan {
		p := DrawPlan(w)
		if p.Servers = 2; w.OneIn(3) {
			p.Servers, p.Factor = 3+w.Rand.IntN(2), 2
		}
		p.Factor = max(p.Factor, 2)
		return p
	})
}
