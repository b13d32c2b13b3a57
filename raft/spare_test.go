package raft

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	testLag = 5 * Millisecond
	hop     = 100 * Millisecond / 1000
)

// thriftyWorld is a group of three whose leader has a spare. It counts the messages of the leader by receiver and kind.
type thriftyWorld struct {
	*world
	l, first, spare *node
	sent            map[*node]map[MessageKind]int
	stalled         *node // receives nothing
}

func newThriftyWorld(t *testing.T, announce bool) *thriftyWorld {
	w := &thriftyWorld{world: newWorld(t, plan{voters: 3, seed: 1, options: Options{Lag: testLag, Frugal: true, Announce: announce}})}
	w.l, w.sent = w.settled(), map[*node]map[MessageKind]int{}
	w.latency = func(from, to *node, msg *Message) Time {
		if from == w.l {
			w.sent[to][msg.Kind]++
		}
		if to == w.stalled {
			return Never
		}
		return hop
	}
	for _, n := range w.nodes {
		w.sent[n], n.fsync = map[MessageKind]int{}, hop
	}
	w.run(2 * lateFor)
	for _, n := range w.nodes {
		clear(w.sent[n])
		switch {
		case n == w.l:
		case w.l.m.peer(n.m.self).lag.spare:
			w.spare = n
		default:
			w.first = n
		}
	}
	require.NotNil(t, w.spare)
	require.NotNil(t, w.first)
	return w
}

// write commits entries one after the other, and returns the longest time that one has taken.
func (w *thriftyWorld) write(entries int) (longest Time) {
	for range entries {
		began := w.now
		require.Equal(w.t, Committed, w.wait(w.l.propose(strconv.FormatUint(w.nextID, 10))).Result)
		longest = max(longest, w.now-began)
	}
	return longest
}

// read is write for reads.
func (w *thriftyWorld) read(reads int) (longest Time) {
	for range reads {
		began := w.now
		require.Equal(w.t, Committed, w.wait(w.l.read()).Result)
		longest = max(longest, w.now-began)
	}
	return longest
}

func TestASpareGetsAllEntriesInFewMessages(t *testing.T) {
	w := newThriftyWorld(t, false)
	assert.Less(t, w.write(200), Millisecond, "no write waits for the spare")
	w.run(testLag + Millisecond)
	assert.Equal(t, w.l.m.log.last, w.spare.m.log.last)
	assert.Equal(t, 200, w.sent[w.first][MsgAppend])
	assert.Less(t, w.sent[w.spare][MsgAppend], 40)
}

func TestASpareGetsALoneEntryAtOnce(t *testing.T) {
	w := newThriftyWorld(t, false)
	w.write(1)
	assert.Equal(t, w.l.m.log.last, w.spare.m.log.last)
}

func TestReadsDoNotAskASpare(t *testing.T) {
	w := newThriftyWorld(t, false)
	assert.Less(t, w.read(200), Millisecond)
	assert.Less(t, w.sent[w.spare][MsgHeartbeat], 5)
}

func TestASpareReplacesAFollowerThatStalls(t *testing.T) {
	for name, ask := range map[string]func(*thriftyWorld, int) Time{"writes": (*thriftyWorld).write, "reads": (*thriftyWorld).read} {
		t.Run(name, func(t *testing.T) {
			w := newThriftyWorld(t, false)
			ask(w, 20)
			w.stalled = w.first
			assert.LessOrEqual(t, ask(w, 5), 2*testLag+Millisecond)
			assert.Less(t, ask(w, 100), Millisecond, "the leader no longer waits for that follower")
		})
	}
}

func TestAFollowerWhoseClientsWaitIsServedAtOnce(t *testing.T) {
	w := newThriftyWorld(t, true)
	w.l.step(Input{Kind: InPeer, Peer: PeerEvent{Kind: PeerWaits, Node: w.spare.node}})
	for range 50 {
		w.write(1)
		w.run(2 * hop)
		require.Equal(t, w.l.m.commit, w.spare.m.commit)
	}
	assert.Less(t, w.sent[w.first][MsgAppend], 25, "the other follower is the spare now")
}

func TestAFollowerIsServedAtOnceForLongerTheMoreItReads(t *testing.T) {
	for reads, served := range map[int]Time{1: askedFor, 3: 3 * askedFor, 50: waitedFor} {
		w := newThriftyWorld(t, true)
		for range reads {
			require.Equal(t, Committed, w.wait(w.spare.read()).Result)
		}
		isSpareAfter := func(pause Time) bool {
			w.run(pause)
			w.write(1)
			return w.l.m.peer(w.spare.m.self).lag.spare
		}
		assert.False(t, isSpareAfter(served-askedFor/2), "%d reads", reads)
		assert.True(t, isSpareAfter(askedFor), "%d reads", reads)
	}
}

func TestALeaderKeepsNoEntriesInMemoryForAPeerWithoutAConnection(t *testing.T) {
	w := newThriftyWorld(t, false)
	w.stalled = w.spare
	w.l.step(Input{Kind: InPeer, Peer: PeerEvent{Kind: PeerDown, Node: w.spare.node}})
	w.write(50)
	w.run(Millisecond)
	assert.Less(t, w.l.m.Bytes(), 200, "a few entries at most")

	w.stalled = nil
	w.run(3 * lateFor)
	assert.Equal(t, w.l.m.log.last, w.spare.m.log.last, "it gets them from the log")
}

func TestOnlyASmallBatchWaitsForSeveralLags(t *testing.T) {
	for batchBytes, period := range map[int]Time{1: testLag, 1 << 20: batchLags * testLag} {
		w := newThriftyWorld(t, false)
		w.l.m.cfg.BatchBytes = batchBytes
		began := w.now
		w.write(500)
		assert.InDelta(t, int((w.now-began)/period), w.sent[w.spare][MsgAppend], 2)
		w.run(period + Millisecond)
		assert.Equal(t, w.l.m.log.last, w.spare.m.log.last)
		w.stalled = w.first
		assert.LessOrEqual(t, w.write(5), 2*testLag+Millisecond, "the spare replaces a stalled follower")
	}
}
