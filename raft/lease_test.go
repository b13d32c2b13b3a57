package raft

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// brokenLease returns how another replica shows that a holder could answer a stale read, or "".
func brokenLease(holder, other *Machine) string {
	switch {
	case holder.checked < other.commit:
		return fmt.Sprintf("it lacks the committed entry %d", other.commit)
	case other.led > holder.lease.term:
		return fmt.Sprintf("term %d has a leader", other.led)
	case other.settledConfig().Sealed:
		return "the children of the group may have begun"
	case holder.snap.stateless() || holder.odd || holder.role == Halted:
		return "it has no sound state"
	}
	return ""
}

func (n *node) holds() bool { return n.up && n.m != nil && n.clock() < n.m.View().FollowerLease }

func (w *world) checkFollowerLeases() {
	for _, holder := range w.nodes {
		if !holder.holds() {
			continue
		}
		w.leased++
		for _, n := range w.nodes {
			if n.m != nil && brokenLease(holder.m, n.m) != "" {
				w.fail("raft:R13: n%d has a lease, but %s", holder.i, brokenLease(holder.m, n.m))
			}
		}
	}
}

func (x *explorer) checkFollowerLeases(c *cosmos) {
	for i, holder := range c.nodes {
		for _, p := range c.nodes {
			if c.clock(i) >= holder.m.View().FollowerLease {
				break
			}
			if why := brokenLease(holder.m, p.m); why != "" {
				x.fail(c, "raft:R13: n%d has a lease, but %s", i, why)
			}
			x.labels[fmt.Sprint("a holder beside commit ", p.m.commit)]++
		}
	}
}

func TestExplorerFindsNoBrokenLease(t *testing.T) {
	simtest.Slow(t)
	x := &explorer{t: t, labels: map[string]int{}}
	for _, left := range []budget{
		{proposals: 2}, {proposals: 1, ticks: 3}, {transfers: 1}, {changes: 1}, {proposals: 1, crashes: 1, ticks: 2},
	} {
		c := x.led(left)
		c.leases = true
		x.step(c, 2, Input{Kind: InLease})
		n, depth := x.search(c, *exploreStates/4)
		t.Logf("%+v: %d states, %d steps deep, all: %v", left, n, depth, len(x.queue) == 0)
	}
	assert.NotZero(t, x.labels["a holder beside commit 3"])
}

// readEverywhere runs a world for a time in which clients read at each node.
func (w *world) readEverywhere(d Time) {
	for _, n := range w.nodes {
		n.step(Input{Kind: InLease})
	}
	w.run(d)
}

// TestChaosBreaksNoLease has faults that aim at leases. Its clocks drift so much that no margin hides a fault.
func TestChaosBreaksNoLease(t *testing.T) { // raft:R13
	leased := 0
	for s := range uint64(simtest.Rounds(2 * *seeds)) {
		t.Run(fmt.Sprint(*fromSeed+s), func(t *testing.T) { leased += chaosWithLeases(t, *fromSeed+s) })
	}
	assert.Greater(t, leased, 1000)
}

func chaosWithLeases(t *testing.T, seed uint64) (leased int) {
	r := rand.New(rand.NewPCG(seed, 6))
	options := Options{Lease: true, LeaseDrift: 200, ElectionMax: 170 * Millisecond, SnapshotBytes: 3000}
	w := newWorld(t, plan{voters: 3 + 2*r.IntN(2), spares: 1, seed: seed, options: options})
	for _, n := range w.nodes {
		n.rate = 900 + 200*Time(r.IntN(2))
	}
	w.latency = func(_, _ *node, m *Message) Time {
		if r.IntN(40) == 0 || m.Kind >= MsgLease && r.IntN(3) == 0 {
			return Time(r.Int64N(int64(100 * Millisecond)))
		}
		return Millisecond
	}
	for range 500 {
		w.readEverywhere(Time(r.Int64N(int64(20 * Millisecond))))
		n, l := w.nodes[r.IntN(len(w.nodes))], w.leader()
		switch k := r.IntN(100); {
		case k < 4:
			w.heal()
		case k < 6:
			w.isolate(n.i)
		case k == 6:
			n.crash(r.IntN(3))
			n.start()
		case l == nil:
		case k == 7:
			w.oneWay(l.i, n.i)
		case k == 8: // the leader and one follower are cut off from the others
			w.isolate(l.i)
			w.isolate(n.i)
			delete(w.cutLinks, [2]int{l.i, n.i})
			delete(w.cutLinks, [2]int{n.i, l.i})
		case k < 11:
			l.transfer(0)
		case k < 13:
			w.randomChange(r, l)
		case k < 50:
			l.propose(fmt.Sprint("v", w.nextID))
		}
	}
	return w.leased
}

// withHolders returns a group of three in which node 0 leads, and the others have leases.
func withHolders(t *testing.T) *world {
	w := newWorld(t, plan{voters: 3, seed: 1, options: Options{Lease: true, Lag: 5 * Millisecond, Frugal: true}})
	w.lead(0)
	w.readEverywhere(200 * Millisecond)
	require.True(t, w.nodes[1].holds() && w.nodes[2].holds())
	return w
}

// slowWrites writes for a while, and returns the times of the writes that have taken over 10 ms.
func (w *world) slowWrites(d Time) (slow []Time) {
	for end := w.now + d; w.now < end; w.readEverywhere(10 * Millisecond) {
		began := w.now
		if w.commit(fmt.Sprint("v", w.nextID)); w.now-began > 10*Millisecond {
			slow = append(slow, w.now-began)
		}
	}
	return slow
}

func TestASickHolderDelaysOneWrite(t *testing.T) {
	for name, strike := range map[string]func(*world){
		"dies":       func(w *world) { w.nodes[2].crash(0) },
		"cut off":    func(w *world) { w.isolate(2) },
		"deaf":       func(w *world) { w.oneWay(0, 2) },
		"dead disk":  func(w *world) { w.nodes[2].fsync = Never },
		"slow disk":  func(w *world) { w.nodes[2].fsync = 80 * Millisecond },
		"is removed": func(w *world) { w.nodes[0].change(Change{Kind: Remove, Replica: 3}) },
	} {
		w := withHolders(t)
		strike(w)
		slow := w.slowWrites(2000 * Millisecond)
		require.Len(t, slow, 1, name)
		assert.Less(t, slow[0], 200*Millisecond, name)
		assert.True(t, w.nodes[1].holds(), name)
	}
}

func TestAFlappingFollowerWaitsLongerForEachLease(t *testing.T) {
	simtest.Slow(t)
	w, slow := withHolders(t), 0
	for range 15 {
		w.isolate(2)
		slow += len(w.slowWrites(300 * Millisecond))
		w.heal()
		slow += len(w.slowWrites(1000 * Millisecond))
	}
	assert.LessOrEqual(t, slow, 3)
	w.slowWrites(16_000 * Millisecond)
	assert.True(t, w.nodes[2].holds())
}

func TestOnlyAFollowerThatIsFartherThanTheMajorityGetsNoLease(t *testing.T) {
	for near, holds := range map[Time]bool{Millisecond: false, 10 * Millisecond: true} {
		w := newWorld(t, plan{voters: 3, seed: 1, options: Options{Lease: true}})
		w.lead(0)
		w.latency = func(from, to *node, _ *Message) Time {
			if from.i == 2 || to.i == 2 {
				return 10 * Millisecond
			}
			return near
		}
		w.readEverywhere(150 * Millisecond)
		for range 300 {
			w.readEverywhere(Millisecond)
			require.Equal(t, []bool{true, holds}, []bool{w.nodes[1].holds(), w.nodes[2].holds()})
		}
	}
}

func TestPlannedEventsEndLeasesWithoutAWait(t *testing.T) {
	for name, event := range map[string]func(w *world, l *node) (request uint64){
		"transfer": func(_ *world, l *node) uint64 { return l.transfer(2) },
		"seal":     func(_ *world, l *node) uint64 { return l.change(Change{Kind: Seal}) },
		"stop": func(w *world, l *node) uint64 {
			w.nodes[2].step(Input{Kind: InPeer, Peer: PeerEvent{PeerStops, nodeID(2)}})
			w.nodes[2].crash(0)
			return l.propose("v")
		},
	} {
		w := withHolders(t)
		began := w.now
		assert.Equal(t, Committed, w.wait(event(w, w.nodes[0])).Result, name)
		assert.Less(t, w.now-began, 10*Millisecond, name)
		w.readEverywhere(100 * Millisecond)
	}
}

// In each case node 2 does not hear of the event in time. The world checks its lease.
func TestNoLeaseOutlastsThatOfItsLeader(t *testing.T) { // raft:R13
	for name, event := range map[string]func(w *world, l *node){
		"transfer": func(w *world, l *node) {
			w.isolate(2)
			l.transfer(2)
		},
		"removal of the leader": func(w *world, l *node) {
			w.cut(1, 2)
			l.change(Change{Kind: Remove, Replica: 1})
			w.until("the leader has left", func() bool { return l.m.self == 0 })
			require.False(t, w.nodes[2].holds())
			w.heal()
		},
		"resignation": func(w *world, l *node) {
			w.cut(0, 1)
			w.readEverywhere(500 * Millisecond)
			w.heal()
			w.isolate(2)
			l.m.resign()
			w.nodes[1].m.electionAt = 0
			w.nodes[1].step(Input{Kind: InWake})
		},
	} {
		w := withHolders(t)
		term := w.nodes[0].m.term
		event(w, w.nodes[0])
		w.readEverywhere(1000 * Millisecond)
		assert.Greater(t, w.settled().m.term, term, name)
	}
}

func TestALeaseEndsWithTheReadsAndWithASoundState(t *testing.T) {
	w := withHolders(t)
	w.nodes[1].m.odd = true
	w.nodes[1].step(Input{Kind: InLease})
	assert.False(t, w.nodes[1].holds())
	w.run(3 * wantedFor)
	assert.False(t, w.nodes[2].holds() || w.nodes[0].m.grantsLeases())
}

func TestAFollowerThatOftenPausesBrieflyDelaysFewWrites(t *testing.T) {
	simtest.Slow(t)
	w, slow := withHolders(t), 0
	for range 10 {
		w.nodes[2].fsync = 70 * Millisecond
		slow += len(w.slowWrites(Millisecond))
		w.nodes[2].fsync = Millisecond / 5
		slow += len(w.slowWrites(500 * Millisecond))
	}
	assert.LessOrEqual(t, slow, 2)
}

func TestASlowDiskCostsTheLeaseAlthoughWritesAreRare(t *testing.T) {
	w, slow := withHolders(t), 0
	w.nodes[2].fsync = 20 * Millisecond
	for range 6 {
		w.readEverywhere(500 * Millisecond)
		slow += len(w.slowWrites(Millisecond))
	}
	assert.Equal(t, 1, slow)
	for range 22 {
		w.readEverywhere(500 * Millisecond)
	}
	assert.True(t, w.nodes[2].holds(), "without writes, its disk delays nobody")
}
