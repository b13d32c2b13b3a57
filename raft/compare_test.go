package raft

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// flaw is the part of a state that no entry has written.
const flaw = "flaw"

// digest answers a SnapDigest. All sound states have the same digest, which world.applies justifies.
func (n *node) digest(ref SnapRef) {
	life := n.life
	n.w.at(10*Millisecond, func() {
		switch {
		case !n.up || n.life != life || n.m.comparison.order != ref.Sum:
		case n.m.applied < ref.Index:
			n.digest(ref)
		default:
			ref.State, n.skew = uint64(slices.Index(n.state, flaw))+n.skew, 0
			n.step(Input{Kind: InSnap, Snap: SnapEvent{Kind: SnapDigested, Ref: ref}})
		}
	})
}

// compareAtRandom begins comparisons and rebuilds, and makes some digests wrong.
func (w *world) compareAtRandom(r *rand.Rand) {
	n := w.nodes[r.IntN(len(w.nodes))]
	if r.IntN(40) == 0 {
		n.skew = 1
	}
	n.step(Input{Kind: []InputKind{InCompare, InRebuild}[r.IntN(2)]})
}

// endRepairs waits until no member is odd. Random changes may have removed all that could take over from an odd leader,
// which the cluster does not do. Such a leader starts again.
func (w *world) endRepairs() {
	for range 20 {
		w.run(2000 * Millisecond)
		l := w.leader()
		if l == nil {
			continue
		}
		if l.m.odd {
			l.crash(0)
			l.start()
			continue
		}
		odd := func(n *node) bool { return n.m.odd && n.m.leader == l.m.self }
		if l.m.lead.compareAt == 0 && !slices.ContainsFunc(w.nodes, odd) {
			return
		}
		for _, n := range w.nodes {
			n.step(Input{Kind: InRebuild})
		}
	}
	w.fail("raft:S14: the repairs do not end")
}

// flawed returns a group that node 0 leads, in which some nodes have the same wrong state.
func flawed(t *testing.T, voters int, wrong ...int) *world {
	w := newWorld(t, plan{voters: voters, spares: 1, seed: 1})
	w.lead(0)
	w.commit("a value that is longer than one chunk of a snapshot")
	w.level()
	for _, i := range wrong {
		w.nodes[i].state = append(w.nodes[i].state, flaw)
	}
	return w
}

// compare runs a comparison, and returns the nodes that are odd then.
func (w *world) compare() (odd []int) {
	l := w.settled()
	l.step(Input{Kind: InCompare})
	w.until("a verdict", func() bool { return !l.m.View().Comparing })
	w.run(10 * Millisecond)
	for _, n := range w.nodes {
		if n.up && n.m.odd {
			odd = append(odd, n.i)
		}
	}
	return odd
}

func (w *world) rebuild(n *node) {
	n.step(Input{Kind: InRebuild})
	w.until("a new state", func() bool { return !n.m.unfit() })
	require.NotContains(w.t, n.state, flaw)
}

func TestOutvotedReplicasServeNobodyUntilTheyAreRebuilt(t *testing.T) { // raft:S14
	for _, wrong := range [][]int{{0}, {1}, {0, 1}, {3, 4}} {
		t.Run(fmt.Sprint(wrong), func(t *testing.T) {
			w := flawed(t, 1+2*len(wrong), wrong...)
			require.Equal(t, wrong, w.compare())
			assert.NotContains(t, wrong, w.settled().i)
			for _, i := range wrong {
				assert.Equal(t, NotExecuted, w.wait(w.nodes[i].read()).Result)
				w.rebuild(w.nodes[i])
			}
			w.level()
			assert.Empty(t, w.compare())
			assert.Zero(t, w.leader().m.config().Version, "the members have not changed")
		})
	}
}

func TestNoReplicaIsOutvotedWithoutAMajority(t *testing.T) { // raft:S14
	addLearner := func(w *world) {
		learner := w.nodes[len(w.nodes)-1]
		w.wait(w.nodes[0].change(Change{Kind: AddLearner, Node: learner.node}))
		w.run(1000 * Millisecond)
	}
	for name, tt := range map[string]struct {
		voters int
		fault  func(*world)
	}{
		"all differ":            {3, func(w *world) { w.nodes[1].skew = 7 }},
		"one is down":           {3, func(w *world) { w.nodes[1].crash(0) }},
		"another release":       {3, func(w *world) { w.nodes[1].m.cfg.Release++ }},
		"a voter and a learner": {1, addLearner},
	} {
		t.Run(name, func(t *testing.T) {
			w := flawed(t, tt.voters, 0)
			tt.fault(w)
			assert.Empty(t, w.compare())
			assert.True(t, w.leader().m.View().Disputed)
			w.commit("more")
		})
	}
}

func TestAnOddReplicaIsNoPartOfAMajority(t *testing.T) {
	w := flawed(t, 3, 1)
	w.compare()
	w.nodes[2].state = slices.Clone(w.nodes[1].state)
	assert.Equal(t, []int{1}, w.compare())
}

func TestAnOddReplicaPassesOnTheEntriesThatOnlyItHas(t *testing.T) { // raft:S14
	w := flawed(t, 3, 1)
	w.compare()
	odd, behind := w.nodes[1], w.nodes[2]
	w.isolate(behind.i)
	w.commit("acknowledged")
	w.nodes[0].crash(0)
	w.heal()
	w.until("the odd replica leads", func() bool { return odd.m.role == Leader })
	assert.Equal(t, NotExecuted, w.wait(odd.propose("refused")).Result)
	require.Equal(t, behind.i, w.settled().i)

	lost := 0 // the group needs the odd replica for each commit, and its first chunks are lost
	w.latency = func(_, _ *node, m *Message) Time {
		if m.Kind == MsgSnapChunk && lost < 3 {
			lost++
			return Never
		}
		return Millisecond
	}
	w.rebuild(odd)
	assert.Contains(t, odd.state, "acknowledged")
}

func TestAnOddLeaderSendsNoSnapshot(t *testing.T) {
	w := flawed(t, 3, 1)
	w.compare()
	odd, behind := w.nodes[1], w.nodes[2]
	w.isolate(behind.i)
	for i := range 3 {
		w.commit(fmt.Sprint("v", i))
		w.run(100 * Millisecond)
		odd.step(Input{Kind: InSnap, Snap: SnapEvent{Kind: SnapWanted}})
	}
	w.nodes[0].crash(0)
	w.heal()
	w.run(2 * pardonAfter)
	require.Equal(t, Leader, odd.m.role)
	assert.NotContains(t, behind.state, flaw)
	w.nodes[0].start()
	w.rebuild(odd)
	w.level()
}

func TestARebuildDropsNoEntryAfterItsSnapshot(t *testing.T) { // raft:S14
	s := newSolo(t, diskWith(stored{voters: 3, term: 1, commit: 1, log: logOf(1, 1, 1)}))
	s.m.odd = true
	s.step(Input{Kind: InRebuild})
	s.recv(Message{Kind: MsgSnapChunk, Snap: &SnapRef{Index: 2, Term: 1, Chunks: 1}})
	assert.Nil(t, s.m.snap.incoming)

	whole := SnapRef{Index: 3, Term: 1, Chunks: 1}
	s.recv(Message{Kind: MsgSnapChunk, Snap: &whole})
	require.NotNil(t, s.m.snap.incoming)
	s.recv(Message{Kind: MsgAppend, Prev: 3, PrevTerm: 1, Chain: s.m.log.lastChain(), Entries: []Entry{entry(4, 1)}})
	for _, kind := range []SnapEventKind{SnapStored, SnapComplete} {
		s.keep(Input{Kind: InSnap, Snap: SnapEvent{Kind: kind, Ref: whole}})
	}
	assert.Equal(t, Index(4), s.m.log.last)
}
