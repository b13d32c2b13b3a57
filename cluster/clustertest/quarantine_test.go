package clustertest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster"
	"duva/cluster/topology"
	"duva/persist/datadir"
)

// joinOf returns the flags of a join setting that lists the present addresses of some servers.
func joinOf(servers ...*server) []string {
	var addresses []string
	for _, s := range servers {
		addresses = append(addresses, s.client)
	}
	return []string{"--join", strings.Join(addresses, ",")}
}

// stopAndCopy ends the processes of some servers, and returns outsiders with copies of their disks.
func (w *World) stopAndCopy(originals ...*server) (copies []*server) {
	for _, s := range originals {
		s.crash(false)
		copies = append(copies, w.copyOf(s))
	}
	return copies
}

// startTogether starts servers whose join lists exactly these servers.
func startTogether(servers ...*server) {
	for _, s := range servers {
		s.flags = joinOf(servers...)
		s.start()
	}
}

// contactWithStaging describes a connection from an outsider to a server, or returns "".
func (w *World) contactWithStaging() string {
	for _, c := range w.intrusion.outsiders {
		for _, st := range c.streams() {
			if to := w.serverOf(st.out.to.Peer); to != nil && !to.outsider() {
				return "cluster:I19: " + c.name + " dials " + to.name
			}
		}
	}
	return ""
}

func TestScenarioACopyStaysAwayWhileItsOriginalIsDown(t *testing.T) { // cluster:I19
	for name, flags := range map[string]func(c *server) []string{
		"join names the copy": func(c *server) []string { return joinOf(c) },
		"join names nobody":   func(*server) []string { return []string{"--join", "10.9.9.9:7000"} },
	} {
		t.Run(name, func(t *testing.T) {
			runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
				require.Equal(t, "+OK", w.talk(w.servers[0]).say("SET price 100"))
				c := w.stopAndCopy(w.servers[2])[0]
				c.flags = flags(c)
				for range 2 {
					c.crash(false)
					c.start()
					w.keepsOut(t, w.contactWithStaging, 2*time.Second)
				}
				assert.Zero(t, c.sent.messages, "frames and gossip packets")
				assert.Contains(t, c.member.Obstacle(), "list a current member in join")
				members := w.talk(c).say("CLUSTER MEMBERS")
				for _, s := range w.servers {
					assert.NotContains(t, members, s.client, "clients would follow this address")
				}
				w.servers[2].start()
				w.settle()
				assert.Equal(t, `"100"`, w.talk(w.servers[2]).say("GET price"))
			})
		})
	}
}

func TestScenarioCopiesOfAMajorityFormAClusterOfTheirOwn(t *testing.T) { // cluster:I19
	simtest.Slow(t)
	runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
		require.Equal(t, "+OK", w.talk(w.servers[0]).say("SET price 100"))
		staging := append(w.stopAndCopy(w.servers[:2]...), w.newOutsider(nil))
		for range 2 { // at the second start, their topology has their new addresses
			startTogether(staging...)
			w.keepsOut(t, w.contactWithStaging, 6*time.Second)
			require.Equal(t, "+OK", w.talk(staging[0]).say("SET price 1"))
			for _, c := range staging {
				c.crash(false)
			}
		}
		w.servers[0].start()
		w.servers[1].start()
		w.settle()
		assert.Equal(t, `"100"`, w.talk(w.servers[2]).say("GET price"))
	})
}

func TestScenarioAMovedClusterStartsWithoutOneOfItsNodes(t *testing.T) { // cluster:N8
	runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
		require.Equal(t, "+OK", w.talk(w.servers[0]).say("SET price 100"))
		for _, s := range w.servers {
			s.crash(false)
			s.relocate()
		}
		for _, s := range w.servers {
			s.flags = joinOf(w.servers...)
		}
		w.servers[0].start()
		w.pass(3 * time.Second)
		w.servers[1].start()
		w.until(restWithin, w.servers[0].member.Obstacle)
		assert.Equal(t, `"100"`, w.talk(w.servers[0]).say("GET price"))

		w.servers[2].start()
		w.settle()
		w.pass(time.Second)
		for _, s := range w.servers {
			_, err := s.disk.Stat(datadir.JoinRecord)
			assert.Error(t, err, "%s is still quarantined", s.name)
		}
	})
}

func TestScenarioAQuarantineEnds(t *testing.T) { // cluster:N8
	for name, remedy := range map[string]func(w *World, s *server){
		"join lists a member": func(w *World, s *server) {
			s.crash(false)
			s.flags = joinOf(w.servers[0])
			s.start()
		},
		"the node meets a member": func(w *World, s *server) {
			w.talk(s).do("CLUSTER", "MEET", w.servers[0].peer.Addr().String(), "7000")
		},
		"the join of a member lists the node": func(w *World, s *server) {
			w.servers[0].crash(false)
			w.servers[0].flags = joinOf(w.servers...)
			w.servers[0].start()
		},
	} {
		t.Run(name, func(t *testing.T) {
			runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
				s := w.servers[2]
				s.crash(false)
				s.relocate()
				startTogether(s)
				w.pass(2 * time.Second)
				require.Contains(t, s.member.Obstacle(), "may be a copy")
				remedy(w, s)
				w.settle()
			})
		})
	}
}

func TestFindingsNameThePeersOfAPossibleCopyByTheirIDs(t *testing.T) {
	runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
		s, peer := w.servers[2], strings.Trim(w.talk(w.servers[0]).do("CLUSTER", "MYID"), `"`)
		s.crash(false)
		s.relocate()
		startTogether(s)
		w.pass(8 * time.Second)
		findings := w.talk(s).do("HEALTH", "FINDINGS")
		assert.NotContains(t, findings, `":0"`)
		assert.Regexp(t, "Node "+peer+" is not responding.*may be a copy", findings)
	})
}

func TestScenarioANodeWithAnOutdatedJoinRestartsAnywhere(t *testing.T) { // cluster:N8
	runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
		s := w.servers[2]
		s.flags = []string{"--join", "10.9.9.8:7000,10.9.9.9:7000"}
		for _, moves := range []bool{false, true} {
			s.crash(false)
			if moves {
				s.relocate()
			}
			s.start()
			w.settle()
			w.pass(time.Second)
		}
	})
}

func TestTheMembersCanBeReadWhileTheServerRuns(t *testing.T) {
	withSnapshots := threeReplicated
	withSnapshots.Snapshot = 64
	for _, plan := range []Plan{threeReplicated, withSnapshots, {Servers: 3, Shards: 2, Factor: 3}} {
		runQuiet(t, plan, func(t *testing.T, w *World) {
			w.move(w.servers[1])
			w.settle()
			stored := cluster.ReadStored(w.copyOf(w.servers[0]).disk)
			assert.Equal(t, w.servers[0].client, stored.Self.Client)
			require.Len(t, stored.Others, 2)
			for _, s := range w.servers[1:] {
				at := func(m topology.Member) bool { return m.Client == s.client }
				assert.True(t, slices.ContainsFunc(stored.Others, at), s.name)
			}
		})
	}
}

func TestScenarioAServerThatRestartsWhileItJoinsBecomesAMember(t *testing.T) {
	runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
		s := w.newServer()
		s.start()
		w.Await("the first contact", time.Minute, func() bool { return s.member.Self().Repl != clusterID{} })
		w.isolate(s)
		w.pass(time.Second)
		require.Len(t, w.topology().Members, 3)
		s.crash(false)
		clear(w.net.cuts)
		s.start()
		w.Await("a fourth member", time.Minute, func() bool { return len(w.topology().Members) == 4 })
	})
}
