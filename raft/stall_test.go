package raft

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const slowSync = 2000 * Millisecond

// around returns the leader of a quiet group, followed by the other nodes.
func (w *world) around() (nodes []*node) {
	l := w.settled()
	w.run(500 * Millisecond)
	for i := range w.nodes {
		nodes = append(nodes, w.nodes[(l.i+i)%len(w.nodes)])
	}
	return nodes
}

// writeAndRead sends writes and reads to l for d, and requires that each read succeeds without waiting for a disk.
func (w *world) writeAndRead(l *node, d Time) {
	for end := w.now + d; w.now < end; {
		l.propose(fmt.Sprint(w.now))
		id := l.read()
		w.run(100 * Millisecond)
		require.Equal(w.t, Committed, w.outcomes[id].Result, "%d ms before the end", (end-w.now)/Millisecond)
	}
}

func TestALeaderServesReadsUnlessAMajorityHasBetterDisks(t *testing.T) { // raft:D12
	for _, c := range []struct{ voters, slow int }{{2, 1}, {2, 2}, {3, 2}, {3, 3}, {5, 3}} {
		for _, fsync := range []Time{slowSync, 3 * slowSync, Never} {
			t.Run(fmt.Sprintf("%d of %d take %d", c.slow, c.voters, fsync), func(t *testing.T) {
				w := newWorld(t, plan{voters: c.voters, seed: 2})
				nodes := w.around()
				l, term := nodes[0], nodes[0].m.term
				for _, n := range nodes[:c.slow] {
					n.fsync = fsync
				}
				w.writeAndRead(l, 14_000*Millisecond)
				for _, n := range nodes {
					assert.Equal(t, term, n.m.term)
					n.fsync = Millisecond
					n.flush()
				}
				w.commit("v")
				w.level()
			})
		}
	}
}

// The followers have stored every entry, so only a trial can show that their disks hang too.
func TestIdleFollowersWithHungDisksDoNotTakeOver(t *testing.T) { // raft:D12
	for hung := 1; hung <= 2; hung++ {
		w := newWorld(t, plan{voters: 3, seed: 2})
		nodes := w.around()
		l := nodes[0]
		l.fsync = Never
		l.propose("v")
		w.run(20 * Millisecond)
		for _, n := range nodes[1 : 1+hung] {
			n.fsync = Never
		}
		for range 500 { // frequent reads start rounds, so answers arrive before a trial is due
			id := l.read()
			w.run(5 * Millisecond)
			require.Equal(t, Committed, w.outcomes[id].Result)
		}

		for _, n := range nodes[1:] {
			require.Equal(t, l.m.term, n.m.term, "no follower was asked to take over")
			n.fsync = Millisecond
			n.flush()
		}
		w.until("a successor", func() bool { n := w.leader(); return n != nil && n != l && n.m.settled() })
		w.commit("w")
	}
}

func TestSlowDisksElectALeader(t *testing.T) { // raft:D12
	for seed := range uint64(10) {
		w := newWorld(t, plan{voters: 3, seed: seed})
		nodes := w.around()
		nodes[0].crash(0)
		nodes[1].fsync, nodes[2].fsync = slowSync, slowSync
		at := w.now
		l := w.settled()
		assert.Less(t, w.now-at, 4*slowSync, "two votes and one entry, with seed %d", seed)
		w.writeAndRead(l, 3000*Millisecond)
	}
}

func TestAStalledLeaderOutlastsABriefSilence(t *testing.T) { // raft:D12
	w := newWorld(t, plan{voters: 3, seed: 2})
	l := w.around()[0]
	for _, n := range w.nodes {
		n.fsync = Never
	}
	w.writeAndRead(l, 2000*Millisecond)
	w.isolate(l.i)
	w.run(800 * Millisecond)
	w.heal()
	w.run(100 * Millisecond)
	w.writeAndRead(l, 1000*Millisecond)

	w.isolate(l.i)
	w.run(1500 * Millisecond)
	assert.NotEqual(t, Leader, l.m.role)
}

func TestAHungLeaderCommitsWithItsFollowersUntilItHandsOver(t *testing.T) { // raft:D12
	for _, voters := range []int{3, 5} {
		for seed := range uint64(5) {
			w := newWorld(t, plan{voters: voters, seed: seed})
			l := w.around()[0]
			w.run(Time(seed) * 10 * Millisecond) // the stall begins anywhere between two heartbeats
			l.fsync = Never
			for end := w.now + l.m.cfg.DiskStall; w.now < end; {
				write, read := l.propose(fmt.Sprint(w.now)), l.read()
				w.run(5 * Millisecond)
				require.Equal(t, Committed, w.outcomes[write].Result)
				require.Equal(t, Committed, w.outcomes[read].Result)
			}
			acknowledged := slices.Clone(l.state)

			require.Equal(t, Busy, w.wait(l.propose("refused")).Why)
			w.run(l.m.cfg.Heartbeat)
			next := w.leader()
			require.True(t, next != nil && next != l && next.m.settled(), "%d voters, seed %d", voters, seed)

			l.crash(0) // its disk has none of those entries
			l.fsync = Millisecond
			l.start()
			w.level()
			assert.Equal(t, acknowledged, l.state)
		}
	}
}

// A disk that takes two seconds for each sync only counts as stalled for half of the time.
func TestALeaderOutlastsABriefSilenceBetweenTwoStalls(t *testing.T) { // raft:D12
	w := newWorld(t, plan{voters: 3, seed: 2})
	l := w.around()[0]
	for _, n := range w.nodes {
		n.fsync = Never
	}
	w.writeAndRead(l, 2000*Millisecond)
	l.flush()
	w.isolate(l.i)
	w.run(800 * Millisecond)
	w.heal()
	w.run(100 * Millisecond)
	require.Equal(t, Leader, l.m.role)

	l.fsync = Millisecond
	l.flush()
	w.run(stallMemory * l.m.cfg.DiskStall)
	w.isolate(l.i)
	w.run(400 * Millisecond)
	assert.NotEqual(t, Leader, l.m.role)
}
