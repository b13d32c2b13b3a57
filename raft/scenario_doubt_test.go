package raft

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// powerCut crashes a node with a weak fsync policy. It loses its last entries, although it had reported them as
// durable, but neither term nor vote.
func (n *node) powerCut(lost int) {
	n.crash(0)
	d := &n.disk
	keep := max(0, len(d.entries)-lost)
	d.entries = d.entries[:keep:keep]
	d.hard.Last, d.hard.Commit = d.last(), min(d.hard.Commit, d.last())
	d.hard.Chain = d.floor.Chain
	for i := range d.entries {
		d.hard.Chain = NextChain(d.hard.Chain, &d.entries[i])
	}
	d.doubt = Doubt{Kind: Tail, From: d.last() + 1, To: d.last() + 1000, Cause: "power cut"}
}

var doubts = []scenario{
	{"raft:D14 power cuts of a minority lose nothing", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		w.settled()
		var want []string
		for round := range 9 {
			for i := range 10 {
				want = append(want, fmt.Sprint("v", round, "/", i))
				w.commit(want[len(want)-1])
			}
			n := w.nodes[round%3]
			n.powerCut(1 + round)
			n.start()
			require.Equal(t, Tail, n.m.doubt.Kind)
			w.until("its doubt has ended", func() bool { return n.m.doubt.Kind == NoDoubt })
			w.until("on disk too", func() bool { return n.disk.doubt.Kind == NoDoubt })
		}
		w.commit("end")
		w.level()
		require.Equal(t, append(want, "end"), w.leader().state)
	}},
	{"a replica in Tail doubt neither votes, nor starts elections, nor counts for commits", func(t *testing.T) {
		disk := diskWith(stored{voters: 3, term: 3, commit: 1, log: logOf(1)})
		disk.doubt = Doubt{Kind: Tail}
		s := newSolo(t, disk)
		s.now = s.m.leaderless + 2000*Millisecond
		require.False(t, one(t, s.recv(Message{Kind: MsgPreVote, Prev: 9, PrevTerm: 3}), MsgPreVoteResp).Message.Unsure, "not for 3 s")
		require.False(t, one(t, s.recv(Message{Kind: MsgVote, Prev: 9, PrevTerm: 3}), MsgVoteResp).Message.Granted)
		s.now = s.m.leaderless + 1000*Millisecond
		require.Empty(t, s.timeout())
		ack := one(t, s.recv(Message{Kind: MsgAppend, Prev: 1, PrevTerm: 1, Chain: chainOf(logOf(1))}), MsgAppendResp).Message
		require.Equal(t, Tail, ack.Doubt)

		l := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		l.lead()
		commit := l.m.commit
		l.propose(1)
		l.recv(Message{Kind: MsgAppendResp, From: 3, Granted: true, Match: l.m.log.last, Round: 1, Doubt: Tail})
		require.Equal(t, commit, l.m.commit)
		require.Zero(t, l.m.peer(3).match)
	}},
	{"doubt ends with the answer of the leader to this life", func(t *testing.T) {
		disk := diskWith(stored{voters: 3, term: 3, commit: 1, log: logOf(1)})
		disk.doubt = Doubt{Kind: Tail}
		s := newSolo(t, disk)
		probe := one(t, s.recv(Message{Kind: MsgHeartbeat}), MsgProbe).Message
		s.recv(Message{Kind: MsgProbeResp, Match: 2, Asked: probe.Life + 1})
		s.recv(Message{Kind: MsgProbeResp, Match: 2, Asked: probe.Life, From: 3})
		s.recv(Message{Kind: MsgProbeResp, Match: 2, Asked: probe.Life})
		require.Equal(t, Tail, s.m.doubt.Kind)
		out := s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: MsgAppend, Prev: 1, PrevTerm: 1, Chain: chainOf(logOf(1)), Entries: logOf(1, 3)[1:]})})
		require.Equal(t, NoDoubt, out.Save.Doubt.Kind)
		ack := one(t, out.Send, MsgAppendResp)
		require.Equal(t, NoDoubt, ack.Message.Doubt)
		require.Equal(t, out.Save.Seq, ack.After)
	}},
	{"an answer of an earlier life does not count", func(t *testing.T) {
		l := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		l.lead()
		l.propose(1)
		l.recv(Message{Kind: MsgHeartbeatResp, From: 3, Life: 2, Doubt: Tail})
		l.recv(Message{Kind: MsgAppendResp, From: 3, Life: 1, Granted: true, Match: l.m.log.last})
		require.Less(t, l.m.commit, l.m.log.last)
	}},
	{"raft:G18 after a power failure of all nodes the replicas agree on a log", func(t *testing.T) {
		for lost := range 4 {
			w := newWorld(t, plan{voters: 3, seed: uint64(lost + 3)})
			w.settled()
			for i := range 10 {
				w.commit(fmt.Sprint("v", i))
			}
			w.level()
			for i, n := range w.nodes {
				n.powerCut(lost + i)
			}
			w.when, w.committed = w.when[:11-lost], w.committed[:11-lost] // the fsync policy allows this loss: the longest remaining log ends there
			w.known = 0
			at := w.now
			for _, n := range w.nodes {
				n.start()
			}
			w.settled()
			require.Greater(t, w.now-at, 3000*Millisecond)
			w.commit("after")
			w.level()
			require.Len(t, w.leader().state, 10-lost+1)
			for _, n := range w.nodes {
				require.Nil(t, n.halted)
				require.Equal(t, NoDoubt, n.m.doubt.Kind)
			}
		}
	}},
	{"raft:G18 an agreement survives the loss of its request for votes", func(t *testing.T) {
		// The candidate has ended its own doubt, so the other replica is a minority in doubt and could never agree again.
		for seed := range uint64(20) {
			w := newWorld(t, plan{voters: 3, seed: seed})
			w.commit("v")
			w.level()
			for _, n := range w.nodes {
				n.powerCut(0)
			}
			lost := false
			w.latency = func(_, to *node, msg *Message) Time {
				if msg.Kind == MsgVote && to.up && !lost {
					lost = true
					return Never
				}
				return Millisecond
			}
			w.nodes[0].start()
			w.nodes[1].start()
			w.settled()
		}
	}},
	{"raft:G18 a group of one agrees with itself", func(t *testing.T) {
		w := newWorld(t, plan{voters: 1, seed: 1})
		w.commit("v")
		w.commit("w")
		w.nodes[0].powerCut(1)
		w.when, w.committed, w.known = w.when[:2], w.committed[:2], 0
		w.nodes[0].start()
		w.commit("x")
		require.Equal(t, []string{"v", "x"}, w.nodes[0].state)
	}},
	{"raft:G18 an agreement does not bind a voter that has crashed again", func(t *testing.T) {
		disk := diskWith(stored{voters: 3, term: 3, commit: 1, log: logOf(1)})
		disk.doubt = Doubt{Kind: Tail}
		s := newSolo(t, disk)
		s.now = s.m.leaderless + 4000*Millisecond
		word := one(t, s.recv(Message{Kind: MsgPreVote, Prev: 1, PrevTerm: 1}), MsgPreVoteResp).Message
		require.True(t, word.Unsure)
		require.False(t, word.Granted)
		s.restart()
		request := Message{Kind: MsgVote, Term: 4, Prev: 1, PrevTerm: 1, Agreed: []Agreed{{1, word.Life}}}
		require.False(t, one(t, s.recv(request), MsgVoteResp).Message.Granted)
		request.Agreed[0].Life = s.life
		out := s.step(Input{Kind: InReceive, Receive: s.fill(request)})
		grant := one(t, out.Send, MsgVoteResp)
		require.True(t, grant.Message.Granted)
		require.Equal(t, NoDoubt, out.Save.Doubt.Kind, "the doubt ends in the Save of the grant")
		require.Equal(t, Hard{4, 2, 1, 1, chainOf(logOf(1))}, out.Save.Hard)
		require.Equal(t, out.Save.Seq, grant.After)
	}},
	{"an agreement waits for the others, and fails if one has a newer log", func(t *testing.T) {
		for _, newer := range []bool{false, true} {
			s := newSolo(t, diskWith(stored{voters: 5, term: 3, commit: 1, log: logOf(1)}))
			s.timeout()
			for id := ReplicaID(2); id <= 4; id++ {
				s.recv(Message{Kind: MsgPreVoteResp, From: id, Life: 10 + uint64(id), Round: s.m.ballot.number, Unsure: true, Doubt: Tail})
			}
			require.Equal(t, PreVoting, s.m.role, "it waits an election timeout")
			if newer {
				s.recv(Message{Kind: MsgPreVoteResp, From: 5, Round: s.m.ballot.number, Prev: 2, PrevTerm: 1})
			}
			sent := only(s.timeout(), MsgVote)
			require.Equal(t, !newer, len(sent) > 0)
			if !newer {
				require.Equal(t, []Agreed{{2, 12}, {3, 13}, {4, 14}}, sent[0].Message.Agreed)
			}
		}
	}},
	{"raft:D14 a minority in doubt takes part in no election", func(t *testing.T) {
		// Replica 2 has lost an entry. A vote would end its doubt before it has the entry again, and it could then elect replica 3.
		for _, refuses := range []bool{false, true} { // replica 3 is silent, or refuses because it has just started
			s := newSolo(t, diskWith(stored{voters: 3, term: 3, commit: 1, log: logOf(1)}))
			s.timeout()
			s.recv(Message{Kind: MsgPreVoteResp, From: 2, Round: s.m.ballot.number, Unsure: true, Doubt: Tail})
			if refuses {
				s.recv(Message{Kind: MsgPreVoteResp, From: 3, Round: s.m.ballot.number})
			}
			require.Empty(t, only(s.timeout(), MsgVote))
		}
	}},
	{"raft:G19 a halted voter does not keep one in Tail doubt from voting", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		l := w.settled()
		w.commit("v")
		w.level()
		l.step(Input{Kind: InDisk, Disk: DiskDamaged})
		n := w.nodes[(l.i+1)%3]
		n.powerCut(1)
		n.start()
		w.until("another leader", func() bool { n := w.leader(); return n != nil && n.m.settled() })
		w.commit("w")
	}},
	{"raft:G19 a replica in Votes doubt refuses everything and is replaced", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		l := w.settled()
		w.commit("v")
		sick := w.nodes[(l.i+1)%3]
		sick.crash(0)
		sick.disk.doubt = Doubt{Kind: Votes, Cause: "damage"}
		sick.start()
		require.Equal(t, Halted, sick.m.role)
		w.until("the leader knows", func() bool { return l.m.peer(sick.m.self).lost })
		w.commit("w")
		require.Equal(t, Committed, w.wait(l.change(Change{Kind: Remove, Replica: sick.m.self})).Result)
		w.until("it is gone", func() bool { return sick.m.role == Vacant })
		w.grow(l, sick.i)
		w.level()
		require.Equal(t, NoDoubt, sick.m.doubt.Kind)
	}},
	{"raft:D4 damage that is found later halts the replica", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		l := w.settled()
		l.step(Input{Kind: InDisk, Disk: DiskDamaged})
		require.Equal(t, Damaged, l.halted.Kind)
		w.until("another leader", func() bool { n := w.leader(); return n != nil && n.m.settled() })
		w.commit("v")
	}},
	{"raft:J53 a replica halts if it has committed entries that the others have lost", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 3, commit: 3, log: logOf(1, 2, 2)}))
		out := s.step(Input{Kind: InReceive, Receive: s.fill(Message{
			Kind: MsgAppend, Term: 5, Prev: 1, PrevTerm: 1, Chain: chainOf(logOf(1)), Entries: []Entry{entry(2, 5)},
		})})
		require.Equal(t, CommittedLost, out.Halt.Kind)
		require.Equal(t, Index(2), out.Halt.Index)
	}},
}
