package raft

// The log of an odd replica is sound, and only its state is not. So it keeps its id, its vote and its entries, and the
// group survives as many failures as before. It takes no proposal or read, and sends no snapshot. It campaigns after
// the others, and wins if only it has the newest entries. Then it passes on these entries, and the leadership.
//
// After InRebuild it asks its leader for a new state. The leader withholds further entries, appends a noop, and sends a
// snapshot that includes the noop. The replica installs it as any replica does that lags, and loses no entry.
//
// Nothing of this is durable. If the state is still wrong after a restart, the next comparison shows that.

const (
	// rebuildAfter is the time for which a replica must have asked. It is also the pause after a failed attempt.
	rebuildAfter = 1000 * Millisecond

	// neededFor takes its place while the others are no majority, because then commits wait for the snapshot.
	neededFor = 20_000 * Millisecond

	// pardonAfter is the time after which a volatile leader is no longer odd if nobody could take over. It has the
	// only complete state then, and no disk will bring back another.
	pardonAfter = 30_000 * Millisecond
)

// rebuild is a leader's attempt to replace the state of a peer.
type rebuild struct {
	asked     Time  // since when the peer asks for it; 0: it does not
	index     Index // that the snapshot must include; 0: the attempt has not begun
	holdUntil Time  // until then the others should commit that entry without the peer
}

func (m *Machine) becomeOdd() {
	m.odd = true
	m.abandonReads()
	m.resetElection()
	if m.role == Leader {
		m.lead.oddSince = m.now
		m.handOver()
	}
}

// leadWhileOdd tries to give up the leadership.
func (m *Machine) leadWhileOdd() {
	if m.cfg.Volatile && m.now >= max(m.lead.since, m.lead.oddSince)+pardonAfter {
		m.odd, m.asksRebuild = false, false
		return
	}
	m.handOver()
}

// rebuildSubject returns Message.Subject of a HeartbeatResp: this replica if it asks for a new state, and else 0.
func (m *Machine) rebuildSubject() ReplicaID {
	if m.asksRebuild && !m.disk.full {
		return m.self
	}
	return 0
}

// noteRebuild records whether a peer asks for a new state.
func (m *Machine) noteRebuild(p *peer, asks bool) {
	switch {
	case asks && p.rebuild.asked == 0:
		p.rebuild.asked = m.now
	case !asks && (p.file == nil || p.full):
		p.endRebuild()
	}
}

// endRebuild gives up an attempt, so that the peer gets its entries again.
func (p *peer) endRebuild() {
	if p.rebuilding() {
		p.resumeAfter(max(p.match, p.next-1))
	}
	p.rebuild = rebuild{}
}

// rebuilding reports whether a peer waits for the snapshot of a rebuild, or receives it.
func (p *peer) rebuilding() bool { return p.rebuild.index != 0 && p.state == restoring }

// advanceRebuilds takes the next step for each peer that asks for a new state.
func (m *Machine) advanceRebuilds() {
	for i := range m.lead.peers {
		p := &m.lead.peers[i]
		switch r := &p.rebuild; {
		case r.asked == 0:
		case !m.settled() || m.config().Sealed || m.disk.full:
			// This leader cannot take the snapshot, and the peer must not go without entries meanwhile.
			p.endRebuild()
		case p.state != streaming:
			// The end of the peer's log is not known, or a snapshot is on its way already.
		case r.index == 0:
			m.beginRebuild(p)
		case m.handed >= max(r.index, p.next-1):
			// The snapshot replaces the peer's log, so it must include each entry that the peer may have acknowledged.
			r.index, p.state = max(r.index, p.next-1), restoring
			p.rewind()
		}
	}
}

// beginRebuild appends the noop when that is due. No earlier snapshot is good enough: the peer may have one of its own
// at the same index, and that of the leader has not been compared.
func (m *Machine) beginRebuild(p *peer) {
	wait, hold := rebuildAfter, m.cfg.ElectionMax
	if m.needs(p) {
		wait, hold = neededFor, 0
	}
	if m.now < p.rebuild.asked+wait || m.transfer.active || !m.answers(p) {
		return
	}
	m.appendEntry(Entry{Index: m.log.last + 1, Term: m.term, Kind: Noop})
	p.rebuild.index, p.rebuild.holdUntil = m.log.last, m.now+hold
}

// needs reports whether the leader could commit nothing without a peer.
func (m *Machine) needs(p *peer) bool {
	return m.quorumOf(1, func(o *peer) uint64 {
		if o != p && m.answers(o) && o.state != restoring && !o.unfit {
			return 1
		}
		return 0
	}) == 0
}

// holdsForRebuild reports whether a peer gets no entries, so that the next snapshot includes all that it has.
func (m *Machine) holdsForRebuild(p *peer) bool {
	r := &p.rebuild
	return r.index != 0 && p.state == streaming && (m.now < r.holdUntil || p.next > r.index)
}

// canDoWithout reports whether this replica must not install a snapshot, because its log has the last entry of that.
// One that asks for a new state still takes a snapshot that ends with its log, unless a file of its own has that name.
func (m *Machine) canDoWithout(ref *SnapRef) bool {
	if m.asksRebuild && ref.Index == m.log.last && ref.Index > m.snap.floor && !m.snap.taking {
		return false
	}
	return m.contains(ref)
}

// contains reports whether the log has, or has had, the last entry of a snapshot.
func (m *Machine) contains(ref *SnapRef) bool {
	term, ok := m.log.term(ref.Index)
	return ref.Index <= m.commit || ok && term == ref.Term
}

// receivesCut reports whether a snapshot of the present state would have the name of the one that is to replace it.
func (m *Machine) receivesCut() bool {
	return m.asksRebuild && m.snap.incoming != nil && m.snap.incoming.Index == m.handed
}
