package raft

// fillPause is the time without progress after which a peer no longer counts as being filled.
const fillPause = 30_000 * Millisecond

// Fills reports whether this leader sends a peer its snapshot file, or the entries after it. A newer snapshot replaces
// both, so that the peer would have to begin again. The caller should put off SnapWanted while its disk has room.
func (m *Machine) Fills() bool {
	for i := range m.lead.peers {
		if m.fills(&m.lead.peers[i]) {
			return true
		}
	}
	return false
}

// fills reports whether a peer catches up from a snapshot, and makes progress. It acknowledges nothing while it
// verifies the file.
func (m *Machine) fills(p *peer) bool {
	if p.lost || p.rests || p.file == nil && !p.restored {
		return false
	}
	verifies := p.file != nil && p.acked == p.file.Chunks
	return m.now <= p.fed+fillPause || verifies && m.now <= p.roundSent+fillPause
}
