package raft

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// sealingLeader returns a leader that has been asked for a seal while replica 3 lacks an entry.
func sealingLeader(t *testing.T) *solo {
	s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
	s.m.cfg.Lease = true
	s.lead()
	require.Equal(t, NotCaughtUp, s.alter(Change{Kind: Seal})[0].Why, "replica 3 has never answered")
	s.ackAll(3)
	s.propose(1)
	s.ackAll(2)
	require.Empty(t, s.alter(Change{ID: 7, Kind: Seal}))
	return s
}

func TestASealWaitsForAllMembersAndThenGivesUp(t *testing.T) {
	s := sealingLeader(t)
	last := s.m.log.last
	s.propose(2)
	require.Equal(t, last, s.m.log.last)

	s.now = s.m.transfer.until
	done := s.step(Input{Kind: InWake}).Done
	require.Equal(t, []Outcome{{ID: 7, Of: OfChange, Result: NotExecuted, Why: NotCaughtUp, Leader: 1,
		Node: nodeID(0)}},
		done)
	require.False(t, s.m.View().Sealed)
	require.Equal(t, last+1, s.m.log.last, "the postponed proposal")
}

func TestNothingFollowsASeal(t *testing.T) {
	s := sealingLeader(t)
	require.NotZero(t, s.m.View().Lease)
	s.ackAll(3)
	seal := s.m.log.last
	_, sealed := s.m.ChildStart()
	require.False(t, sealed, "it is not committed")
	require.Equal(t, seal, only(s.ackAll(2), MsgHeartbeat)[0].Message.Commit)
	s.step(Input{Kind: InApplied, Applied: seal})

	s.propose(2)
	s.alter(Change{Base: seal, Kind: Remove, Replica: 3})
	require.Equal(t, seal, s.m.log.last)
	require.Zero(t, s.m.View().Lease)
	_, _, claims := s.m.Claim()
	require.False(t, claims)
	require.Empty(t, s.step(Input{Kind: InSnap, Snap: SnapEvent{Kind: SnapWanted}}).Snap)
	s.step(Input{Kind: InRead, Read: []Read{{ID: 9}}})
	s.ackAll(2)
	require.Equal(t, NotLeader, s.out.Done[0].Why)
}

func TestATruncatedSealOpensTheGroup(t *testing.T) {
	s := sealingLeader(t)
	s.ackAll(3)
	s.restart()
	require.True(t, s.m.View().Sealed)
	s.recv(Message{
		Kind: MsgAppend, Term: 9, Prev: 2, PrevTerm: 2, Chain: chainOf(s.disk.entries[:2]),
		Entries: []Entry{{Index: 3, Term: 9, Kind: Noop}},
	})
	require.False(t, s.m.View().Sealed)
}

func TestAChildIsBornOnce(t *testing.T) {
	parent := sealingLeader(t)
	parent.ackAll(3)
	parent.ackAll(2)
	legacy, _ := parent.m.ChildStart()
	birth := Input{Kind: InBirth, Birth: &legacy}

	s := newSolo(t, image{})
	require.Equal(t, legacy.Point, *s.step(birth).Save.Reset)
	s.save()
	require.Empty(t, s.timeout(), "it has no state yet")
	out := s.step(Input{Kind: InInherit, Campaigns: true})
	require.Len(t, only(out.Send, MsgVote), 2)
	require.Len(t, out.Snap, 1)

	require.Nil(t, s.step(birth).Save, "it would forget its vote")
	s.step(Input{Kind: InDrop})
	require.Nil(t, s.step(birth).Save)
}

// A node that has not heard of a split yet drops the messages for the children.
func TestALeaderRepeatsTheProbeOfANewConnection(t *testing.T) {
	s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
	s.lead()
	s.ackAll(3)
	one(t, s.keep(Input{Kind: InPeer, Peer: PeerEvent{Kind: PeerUp, Node: nodeID(2)}}), MsgAppend)
	var probes []Outgoing
	for range 2 * restoreBeats {
		s.now += s.m.cfg.Heartbeat
		probes = append(probes, only(s.keep(Input{Kind: InWake}), MsgAppend)...)
		s.ackAll(2)
	}
	require.NotEmpty(t, probes)
}

func TestAChildRestsAfterItsFirstSnapshotHasFailed(t *testing.T) {
	parent := sealingLeader(t)
	parent.ackAll(3)
	parent.ackAll(2)
	legacy, _ := parent.m.ChildStart()
	s := newSolo(t, image{})
	s.keep(Input{Kind: InBirth, Birth: &legacy})
	s.keep(Input{Kind: InInherit})
	s.lead()
	s.recv(Message{Kind: MsgAppendResp, From: 3, Prev: legacy.Index, Runs: []Run{{}}}) // it is empty

	require.Empty(t, s.step(Input{Kind: InSnap, Snap: SnapEvent{Kind: SnapFailed}}).Snap)
	s.m.probe(s.m.peer(3))
	require.Len(t, s.step(Input{Kind: InWake}).Snap, 1)
}
