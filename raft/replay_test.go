package raft

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// replaying returns a replica that started a minute ago with three entries, and has applied none.
func replaying(t *testing.T) *solo {
	s := newSolo(t, diskWith(stored{voters: 3, term: 1, commit: 3, log: logOf(1, 1, 1)}))
	s.keep(Input{Kind: InWake})
	s.now += 60_000 * Millisecond
	return s
}

func TestARestartedReplicaIsUnfitUntilItHasAppliedItsLog(t *testing.T) {
	s := replaying(t)
	unfit := func() bool { return one(t, s.recv(Message{Kind: MsgHeartbeat}), MsgHeartbeatResp).Message.Unfit }
	write := func() {
		last := s.m.log.last
		chain, _ := s.m.log.chain(last)
		entries := []Entry{entry(last+1, 1)}
		s.recv(Message{Kind: MsgAppend, Prev: last, PrevTerm: 1, Chain: chain, Entries: entries, Commit: last + 1})
	}
	write()
	assert.True(t, unfit())
	assert.True(t, s.step(Input{Kind: InApplied, Applied: 3}).View.Loading)
	assert.True(t, unfit(), "it lacks the writes of a minute")
	write()
	assert.False(t, s.step(Input{Kind: InApplied, Applied: 4}).View.Loading)
	assert.False(t, unfit(), "under writes, it never has the very last entry")
}

func TestAReplicaThatReplaysLeadsOnlyUntilAnotherCan(t *testing.T) {
	s := replaying(t)
	s.lead()
	beat := func(unfit bool) []Outgoing {
		s.recv(Message{Kind: MsgHeartbeatResp, Round: s.m.lead.round, Unfit: unfit})
		s.now += s.m.cfg.Heartbeat
		return only(s.keep(Input{Kind: InWake}), MsgTimeoutNow)
	}
	for range 100 {
		require.Empty(t, beat(true))
	}
	require.Equal(t, Leader, s.m.role)
	assert.NotEmpty(t, beat(false))
}

func TestWithoutALeaderALoadEndsWithTheCommittedEntries(t *testing.T) {
	s := newSolo(t, diskWith(stored{voters: 3, term: 1, commit: 2, log: logOf(1, 1, 1)}))
	s.m.leaderless = s.now
	s.keep(Input{Kind: InWake})
	assert.True(t, s.step(Input{Kind: InApplied, Applied: 2}).View.Loading, "the last entry may be committed, too")
	s.now += s.m.cfg.Unsure
	assert.False(t, s.step(Input{Kind: InWake}).View.Loading)
}
