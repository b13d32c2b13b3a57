package raft

// fillPause is how long a peer may go without progress before it no longer counts as catching up.
const fillPause = 30_000 * Millisecond

// IsCatchingUpPeer reports whether this leader is catching a peer up with its snapshot file, or with the entries after
// it. A newer snapshot would replace both, and the peer would have to start over. So the caller should postpone
// SnapWanted for as long as its disk has room.
func (m *Machine) IsCatchingUpPeer() bool {
	for i := range m.lead.peers {
		if m.fills(&m.lead.peers[i]) {
			return true
		}
	}
	return false
}

// fills reports whether a peer is catching up from a snapshot and making progress. A peer acknowledges nothing while it
// verifies the complete file, so during that time it only has to answer heartbeats.
func (m *Machine) fills(p *peer) bool {
	if p.lost || p.rests || p.file == nil && !p.restored {
		return false
	}
	verifies := p.file != nil && p.acked == p.file.Chunks
	return m.now <= p.fed+fillPause || verifies && m.now <= p.roundSent+fillPause
}
