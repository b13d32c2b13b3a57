package raft

// An odd replica is one whose state was outvoted in a comparison of digests; see compare.go. Its log is still sound, so
// it keeps its id, its vote and its entries, and the group tolerates as many failures as before. It accepts no
// proposals or reads, and sends no snapshots. It campaigns later than the others, and wins if it alone has the newest
// entries. It then replicates those entries, and hands over leadership.
//
// After InRebuild, it asks its leader for a new state. The leader withholds further entries, appends a no-op, and sends
// a snapshot that includes the no-op. The replica installs it like any lagging replica, and loses no entries.
//
// None of this is stored on disk. If the state is still wrong after a restart, the next comparison will detect it.

const (
	// rebuildAfter is how long a replica must keep asking before its rebuild starts. It is also the delay after a
	// failed attempt.
	rebuildAfter = 1000 * Millisecond

	// rebuildAfterIfNeeded replaces rebuildAfter while the other replicas don't form a quorum, because commits then
	// have to wait for the snapshot.
	rebuildAfterIfNeeded = 20_000 * Millisecond

	// pardonAfter is how long a volatile leader stays odd if no other replica can take over. It then has the only
	// complete state, and there is no disk from which another could return.
	pardonAfter = 30_000 * Millisecond
)

// rebuild is a leader's attempt to replace a peer's state.
type rebuild struct {
	asked     Time  // when the peer started asking for a rebuild, or 0
	index     Index // the entry that the snapshot must include, or 0 if the attempt has not started
	holdUntil Time  // the other replicas have until then to commit that entry without the peer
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

// leadWhileOdd makes an odd leader try to hand over leadership. A volatile one stops being odd after pardonAfter.
func (m *Machine) leadWhileOdd() {
	if m.cfg.Volatile && m.now >= max(m.lead.since, m.lead.oddSince)+pardonAfter {
		m.odd, m.asksRebuild = false, false
		return
	}
	m.handOver()
}

// rebuildSubject returns Message.Subject for a HeartbeatResp: this replica if it wants a new state and its disk is not
// full, and otherwise 0.
func (m *Machine) rebuildSubject() ReplicaID {
	if m.asksRebuild && !m.disk.full {
		return m.self
	}
	return 0
}

// noteRebuild records whether a peer is asking for a new state.
func (m *Machine) noteRebuild(p *peer, asks bool) {
	switch {
	case asks && p.rebuild.asked == 0:
		p.rebuild.asked = m.now
	case !asks && (p.file == nil || p.full):
		p.endRebuild()
	}
}

// endRebuild abandons an attempt, so that the peer receives entries again.
func (p *peer) endRebuild() {
	if p.rebuilding() {
		p.resumeAfter(max(p.match, p.next-1))
	}
	p.rebuild = rebuild{}
}

// rebuilding reports whether a peer is waiting for, or receiving, the snapshot for a rebuild.
func (p *peer) rebuilding() bool { return p.rebuild.index != 0 && p.state == restoring }

// advanceRebuilds starts, continues or abandons the rebuild of each peer that is asking for a new state.
func (m *Machine) advanceRebuilds() {
	for i := range m.lead.peers {
		p := &m.lead.peers[i]
		switch r := &p.rebuild; {
		case r.asked == 0:
		case !m.settled() || m.config().Sealed || m.disk.full:
			// This leader cannot take the snapshot now, and the peer must not be starved of entries in the meantime.
			p.endRebuild()
		case p.state != streaming:
			// The end of the peer's log is unknown, or a snapshot is already on its way.
		case r.index == 0:
			m.beginRebuild(p)
		case m.handed >= max(r.index, p.next-1):
			// The snapshot replaces the peer's log, so it must include each entry that the peer may have acknowledged.
			r.index, p.state = max(r.index, p.next-1), restoring
			p.rewind()
		}
	}
}

// beginRebuild appends the no-op once the rebuild is due. An existing snapshot won't do: the peer may have its own
// snapshot at the same index, and the leader's has never been compared.
func (m *Machine) beginRebuild(p *peer) {
	wait, hold := rebuildAfter, m.cfg.ElectionMax
	if m.needs(p) {
		wait, hold = rebuildAfterIfNeeded, 0
	}
	if m.now < p.rebuild.asked+wait || m.transfer.active || !m.answers(p) {
		return
	}
	m.appendEntry(Entry{Index: m.log.last + 1, Term: m.term, Kind: Noop})
	p.rebuild.index, p.rebuild.holdUntil = m.log.last, m.now+hold
}

// needs reports whether the leader is unable to commit without peer p.
func (m *Machine) needs(p *peer) bool {
	return m.quorumOf(1, func(o *peer) uint64 {
		if o != p && m.answers(o) && o.state != restoring && !o.unfit {
			return 1
		}
		return 0
	}) == 0
}

// holdsForRebuild reports whether entries are being withheld from a peer, so that the next snapshot includes everything
// that the peer has.
func (m *Machine) holdsForRebuild(p *peer) bool {
	r := &p.rebuild
	return r.index != 0 && p.state == streaming && (m.now < r.holdUntil || p.next > r.index)
}

// canDoWithout reports whether this replica must not install a snapshot, because its log already has the snapshot's
// last entry. A replica that is asking for a new state still accepts a snapshot that ends where its log ends, unless it
// may have its own snapshot at that index, whose file would have the same name.
func (m *Machine) canDoWithout(ref *SnapRef) bool {
	if m.asksRebuild && ref.Index == m.log.last && ref.Index > m.snap.floor && !m.snap.taking {
		return false
	}
	return m.contains(ref)
}

// contains reports whether the log has, or once had, a snapshot's last entry.
func (m *Machine) contains(ref *SnapRef) bool {
	term, ok := m.log.term(ref.Index)
	return ref.Index <= m.commit || ok && term == ref.Term
}

// receivesCut reports whether a snapshot of the current state would get the same name as the incoming snapshot that is
// to replace that state.
func (m *Machine) receivesCut() bool {
	return m.asksRebuild && m.snap.incoming != nil && m.snap.incoming.Index == m.handed
}
