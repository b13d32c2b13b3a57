package raft

// Laggard is a peer that is behind its leader but making progress. It may never catch up unless proposals slow down.
type Laggard struct {
	Replica    ReplicaID // 0 if there is no such peer
	Installing bool      // it is loading a snapshot stream, and reports no progress until it has finished
	Backlog    int       // Options.BacklogBytes of a volatile leader
}

const (
	// progressWithin is how recently a Laggard must have acknowledged something, unless it is Installing.
	progressWithin = 2000 * Millisecond
	// streamPause is how long a learner or a snapshot stream's receiver may be silent, in a volatile group, and still
	// count as a Laggard.
	streamPause = 1000 * Millisecond
)

// Laggard returns the laggard that is furthest behind.
func (m *Machine) Laggard() (l Laggard) {
	lowest := m.commit + 1
	for i := range m.lead.peers {
		p := &m.lead.peers[i]
		if p.has() < lowest && m.lags(p) && m.advances(p) {
			lowest = p.has()
			l = Laggard{Replica: p.id, Installing: m.loadsStream(p), Backlog: m.cfg.BacklogBytes}
		}
	}
	return l
}

// has returns the last entry that the peer already has, or will get from its snapshot.
func (p *peer) has() Index {
	if p.file != nil {
		return p.file.Index
	}
	return p.match
}

// lags reports whether a peer is catching up or falling behind, and the log still has the entries that it needs. Merely
// missing the latest entries doesn't count.
func (m *Machine) lags(p *peer) bool {
	switch {
	case p.file != nil:
		return p.file.Index >= m.log.base.Index
	case p.state == restoring || p.next <= m.log.base.Index:
		return false
	}
	fillsBacklog := m.cfg.Volatile && p.match < m.log.first && m.log.bytes-m.disk.tailBytes > m.cfg.BacklogBytes/4
	return m.loadsStream(p) || p.match < m.commit && (!p.caught || fillsBacklog)
}

// advances reports whether a peer is making progress.
func (m *Machine) advances(p *peer) bool {
	present := m.answers(p)
	// Tolerate a short pause, which could otherwise cost the peer a whole stream.
	if m.cfg.Volatile && (p.file != nil || !p.voter) {
		present = !p.lost && m.now <= p.heard+streamPause
	}
	return present && !p.down && (m.now <= p.fed+progressWithin || m.loadsStream(p))
}

// loadsStream reports whether a volatile peer seems to be installing a snapshot stream, or applying the entries that
// arrived in the meantime. Those are the usual reasons for such a peer to report itself as unfit to lead.
func (m *Machine) loadsStream(p *peer) bool { return m.cfg.Volatile && p.unfit }
