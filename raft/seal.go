package raft

// A group ends with a seal, and other groups, its children, continue with parts of its state. The seal is a
// configuration, so it is in force while it is in the log, and a truncation opens the group again. While it is:
//
//   - only the noops of new leaders follow it, and proposals and reads end as NotLeader;
//   - no snapshot reaches it, and a volatile replica keeps it, so each member gets it as an entry.
//
// The leader appends a seal only when all members have the whole log. So none of them needs a snapshot of a state
// that the others have handed on already.
//
// When the seal is committed, the caller creates a replica of each child from [Machine.Legacy]. Such a replica votes
// and appends at once, and applies entries after InInherit. It leans on the files of its parent until it has a
// snapshot.

// Birth creates the replica of a child. It does nothing if the place has or has had that replica, or a later one.
// With only Self in its Point, the replica is empty: it votes, and gets a snapshot from its leader.
type Birth struct {
	Point
	Branch uint32 // of the parent
}

// beginSeal postpones proposals, as a transfer does, until all members have the whole log.
func (m *Machine) beginSeal(id uint64) {
	m.beginTransfer(0)
	m.transfer.seals, m.transfer.id, m.transfer.holdAt = true, id, m.now
}

// judgeSeal returns the reason why waiting for all members would only delay the clients.
func (m *Machine) judgeSeal() Reason {
	for i := range m.lead.peers {
		if p := &m.lead.peers[i]; !m.answers(p) || !m.keepsUp(p.id) {
			return NotCaughtUp
		}
	}
	return NoReason
}

// sealWhenComplete appends the seal for which the leader waits, once all members have the whole log.
func (m *Machine) sealWhenComplete() {
	if !m.transfer.seals || m.role != Leader {
		return
	}
	for i := range m.lead.peers {
		if m.lead.peers[i].match != m.log.last {
			return
		}
	}
	m.appendChange(&Change{ID: m.transfer.id, Kind: Seal}, 0)
	m.transfer.seals = false
	m.endTransfer()
}

// giveUpSeal reports that a seal will not be appended.
func (t *transfer) giveUpSeal(m *Machine) {
	if t.seals {
		m.done(Outcome{ID: t.id, Of: OfChange, Result: NotExecuted, Why: NotCaughtUp})
	}
}

// beforeSeal returns i, or the last index before the seal if that is lower.
func (m *Machine) beforeSeal(i Index) Index {
	if c := m.config(); c.Sealed {
		return min(i, c.Version-1)
	}
	return i
}

// Legacy returns the beginning of this node's replicas of the children. Unless the seal is committed and durable here,
// sealed is false, and these replicas would be empty.
func (m *Machine) Legacy() (b Birth, sealed bool) {
	b = Birth{Point{Self: m.self}, m.fence.Branch}
	c := *m.settledConfig()
	// After a crash, children of a seal that was not durable would lack their parent's last entries. A halted
	// replica has no state that they could trust.
	if !c.Sealed || c.Version > m.disk.durable || m.role == Halted {
		return b, false
	}
	c.Sealed = false
	b.Index, b.Config = c.Version, c
	b.Term, _ = m.log.term(c.Version)
	return b, true
}

func (m *Machine) beBorn(b *Birth) {
	if b == nil || m.self != 0 || b.Self <= m.tombstone || b.Branch < m.fence.Branch {
		return
	}
	m.fence.Branch = b.Branch
	m.create(b.Self)
	if b.Index == 0 {
		return
	}
	m.beginLogAt(b.Point)
	m.term = b.Term
	m.snap = snapshots{floor: b.Index, installing: true, leans: true}
}

// inherit notes that the state machine has its part of the parent's state. The first snapshot does not wait for a
// committed entry, because that may need the vote of an empty replica, which needs the snapshot.
func (m *Machine) inherit(campaigns bool, history []Run) {
	if !m.snap.leans || !m.snap.installing || m.role == Halted {
		return
	}
	m.snap.installing, m.snap.leans = false, !m.cfg.Volatile
	m.applied, m.reads.look = m.snap.floor, true
	m.log.past = historyOf(history, m.log.base.Index, m.log.base.Term)
	m.orderCut()
	if campaigns && m.term == m.log.base.Term && m.doubt.Kind == NoDoubt && m.mayCampaign() {
		m.campaign(nil, m.term)
	}
}

// covers reports whether a snapshot at an index would add nothing to the files of the replica.
func (s *snapshots) covers(i Index) bool { return i < s.floor || i == s.floor && !s.leans }
