package raft

// A volatile follower would hold a stream beside its old state, which doubles its memory. So it sheds the state when
// the stream begins. That costs the group no leader: the stream shows that the follower lacks a committed entry, so it
// cannot win an election. It keeps its log, by which it votes, and accepts no entries, so it never becomes the only
// candidate. Its refusals name the committed entry, and any leader answers them with a stream that includes it.

// SetShedding sets whether a volatile replica sheds its state. All members of the group must understand its refusals.
func (m *Machine) SetShedding(allowed bool) { m.sheds = allowed }

// shedFor drops the state if a stream begins whose last entry is not in the log.
func (m *Machine) shedFor(stream *SnapRef) {
	if m.sheds && m.snap.shed == 0 && m.handed > 0 && !m.contains(stream) {
		m.comparison.own = testimony{}
		m.snap.shed = stream.Index
		m.out.Snap = append(m.out.Snap, SnapOrder{Kind: SnapShed})
	}
}

// stateless reports whether the state machine has no complete state.
func (s *snapshots) stateless() bool { return s.installing || s.shed != 0 }

// onShed handles the refusal of a peer that waits for a stream with a committed entry. A new leader may not know yet
// that the entry is committed, and may be unable to commit anything without this peer.
func (m *Machine) onShed(p *peer, committed Index) {
	m.learnCommit(committed)
	if p.state != restoring || p.file != nil && p.file.Index < committed {
		p.state, p.file = restoring, nil
		p.rewind()
	}
}
