package raft

// A volatile (diskless) follower that kept its old state while receiving a snapshot stream would need twice the memory.
// So it sheds (drops) the state when the stream starts. The group loses no potential leader: the stream shows that the
// follower is missing a committed entry, so it could not win an election anyway. It keeps its log for voting, and
// accepts no entries, so it never becomes the only possible candidate. Its rejections identify the committed entry, and
// any leader responds with a stream that includes it.

// SetShedding sets whether a volatile replica may shed its state. All members of the group must be able to understand
// the rejections that it then sends.
func (m *Machine) SetShedding(allowed bool) { m.sheds = allowed }

// shedFor drops the state when a stream starts, if shedding is allowed and the stream's last entry is not in the log.
func (m *Machine) shedFor(stream *SnapRef) {
	if m.sheds && m.snap.shed == 0 && m.handed > 0 && !m.contains(stream) {
		m.comparison.own = testimony{}
		m.snap.shed = stream.Index
		m.out.Snap = append(m.out.Snap, SnapOrder{Kind: SnapShed})
	}
}

// stateless reports whether the state machine has no complete state.
func (s *snapshots) stateless() bool { return s.installing || s.shed != 0 }

// onShed handles the rejection from a peer that has shed its state, and needs a stream that includes the given
// committed entry. A new leader may not know yet that the entry is committed, and may be unable to commit anything
// without this peer.
func (m *Machine) onShed(p *peer, committed Index) {
	m.learnCommit(committed)
	if p.state != restoring || p.file != nil && p.file.Index < committed {
		p.state, p.file = restoring, nil
		p.rewind()
	}
}
