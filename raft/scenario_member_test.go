package raft

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// alter asks the machine for a membership change, and returns the outcome if it is refused at once.
func (s *solo) alter(c Change) []Outcome {
	s.step(Input{Kind: InChange, Change: c})
	done := append([]Outcome(nil), s.out.Done...)
	if s.out.Save != nil {
		s.disk.apply(s.out.Save.Clone())
		s.save()
	}
	return done
}

var membership = []scenario{
	{"raft:C1 no change before an entry of the leader's term is committed", func(t *testing.T) { // Ongaro, raft-dev, July 2015
		s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		s.timeout()
		s.recv(Message{Kind: MsgPreVoteResp, Round: s.m.ballot.number, Granted: true})
		s.recv(Message{Kind: MsgVoteResp, Granted: true})
		for _, c := range []Change{{Kind: AddLearner, Node: nodeID(9)}, {Kind: Remove, Replica: 3}} {
			require.Equal(t, NotSettled, s.alter(c)[0].Why)
		}
		s.ackAll(2)
		require.Empty(t, s.alter(Change{Kind: Remove, Replica: 3}))
	}},
	{"raft:C1 one change at a time", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		s.lead()
		require.Empty(t, s.alter(Change{Kind: Remove, Replica: 3}))
		require.Equal(t, Busy, s.alter(Change{Base: s.m.config().Version, Kind: Remove, Replica: 2})[0].Why)
		s.ackAll(2)
		require.Empty(t, s.alter(Change{Base: s.m.config().Version, Kind: Remove, Replica: 2}))
	}},
	{"raft:C2 of two changes of one version one is refused", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		s.lead()
		require.Empty(t, s.alter(Change{ID: 1, Kind: AddLearner, Node: nodeID(8)}))
		s.ackAll(2)
		require.Equal(t, WrongVersion, s.alter(Change{ID: 2, Kind: AddLearner, Node: nodeID(9)})[0].Why)
	}},
	{"raft:C3 a truncated configuration is rolled back", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		s.lead()
		before := s.m.Configuration()
		s.alter(Change{Kind: AddLearner, Node: nodeID(8)})
		require.Len(t, s.m.Configuration().Members, 4)
		s.recv(Message{Kind: MsgAppend, Term: 9, Prev: 1, PrevTerm: 2, Chain: chainOf(s.disk.entries[:1]), Entries: []Entry{{Index: 2, Term: 9, Kind: Noop}}})
		require.Equal(t, before, s.m.Configuration())
	}},
	{"raft:C4 a removed leader leaves when its removal is committed", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		l := w.settled()
		id := l.change(Change{Kind: Remove, Replica: l.m.self})
		w.until("the replica is dropped", func() bool { return l.m.role == Vacant })
		require.Equal(t, Committed, w.outcomes[id].Result)
		at := w.now
		w.settled()
		require.Less(t, w.now-at, 20*Millisecond, "it has transferred the leadership")
		w.commit("v")
		w.level()
		require.Equal(t, 2, w.leader().m.config().voters())
		require.NotZero(t, l.disk.tombstone)
	}},
	{"raft:C4 until then it may be elected again", func(t *testing.T) { // Raft, section 4.2.2, figure 4.6
		w := newWorld(t, plan{voters: 2, seed: 2})
		l := w.settled()
		w.commit("v")
		w.cut(0, 1)
		l.change(Change{Kind: Remove, Replica: l.m.self})
		w.run(1000 * Millisecond)
		require.NotEqual(t, Leader, l.m.role)
		w.heal()
		w.until("the replica is dropped", func() bool { return l.m.role == Vacant })
		w.commit("w")
	}},
	{"raft:C5 a removed replica disturbs nobody, and leaves when it receives Gone", func(t *testing.T) {
		w := newWorld(t, plan{voters: 4, seed: 2})
		l := w.settled()
		gone := w.nodes[(l.i+1)%4]
		w.isolate(gone.i)
		require.Equal(t, Committed, w.wait(l.change(Change{Kind: Remove, Replica: gone.m.self})).Result)
		w.run(3000 * Millisecond)
		gone.m.term += 7
		gone.disk.hard.Term += 7
		term := l.m.term
		w.heal()
		w.until("the replica is dropped", func() bool { return gone.m.role == Vacant })
		w.run(1000 * Millisecond)
		require.Equal(t, term, l.m.term)
		o := w.wait(l.change(Change{Base: l.m.config().Version, Kind: AddLearner, Node: gone.node}))
		require.Equal(t, Committed, o.Result)
		w.until("it is back under a new id", func() bool { return gone.m.self == o.Replica })
		require.Equal(t, ReplicaID(term)<<16+1, o.Replica)
		w.level()
	}},
	{"raft:C7 the next leader completes the replacement of a voter", func(t *testing.T) {
		for crash := range 4 {
			w := newWorld(t, plan{voters: 3, spares: 1, seed: uint64(crash + 1)})
			step := 0
			swapped := func() bool {
				l := w.settled()
				c := l.m.Configuration()
				var change Change
				switch m := c.Members[len(c.Members)-1]; {
				case m.Node != nodeID(3):
					change = Change{Kind: AddLearner, Node: nodeID(3)}
				case !m.Voter:
					change = Change{Kind: Promote, Replica: m.Replica}
				case len(c.Members) == 4:
					change = Change{Kind: Remove, Replica: c.Members[0].Replica}
				default:
					return true
				}
				change.Base = c.Version
				l.change(change)
				if step++; step == crash {
					l.crash(1)
					w.at(600*Millisecond, l.start)
				}
				w.run(50 * Millisecond)
				return false
			}
			for !swapped() {
			}
			w.commit("v")
			w.level()
			require.Equal(t, 3, w.leader().m.config().voters())
		}
	}},
	{"raft:C8 from two voters to one and back", func(t *testing.T) {
		w := newWorld(t, plan{voters: 2, seed: 2})
		l := w.settled()
		other := w.nodes[1-l.i]
		require.Equal(t, Committed, w.wait(l.change(Change{Kind: Remove, Replica: other.m.self})).Result)
		w.commit("alone")
		require.Equal(t, LastVoter, w.wait(l.change(Change{Base: l.m.config().Version, Kind: Remove, Replica: l.m.self})).Why)
		w.until("the replica is dropped", func() bool { return other.m.role == Vacant })
		w.grow(l, other.i)
		w.commit("two")
		w.level()
	}},
	{"raft:C8 a learner that does not catch up is not promoted", func(t *testing.T) {
		w := newWorld(t, plan{voters: 1, spares: 1, seed: 2})
		l := w.settled()
		w.isolate(1)
		o := w.wait(l.change(Change{Kind: AddLearner, Node: nodeID(1)}))
		w.commit("v")
		require.Equal(t, NotCaughtUp, w.wait(l.change(Change{Base: l.m.config().Version, Kind: Promote, Replica: o.Replica})).Why)
	}},
	{"raft:C9 a member that cannot be reached still counts", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		l := w.settled()
		w.commit("v")
		for _, n := range w.nodes {
			if n != l {
				w.isolate(n.i)
				l.step(Input{Kind: InPeer, Peer: PeerEvent{PeerDown, n.node}})
			}
		}
		require.Equal(t, 3, l.m.config().voters())
		id := l.propose("w")
		require.Equal(t, Unknown, w.wait(id).Result)
		require.NotEqual(t, Leader, l.m.role)
		require.NotContains(t, l.state, "w")
	}},
	{"raft:C10 a change, a transfer and a snapshot together", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, spares: 1, seed: 2, options: Options{SnapshotBytes: 500}})
		for i := range 30 {
			w.commit(fmt.Sprint("v", i))
		}
		l := w.settled()
		o := w.wait(l.change(Change{Kind: AddLearner, Node: nodeID(3)}))
		l.step(Input{Kind: InSnap, Snap: SnapEvent{Kind: SnapWanted}})
		id := l.transfer(0)
		refused := l.change(Change{Base: l.m.config().Version, Kind: Remove, Replica: 1})
		require.Equal(t, Busy, w.outcomes[refused].Why)
		require.Equal(t, Committed, w.wait(id).Result)
		l = w.settled()
		w.until("the learner has caught up", func() bool { return l.m.keepsUp(o.Replica) })
		require.Equal(t, Committed, w.wait(l.change(Change{Base: l.m.config().Version, Kind: Promote, Replica: o.Replica})).Result)
		w.level()
	}},
	{"raft:J30 replaced configurations have no effect after a restart", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, spares: 2, seed: 2})
		for _, n := range []int{3, 4} {
			l := w.settled()
			w.grow(l, n)
			c := l.m.config()
			for _, v := range c.Members {
				if v.Replica != l.m.self {
					require.Equal(t, Committed, w.wait(l.change(Change{Base: c.Version, Kind: Remove, Replica: v.Replica})).Result)
					break
				}
			}
		}
		w.run(1000 * Millisecond)
		want := w.settled().m.Configuration()
		for _, n := range w.nodes {
			n.crash(0)
			n.start()
			if n.m.self != 0 {
				require.Equal(t, want, n.m.Configuration())
			}
		}
		w.commit("v")
	}},
	{"raft:J49 connections open and close in every order", func(t *testing.T) {
		for order := range 6 {
			w := newWorld(t, plan{voters: 3, spares: 1, seed: 2})
			l := w.settled()
			w.grow(l, 3)
			other := w.nodes[3]
			acts := []func(){
				func() { l.step(Input{Kind: InPeer, Peer: PeerEvent{PeerDown, other.node}}) },
				func() { l.step(Input{Kind: InPeer, Peer: PeerEvent{PeerUp, other.node}}) },
				func() { l.change(Change{Base: l.m.config().Version, Kind: Remove, Replica: other.m.self}) },
			}
			for _, i := range [][]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}}[order] {
				acts[i]()
			}
			w.commit("v")
			w.until("the replica is dropped", func() bool { return other.m.role == Vacant })
		}
	}},
	{"raft:C11 a node holds a newer replica than the committed one", func(t *testing.T) {
		// The leader of term 2 added the node as replica 2<<16+1 and lost its leadership. The leader of term 3 added
		// it as 3<<16+1. The node created that replica, but its addition was truncated, and the first one is
		// committed after all.
		node := newSolo(t, image{self: 3<<16 + 1, floor: Point{Self: 3<<16 + 1}})
		gone := one(t, node.recv(Message{Kind: MsgAppend, From: 1, To: 2<<16 + 1, Term: 4}), MsgGone).Message
		require.Equal(t, ReplicaID(2<<16+1), gone.Subject)
		require.Equal(t, ReplicaID(3<<16+1), node.m.self)

		l := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		l.lead()
		l.alter(Change{Kind: AddLearner, Node: nodeID(8)})
		l.ackAll(2)
		id := l.m.Configuration().Highest
		l.step(Input{Kind: InReceive, Receive: Message{Kind: MsgGone, Fence: testFence, To: 1, Subject: id}})
		require.True(t, l.m.Members(nil)[3].Lost)

		node.recv(Message{Kind: MsgAppend, From: 1, To: 4<<16 + 1, Term: 5})
		require.Equal(t, ReplicaID(4<<16+1), node.m.self, "a higher id ends the lower one")
	}},
	{"raft:C12 addition 65,536 of a term is refused", func(t *testing.T) {
		disk := diskWith(stored{voters: 3, term: 1})
		disk.floor.Config.Highest = 2<<16 + 0xfffe
		s := newSolo(t, disk)
		s.lead()
		require.Empty(t, s.alter(Change{Kind: AddLearner, Node: nodeID(8)}))
		require.Equal(t, ReplicaID(2<<16+0xffff), s.m.Configuration().Highest)
		s.ackAll(2)
		require.Equal(t, NoMoreIDs, s.alter(Change{Base: s.m.config().Version, Kind: AddLearner, Node: nodeID(9)})[0].Why)
	}},
	{"raft:G6 a dropped id is never created again, and never by a vote", func(t *testing.T) {
		s := newSolo(t, image{tombstone: 5})
		require.Empty(t, s.recv(Message{Kind: MsgVote, To: 9, Term: 3}))
		require.Empty(t, s.recv(Message{Kind: MsgHeartbeat, To: 9, Term: 3}))
		require.Equal(t, ReplicaID(5), one(t, s.recv(Message{Kind: MsgAppend, To: 5, Term: 3}), MsgGone).Message.Subject)
		require.Equal(t, Vacant, s.m.role)
		s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: MsgAppend, To: 9, Term: 3, Prev: 4, PrevTerm: 2})})
		require.Equal(t, Point{Self: 9}, *s.out.Save.Reset)
		require.Equal(t, s.out.Save.Seq, one(t, s.out.Send, MsgAppendResp).After, "no answer before it is durable")
		require.Equal(t, Learner, s.out.View.Role)
	}},
	{"raft:G7 a vote request to a removed replica reaches nobody", func(t *testing.T) {
		s := newSolo(t, image{self: 2<<16 + 1, tombstone: 1, floor: Point{Self: 2<<16 + 1}})
		require.Empty(t, s.recv(Message{Kind: MsgVote, To: 1, Term: 5}))
		require.Zero(t, s.m.vote)
	}},
	{"raft:J48 a truncated promotion makes the voter a learner again", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		s.lead()
		s.alter(Change{Kind: AddLearner, Node: nodeID(8)})
		s.ackAll(2)
		id := s.m.Configuration().Highest
		s.ackAll(id)
		require.Empty(t, s.alter(Change{Base: s.m.config().Version, Kind: Promote, Replica: id}))
		require.True(t, s.m.config().voter(id))
		s.restart()
		require.True(t, s.m.config().voter(id), "in force from append, after a restart too")
		s.recv(Message{Kind: MsgAppend, Term: 9, Prev: 2, PrevTerm: 2, Chain: chainOf(s.disk.entries[:2]), Entries: []Entry{{Index: 3, Term: 9, Kind: Noop}}})
		require.False(t, s.m.config().voter(id))
	}},
}

var handOvers = []scenario{
	{"raft:T1 transfers under load are fast and lose nothing", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		w.settled()
		sent := 0
		for round := range simtest.Rounds(20) {
			w.run(100 * Millisecond)
			l := w.settled()
			for range 10 {
				l.propose(fmt.Sprint("v", sent))
				sent++
			}
			id := l.transfer(0)
			at := w.now
			for w.outcomes[id].Result == 0 {
				l.propose(fmt.Sprint("v", sent))
				sent++
				w.run(Millisecond / 2)
				require.Less(t, w.now-at, 50*Millisecond, "round %d", round)
			}
			require.Equal(t, Committed, w.outcomes[id].Result)
		}
		w.run(1500 * Millisecond)
		w.level()
		done := 0
		for _, id := range w.proposed {
			switch o := w.outcomes[id]; o.Result {
			case Committed:
				done++
			case NotExecuted:
				require.Equal(t, NotLeader, o.Why, "the client must ask the new leader")
				require.NotZero(t, o.Leader, "%+v", o)
			default:
				t.Fatalf("%+v", o)
			}
		}
		require.GreaterOrEqual(t, done, 10*simtest.Rounds(20))
	}},
	{"raft:T2 TimeoutNow is accepted only from the leader of the term", func(t *testing.T) { // hashicorp/raft checks neither
		begin := func() *solo {
			s := newSolo(t, diskWith(stored{voters: 3, term: 4}))
			s.recv(Message{Kind: MsgHeartbeat, From: 2})
			return s
		}
		for _, m := range []Message{{From: 3}, {From: 2, Term: 3}, {From: 2, Term: 9}} {
			m.Kind = MsgTimeoutNow
			s := begin()
			require.Empty(t, s.recv(m))
			require.Equal(t, Term(4), s.m.term)
		}
		s := begin()
		s.recv(Message{Kind: MsgTimeoutNow})
		require.Equal(t, Term(5), s.m.term)
		s.recv(Message{Kind: MsgTimeoutNow, Term: 4})
		require.Equal(t, Term(5), s.m.term, "a repeated message")
		s = begin()
		s.m.configs[0].Members[0].Voter = false
		require.Empty(t, s.recv(Message{Kind: MsgTimeoutNow}), "a learner")
	}},
	{"raft:T3 if the target crashes, the leader goes on without a lease", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2, options: Options{Lease: true}})
		l := w.settled()
		w.run(100 * Millisecond)
		target := w.nodes[(l.i+1)%3]
		id := l.transfer(target.m.self)
		require.True(t, l.m.transfer.sent)
		target.crash(0)
		held := l.propose("held")
		o := w.wait(id)
		require.Equal(t, Unknown, o.Result)
		require.Equal(t, Committed, w.wait(held).Result)
		require.Zero(t, l.m.leaseUntil())
	}},
	{"raft:T4 a target that lags first gets the missing entries", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		l := w.settled()
		lag := w.nodes[(l.i+1)%3]
		w.cut(l.i, lag.i)
		w.commit("v")
		id := l.transfer(lag.m.self)
		require.False(t, l.m.transfer.sent)
		first := l.propose("first")
		w.run(10 * Millisecond)
		require.Equal(t, Committed, w.outcomes[first].Result, "the leader accepts proposals for some time")
		w.run(30 * Millisecond)
		later := l.propose("later")
		w.run(60 * Millisecond)
		require.Zero(t, w.outcomes[later].Result, "the target would never catch up")
		w.heal()
		require.Equal(t, Committed, w.wait(id).Result)
		w.cut(lag.i, l.i)
		w.commit("w")
		id = lag.transfer(l.m.self)
		o := w.wait(id)
		require.Equal(t, NotCaughtUp, o.Why)
		w.commit("x")
	}},
	{"raft:T5 a TimeoutNow that arrives 5 s late makes no read stale", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2, options: Options{Lease: true}})
		l := w.settled()
		w.run(100 * Millisecond)
		w.latency = func(_, _ *node, m *Message) Time {
			if m.Kind == MsgTimeoutNow {
				return 5000 * Millisecond
			}
			return Millisecond
		}
		require.Equal(t, Unknown, w.wait(l.transfer(0)).Result)
		for i := range 300 {
			for _, n := range w.nodes {
				n.read() // world.answer checks the result
			}
			w.nodes[i%3].propose(fmt.Sprint("v", i))
			w.run(20 * Millisecond)
		}
		w.level()
	}},
	{"raft:T6 a voter that cannot lead now is not offered the leadership", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 4}))
		s.lead()
		s.ackAll(3)
		answer := Message{Kind: MsgAppendResp, Granted: true, Match: s.m.log.last, Round: s.m.lead.round, Unfit: true}
		s.recv(answer)
		s.step(Input{Kind: InTransfer, Transfer: Transfer{ID: 7, To: 2}})
		require.Len(t, s.out.Done, 1)
		require.Equal(t, NotCaughtUp, s.out.Done[0].Why)
		require.False(t, s.m.postpones(), "clients must not wait for it")
		require.False(t, s.m.keepsUp(2))
		sent := s.keep(Input{Kind: InTransfer, Transfer: Transfer{ID: 8}})
		require.Equal(t, ReplicaID(3), one(t, sent, MsgTimeoutNow).To)

		s = newSolo(t, diskWith(stored{voters: 3, term: 4}))
		s.lead()
		answer.Match, answer.Round = s.m.log.last, s.m.lead.round
		s.recv(answer)
		answer.Unfit = false
		s.recv(answer)
		one(t, s.keep(Input{Kind: InTransfer, Transfer: Transfer{ID: 9, To: 2}}), MsgTimeoutNow)
	}},
	{"raft:D12 a leader whose disk stalls transfers the leadership, followers stay", func(t *testing.T) {
		for _, told := range []bool{false, true} {
			w := newWorld(t, plan{voters: 3, seed: 2})
			l := w.settled()
			w.run(100 * Millisecond)
			l.fsync = Never
			l.propose("v")
			if told {
				l.step(Input{Kind: InDisk, Disk: DiskStalled})
			}
			at := w.now
			w.until("another leader", func() bool { n := w.leader(); return n != nil && n != l && n.m.settled() })
			require.Less(t, w.now-at, 1200*Millisecond)
			w.commit("w")
			l.fsync = Millisecond
			l.flush()
			l.step(Input{Kind: InDisk, Disk: DiskWell})
			w.level()
		}
	}},
	{"raft:D9 raft:D12 a living follower takes over", func(t *testing.T) {
		for e, voters := range map[DiskEvent]int{DiskFull: 3, DiskStalled: 5} { // a stalled disk stores no vote
			for _, since := range []Time{0, 1000 * Millisecond} {
				for dead := range 2 {
					w := newWorld(t, plan{voters: voters, seed: 2})
					l := w.settled()
					w.run(100 * Millisecond)
					w.nodes[(l.i+1+dead)%voters].crash(0)
					w.run(since)
					at := w.now
					l.step(Input{Kind: InDisk, Disk: e})
					w.until("another leader", func() bool { n := w.leader(); return n != nil && n != l && n.m.settled() })
					require.Less(t, w.now-at, 1000*Millisecond, "%d, dead for %d", e, since)
					if since > 0 && e == DiskFull {
						require.Less(t, w.now-at, 50*Millisecond, "it does not try the dead one first")
					}
				}
			}
		}
	}},
	{"raft:C13 a node that leaves lets others lead", func(t *testing.T) {
		for seed := uint64(1); seed <= 20; seed++ {
			for _, why := range []Input{{Kind: InPeer, Peer: PeerEvent{Kind: PeerLeaves}}, {Kind: InDisk, Disk: DiskFull}} {
				w := newWorld(t, plan{voters: 3, seed: seed})
				l := w.settled()
				w.run(100 * Millisecond)
				leaving, other := w.nodes[(l.i+1)%3], w.nodes[(l.i+2)%3]
				why.Peer.Node = leaving.node
				leaving.step(why)
				w.run(100 * Millisecond)
				l.crash(0)
				w.until("another leader", func() bool { return w.leader() != nil })
				require.Equal(t, other.i, w.leader().i, "seed %d", seed)
			}
		}
	}},
	{"raft:C13 a node that leaves leads if no other one can", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		l := w.settled()
		leaving, other := w.nodes[(l.i+1)%3], w.nodes[(l.i+2)%3]
		leaving.step(Input{Kind: InPeer, Peer: PeerEvent{PeerLeaves, leaving.node}})
		w.isolate(other.i) // its log becomes too short
		w.commit("v")
		l.crash(0)
		w.heal()
		w.until("another leader", func() bool { return w.leader() == leaving })
	}},
	{"raft:D9 a disk that is full again is handed over as fast as the first time", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		l := w.settled()
		w.run(100 * Millisecond)
		tell := func(e DiskEvent, to ...*node) {
			for _, n := range to {
				n.step(Input{Kind: InDisk, Disk: e})
			}
		}
		tell(DiskFull, w.nodes...)
		w.run(500 * Millisecond) // both others have been asked, and are full, too
		tell(DiskRoom, l)
		w.run(500 * Millisecond)
		tell(DiskRoom, w.nodes...)
		require.Equal(t, l.i, w.leader().i)
		at := w.now
		tell(DiskFull, l)
		w.until("another leader", func() bool { n := w.leader(); return n != nil && n != l && n.m.settled() })
		require.Less(t, w.now-at, 200*Millisecond)
	}},
	{"raft:D9 a follower that lags at first takes over when it has caught up", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		l := w.settled()
		w.run(100 * Millisecond)
		slow := w.nodes[(l.i+1)%3]
		w.nodes[(l.i+2)%3].crash(0)
		recovers := w.now + 500*Millisecond
		w.latency = func(_, _ *node, msg *Message) Time {
			if msg.Kind == MsgAppend && w.now < recovers {
				return Never
			}
			return Millisecond
		}
		l.propose("v")
		l.step(Input{Kind: InDisk, Disk: DiskFull})
		w.run(1000 * Millisecond)
		require.Equal(t, l, w.leader())
		w.until("another leader", func() bool { return w.leader() == slow && slow.m.settled() })
	}},
	{"raft:D9 a leader with a stalled disk and no successor asks for patience", func(t *testing.T) {
		w := newWorld(t, plan{voters: 1, seed: 1})
		l := w.settled()
		l.step(Input{Kind: InDisk, Disk: DiskStalled})
		require.Equal(t, Busy, w.wait(l.propose("u")).Why)
		l.step(Input{Kind: InDisk, Disk: DiskWell})
		w.commit("v")
	}},
	{"raft:D9 a leader with a full disk transfers the leadership, unless all disks are full", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		l := w.settled()
		w.run(100 * Millisecond)
		l.step(Input{Kind: InDisk, Disk: DiskFull})
		w.until("another leader", func() bool { n := w.leader(); return n != nil && n != l && n.m.settled() })
		w.commit("u")
		for _, n := range w.nodes {
			n.step(Input{Kind: InDisk, Disk: DiskFull})
		}
		w.run(1000 * Millisecond)
		n := w.leader()
		require.Equal(t, DiskRefuses, w.wait(n.propose("v")).Why)
		require.Equal(t, Committed, w.wait(n.read()).Result)
		term := n.m.term
		w.run(3000 * Millisecond)
		require.Equal(t, term, w.leader().m.term)
		for _, n := range w.nodes {
			n.step(Input{Kind: InDisk, Disk: DiskRoom})
		}
		w.commit("w")
	}},
}
