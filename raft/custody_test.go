package raft

import (
	"cmp"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// guarded returns a replica whose entries 2 to 4 are of term 2. It knows that all but the last are committed.
func guarded(t *testing.T) *solo {
	s := newSolo(t, diskWith(stored{voters: 3, term: 2, commit: 3, log: logOf(1, 2, 2, 2)}))
	s.cfg.Guards = true
	s.restart()
	return s
}

// ordered steps a message, and returns the order of a kind that follows, or nil.
func (s *solo) ordered(kind SnapOrderKind, m Message) *SnapOrder {
	out := s.step(Input{Kind: InReceive, Receive: s.fill(m)})
	if i := slices.IndexFunc(out.Snap, func(o SnapOrder) bool { return o.Kind == kind }); i >= 0 {
		return &out.Snap[i]
	}
	return nil
}

func (s *solo) reportAside(index Index) *Output {
	return s.step(Input{Kind: InSnap, Snap: SnapEvent{Kind: SnapSetAside, Ref: SnapRef{Index: index}}})
}

func chunkOfTerm5(history ...Run) Message {
	return Message{Kind: MsgSnapChunk, Term: 5, Snap: &SnapRef{Index: 90, Term: 5, Chunks: 1}, Runs: history}
}

func TestAHistoryShowsWhetherItHasTheCommittedEntries(t *testing.T) { // cluster:I21
	for name, tt := range map[string]struct {
		msg  Message
		want kinship
	}{
		"the leader of the last entry": {Message{Kind: MsgGone, Term: 2}, confirmed},
		"no history":                   {Message{Kind: MsgGone, Term: 5}, unconfirmed},
		"only the tail differs":        {chunkOfTerm5(Run{2, 2}, Run{5, 4}), confirmed},
		"a later term too early":       {chunkOfTerm5(Run{2, 2}, Run{5, 3}), contradicted},
		"an earlier term too late":     {chunkOfTerm5(Run{1, 1}, Run{5, 9}), contradicted},
		"begins later in the term":     {chunkOfTerm5(Run{2, 7}, Run{5, 9}), confirmed},
		"begins in a later term":       {chunkOfTerm5(Run{3, 7}, Run{5, 9}), unconfirmed},
		"begins in an earlier term":    {chunkOfTerm5(Run{1, 7}, Run{5, 9}), contradicted},
		"has only heard of the term":   {Message{Kind: MsgGone, Term: 2, Commit: 9, Runs: []Run{{1, 1}}}, contradicted},
		"a halted sender in the term":  {Message{Kind: MsgGone, Term: 2, Doubt: Votes}, unconfirmed},
		"a descendant in the term":     {Message{Kind: MsgAppend, Term: 2, Fence: Fence{Group: 8}}, unconfirmed},
		"ends too early":               {Message{Kind: MsgGone, Term: 5, Commit: 2, Runs: []Run{{2, 2}}}, unconfirmed},
	} {
		s := guarded(t)
		tt.msg.Fence = cmp.Or(tt.msg.Fence, s.m.fence)
		assert.Equal(t, tt.want, s.m.compareHistory(&tt.msg), name)
	}
}

func TestAContradictedReplicaHaltsAfterItHasSetAllEntriesAside(t *testing.T) { // cluster:I21
	s := guarded(t)
	gone := Message{Kind: MsgGone, Term: 5, Subject: 1, Commit: 9, Runs: []Run{{2, 2}, {5, 3}}}
	order := s.ordered(SnapAside, gone)
	require.NotNil(t, order)
	assert.Equal(t, Index(4), order.Ref.Index)
	assert.Nil(t, s.out.Save)

	assert.True(t, s.reportAside(0).View.Held)
	assert.Nil(t, s.ordered(SnapAside, gone), "it pauses after a failure")
	s.now += retryAside
	require.NotNil(t, s.ordered(SnapAside, gone))
	s.disk.apply(s.reportAside(4).Save.Clone())
	s.restart()
	require.Equal(t, Halted, s.m.role)
	s.recv(gone)
	assert.Equal(t, Vacant, s.m.role)
}

func TestAHaltedReplicaWaitsForAConfirmation(t *testing.T) { // cluster:I21
	s := guarded(t)
	s.keep(Input{Kind: InDisk, Disk: DiskDamaged})
	s.recv(Message{Kind: MsgGone, Term: 5, Subject: 1, Commit: 9, Runs: []Run{{2, 2}, {5, 3}}})
	assert.True(t, s.out.View.Held)
	s.recv(Message{Kind: MsgGone, Term: 5, Subject: 1, Commit: 9, Runs: []Run{{2, 2}, {5, 4}}})
	assert.Equal(t, Vacant, s.m.role)
}

func TestTheSnapshotOfAnOlderReleaseWaitsUntilTheStateIsSetAside(t *testing.T) { // cluster:I21
	s := guarded(t)
	assert.Nil(t, s.ordered(SnapStore, chunkOfTerm5()))
	assert.Equal(t, Index(3), s.ordered(SnapAside, chunkOfTerm5()).Ref.Index)
	assert.Equal(t, Follower, s.reportAside(3).View.Role, "the leader may need its vote")
	assert.NotNil(t, s.ordered(SnapStore, chunkOfTerm5()))
}

func TestARemovedReplicaAsksForAHistoryUntilItGivesUp(t *testing.T) { // cluster:I21
	for _, demand := range []Message{{Kind: MsgGone, Term: 5, Subject: 1}, {Kind: MsgAppend, Term: 5, To: 5<<16 + 1}} {
		asker, teller := guarded(t), guarded(t)
		question := one(t, asker.recv(demand), MsgProbe).Message
		answer := one(t, teller.keep(Input{Kind: InReceive, Receive: question}), MsgGone).Message
		answer.Term = 5
		asker.recv(answer)
		assert.Equal(t, Vacant, asker.m.role)

		unanswered := guarded(t)
		for end := unanswered.now + confirmWithin; unanswered.now < end; unanswered.now += demandTerm {
			require.Nil(t, unanswered.ordered(SnapAside, demand))
		}
		assert.Equal(t, Index(3), unanswered.ordered(SnapAside, demand).Ref.Index)
	}
}

func TestRestartedVotersSkipTerms(t *testing.T) { // cluster:I21
	for _, tt := range []struct {
		knewLeader bool
		voter      ReplicaID // Subject of its answer
		skips      bool
	}{{false, 0, true}, {true, 2, true}, {true, 0, false}} {
		s := guarded(t)
		s.m.knewLeader = tt.knewLeader
		s.timeout()
		s.recv(Message{Kind: MsgPreVoteResp, Round: s.m.ballot.number, Granted: true, Subject: tt.voter})
		assert.Equal(t, tt.skips, s.m.term > 3, "%+v: term %d", tt, s.m.term)
	}
}

// The replica that has skipped to a term may lead it on a restored disk, and choose the next term for a failover.
func TestAReplicaThatHasHeardOfASkippedTermSkipsAsWell(t *testing.T) { // cluster:I21
	for heard, skips := range map[Term]bool{4: false, 5000: true} {
		s := guarded(t)
		s.m.knewLeader = true
		s.recv(Message{Kind: MsgAppendResp, Term: heard})
		s.timeout()
		s.recv(Message{Kind: MsgPreVoteResp, Round: s.m.ballot.number, Granted: true})
		require.Equal(t, Candidate, s.m.role)
		assert.Equal(t, skips, s.m.term > heard+1, "after term %d: term %d", heard, s.m.term)
	}
}
