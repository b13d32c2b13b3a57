package raft

// transfer is a transfer of the leadership in progress. It lasts until the next leader is known or time is up, beyond
// the end of the old leadership. Proposals that arrive meanwhile are postponed. Afterwards they are appended, or
// refused with the new leader's address.
type transfer struct {
	active    bool
	asked     bool   // a client waits for the outcome
	id        uint64 // of the client's request
	to        ReplicaID
	term      Term // of the leader that transfers
	until     Time
	holdAt    Time       // the latest time from which proposals are postponed
	sent      bool       // TimeoutNow was sent
	seals     bool       // the leader waits for all members, and then appends a seal: see beginSeal
	postponed []Proposal // at most Options.PostponedMax, with at most Options.TailBytes of data
	bytes     int
}

func (t *transfer) deadline() Time {
	if !t.active {
		return Never
	}
	return t.until
}

// postpones reports whether proposals have to wait for the end of the transfer. At first the leader still appends them: most
// targets soon have all entries for an instant, and no client has to wait for that.
func (m *Machine) postpones() bool {
	t := &m.transfer
	return t.active && (t.sent || m.now >= t.holdAt || m.role != Leader || m.disk.full || m.stalled() || m.odd)
}

// transferTo starts a transfer that a client has asked for.
func (m *Machine) transferTo(in *Transfer) {
	out := Outcome{ID: in.ID, Of: OfTransfer, Result: NotExecuted}
	p := m.furthest()
	if in.To != 0 {
		p = m.peer(in.To)
	}
	switch {
	case m.role != Leader:
		out.Why = NotLeader
	case m.transfer.active:
		out.Why = Busy
	case in.To == m.self:
		out.Result = Committed
	case p == nil || !p.voter || p.lost || p.doubt != NoDoubt:
		out.Why = NotMember
	case p.unfit:
		out.Why = NotCaughtUp
	default:
		m.beginTransfer(p.id)
		m.transfer.asked, m.transfer.id = true, in.ID
		return
	}
	m.done(out)
}

func (m *Machine) beginTransfer(to ReplicaID) {
	m.transfer = transfer{active: true, to: to, term: m.term, until: m.now + m.cfg.ElectionMax, holdAt: m.now + m.cfg.Heartbeat/2}
	for i := range m.lead.peers {
		m.recallLease(&m.lead.peers[i])
	}
}

// couldLead reports whether a peer is a voter that could lead, and has answered lately.
func (m *Machine) couldLead(p *peer) bool {
	return p.voter && !p.unfit && p.doubt == NoDoubt && m.answers(p)
}

// furthest returns the voter with the longest log among those that could lead and have answered lately. Voters that did not take over
// when they were offered the leadership come last.
func (m *Machine) furthest() (best *peer) {
	for i := range m.lead.peers {
		p := &m.lead.peers[i]
		if !m.couldLead(p) {
			continue
		}
		if best == nil || best.offered && !p.offered || best.offered == p.offered && p.match > best.match {
			best = p
		}
	}
	return best
}

// handOver transfers the leadership because the disk does not write, or the state is odd.
func (m *Machine) handOver() {
	if best := m.furthest(); best != nil && !m.transfer.active {
		m.beginTransfer(best.id)
	}
}

// offerPause is the pause of a leader with a full disk after no voter has taken over: their disks may be full, too.
const offerPause = 1000 * Millisecond

// offer transfers the leadership because the disk is full, or the log is not applied yet. It tries one voter after the
// other, because some may have a full disk, too, lag behind, or have just died.
func (m *Machine) offer() {
	best := m.furthest()
	if best == nil {
		best = m.roomier()
	}
	switch {
	case best == nil:
		m.forgetOffers(m.now + m.cfg.Heartbeat) // another may be fit by then
		return
	case best.offered:
		m.forgetOffers(m.now + offerPause)
		return
	}
	best.offered = true
	m.beginTransfer(best.id)
}

// forgetOffers makes all voters candidates for the next offer, which comes at next or later.
func (m *Machine) forgetOffers(next Time) {
	m.lead.offerAt = next
	for i := range m.lead.peers {
		m.lead.peers[i].offered = false
	}
}

// nudgeTarget sends TimeoutNow to the target of a transfer once that has all entries, and again at each heartbeat.
// From then on this leader has no lease in its term.
func (m *Machine) nudgeTarget(again bool) {
	t := &m.transfer
	if !t.active || m.role != Leader || t.term != m.term || t.sent && !again {
		return
	}
	if m.now < m.leasesEnd() {
		return
	}
	if p := m.peer(t.to); p != nil && p.match == m.log.last {
		t.sent = true
		m.lead.noLease = true
		m.send(p.id, p.node, &Message{Kind: MsgTimeoutNow, Granted: p == m.roomier()}, 0)
	}
}

// onTimeoutNow starts an election at once, if the order comes from the leader of this term and the disk has room for
// the writes of clients, or more room than that of the leader.
func (m *Machine) onTimeoutNow(msg *Message) {
	if m.odd {
		return
	}
	roomy := !m.disk.full || msg.Granted
	if roomy && msg.Term == m.term && m.role == Follower && m.leader == msg.From && m.doubt.Kind == NoDoubt && m.mayCampaign() {
		m.campaign(nil, m.term)
	}
}

// postpone keeps proposals until the transfer ends.
func (m *Machine) postpone(ps []Proposal) {
	t := &m.transfer
	for _, p := range ps {
		switch {
		case len(p.Data) > m.cfg.DataMax:
			m.done(Outcome{ID: p.ID, Of: OfProposal, Result: NotExecuted, Why: TooLarge})
		case len(t.postponed) >= m.cfg.PostponedMax || t.bytes > 0 && t.bytes+len(p.Data) > m.cfg.TailBytes:
			m.done(Outcome{ID: p.ID, Of: OfProposal, Result: NotExecuted, Why: Busy})
		default:
			t.postponed = append(t.postponed, p)
			t.bytes += len(p.Data)
		}
	}
}

// watchTransfer ends a transfer when another leader is known.
func (m *Machine) watchTransfer() {
	if m.transfer.active && m.leader != 0 && m.term != m.transfer.term {
		m.endTransfer()
	}
}

// endTransfer reports the outcome of a transfer, and proposes the postponed commands.
func (m *Machine) endTransfer() {
	t := m.transfer
	m.transfer = transfer{}
	t.giveUpSeal(m)
	if t.asked {
		out := Outcome{ID: t.id, Of: OfTransfer, Result: NotExecuted, Why: NotCaughtUp}
		switch {
		case m.leader == t.to:
			out.Result, out.Why = Committed, NoReason
		case m.term != t.term && m.leader != 0:
			out.Why = NotLeader
		case t.sent:
			out.Result, out.Why = Unknown, NoReason // the target may still win
		}
		m.done(out)
	}
	if m.outdone() { // the others can elect a leader by themselves
		m.resign()
	}
	m.propose(t.postponed, false)
}

func (t *transfer) abandon(m *Machine) {
	held := t.postponed
	t.giveUpSeal(m)
	if t.asked {
		m.done(Outcome{ID: t.id, Of: OfTransfer, Result: Unknown})
	}
	*t = transfer{}
	m.refuseAll(held, Lost)
}
