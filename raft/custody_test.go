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
		want historyMatch
	}{
		"the leader of the last entry": {Message{Kind: MsgGone, Term: 2}, compatible},
		"no history":                   {Message{Kind: MsgGone, Term: 5}, undecided},
		"only the tail differs":        {chunkOfTerm5(Run{2, 2}, Run{5, 4}), compatible},
		"a later term too early":       {chunkOfTerm5(Run{2, 2}, Run{5, 3}), contradicted},
		"an earlier term too late":     {chunkOfTerm5(Run{1, 1}, Run{5, 9}), contradicted},
		"begins later in the term":     {chunkOfTerm5(Run{2, 7}, Run{5, 9}), compatible},
		"begins in a later term":       {chunkOfTerm5(Run{3, 7}, Run{5, 9}), compatible},
		"begins in an earlier term":    {chunkOfTerm5(Run{1, 7}, Run{5, 9}), contradicted},
		"has only heard of the term":   {Message{Kind: MsgGone, Term: 2, Commit: 9, Runs: []Run{{1, 1}}}, contradicted},
		"a halted sender in the term":  {Message{Kind: MsgGone, Term: 2, Doubt: Votes}, undecided},
		"a descendant in the term":     {Message{Kind: MsgAppend, Term: 2, Fence: Fence{Group: 8}}, undecided},
		"differs before its end":       {Message{Kind: MsgGone, Term: 5, Commit: 2, Runs: []Run{{1, 1}}}, contradicted},
		"ends too early":               {Message{Kind: MsgGone, Term: 5, Commit: 2, Runs: []Run{{2, 2}}}, undecided},
	} {
		s := guarded(t)
		tt.msg.Fence = cmp.Or(tt.msg.Fence, s.m.fence)
		assert.Equal(t, tt.want, s.m.compareHistory(&tt.msg, 3), name)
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

// goneSince returns the removal by a group whose entries are of term 5 from an index on.
func goneSince(first Index) Message {
	runs := slices.DeleteFunc([]Run{{1, 1}, {2, 2}}, func(r Run) bool { return r.First >= first })
	return Message{Kind: MsgGone, Term: 5, Subject: 1, Commit: 9, Runs: append(runs, Run{5, first})}
}

func TestTheFileWaitsForEntriesThatAreNotDurableYet(t *testing.T) { // cluster:I21
	s := guarded(t)
	last := Message{Kind: MsgAppend, Term: 2, Prev: 4, PrevTerm: 2, Chain: s.m.log.lastChain(),
		Entries: []Entry{{Index: 5, Term: 2, Kind: Noop}}}
	seq := s.step(Input{Kind: InReceive, Receive: s.fill(last)}).Save.Seq
	require.Nil(t, s.ordered(SnapAside, goneSince(3)))
	out := s.step(Input{Kind: InSaved, Saved: seq})
	require.Len(t, out.Snap, 1)
	assert.Equal(t, Index(5), out.Snap[0].Ref.Index)
}

func TestAnEarlierFileDoesNotCoverTheNextReplica(t *testing.T) { // cluster:I21
	s := guarded(t)
	require.NotNil(t, s.ordered(SnapAside, goneSince(3)))
	s.reportAside(4)
	const next = 5<<16 + 1
	s.recv(Message{Kind: MsgAppend, Term: 5, To: next, Commit: 1,
		Entries: []Entry{{Index: 1, Term: 5, Kind: Noop}, {Index: 2, Term: 5, Kind: Noop}}})
	gone := Message{Kind: MsgGone, Term: 7, To: next, Subject: next, Commit: 9, Runs: []Run{{7, 1}}}
	order := s.ordered(SnapAside, gone)
	require.NotNil(t, order)
	assert.Equal(t, Index(2), order.Ref.Index)
	assert.Nil(t, s.out.Save)
}

// afterPowerCut returns a guarded replica whose group may have lost entry 3.
func afterPowerCut(t *testing.T) *solo {
	s := guarded(t)
	s.disk.doubt.Kind = Tail
	s.m = New(s.cfg, s.disk.boot(Boot{Now: s.now, Fence: s.m.fence, Node: s.m.node, Life: s.m.life, Synced: 2}))
	return s
}

func TestAPowerCutExcusesOnlyTheUnsyncedEntries(t *testing.T) { // cluster:I21
	for first, aside := range map[Index]bool{2: true, 3: false} {
		s := afterPowerCut(t)
		require.Nil(t, s.ordered(SnapAside, Message{Kind: MsgAppend, Term: 5, Prev: 3, PrevTerm: 5}))
		assert.Empty(t, s.recv(Message{Kind: MsgPreVote, Term: 5}), "that may be another survivor")
		answer := goneSince(first)
		answer.Subject = one(t, s.recv(Message{Kind: MsgHeartbeat, Term: 5}), MsgProbe).Message.Subject
		assert.Zero(t, answer.Subject)
		assert.Equal(t, aside, s.ordered(SnapAside, answer) != nil)
		assert.Equal(t, !aside, s.out.Halt != nil && s.out.Halt.Kind == Unsynced)
	}
}

func TestAnExcusedReplicaStillGuardsItsEarlierEntries(t *testing.T) { // cluster:I21
	s := afterPowerCut(t)
	s.recv(goneSince(3))
	s.restart()
	s.recv(goneSince(2))
	assert.True(t, s.out.View.Held)
	s.recv(goneSince(3))
	assert.Equal(t, Vacant, s.m.role)
}

func TestACommitAfterThePowerCutEndsTheExcuse(t *testing.T) { // cluster:I21
	s := afterPowerCut(t)
	s.recv(Message{Kind: MsgAppend, Term: 2, Prev: 4, PrevTerm: 2, Chain: s.m.log.lastChain(), Commit: 4})
	assert.NotNil(t, s.ordered(SnapAside, goneSince(3)))
}

func TestAnOlderReleaseNeedsNoHistory(t *testing.T) { // cluster:I21
	s := guarded(t)
	s.m.SetOldPeers(true)
	assert.NotNil(t, s.ordered(SnapStore, chunkOfTerm5()))
	s.recv(Message{Kind: MsgGone, Term: 5, Subject: 1})
	assert.Equal(t, Vacant, s.m.role)
}

func TestARemovedReplicaWaitsForAHistory(t *testing.T) { // cluster:I21
	for _, demand := range []Message{{Kind: MsgGone, Term: 5, Subject: 1}, {Kind: MsgAppend, Term: 5, To: 5<<16 + 1}} {
		asker, teller := guarded(t), guarded(t)
		question := one(t, asker.recv(demand), MsgProbe).Message
		answer := one(t, teller.keep(Input{Kind: InReceive, Receive: question}), MsgGone).Message
		answer.Term = 5
		asker.recv(answer)
		assert.Equal(t, Vacant, asker.m.role)

		unanswered := guarded(t)
		for range 60 {
			unanswered.now += 1000 * Millisecond
			require.Nil(t, unanswered.ordered(SnapAside, demand))
		}
		assert.Equal(t, Index(4), unanswered.m.log.last)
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
