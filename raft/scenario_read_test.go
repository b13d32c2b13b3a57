package raft

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// ask asks the machine for a read.
func (s *solo) ask(id uint64) []Outgoing {
	return s.keep(Input{Kind: InRead, Read: []Read{{ID: id}}})
}

// applied reports that the state machine has applied all entries.
func (s *solo) applied() *Output { return s.step(Input{Kind: InApplied, Applied: s.m.handed}) }

var reads = []scenario{
	{"raft:R1 a new leader waits for its first commit", func(t *testing.T) { // raft:J19
		s := newSolo(t, diskWith(stored{voters: 3, term: 1, log: logOf(1, 1)}))
		s.timeout()
		s.recv(Message{Kind: MsgPreVoteResp, Round: s.m.ballot.number, Granted: true})
		s.recv(Message{Kind: MsgVoteResp, Granted: true})
		s.ask(1)
		s.recv(Message{Kind: MsgHeartbeatResp, Round: s.m.lead.round})
		require.GreaterOrEqual(t, s.m.lead.quorum, Round(2))
		require.Empty(t, s.out.Done, "a majority has confirmed, but the commit index is not known")
		s.ackAll(2)
		require.Empty(t, s.out.Done, "committed, but not applied")
		out := s.applied()
		require.Equal(t, Outcome{ID: 1, Of: OfRead, Result: Committed, Index: 3, Leader: 1, Node: nodeID(0)}, out.Done[0])
	}},
	{"raft:R2 a replaced leader answers no read", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		l := w.settled()
		w.run(100 * Millisecond)
		w.isolate(l.i)
		id := l.read()
		w.until("another leader", func() bool { n := w.leader(); return n != nil && n != l && n.m.settled() })
		w.commit("v")
		w.run(2000 * Millisecond)
		require.Equal(t, NotExecuted, w.outcomes[id].Result)
	}},
	{"raft:R3 a late answer to an earlier round confirms nothing", func(t *testing.T) { // hashicorp/raft: VerifyLeader
		s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		s.lead()
		s.applied()
		before := s.m.lead.round
		s.ask(1)
		require.Equal(t, before+1, s.m.lead.round)
		s.recv(Message{Kind: MsgHeartbeatResp, From: 3, Round: before})
		s.recv(Message{Kind: MsgAppendResp, From: 3, Granted: true, Match: 1, Round: before})
		require.Empty(t, s.out.Done)
		s.recv(Message{Kind: MsgHeartbeatResp, From: 3, Round: before + 9}) // never begun
		require.Empty(t, s.out.Done)
		s.recv(Message{Kind: MsgHeartbeatResp, From: 3, Round: before + 1})
		require.Len(t, s.out.Done, 1)
	}},
	{"raft:R4 the lease ends in the Step that sends TimeoutNow", func(t *testing.T) { // etcd-io/raft: #166
		s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		s.cfg = Options{Lease: true}
		s.restart()
		s.lead()
		s.recv(Message{Kind: MsgHeartbeatResp, Round: s.m.lead.round})
		s.applied()
		require.NotZero(t, s.out.View.Lease)
		sent := s.keep(Input{Kind: InTransfer, Transfer: Transfer{ID: 2, To: 2}})
		one(t, sent, MsgTimeoutNow)
		require.Zero(t, s.out.View.Lease)
		s.now = s.m.transfer.until
		s.step(Input{Kind: InWake})
		s.recv(Message{Kind: MsgHeartbeatResp, From: 3, Round: s.m.lead.round})
		require.Zero(t, s.out.View.Lease, "it does not return in this term")
	}},
	{"raft:R5 two leaders never have a lease at once", func(t *testing.T) {
		for cutAt := range Time(12) { // at any phase of the heartbeat
			w := newWorld(t, plan{voters: 3, seed: uint64(cutAt), options: Options{Lease: true}})
			l := w.settled()
			w.run(200*Millisecond + cutAt*4*Millisecond)
			w.isolate(l.i)
			w.until("another leader", func() bool {
				n := w.leader()
				if n != nil && n != l && n.m.settled() {
					require.LessOrEqual(t, l.m.leaseUntil(), l.clock(), "cut at %d", cutAt)
					return true
				}
				return false
			})
		}
	}},
	{"raft:R6 a voter that has just started refuses votes", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		s.restart()
		s.now -= 10_000*Millisecond - 149*Millisecond
		require.False(t, one(t, s.recv(Message{Kind: MsgVote, Term: 2}), MsgVoteResp).Message.Granted)
		s.now += 2 * Millisecond
		require.True(t, one(t, s.recv(Message{Kind: MsgVote, Term: 2}), MsgVoteResp).Message.Granted)
	}},
	{"raft:R8 the lease ends by itself", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		s.cfg = Options{Lease: true}
		s.restart()
		s.lead()
		s.now = s.m.lead.nextBeat
		s.step(Input{Kind: InWake})
		sent, round := s.now, s.m.lead.round
		s.now += 100 * Millisecond // the delay of the answer does not extend the lease
		s.recv(Message{Kind: MsgHeartbeatResp, Round: round})
		require.Equal(t, sent+150*Millisecond-150*Millisecond*10/1000-Millisecond, s.out.View.Lease)
		s.now = s.out.View.Lease
		require.Zero(t, s.step(Input{Kind: InPeer}).View.Lease)
	}},
	{"raft:R9 a follower's read survives a change of leader", func(t *testing.T) {
		w := newWorld(t, plan{voters: 5, seed: 2})
		l := w.settled()
		w.commit("v")
		f := w.nodes[(l.i+1)%5]
		w.run(100 * Millisecond)
		w.latency = func(from, to *node, m *Message) Time {
			if m.Kind == MsgReadIndexResp && from == l {
				return Never
			}
			return Millisecond
		}
		id := f.read()
		w.run(30 * Millisecond)
		require.NotContains(t, w.outcomes, id)
		l.crash(0)
		require.Equal(t, Committed, w.wait(id).Result)
	}},
	{"a follower's read is answered although the answer takes longer than a heartbeat", func(t *testing.T) {
		// At 15 ms the follower repeats its request before the answer comes, at 30 ms before the leader's round has ended.
		for _, delay := range []Time{15, 30} {
			w := newWorld(t, plan{voters: 3, seed: 2})
			l := w.settled()
			w.latency = func(*node, *node, *Message) Time { return delay * Millisecond }
			w.commit("v")
			assert.Equal(t, Committed, w.wait(w.nodes[(l.i+1)%3].read()).Result, "%d ms", delay)
		}
	}},
	{"raft:R9 an answer to an earlier life's request confirms nothing", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1, commit: 1, log: logOf(1)}))
		s.recv(Message{Kind: MsgHeartbeat})
		s.applied()
		asked := one(t, s.ask(1), MsgReadIndex).Message
		s.recv(Message{Kind: MsgReadIndexResp, Round: asked.Round, Match: 1, Granted: true, Asked: s.life + 1})
		require.Empty(t, s.out.Done)
		s.recv(Message{Kind: MsgReadIndexResp, Round: asked.Round, Match: 1, Granted: true})
		require.Len(t, s.out.Done, 1)
	}},
	{"raft:R11 10,000 reads at once cost one message to each peer", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		s.lead()
		s.applied()
		var all []Read
		for i := range 10_000 {
			all = append(all, Read{ID: uint64(i)})
		}
		require.Len(t, s.keep(Input{Kind: InRead, Read: all}), 2)
		s.recv(Message{Kind: MsgHeartbeatResp, Round: s.m.lead.round})
		require.Len(t, s.out.Done, 10_000)
		f := newSolo(t, diskWith(stored{voters: 3, term: 1, commit: 1, log: logOf(1)}))
		f.recv(Message{Kind: MsgHeartbeat})
		require.Len(t, f.keep(Input{Kind: InRead, Read: all}), 1)
	}},
	{"raft:J18 one restarted node of three answers no linearizable read", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		w.commit("v")
		for _, n := range w.nodes {
			n.crash(0)
		}
		w.nodes[1].start()
		id := w.nodes[1].read()
		w.run(5000 * Millisecond)
		require.Equal(t, NotExecuted, w.outcomes[id].Result)
	}},
	{"raft:K3 waiting heartbeats are handled before the timeout", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		s.recv(Message{Kind: MsgHeartbeat})
		s.now += 5000 * Millisecond // paused
		s.recv(Message{Kind: MsgHeartbeat})
		s.step(Input{Kind: InWake})
		require.Equal(t, Follower, s.m.role)
	}},
	{"raft:K4 a leader that was paused answers no stale read", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2, options: Options{Lease: true}})
		l := w.settled()
		w.run(100 * Millisecond)
		l.up = false // paused, not crashed
		w.until("another leader", func() bool { n := w.leader(); return n != nil && n.m.settled() })
		w.commit("v")
		l.up = true
		l.read() // world.answer checks the result
		l.propose("w")
		w.run(1500 * Millisecond)
		w.level()
	}},
}

var snapshotting = []scenario{
	{"raft:S1 a node that returns receives only the entries it lacks", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2, options: Options{SnapshotBytes: 1 << 30}})
		l := w.settled()
		for i := range 4 {
			w.commit(fmt.Sprint("v", i))
		}
		w.level()
		for _, n := range w.nodes {
			n.step(Input{Kind: InSnap, Snap: SnapEvent{Kind: SnapWanted}})
		}
		w.run(20 * Millisecond)
		back := w.nodes[(l.i+1)%3]
		require.Equal(t, Index(5), back.m.snap.floor)
		back.crash(0)
		for i := range 3 {
			w.commit(fmt.Sprint("w", i))
		}
		got := 0
		w.latency = func(from, to *node, m *Message) Time {
			require.NotEqual(t, MsgSnapChunk, m.Kind)
			if to == back && from == l {
				got += len(m.Entries)
			}
			return Millisecond
		}
		back.start()
		w.level()
		require.Equal(t, 3, got)
	}},
	{"raft:S2 deleted entries arrive as a snapshot, then the later ones follow", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2, options: Options{SnapshotBytes: 500}})
		l := w.settled()
		back := w.nodes[(l.i+1)%3]
		w.commit("first")
		back.crash(0)
		for i := range 40 {
			w.commit(fmt.Sprint("v", i))
		}
		back.start()
		w.level()
		require.Greater(t, back.m.snap.floor, Index(10))
		back.crash(0)
		back.start()
		w.level()
	}},
	{"raft:S2 a file that cannot be read is tried again later, not at once", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2, options: Options{SnapshotBytes: 300}})
		l := w.settled()
		lag := w.nodes[(l.i+1)%3]
		w.isolate(lag.i)
		for i := range 20 {
			w.commit(fmt.Sprint("v", i))
			w.run(10 * Millisecond)
		}
		files := l.files
		l.files = map[Index]*file{}
		w.heal()
		w.run(1000 * Millisecond)
		require.Less(t, lag.m.commit, l.m.commit)
		l.files = files
		w.level()
	}},
	{"raft:S3 a leader of another history is ignored", func(t *testing.T) {
		for _, f := range []Fence{{Repl: [20]byte{'x'}, Group: 7}, {Repl: testFence.Repl, Group: 8}, {Repl: testFence.Repl, Group: 7, Branch: 1}} {
			s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
			before := s.m.Hash()
			s.now = s.m.now
			require.Empty(t, s.recv(Message{Kind: MsgAppend, Fence: f, Term: 9}))
			require.Equal(t, before, s.m.Hash())
		}
	}},
	{"raft:S4 a node with uncommitted entries is truncated, without a snapshot", func(t *testing.T) {
		w := worldOf(t, patient, 3, 2, terms(1, 2, 3, 1), terms(1, 2, 3, 1), terms(1, 2, 2, 5))
		w.latency = func(_, _ *node, m *Message) Time {
			require.NotEqual(t, MsgSnapChunk, m.Kind)
			return Millisecond
		}
		w.elect(0)
		w.level()
	}},
	{"raft:S5 an interrupted snapshot transfer resumes or restarts", func(t *testing.T) {
		for at := range 20 {
			for what := range 3 {
				interruptedInstall(t, at, what)
			}
		}
	}},
	{"raft:S6 a snapshot within the log raises the commit index and keeps the entries", func(t *testing.T) {
		ents := logOf(1, 1, 1)
		s := newSolo(t, diskWith(stored{voters: 3, term: 1, log: ents}))
		ref := &SnapRef{Index: 2, Term: 1, Chain: chainOf(ents[:2]), Chunks: 3}
		resp := one(t, s.recv(Message{Kind: MsgSnapChunk, Snap: ref}), MsgSnapResp).Message
		require.True(t, resp.Granted)
		require.Equal(t, Index(2), resp.Match)
		require.Empty(t, s.out.Snap)
		require.Equal(t, Index(3), s.m.log.last)
		require.Equal(t, Index(2), s.m.commit)
	}},
	{"raft:S7 a snapshot of another term than the log is installed", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 2, log: logOf(1, 1, 1)}))
		ref := &SnapRef{Index: 2, Term: 2, Chain: 5, Chunks: 1, Config: s.disk.floor.Config}
		s.recv(Message{Kind: MsgSnapChunk, Snap: ref})
		require.Equal(t, SnapStore, s.out.Snap[0].Kind)
		s.keep(Input{Kind: InSnap, Snap: SnapEvent{Kind: SnapStored, Ref: *ref}})
		require.Equal(t, SnapFinish, s.out.Snap[0].Kind)
		s.step(Input{Kind: InSnap, Snap: SnapEvent{Kind: SnapComplete, Ref: *ref}})
		save := s.out.Save.Clone()
		require.Equal(t, ref.point(1), *save.Reset)
		require.Equal(t, *ref, *save.Snap)
		require.Equal(t, SnapInstall, s.out.Snap[0].Kind)
		require.Equal(t, save.Seq, s.out.Snap[0].After)
		s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: MsgAppend, Prev: 2, PrevTerm: 2, Chain: 5})})
		require.Equal(t, save.Seq, one(t, s.out.Send, MsgAppendResp).After, "acknowledged when the reset is durable")
		require.Empty(t, s.timeout(), "installing: no candidacy (raft:E15)")
		s.save()
		s.step(Input{Kind: InSnap, Snap: SnapEvent{Kind: SnapInstalled, Ref: *ref}})
		require.Equal(t, Index(2), s.m.applied)
	}},
	{"raft:S7 a candidate whose log is replaced becomes a follower", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 2, log: logOf(1, 1, 1)}))
		ref := &SnapRef{Index: 2, Term: 2, Chain: 5, Chunks: 1, Config: s.disk.floor.Config}
		s.recv(Message{Kind: MsgSnapChunk, Snap: ref})
		s.keep(Input{Kind: InSnap, Snap: SnapEvent{Kind: SnapStored, Ref: *ref}})
		s.timeout()
		s.recv(Message{Kind: MsgPreVoteResp, Round: s.m.ballot.number, Granted: true})
		require.Equal(t, Candidate, s.m.role)
		s.step(Input{Kind: InSnap, Snap: SnapEvent{Kind: SnapComplete, Ref: *ref}})
		s.save()
		s.recv(Message{Kind: MsgVoteResp, Granted: true})
		require.Equal(t, Follower, s.m.role)
	}},
	{"raft:S10 later snapshots name all members", func(t *testing.T) { // raft:J44
		w := newWorld(t, plan{voters: 1, spares: 2, seed: 2, options: Options{SnapshotBytes: 400}})
		for i := range 2 {
			l := w.settled()
			w.grow(l, i+1)
		}
		for i := range 60 {
			w.commit(fmt.Sprint("v", i))
		}
		for gen := range 3 {
			w.run(500 * Millisecond)
			for _, n := range w.nodes {
				require.Len(t, n.disk.snap.Config.Members, 3, "generation %d", gen)
				n.crash(0)
				n.start()
			}
			for i := range 20 {
				w.commit(fmt.Sprint("g", gen, i))
			}
		}
		w.level()
	}},
	{"raft:S11 a peer that lags a little gets entries, not a snapshot", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2, options: Options{SnapshotBytes: 2000}})
		l := w.settled()
		for i := range 50 {
			w.commit(fmt.Sprint("v", i))
		}
		w.run(100 * Millisecond)
		require.NotZero(t, l.m.snap.floor)
		lag := w.nodes[(l.i+1)%3]
		w.isolate(lag.i)
		for i, floor := 0, l.m.snap.floor; l.m.snap.floor == floor; i++ {
			w.commit(fmt.Sprint("w", i))
			w.run(5 * Millisecond)
		}
		require.Less(t, lag.m.log.last, l.m.snap.floor)
		w.latency = func(_, _ *node, m *Message) Time {
			require.NotEqual(t, MsgSnapChunk, m.Kind)
			return Millisecond
		}
		w.heal()
		w.level()
	}},
	{"raft:S14 the state of one peer is no evidence", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		s.m.cfg.Release = 1
		s.lead()
		s.applied()
		ref := SnapRef{Index: 1, Term: 2, Chain: s.m.log.lastChain(), Chunks: 1, State: 5, Config: s.disk.floor.Config}
		s.propose(1)
		early := ref
		early.Index++
		s.keep(Input{Kind: InSnap, Snap: SnapEvent{Kind: SnapTaken, Ref: early}})
		require.Zero(t, s.m.snap.floor, "a snapshot must not contain uncommitted entries")
		s.keep(Input{Kind: InSnap, Snap: SnapEvent{Kind: SnapTaken, Ref: ref}})
		require.Equal(t, Index(1), s.m.snap.floor)
		s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: MsgAppendResp, Granted: true, Match: 1, Cut: Cut{1, 5}})})
		require.Nil(t, s.out.Halt)
		s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: MsgAppendResp, Granted: true, Match: 1, Cut: Cut{1, 6}})})
		require.Empty(t, only(s.out.Send, MsgEvidence))
		s.recv(Message{Kind: MsgEvidence, Cut: Cut{1, 6}})
		require.Equal(t, Leader, s.m.role)
	}},
}

// interruptedInstall interrupts a snapshot transfer after a number of chunks. If what is 0, the receiver crashes. If
// it is 1, the sender crashes. If it is 2, a newer snapshot is taken.
func interruptedInstall(t *testing.T, at, what int) {
	w := newWorld(t, plan{voters: 3, seed: uint64(at + 1), options: Options{SnapshotBytes: 300}})
	l := w.settled()
	back := w.nodes[(l.i+1)%3]
	back.crash(0)
	for i := range 30 {
		w.commit(fmt.Sprint("value", i))
	}
	w.run(100 * Millisecond)
	chunks, done := 0, false
	w.latency = func(from, to *node, m *Message) Time {
		if m.Kind == MsgSnapChunk {
			if chunks++; chunks == at+1 && !done {
				done = true
				w.at(Millisecond, func() {
					switch what {
					case 0:
						back.crash(at % 3)
						back.start()
					case 1:
						from.crash(0)
						w.at(1000*Millisecond, from.start)
					case 2:
						for i := range 20 {
							from.propose(fmt.Sprint("more", i))
						}
					}
				})
			}
		}
		return Millisecond
	}
	back.start()
	w.run(2000 * Millisecond)
	w.commit("end")
	w.level()
	w.run(100 * Millisecond)
	require.Contains(t, back.state, "value29")
}

// grow adds a learner on node i, and promotes it when it has caught up.
func (w *world) grow(l *node, i int) ReplicaID {
	o := w.wait(l.change(Change{Base: l.m.config().Version, Kind: AddLearner, Node: w.nodes[i].node}))
	require.Equal(w.t, Committed, o.Result, "%v", o.Why)
	id := o.Replica
	w.until("the learner has caught up", func() bool { return w.leader() == l && l.m.peer(id) != nil && l.m.keepsUp(id) })
	require.Equal(w.t, Committed, w.wait(l.change(Change{Base: l.m.config().Version, Kind: Promote, Replica: id})).Result)
	return id
}
