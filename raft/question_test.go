package raft

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// leaderOf returns a leader in term 2 that all voters follow in their second life.
func leaderOf(t *testing.T, voters int) *solo {
	s := newSolo(t, diskWith(stored{voters: voters, term: 1}))
	s.timeout()
	for _, msg := range []Message{
		{Kind: MsgPreVoteResp, Round: s.m.ballot.number}, {Kind: MsgVoteResp}, {Kind: MsgAppendResp, Round: 1},
	} {
		for id := 2; id <= voters; id++ {
			msg.From, msg.Life, msg.Granted = ReplicaID(id), 2, true
			s.recv(msg)
		}
	}
	require.Equal(t, Leader, s.m.role)
	return s
}

// commitAll lets all peers of the result of leaderOf acknowledge its log.
func (s *solo) commitAll() *solo {
	for _, p := range s.m.lead.peers {
		s.recv(Message{Kind: MsgAppendResp, From: p.id, Life: 2, Granted: true, Match: s.m.log.last})
	}
	s.applied()
	return s
}

// question is a request of replica 2 to the result of leaderOf.
var question = Message{Kind: MsgReadIndex, From: 2, Life: 2, Round: 7}

func TestALeaderAndTheAskerConfirmAReadIfTheyAreAMajority(t *testing.T) { // raft:R12
	for voters, answers := range map[int]int{2: 1, 3: 1, 4: 0, 5: 0} {
		s := leaderOf(t, voters).commitAll()
		s.propose(1)
		sent := only(s.recv(question), MsgReadIndexResp)
		require.Len(t, sent, answers, "%d voters", voters)
		for _, answer := range sent {
			assert.Equal(t, s.m.commit, answer.Message.Match)
			assert.Empty(t, only(s.out.Send, MsgHeartbeat))
		}
	}
}

// In each case another leader may have been elected, or may have committed entries that this one does not know.
func TestAQuestionThatProvesNoMajorityWaitsForARound(t *testing.T) { // raft:R12, raft:I12
	addLearner := func(s *solo) { require.Empty(s.t, s.alter(Change{Kind: AddLearner, Node: nodeID(3)})) }
	for name, prepare := range map[string]func(s *solo, q *Message){
		"an earlier term":    func(_ *solo, q *Message) { q.Term = 1 },
		"an earlier life":    func(_ *solo, q *Message) { q.Life = 1 },
		"an unknown life":    func(_ *solo, q *Message) { q.Life = 3 },
		"doubt":              func(_ *solo, q *Message) { q.Doubt = Tail },
		"a lost replica":     func(s *solo, _ *Message) { s.recv(Message{Kind: MsgAppendResp, Doubt: Votes}) },
		"no entry committed": func(s *solo, _ *Message) { *s = *leaderOf(s.t, 3) },
		"changing members":   func(s *solo, _ *Message) { addLearner(s) },
		"a disk that may have been set back": func(s *solo, q *Message) {
			q.Life = 3
			s.recv(Message{Kind: MsgHeartbeatResp, Life: 3})
		},
		"a learner": func(s *solo, q *Message) {
			addLearner(s)
			q.From = s.commitAll().m.lead.peers[2].id
		},
		"a transfer": func(s *solo, _ *Message) { s.keep(Input{Kind: InTransfer, Transfer: Transfer{ID: 1, To: 3}}) },
		"a seal": func(s *solo, _ *Message) {
			s.alter(Change{Kind: Seal})
			require.True(s.t, s.commitAll().m.config().Sealed)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, q := leaderOf(t, 3).commitAll(), question
			prepare(s, &q)
			assert.Empty(t, only(s.recv(q), MsgReadIndexResp))
			assert.Len(t, s.m.reads.list, 1)
		})
	}
}

func TestAQuestionConfirmsNoReadOfTheLeaderAndRenewsNoLease(t *testing.T) { // raft:R12, raft:I13
	s := leaderOf(t, 3).commitAll()
	s.m.cfg.Lease = true
	lease := s.m.leaseUntil()
	require.NotZero(t, lease)
	s.now += 10 * Millisecond
	s.ask(1)
	one(t, s.recv(question), MsgReadIndexResp)
	assert.Empty(t, s.out.Done)
	assert.Equal(t, lease, s.m.leaseUntil())
}

func TestADeposedLeaderConfirmsNoReadOfItsLastFollower(t *testing.T) { // raft:R12, raft:I12
	w := newWorld(t, plan{voters: 5, seed: 2})
	l := w.settled()
	w.run(100 * Millisecond)
	f := w.nodes[(l.i+1)%5]
	l.m.cfg.ElectionMax = 60_000 * Millisecond // it does not notice that it has no majority
	for i := 2; i < 5; i++ {
		w.cut(l.i, (l.i+i)%5)
		w.cut(f.i, (l.i+i)%5)
	}
	w.until("another leader", func() bool { return w.leader() != l && w.leader().m.settled() })
	w.commit("v")
	require.Equal(t, Leader, l.m.role)
	assert.Equal(t, NotExecuted, w.wait(f.read()).Result)
}

func TestAFollowerHasFourQuestionsOpen(t *testing.T) {
	s := newSolo(t, diskWith(stored{voters: 3, term: 1, commit: 1, log: logOf(1)}))
	s.recv(Message{Kind: MsgHeartbeat})
	s.applied()
	for id := range uint64(4) {
		one(t, s.ask(id), MsgReadIndex)
	}
	require.Empty(t, s.ask(4))
	sent := s.recv(Message{Kind: MsgReadIndexResp, Round: 2, Match: 1, Granted: true})
	assert.Len(t, s.out.Done, 2, "the second answer replaces the first")
	assert.Equal(t, Round(5), one(t, sent, MsgReadIndex).Message.Round)
	assert.Empty(t, s.applied().Send, "each read has its question")
}
