package raft

// change appends the configuration that a membership change leads to, or refuses the change with a reason.
func (m *Machine) change(ch *Change) {
	id, why := m.judge(ch)
	if why != NoReason {
		m.done(Outcome{ID: ch.ID, Of: OfChange, Result: NotExecuted, Why: why})
		return
	}
	if ch.Kind == Seal {
		m.beginSeal(ch.ID)
		return
	}
	m.appendChange(ch, id)
}

// appendChange appends the configuration after a change of the replica id.
func (m *Machine) appendChange(ch *Change, id ReplicaID) {
	e := Entry{Index: m.log.last + 1, Term: m.term, Kind: ConfigEntry}
	e.Data = AppendConfiguration(nil, m.config().after(ch, id, e.Index))
	e.Sum = crc32c(e.Data)
	m.appendEntry(e)
	m.unanswered.add(m, pending{id: ch.ID, of: OfChange, index: e.Index, term: e.Term, replica: id}, 0)
}

// judge returns the id of the replica to be changed, or the reason to refuse the change. The group changes one member
// at a time, and only after an entry of the leader's own term is committed: otherwise two leaders could each count a
// majority in their own configuration (D. Ongaro to raft-dev, July 2015).
func (m *Machine) judge(ch *Change) (ReplicaID, Reason) {
	c := m.config()
	switch {
	case m.role != Leader || c.Sealed:
		return 0, NotLeader
	case ch.Base != c.Version:
		return 0, WrongVersion
	case c.Version > m.commit || m.transfer.active:
		return 0, Busy
	case !m.settled():
		return 0, NotSettled
	case ch.Kind == AddLearner:
		return m.judgeAddition(ch)
	case ch.Kind == Seal:
		return 0, m.judgeSeal()
	}
	member := c.find(ch.Replica)
	switch {
	case member == nil || ch.Kind != Promote && ch.Kind != Remove || ch.Kind == Promote && member.Voter:
		return 0, NotMember
	case ch.Kind == Promote && !m.keepsUp(ch.Replica):
		return 0, NotCaughtUp
	case ch.Kind == Remove && member.Voter && c.voters() == 1:
		return 0, LastVoter
	}
	return ch.Replica, NoReason
}

func (m *Machine) judgeAddition(ch *Change) (ReplicaID, Reason) {
	c := m.config()
	for i := range c.Members {
		if c.Members[i].Node == ch.Node {
			return 0, NotMember
		}
	}
	id := c.nextID(m.term)
	if id == 0 || len(c.Members) == MaxMembers {
		return 0, NoMoreIDs
	}
	return id, NoReason
}

// keepsUp reports whether a member reaches the end of the log within an election timeout, and could lead. A slower learner
// would delay commits as a voter (Raft, section 4.2.1).
func (m *Machine) keepsUp(id ReplicaID) bool {
	p := m.peer(id)
	return p != nil && !p.lost && !p.unfit && !p.again && p.doubt == NoDoubt && (p.caught || p.match == m.log.last)
}

// notifyRemoved sends Gone to the members that the newest committed configuration has removed, so that they do not
// start elections. before is the version that was committed until now.
func (m *Machine) notifyRemoved(before Index) {
	c := m.settledConfig()
	if m.role != Leader || c.Version == before {
		return
	}
	for i := range m.configs {
		if m.configs[i].Version != before {
			continue
		}
		for _, v := range m.configs[i].Members {
			if v.Replica != m.self && c.find(v.Replica) == nil {
				m.send(v.Replica, v.Node, &Message{Kind: MsgGone, Subject: v.Replica}, 0)
			}
		}
	}
}

// pruneConfigs drops old configurations that neither a truncation nor a snapshot can need any more.
func (m *Machine) pruneConfigs() {
	n := 0
	for n+1 < len(m.configs) && m.configs[n+1].Version <= min(m.commit, m.handed) {
		n++
	}
	if n > 0 {
		m.configs = append(m.configs[:0], m.configs[n:]...)
	}
}

// MemberStatus is a leader's knowledge of a member.
type MemberStatus struct {
	Member
	Match  Index
	Lost   bool // its replica is gone for ever: remove it, and add a new one in its place
	Doubt  DoubtKind
	Caught bool // it keeps up with the log, so a learner may be promoted
	Heard  Time // when the leader sent the newest round that the member has answered; 0: it has answered none

	Filling bool // it catches up from a snapshot, and would have to begin again with another leader
}

// Members appends the status of all members in force to dst. Only a leader knows more than the membership of others.
func (m *Machine) Members(dst []MemberStatus) []MemberStatus {
	for _, v := range m.config().Members {
		s := MemberStatus{Member: v}
		if v.Replica == m.self {
			s.Match, s.Caught, s.Heard, s.Doubt = m.disk.durable, true, m.now, m.doubt.Kind
		} else if p := m.peer(v.Replica); m.role == Leader && p != nil {
			s.Match, s.Lost, s.Doubt, s.Caught, s.Heard = p.match, p.lost, p.doubt, m.keepsUp(p.id), p.roundSent
			s.Filling = m.fills(p)
		}
		dst = append(dst, s)
	}
	return dst
}

// crc32c returns the CRC-32C of data. It is slow, and used for configurations only.
func crc32c(data []byte) uint32 {
	crc := ^uint32(0)
	for _, b := range data {
		crc ^= uint32(b)
		for range 8 {
			crc = crc>>1 ^ 0x82f63b78&-(crc&1)
		}
	}
	return ^crc
}
