package raft

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// leaderOfThree returns a leader whose followers 2 and 3 have all its entries.
func leaderOfThree(t *testing.T, cfg Options) *solo {
	s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
	s.cfg = cfg
	s.restart()
	s.lead()
	s.ackAll(2)
	s.ackAll(3)
	return s
}

// beat lets the leader send its next heartbeat, and its followers answer. It returns the Append messages that this causes.
func (s *solo) beat(full ...bool) (appends []Outgoing) {
	s.now += s.m.cfg.Heartbeat
	s.keep(Input{Kind: InWake})
	for i, full := range full {
		appends = append(appends, only(s.recv(Message{Kind: MsgHeartbeatResp, From: ReplicaID(i + 2), Round: s.m.lead.round, Unsure: full}), MsgAppend)...)
	}
	return appends
}

func TestALongEntryIsNotRepeatedWhileItTravels(t *testing.T) {
	const beats = 10
	s := leaderOfThree(t, Options{})
	require.Len(t, only(s.keep(Input{Kind: InPropose, Propose: []Proposal{{ID: 1, Data: make([]byte, beats*beatBytes)}}}), MsgAppend), 2)
	for i := range beats - 1 {
		require.Empty(t, s.beat(false, false), "heartbeat %d", i)
	}
	assert.Len(t, s.beat(false, false), 2, "it may be lost after all")
}

func TestALongWriteIsNoStall(t *testing.T) {
	s := leaderOfThree(t, Options{})
	s.step(Input{Kind: InPropose, Propose: []Proposal{{ID: 1, Data: []byte("v")}}})
	for range 3 {
		s.now += s.m.cfg.DiskStall / 2
		require.False(t, s.step(Input{Kind: InDisk, Disk: DiskBusy}).View.Refuses)
	}
	s.now += s.m.cfg.DiskStall
	assert.True(t, s.step(Input{Kind: InWake}).View.Refuses)
}

func TestAFullDiskTakesCommandsThatMakeRoom(t *testing.T) { // raft:D9
	s := leaderOfThree(t, Options{})
	s.step(Input{Kind: InDisk, Disk: DiskFull})
	in := Input{Kind: InPropose, Propose: []Proposal{{ID: 1, Data: []byte("v")}}}
	require.Equal(t, DiskRefuses, s.step(in).Done[0].Why)
	in.Frees = true
	assert.Len(t, s.step(in).Save.Entries, 1)
}

func TestAFailedTransferDoesNotRefuseACommandThatMakesRoom(t *testing.T) { // raft:D9
	s := leaderOfThree(t, Options{})
	s.step(Input{Kind: InDisk, Disk: DiskFull})
	s.beat(false, false)
	require.True(t, s.m.transfer.active)
	in := Input{Kind: InPropose, Propose: []Proposal{{ID: 1, Data: []byte("v")}}, Frees: true}
	done := s.step(in).Done
	require.Len(t, done, 1)
	assert.Equal(t, Busy, done[0].Why)
	for range 2 * 2 * s.m.cfg.ElectionMax / s.m.cfg.Heartbeat { // no follower takes over
		s.beat(false, false)
	}
	assert.Len(t, s.step(in).Save.Entries, 1)
}

func TestADiskThatFillsAgainCausesOffersAtOnce(t *testing.T) { // raft:D9
	s := leaderOfThree(t, Options{})
	s.step(Input{Kind: InDisk, Disk: DiskFull})
	for range 2 * 2 * s.m.cfg.ElectionMax / s.m.cfg.Heartbeat { // no follower takes over
		s.beat(false, false)
	}
	require.False(t, s.m.transfer.active, "the leader pauses after both have declined")
	s.step(Input{Kind: InDisk, Disk: DiskRoom})
	s.step(Input{Kind: InDisk, Disk: DiskFull})
	s.beat(false, false)
	assert.True(t, s.m.transfer.active)
}

func TestALeaderKnowsWhenMostDisksAreFull(t *testing.T) { // raft:D9
	follower := newSolo(t, diskWith(stored{voters: 3, term: 1}))
	follower.step(Input{Kind: InDisk, Disk: DiskFull})
	require.True(t, one(t, follower.recv(Message{Kind: MsgHeartbeat}), MsgHeartbeatResp).Message.Unsure)
	for _, tt := range []struct {
		full    []bool // of the followers that answer
		cramped bool
	}{{[]bool{true, false}, false}, {[]bool{true, true}, true}, {[]bool{true}, true}, {[]bool{false}, false}} {
		s := leaderOfThree(t, Options{})
		for range 10 {
			s.beat(tt.full...)
		}
		assert.Equal(t, tt.cramped, s.m.View().Cramped, "%v", tt.full)
	}
}

func TestAFrugalLeaderKeepsEntriesOnlyForPeersThatLackThem(t *testing.T) {
	s := leaderOfThree(t, Options{Frugal: true})
	s.beat(false, false)
	s.propose(1)
	s.ackAll(2)
	s.step(Input{Kind: InApplied, Applied: s.m.log.last})
	s.beat(false, false)
	require.Positive(t, s.m.Bytes())
	s.ackAll(3)
	s.step(Input{Kind: InWake})
	assert.Zero(t, s.m.Bytes())
}
