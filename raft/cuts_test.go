package raft

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWithoutAReleaseDifferentSnapshotsHaltBothReplicas(t *testing.T) {
	for _, kind := range []MessageKind{MsgAppendResp, MsgEvidence} {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		s.lead()
		s.applied()
		ref := SnapRef{Index: 1, Term: 2, Chain: s.m.log.lastChain(), Chunks: 1, State: 5, Config: s.disk.floor.Config}
		s.keep(Input{Kind: InSnap, Snap: SnapEvent{Kind: SnapTaken, Ref: ref}})
		if kind == MsgEvidence { // it is the follower
			sent := s.recv(Message{Kind: MsgAppend, Term: 3, Prev: 1, PrevTerm: 2, Chain: ref.Chain})
			require.Equal(t, Cut{1, 5}, one(t, sent, MsgAppendResp).Message.Cut)
		}
		for _, cut := range []Cut{{1, 5}, {2, 6}, {1, 6}} {
			require.Nil(t, s.out.Halt)
			s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: kind, Granted: true, Match: 1, Cut: cut})})
		}
		require.NotNil(t, s.out.Halt)
		require.Equal(t, StateDiffers, s.out.Halt.Kind)
		if kind == MsgAppendResp {
			require.Equal(t, Cut{1, 5}, one(t, s.out.Send, MsgEvidence).Message.Cut)
		}
	}
}
