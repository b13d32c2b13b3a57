package raft

// Without Options.Release, each acknowledgement has the state hash of its sender's newest snapshot. If two snapshots
// of one index differ, both replicas halt, because either may be the wrong one.

// noteCut remembers the state hash of the newest snapshot, if it is to be compared.
func (m *Machine) noteCut(ref *SnapRef) {
	if m.cfg.Release == 0 {
		m.snap.cut = Cut{ref.Index, ref.State}
	}
}

// compareCut halts the replica if a peer's state at the same index has another hash. It tells the peer, unless the peer
// has found the difference.
func (m *Machine) compareCut(msg *Message) {
	ours := m.snap.cut
	if ours.Index == 0 || msg.Cut.Index != ours.Index || msg.Cut.State == ours.State {
		return
	}
	if msg.Kind != MsgEvidence {
		m.reply(msg, &Message{Kind: MsgEvidence, Cut: ours}, 0)
	}
	m.halt(Evidence{
		Kind: StateDiffers, Index: ours.Index, Term: m.term, Peer: msg.From, Ours: ours.State, Theirs: msg.Cut.State,
	})
}
