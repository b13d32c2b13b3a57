package raft

// Without Options.Release, the acknowledgement of an Append carries the state hash of its sender's newest snapshot. If
// two snapshots at the same index differ, both replicas halt, because either one may be wrong.

// noteCut remembers the newest snapshot's state hash, if hashes are being compared.
func (m *Machine) noteCut(ref *SnapRef) {
	if m.cfg.Release == 0 {
		m.snap.cut = Cut{ref.Index, ref.State}
	}
}

// compareCut halts the replica if a peer's state has a different hash at the same index. It notifies the peer, unless
// the peer found the difference first.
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
