package raft

// unanswered holds the appended proposals and changes that have no outcome yet, ordered by index. When a leadership
// ends they stay until another entry is committed at their index: a truncation here proves nothing, because another
// replica may still hold the entry.
//
// Two options limit the list: a leader refuses proposals beyond TailBytes, and OutcomeTimeout ends old ones.
type unanswered struct {
	list []pending
	next Time // no deadline is earlier
}

type pending struct {
	id      uint64
	of      OutcomeOf
	index   Index
	term    Term
	until   Time
	replica ReplicaID
}

// timeoutBytes prolong the wait for the outcome of a long proposal by OutcomeTimeout. Busy disks need that long.
const timeoutBytes = 2 << 20

// done emits an outcome, with the current leader as a hint where to ask next.
func (m *Machine) done(o Outcome) {
	if o.Of == OfRead && o.Result == Committed && m.config().Sealed { // the children may have newer values
		o = Outcome{ID: o.ID, Of: OfRead, Result: NotExecuted, Why: NotLeader}
	}
	o.Leader, o.Node = m.leader, m.leaderNode
	m.out.Done = append(m.out.Done, o)
}

func (m *Machine) refuseAll(ps []Proposal, why Reason) {
	for i := range ps {
		m.done(Outcome{ID: ps[i].ID, Of: OfProposal, Result: NotExecuted, Why: why})
	}
}

// propose appends commands to a leader's log, postpones them during a transfer, or refuses them. frees is Input.Frees.
func (m *Machine) propose(ps []Proposal, frees bool) {
	switch {
	case m.postpones() && m.disk.full && frees: // only the caller can tell whether it still fits after the transfer
		m.refuseAll(ps, Busy)
	case m.postpones():
		m.postpone(ps)
	case m.role == Vacant || m.role == Halted:
		m.refuseAll(ps, Lost)
	case m.role != Leader || m.config().Sealed:
		m.refuseAll(ps, NotLeader)
	case m.odd:
		m.refuseAll(ps, NotLeader)
	case m.disk.full && !frees:
		m.refuseAll(ps, DiskRefuses)
	case m.stalled(): // the disk may write again soon, or another node leads then
		m.refuseAll(ps, Busy)
	default:
		for i := range ps {
			m.proposeOne(&ps[i])
		}
	}
}

func (m *Machine) proposeOne(p *Proposal) {
	e := Entry{Index: m.log.last + 1, Term: m.term, Kind: Command, Sum: p.Sum, Data: p.Data}
	switch {
	case p.Term != 0 && p.Term != m.term:
		m.done(Outcome{ID: p.ID, Of: OfProposal, Result: NotExecuted, Why: NotLeader})
	case len(p.Data) > m.cfg.DataMax:
		m.done(Outcome{ID: p.ID, Of: OfProposal, Result: NotExecuted, Why: TooLarge})
	case m.overflowsTail(&e):
		m.done(Outcome{ID: p.ID, Of: OfProposal, Result: NotExecuted, Why: Busy})
	default:
		m.appendEntry(e)
		m.unanswered.add(m, pending{id: p.ID, of: OfProposal, index: e.Index, term: e.Term}, len(p.Data))
	}
}

// TailWaits reports whether Options.TailBytes has no room for a proposal of this length, while earlier proposals still
// wait for their outcomes. The caller may then keep it, instead of having it refused.
func (m *Machine) TailWaits(data []byte) bool {
	return m.role == Leader && len(m.unanswered.list) > 0 && m.overflowsTail(&Entry{Data: data})
}

func (m *Machine) overflowsTail(e *Entry) bool {
	return m.disk.tailBytes > 0 && m.disk.tailBytes+e.cost() > m.cfg.TailBytes
}

func (o *unanswered) add(m *Machine, p pending, bytes int) {
	p.until = m.now + m.cfg.OutcomeTimeout*Time(1+bytes/timeoutBytes)
	o.next = min(o.next, p.until)
	i := len(o.list)
	o.list = append(o.list, p)
	for ; i > 0 && o.list[i-1].index > p.index; i-- { // entries of an earlier leadership can have higher indexes
		o.list[i] = o.list[i-1]
	}
	o.list[i] = p
}

// settle ends everything up to the applied index.
func (o *unanswered) settle(m *Machine) {
	n := 0
	for ; n < len(o.list) && o.list[n].index <= m.applied; n++ {
		p := &o.list[n]
		out := Outcome{ID: p.id, Of: p.of, Result: Committed, Index: p.index, Term: p.term, Replica: p.replica}
		if term, ok := m.log.term(p.index); !ok {
			out = Outcome{ID: p.id, Of: p.of, Result: Unknown} // a snapshot was installed over it
		} else if term != p.term {
			out = Outcome{ID: p.id, Of: p.of, Result: NotExecuted, Why: Overwritten}
		}
		m.done(out)
	}
	o.list = append(o.list[:0], o.list[n:]...)
	if len(o.list) == 0 {
		o.next = Never
	}
}

// expire ends everything that has waited longer than OutcomeTimeout, with Unknown: it may still be committed.
func (o *unanswered) expire(m *Machine) {
	if m.now < o.next {
		return
	}
	n := 0
	o.next = Never
	for _, p := range o.list {
		if m.now >= p.until {
			m.done(Outcome{ID: p.id, Of: p.of, Result: Unknown})
			continue
		}
		o.next = min(o.next, p.until)
		o.list[n] = p
		n++
	}
	o.list = o.list[:n]
}

// abandon ends everything with Unknown, because this replica will not see the results. Only a committed change, such as
// the replica's own removal, ends with Committed.
func (o *unanswered) abandon(m *Machine) {
	for _, p := range o.list {
		out := Outcome{ID: p.id, Of: p.of, Result: Unknown}
		if term, _ := m.log.term(p.index); p.of == OfChange && p.index <= m.commit && term == p.term {
			out = Outcome{ID: p.id, Of: p.of, Result: Committed, Index: p.index, Term: p.term, Replica: p.replica}
		}
		m.done(out)
	}
	o.list, o.next = nil, Never
}
