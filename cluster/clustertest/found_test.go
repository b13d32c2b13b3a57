package clustertest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
	"duva/persist/vfs"
	"duva/raft"
)

// The process that creates a cluster can end at each operation of its disk. The next life completes the creation: no other
// node can, because it has an id of the cluster in its log.
func TestScenarioTheCreationOfAClusterIsInterrupted(t *testing.T) {
	simtest.Slow(t)
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 1}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{Servers: 1, Shards: 2, Factor: 3, SyncMax: time.Millisecond, Segment: 256 << 10, Snapshot: 1 << 20})
		s := w.servers[0]
		for at, done := 1, false; !done && !w.Failed(); at++ {
			s.newDisk(nil)
			watch := s.disk.Watch
			s.disk.Watch = func(op int, what, name string) {
				watch(op, what, name)
				if op == at {
					s.hurt = true
					s.disk.Faults.Points = []vfs.Point{{Op: op, Kind: vfs.IOError}}
				}
			}
			s.start()
			w.until(restWithin, func() string {
				if s.up && s.dying == nil {
					return w.unsettled()
				}
				return ""
			})
			done = s.disk.Ops() < at
			s.crash(at%2 == 0)
			s.start()
			w.until(restWithin, w.unsettled)
			require.Equal(t, "+OK", w.talk(s).do("SET", "k", "v"))
			s.crash(false)
		}
	})
}

// Both servers of a cluster get new addresses at the same time, and cannot reach each other at first. The first one that starts does
// not know the address of the other.
func TestScenarioBothServersGetNewAddresses(t *testing.T) { // cluster:N8
	for _, test := range []struct {
		name    string
		renewed int
	}{{"join has the new address of the first one", 1}, {"join has the old addresses", 0}} {
		t.Run(test.name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 4}, func(t *testing.T, bare *nodetest.World) {
				w := newWorld(bare, Plan{Servers: 2, Shards: 2, Factor: 3, SyncMax: time.Millisecond, Segment: 64 << 10, Snapshot: 8 << 10})
				for _, s := range w.servers {
					s.start()
				}
				w.until(restWithin, w.unrest)
				w.renewed = test.renewed
				first, second := w.servers[w.Seed()%2], w.servers[(w.Seed()+1)%2]
				first.crash(false)
				second.crash(false)
				first.relocate()
				first.start()
				w.isolate(first)
				second.relocate()
				second.start()
				w.pass(15 * time.Second)
				w.net.heal()
				require.Positive(t, w.labels["log: no other node of the cluster answers: start them or fix the network; "+
					"if their addresses changed, send this node CLUSTER MEET with one of the new addresses"])
				if test.renewed == 0 { // neither can know the address of the other
					require.Equal(t, "+OK", w.talk(first).do("CLUSTER", "MEET", second.peer.Addr().String(), "7000"))
				}
				w.until(restWithin, w.unrest)
			})
		})
	}
}

// A server returns with the address of another one that is down, as containers do. The other one returns later and is still a member.
func TestScenarioAServerGetsTheAddressOfAnother(t *testing.T) { // cluster:N8
	runQuiet(t, Plan{Servers: 4, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		first, second := w.servers[0], w.servers[1]
		id := second.id()
		first.crash(false)
		second.crash(false)
		exchange(first, second)
		first.start()
		w.pass(5 * time.Second)
		second.start()
		w.until(restWithin, w.unrest)
		require.Equal(t, id, second.id())
	})
}

// Three servers restart one after the other. Each returns with a new address, and the next one stops as soon as it is ready. The setting
// join has only the old addresses.
func TestScenarioAllServersGetNewAddressesInTurn(t *testing.T) { // cluster:N8
	withOldAddresses(t, func(w *World) {
		for _, s := range w.servers {
			s.crash(false)
			w.pass(w.upTo(3 * time.Second))
			s.relocate()
			s.start()
			w.until(restWithin, s.member.Obstacle)
		}
	})
}

// Two of three servers return with new addresses at the same time. They know only each other's old address, and the third server knows
// both new ones.
func TestScenarioTwoServersFindEachOtherThroughTheThird(t *testing.T) { // cluster:N8
	withOldAddresses(t, func(w *World) {
		for _, s := range w.servers[1:] {
			s.crash(false)
			s.relocate()
		}
		for _, s := range w.servers[1:] {
			s.start()
		}
	})
}

// withOldAddresses runs a cluster of three servers that comes to rest, and then again after f. Servers that f restarts have only the first
// addresses of the others in the setting join.
func withOldAddresses(t *testing.T, f func(w *World)) {
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 20}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{Servers: 3, Shards: 2, Factor: 3, SyncMax: time.Millisecond, Segment: 64 << 10, Snapshot: 8 << 10})
		for _, s := range w.servers {
			s.start()
		}
		w.until(restWithin, w.unrest)
		w.renewed = 0
		f(w)
		w.until(restWithin, w.unrest)
	})
}

// The server that has created a cluster dies right after the first write. The others have the write, because a new cluster accepts none
// before they have copies.
func TestScenarioTheFounderDiesAfterTheFirstWrite(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 4}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{Servers: 3, Shards: 1, Factor: 3, SyncMax: time.Millisecond, Segment: 64 << 10, Snapshot: 8 << 10})
		for _, s := range w.servers {
			s.start()
		}
		var founder *server
		w.until(restWithin, func() string {
			if founder = w.leaderOf(0); founder == nil {
				return "the cluster does not exist yet"
			}
			return strings.TrimPrefix(w.talk(founder).do("SET", "k", "v"), "+OK")
		})
		founder.crash(false)
		require.Equal(t, `"v"`, w.talk(w.successor(0, founder)).do("GET", "k"))
	})
}

// An operator removes one of the servers that form a cluster before it has copies. The founder must not wait for them.
func TestScenarioAFounderIsForgottenBeforeItHasCopies(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 4}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{Servers: 5, Shards: 1, Factor: 5, SyncMax: time.Millisecond, Segment: 64 << 10, Snapshot: 8 << 10})
		for _, s := range w.servers {
			s.start()
		}
		require.True(t, w.RunUntil(func() bool { return w.leader(0) != nil && len(w.leader(0).member.Audit().Topology.Members) == 5 }, restWithin))
		founder := w.leader(0)
		last := w.servers[slices.IndexFunc(w.servers, func(s *server) bool { return s.member.Audit().Groups[1].View.Role == raft.Vacant })]
		last.crash(false)
		w.remove(last)
		w.forgetDead(last.id())
		w.until(restWithin, founder.member.Obstacle)
		require.Zero(t, w.labels[copiesStalled])
	})
}

// A server without a log draws a new id at each start. Here one restarts after another one has compared its id, while both wait for the
// answer of a third one. Each of the two may then have the lowest id that it knows.
func TestScenarioAServerThatRestartsCreatesNoSecondCluster(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Bare: true, Usual: 40}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{Servers: 3, Shards: 1, Factor: 3, SyncMax: time.Millisecond, Segment: 256 << 10, Snapshot: 16 << 20})
		for _, s := range w.servers {
			s.start()
		}
		w.servers[0].host.Pause(500 * time.Millisecond)
		w.pass(100 * time.Millisecond)
		w.servers[2].crash(false)
		w.servers[2].start()
		w.pass(time.Second)
		require.Equal(t, 1, w.labels["log: cluster created"])
	})
}
