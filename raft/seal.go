package raft

// A group that splits ends with a seal, and its child groups continue with parts of its state. The seal is a
// configuration entry, so it takes effect as soon as it is in the log, and truncating it reopens the group. While a
// group is sealed:
//
//   - only the no-ops of new leaders follow the seal, and proposals and reads fail with NotLeader;
//   - no snapshot includes the seal, and a volatile replica never discards it, so every member receives it as an entry.
//
// The leader only appends a seal once all members have the whole log. So no member needs a snapshot of a state that the
// others have already handed to their children.
//
// Once the seal is committed, the caller creates a replica of each child from [Machine.Legacy]. Such a replica can vote
// and append immediately, and applies entries after InInherit. It depends on ("leans on") its parent's files until it
// has its own snapshot.

// Birth creates a child's replica. It does nothing if the Machine has any replica, once had that replica or a later
// one, or is in a later branch. If only Self is set in its Point, the replica is empty: it can vote, and gets a
// snapshot from its leader.
type Birth struct {
	Point
	Branch uint32 // the parent's branch
}

// beginSeal postpones proposals, as a transfer does, until all members have the whole log.
func (m *Machine) beginSeal(id uint64) {
	m.beginTransfer(0)
	m.transfer.seals, m.transfer.id, m.transfer.holdAt = true, id, m.now
}

// judgeSeal returns NotCaughtUp if some member is unresponsive or not keeping up, so that waiting for it would only
// delay clients.
func (m *Machine) judgeSeal() Reason {
	for i := range m.lead.peers {
		if p := &m.lead.peers[i]; !m.answers(p) || !m.keepsUp(p.id) {
			return NotCaughtUp
		}
	}
	return NoReason
}

// sealWhenComplete appends the pending seal once all members have the whole log.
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

// giveUpSeal fails the pending seal, if there is one.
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

// ChildStart returns the starting point for this node's replicas of the children. If the seal is not both committed and
// durable here, or the replica has halted, sealed is false, and those replicas would be empty.
func (m *Machine) ChildStart() (b Birth, sealed bool) {
	b = Birth{Point{Self: m.self}, m.fence.Branch}
	c := *m.settledConfig()
	// If the seal were not durable, a crash would leave the children without their parent's last entries. A halted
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

// inherit records that the state machine has received its part of the parent's state. Unless the replica is volatile,
// it takes its first snapshot right away, because committing an entry first may need an empty replica, which cannot
// acknowledge entries until it has that snapshot.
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

// covers reports whether a snapshot at index i would add nothing to the replica's files.
func (s *snapshots) covers(i Index) bool { return i < s.floor || i == s.floor && !s.leans }
