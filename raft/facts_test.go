package raft

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAPreVoteForAnEarlierLifeDoesNotCount(t *testing.T) { // raft:E8
	s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
	s.timeout()
	s.recv(Message{Kind: MsgPreVoteResp, Round: s.m.ballot.number, Granted: true, Asked: s.life + 1})
	require.Equal(t, PreVoting, s.m.role)
	s.recv(Message{Kind: MsgPreVoteResp, Round: s.m.ballot.number, Granted: true})
	require.Equal(t, Candidate, s.m.role)
}

func TestALeaderWithAMajorityRefusesVotes(t *testing.T) { // raft:N5; Raft, section 4.2.3
	s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
	s.lead()
	term, sent := s.m.term, s.now
	s.now = sent + 149*Millisecond
	require.False(t, one(t, s.recv(Message{Kind: MsgVote, From: 3, Term: term + 1, Prev: 9, PrevTerm: term}), MsgVoteResp).Message.Granted)
	require.Equal(t, Leader, s.m.role)
	require.Equal(t, term, s.m.term)
	s.now = sent + 150*Millisecond
	require.True(t, one(t, s.recv(Message{Kind: MsgVote, From: 3, Term: term + 1, Prev: 9, PrevTerm: term}), MsgVoteResp).Message.Granted)
}

func TestAHigherTermEndsALeadership(t *testing.T) {
	for _, kind := range []MessageKind{MsgPreVoteResp, MsgVoteResp, MsgAppendResp, MsgHeartbeatResp, MsgSnapResp, MsgReadIndex, MsgReadIndexResp, MsgProbe, MsgProbeResp} {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		s.lead()
		s.recv(Message{Kind: kind, Term: 7})
		require.Equal(t, Follower, s.m.role, "%v", kind)
		require.Equal(t, Term(7), s.disk.hard.Term)
	}
}

func TestSavedIsIgnoredForAnUnknownSave(t *testing.T) {
	s := newSolo(t, diskWith(stored{voters: 3, term: 1, commit: 1, log: logOf(1)}))
	ack := func(term Term) Seq {
		s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: MsgAppend, Prev: 1, PrevTerm: 1, Chain: chainOf(logOf(1)), Entries: logOf(1, term)[1:]})})
		return one(t, s.out.Send, MsgAppendResp).After
	}
	require.Equal(t, Seq(1), ack(1))
	s.step(Input{Kind: InSaved, Saved: 5})
	require.Equal(t, Index(1), s.m.disk.durable)
	s.step(Input{Kind: InSaved, Saved: 1})
	require.Equal(t, Index(2), s.m.disk.durable)
	s.step(Input{Kind: InSaved, Saved: 0})
	require.Equal(t, Seq(1), s.m.disk.saved, "nor for an old one")
}

func TestTheIDOfARemovedReplicaIsNotReused(t *testing.T) { // raft:I29
	s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
	s.lead()
	add := func() ReplicaID {
		require.Empty(t, s.alter(Change{Base: s.m.config().Version, Kind: AddLearner, Node: nodeID(8)}))
		s.ackAll(2)
		members := s.m.Configuration().Members
		return members[len(members)-1].Replica
	}
	first := add()
	require.Empty(t, s.alter(Change{Base: s.m.config().Version, Kind: Remove, Replica: first}))
	s.ackAll(2)
	require.Equal(t, first+1, add())
}

func TestLoadedEntriesMustMatchTheLog(t *testing.T) {
	s := newSolo(t, diskWith(stored{voters: 3, term: 3, commit: 3, log: logOf(1, 2, 2)}))
	s.lead()
	s.recv(Message{Kind: MsgAppendResp, From: 3, Prev: 3, Match: 1, Runs: []Run{{0, 0}, {1, 1}}})
	require.Equal(t, []LoadOrder{{1, s.m.cfg.AppendBytes}}, s.out.Load)
	other := s.keep(Input{Kind: InLoaded, Loaded: Loaded{After: 1, Chain: chainOf(logOf(1)), Entries: logOf(1, 3, 3)[1:]}})
	require.Empty(t, only(other, MsgAppend), "entries of another term")
	require.NotEmpty(t, s.out.Load, "the leader orders them again")
	sent := s.keep(Input{Kind: InLoaded, Loaded: Loaded{After: 1, Chain: chainOf(logOf(1)), Entries: logOf(1, 2, 2)[1:]}})
	require.Equal(t, logOf(1, 2, 2)[1:], one(t, sent, MsgAppend).Message.Entries)
}

func TestAnAnswerOfAnEarlierTermDoesNotCount(t *testing.T) { // raft:I10: the entries may have been truncated since
	s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
	s.lead()
	s.propose(1)
	commit, last := s.m.commit, s.m.log.last
	s.recv(Message{Kind: MsgAppendResp, Term: s.m.term - 1, Granted: true, Match: last})
	require.Equal(t, commit, s.m.commit)
	s.recv(Message{Kind: MsgAppendResp, Granted: true, Match: last})
	require.Equal(t, last, s.m.commit)
}

func TestTheChainCoversAllEarlierEntries(t *testing.T) { // raft:L13
	mine, other := logOf(1, 1, 1), logOf(1, 1, 1)
	other[0].Data, other[0].Sum = []byte("x"), 1
	for _, prev := range []Index{2, 3} {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		s.recv(Message{Kind: MsgAppend, Entries: mine})
		require.Equal(t, Index(3), s.m.log.last)
		s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: MsgAppend, Prev: prev, PrevTerm: 1, Chain: chainOf(other[:prev])})})
		require.Equal(t, ChainDiffers, s.out.Halt.Kind, "%d", prev)
	}
}

func TestALeaderThatIsNoVoterDoesNotCountItself(t *testing.T) { // Raft, section 4.2.2
	s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
	s.lead()
	require.Empty(t, s.alter(Change{Kind: Remove, Replica: 1}))
	commit := s.m.commit
	s.ackAll(2)
	require.Equal(t, commit, s.m.commit, "only one of two voters has it")
	s.ackAll(3)
	require.Equal(t, Vacant, s.m.role)
}

func TestLostMembersCountTowardsTheMajority(t *testing.T) { // raft:C9
	s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
	s.lead()
	for _, id := range []ReplicaID{2, 3} {
		s.recv(Message{Kind: MsgHeartbeatResp, From: id, Doubt: Votes})
		require.True(t, s.m.Members(nil)[id-1].Lost)
	}
	commit := s.m.commit
	s.propose(1)
	require.Equal(t, commit, s.m.commit)
}

func TestLearnersDoNotCount(t *testing.T) { // raft:I1, raft:I10
	disk := diskWith(stored{voters: 5, term: 1})
	disk.floor.Config.Members[3].Voter, disk.floor.Config.Members[4].Voter = false, false
	s := newSolo(t, disk)
	s.timeout()
	for _, id := range []ReplicaID{4, 5} {
		s.recv(Message{Kind: MsgPreVoteResp, From: id, Round: s.m.ballot.number, Granted: true})
	}
	require.Equal(t, PreVoting, s.m.role)
	s.recv(Message{Kind: MsgPreVoteResp, From: 2, Round: s.m.ballot.number, Granted: true})
	for _, id := range []ReplicaID{4, 5} {
		s.recv(Message{Kind: MsgVoteResp, From: id, Granted: true})
	}
	require.Equal(t, Candidate, s.m.role)
	s.recv(Message{Kind: MsgVoteResp, From: 2, Granted: true})
	require.Equal(t, Leader, s.m.role)
	s.ackAll(4)
	s.ackAll(5)
	require.Zero(t, s.m.commit)
	require.Zero(t, s.m.lead.quorum)
	s.ackAll(2)
	require.Equal(t, s.m.log.last, s.m.commit)
}

func TestATruncationEndsNoProposal(t *testing.T) { // another replica may still hold the entry
	s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
	s.lead()
	s.propose(7)
	last := s.m.log.last
	chain, _ := s.m.log.chain(last - 1)
	s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: MsgAppend, Term: 9, Prev: last - 1, PrevTerm: 2, Chain: chain, Entries: []Entry{{Index: last, Term: 9, Kind: Noop}}})})
	require.NotNil(t, s.out.Save.Truncate)
	require.Empty(t, s.out.Done)
	s.save()
	s.recv(Message{Kind: MsgHeartbeat, Commit: last})
	out := s.applied()
	require.Equal(t, []Outcome{{ID: 7, Of: OfProposal, Result: NotExecuted, Why: Overwritten, Leader: 2, Node: nodeID(1)}}, out.Done)
}

func TestANodeHasOneReplicaOfAGroup(t *testing.T) {
	s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
	s.lead()
	require.Equal(t, NotMember, s.alter(Change{Kind: AddLearner, Node: nodeID(2)})[0].Why)
}

func TestAnswersInDoubtDoNotCount(t *testing.T) {
	s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
	s.lead()
	s.ackAll(3)
	require.NotZero(t, s.m.peer(3).match)
	s.recv(Message{Kind: MsgHeartbeatResp, From: 3, Life: 2, Doubt: Tail})
	require.Zero(t, s.m.peer(3).match)
}

func TestAHeartbeatIsIdleIfNobodyWaitsForTheAnswer(t *testing.T) {
	s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
	s.lead()
	s.applied()
	beat := func() (idle []bool) {
		s.now = s.m.lead.nextBeat
		for _, o := range only(s.keep(Input{Kind: InWake}), MsgHeartbeat) {
			idle = append(idle, o.Message.Granted)
		}
		return idle
	}
	require.Equal(t, []bool{true, false}, beat(), "replica 3 has not acknowledged the first entry")
	s.ackAll(3)
	require.Equal(t, []bool{true, true}, beat())
	for _, o := range only(s.ask(1), MsgHeartbeat) {
		require.False(t, o.Message.Granted, "a read waits")
	}
	require.Equal(t, []bool{false, false}, beat(), "the read still waits")

	answer := func(idle bool) bool {
		f := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		return one(t, f.recv(Message{Kind: MsgHeartbeat, Round: 1, Granted: idle}), MsgHeartbeatResp).Message.Granted
	}
	require.True(t, answer(true))
	require.False(t, answer(false))
}

func TestAnAnswerConfirmsOnlyReadsFromBeforeItsRequest(t *testing.T) { // raft:R9, raft:I12
	s := newSolo(t, diskWith(stored{voters: 3, term: 1, commit: 1, log: logOf(1)}))
	s.recv(Message{Kind: MsgHeartbeat})
	s.applied()
	first := one(t, s.ask(1), MsgReadIndex).Message
	second := one(t, s.ask(2), MsgReadIndex).Message
	s.recv(Message{Kind: MsgReadIndexResp, Round: first.Round, Match: 1, Granted: true})
	require.Len(t, s.out.Done, 1)
	require.Greater(t, second.Round, first.Round)
	s.recv(Message{Kind: MsgReadIndexResp, Round: second.Round, Match: 1, Granted: true})
	require.Equal(t, uint64(2), s.out.Done[0].ID)
}

func TestAChunkOfAnotherFileIsNotStored(t *testing.T) { // raft:S5
	s := newSolo(t, diskWith(stored{voters: 3, term: 2}))
	newer := &SnapRef{Index: 9, Term: 2, Chain: 5, Chunks: 3, Sum: 1, Config: s.disk.floor.Config}
	older := &SnapRef{Index: 8, Term: 2, Chain: 4, Chunks: 3, Sum: 2, Config: s.disk.floor.Config}
	s.recv(Message{Kind: MsgSnapChunk, Snap: newer})
	require.Len(t, s.out.Snap, 1)
	sent := s.recv(Message{Kind: MsgSnapChunk, Snap: older, Chunk: 1})
	require.Empty(t, s.out.Snap)
	require.Equal(t, *newer, *one(t, sent, MsgSnapResp).Message.Snap)
	s.recv(Message{Kind: MsgSnapChunk, Snap: newer, Chunk: 2})
	require.Empty(t, s.out.Snap, "nor a chunk out of order")
	s.recv(Message{Kind: MsgSnapChunk, Snap: newer, Chunk: 1})
	require.Len(t, s.out.Snap, 1)
}

func TestAProbeOfAnEarlierLifeEndsNoDoubt(t *testing.T) {
	disk := diskWith(stored{voters: 3, term: 3, commit: 1, log: logOf(1)})
	disk.doubt = Doubt{Kind: Tail}
	s := newSolo(t, disk)
	s.recv(Message{Kind: MsgHeartbeat})
	s.recv(Message{Kind: MsgAppend, Prev: 1, PrevTerm: 1, Chain: chainOf(logOf(1))})
	s.recv(Message{Kind: MsgProbeResp, Match: 1, Asked: s.life + 1})
	require.Equal(t, Tail, s.m.doubt.Kind)
	s.recv(Message{Kind: MsgProbeResp, Match: 1, Asked: s.life})
	require.Equal(t, NoDoubt, s.m.doubt.Kind)
}

func TestAHaltedReplicaRefusesEverything(t *testing.T) { // raft:G19
	s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
	s.keep(Input{Kind: InDisk, Disk: DiskDamaged})
	require.Equal(t, Halted, s.m.role)
	for _, m := range []Message{{Kind: MsgAppend, Entries: logOf(1), Commit: 1}, {Kind: MsgHeartbeat, Commit: 1}, {Kind: MsgVote, Term: 5, Prev: 9, PrevTerm: 4}, {Kind: MsgPreVote, Term: 5, Prev: 9, PrevTerm: 4}} {
		out := s.step(Input{Kind: InReceive, Receive: s.fill(m)})
		require.Nil(t, out.Save, "%v", m.Kind)
		require.Len(t, out.Send, 1)
		require.Equal(t, Votes, out.Send[0].Message.Doubt)
		require.False(t, out.Send[0].Message.Granted)
		require.Equal(t, Halted, s.m.role)
	}
	require.Empty(t, s.timeout())
}

func TestALongProposalHasMoreTime(t *testing.T) { // raft:I18
	s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
	s.lead()
	s.step(Input{Kind: InPropose, Propose: []Proposal{{ID: 1}, {ID: 2, Data: make([]byte, 2*timeoutBytes)}}})
	begun := s.now
	for i, want := range [][]uint64{{1}, nil, {2}} {
		s.now = begun + Time(i+1)*s.m.cfg.OutcomeTimeout
		s.step(Input{Kind: InWake})
		var ended []uint64
		for _, o := range s.out.Done {
			require.Equal(t, Unknown, o.Result)
			ended = append(ended, o.ID)
		}
		require.Equal(t, want, ended, "after %d s", i+1)
	}
}
