package raft

// If the disks of a majority are set back to an earlier state, these replicas elect a leader and continue without the
// later entries. A replica that still has them looks as if it lagged or were damaged, and the group replaces it. With
// Options.Guards, this file keeps it from destroying the only copy. The package documentation has the rule, and lists
// the paths that lead here.

const (
	// confirmWithin is the time for which a removed replica asks for a history before it gives up.
	confirmWithin = 10_000 * Millisecond

	// demandTerm is the time without a further demand to delete the state after which the demands begin anew.
	demandTerm = 2000 * Millisecond

	// A failed SnapAside is repeated after retryAside, or after retryFactor times as long as it has taken.
	retryAside  = 1000 * Millisecond
	retryFactor = 20

	// saveCommitAfter is the time without a Save after which a higher commit index gets one of its own.
	saveCommitAfter = 250 * Millisecond

	// setAsideCause is Doubt.Cause if the state was set aside before the replica halted. It is stored.
	setAsideCause = "the group may lack entries of this replica, whose state is set aside"
)

// custody is the progress of a replica that must not simply delete its state.
type custody struct {
	bootedHalted bool

	since, demanded Time // the first and the last of a series of demands without a confirmation

	// halt is the reason for which the replica halts once its state is set aside; Kind 0: there is none. Until then it
	// ignores all messages and shows as Halted, but its disk is unchanged, so a restart finds the same reason again.
	halt Evidence

	ordered   bool // a SnapAside is under way
	orderedAt Time
	retryAt   Time
	saved     Index // a file has the state up to here
	failed    bool  // the state cannot be set aside
}

// halting reports whether the replica waits to halt: see custody.halt.
func (m *Machine) halting() bool { return m.custody.halt.Kind != 0 }

// mayDelete is the rule. It reports whether the log and the state may be deleted, as a message demands. If not, it
// takes the next step towards that, and the sender repeats its demand.
//
// removal is false if a snapshot is to replace them. Such a replica keeps its vote unless it is contradicted, because
// the leader may need it. One that is removed asks the sender for its history.
func (m *Machine) mayDelete(msg *Message, removal bool) bool {
	c := &m.custody
	switch {
	case !m.cfg.Guards || m.self == 0 || m.doubt.Cause == setAsideCause:
		return true
	case m.halting():
		return false
	}
	evidence := Evidence{Kind: CommittedLost, Index: m.commit, Term: m.term, Peer: msg.From}
	switch kin := m.compareHistory(msg); {
	case kin == confirmed || kin == unconfirmed && c.saved >= m.commit:
		return true
	case kin == contradicted:
	case msg.Kind == 0: // nobody has demanded it yet
		return false
	case !removal:
		c.demanded = m.now
		m.orderAside()
		return false
	case m.askHistory(msg):
		return false
	default:
		evidence.Kind = Unconfirmed
	}
	c.failed = c.failed || m.role == Halted // its state may be damaged, or was never loaded
	m.halt(evidence)
	return false
}

// askHistory asks the sender of a demand for its history, and reports whether an answer may still come. The sender may
// be a replica of a descendant, whose history continues that of this group. Its answer must then name no subject,
// because a child has the ids of its parent.
func (m *Machine) askHistory(demand *Message) bool {
	c := &m.custody
	if c.since == 0 || m.now > c.demanded+demandTerm {
		c.since = m.now
	}
	c.demanded = m.now
	if demand.Kind != MsgGone || len(demand.Runs) == 0 {
		question := Message{Kind: MsgProbe}
		if demand.Fence == m.fence {
			question.Subject = m.self
		}
		m.send(0, demand.Node, &question, 0)
		m.out.Send[len(m.out.Send)-1].Message.Fence = demand.Fence
	}
	return m.now < c.since+confirmWithin
}

// sendGone tells the sender of a message that a replica was removed, and adds the history with which it can check that.
func (m *Machine) sendGone(to *Message, subject ReplicaID) {
	gone := Message{Kind: MsgGone, Subject: subject, Runs: m.History()}
	if gone.Runs != nil {
		gone.Commit = m.commit
	}
	m.reply(to, &gone, 0)
}

// postponesHalt reports whether the replica must not halt yet, because the log forgets the entries of a halted one. It
// then begins to set the state aside. A replica that has lost entries itself has nothing that the others lack. One with
// a committed seal has passed its state on to its children, which need its files, and face the same rule.
func (m *Machine) postponesHalt(e Evidence) bool {
	if !m.cfg.Guards || e.Kind == Damaged || e.Kind == Forgotten || m.log.last == 0 {
		return false
	}
	if !m.settledConfig().Sealed {
		m.abandonAll()
		m.follow(m.term, 0, NodeID{})
		m.snap.incoming, m.snap.finishing = nil, false
		m.custody.halt = e
	}
	return true
}

// lastToApply returns the last entry that the state should have. That of a contradicted replica serves nobody any more,
// so it gets all entries: a replica learns of a commit only after the client.
func (m *Machine) lastToApply() Index {
	if m.halting() && m.custody.halt.Kind != Unconfirmed {
		return m.log.last
	}
	return m.commit
}

// advanceHalt takes the next step of a replica that waits to halt.
func (m *Machine) advanceHalt() {
	switch c := &m.custody; {
	case !m.halting():
	case c.saved >= m.lastToApply():
		m.haltNow(c.halt, setAsideCause)
	default:
		m.orderAside()
	}
}

func (m *Machine) orderAside() {
	c := &m.custody
	if c.ordered || m.now < c.retryAt || m.snap.stateless() || m.handed < m.lastToApply() {
		return
	}
	c.ordered, c.orderedAt = true, m.now
	term, _ := m.log.term(m.handed)
	m.out.Snap = append(m.out.Snap, SnapOrder{Kind: SnapAside, Ref: SnapRef{Index: m.handed, Term: term}})
}

// onSetAside takes the result of a SnapAside.
func (m *Machine) onSetAside(index Index) {
	c := &m.custody
	if !c.ordered {
		return
	}
	c.ordered, c.saved, c.failed = false, max(c.saved, index), index == 0
	if c.failed {
		c.retryAt = m.now + max(retryAside, retryFactor*(m.now-c.orderedAt))
	}
}

// held returns View.Held.
func (m *Machine) held() bool {
	return m.custody.failed && (m.role == Halted || m.halting() || m.now < m.custody.demanded+demandTerm)
}

// saveCommit stores the commit index of a replica that has become idle. After a restart, the last entries would
// otherwise look uncommitted, however old they are, and any leader could overwrite them.
func (m *Machine) saveCommit() {
	d := &m.disk
	if m.cfg.Guards && m.commit > d.commit && d.seq == d.saved && m.now >= d.waiting+saveCommitAfter &&
		!d.full && m.role != Halted && !m.alone() {
		m.save()
	}
}
