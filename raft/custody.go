package raft

// If the disks of a majority are set back to an earlier state, these replicas elect a leader and continue without the
// later entries. A replica that still has them looks as if it lagged or were damaged, and the group replaces it. With
// Options.Guards, this file keeps it from destroying the only copy. The package documentation has the rule, and lists
// the paths that lead here.

const (
	// A failed SnapAside is repeated after retryAside, or after retryFactor times as long as it has taken.
	retryAside  = 1000 * Millisecond
	retryFactor = 20

	// saveCommitAfter is the time without a Save after which a higher commit index gets one of its own.
	saveCommitAfter = 250 * Millisecond

	// setAsideCause is Doubt.Cause if the state was set aside before the replica halted. It is stored.
	setAsideCause = "the group may lack entries of this replica, whose state is set aside"

	// unsyncedCause is Doubt.Cause after a halt with Unsynced. Doubt.From is then Boot.Synced. It is stored.
	unsyncedCause = "the group has lost the last entries before a power cut"
)

// custody is the progress of a replica that must not simply delete its state.
type custody struct {
	bootedHalted bool

	// unsynced has the committed entries that the group may have lost in the power cut before this start.
	unsynced Span

	// halt is the reason for which the replica halts once its state is set aside; Kind 0: there is none. Until then it
	// follows no leader and shows as Halted, but its disk is unchanged, so a restart finds the same reason again.
	halt Evidence

	ordered   bool // a SnapAside is under way
	orderedAt Time
	retryAt   Time
	failed    bool // the state cannot be set aside
}

// halting reports whether the replica waits to halt: see custody.halt.
func (m *Machine) halting() bool { return m.custody.halt.Kind != 0 }

// SetOldPeers sets whether other members may run a release before 0.6.0, which cannot be asked for its history.
func (m *Machine) SetOldPeers(may bool) { m.oldPeers = may }

// mayDelete is the rule. It reports whether the log and the state may be deleted, as a message demands. If not, it
// takes the next step towards that, and the sender repeats its demand.
func (m *Machine) mayDelete(msg *Message) bool {
	switch {
	case !m.cfg.Guards || m.self == 0:
		return true
	case m.doubt.Cause == setAsideCause: // a halted replica gets no more entries, so the file has them all
		return true
	case m.halting(): // until the file is complete, the state is the only copy
		m.measureLoss(msg)
		return false
	}
	own := m.beforeSeal(m.commit)       // the children do not have the noops after a seal
	if m.doubt.Cause == unsyncedCause { // the fsync policy has excused the later entries, but not these
		own = min(own, m.doubt.From)
	}
	switch m.compareHistory(msg, own) {
	case undecided: // no timeout ends this, because lost answers would then destroy the only copy
		m.askHistory(msg)
		return false
	case contradicted:
		m.custody.failed = m.role == Halted // its state may be damaged, or was never loaded, so its files must stay
		m.halt(Evidence{Kind: CommittedLost, Index: m.commit, Term: m.term, Peer: msg.From})
		m.measureLoss(msg)
		return false
	}
	return true
}

// mayExcuse reports whether the loss for which the replica waits to halt may be one that the fsync policy allows. A
// commit since the start shows that the group still had all entries after the power cut.
func (m *Machine) mayExcuse() bool {
	c := &m.custody
	return c.halt.Kind == CommittedLost && c.halt.Index > c.unsynced.From && m.commit == c.unsynced.To
}

// measureLoss finds out whether the group lacks more than the last entries before a power cut. The contradiction
// itself does not show that, because the logs may part at any earlier entry.
func (m *Machine) measureLoss(msg *Message) {
	if !m.mayExcuse() {
		return
	}
	switch c := &m.custody; m.compareHistory(msg, c.unsynced.From) {
	case undecided:
		m.askHistory(msg)
	case contradicted: // a disk was set back, so advanceHalt sets the state aside
		c.unsynced = Span{}
	case compatible: // the state has the effects of the lost entries, so the replica must still be replaced
		m.haltNow(Evidence{Kind: Unsynced, Index: c.unsynced.From, Term: m.term, Peer: msg.From}, unsyncedCause)
	}
}

// receiveWhileHalting passes on the messages that speak for the group. Any other sender may be a survivor like this
// replica, whose history has the entries that the group lacks.
func (m *Machine) receiveWhileHalting(msg *Message) {
	ofLeader := (msg.Kind == MsgHeartbeat || msg.Kind == MsgAppend) && msg.Term >= m.term
	if msg.Fence == m.fence && (ofLeader || msg.Kind == MsgGone) {
		m.measureLoss(msg)
	}
}

// askHistory asks the sender of a demand for its history. The sender may be a replica of a descendant, whose history
// continues that of this group.
func (m *Machine) askHistory(demand *Message) {
	if demand.Kind == 0 || len(demand.Runs) > 0 { // there is no sender, or it would only repeat this history
		return
	}
	question := Message{Kind: MsgProbe}
	// The answer says that its subject was removed. That is wrong of a replica that has only been contradicted, and of a
	// child, which has the ids of its parent.
	if demand.Fence == m.fence && !m.halting() {
		question.Subject = m.self
	}
	m.send(0, demand.Node, &question, 0)
	m.out.Send[len(m.out.Send)-1].Message.Fence = demand.Fence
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
	if m.halting() && !m.mayExcuse() {
		return m.log.last
	}
	return m.commit
}

// advanceHalt orders the file of a replica that waits to halt.
func (m *Machine) advanceHalt() {
	c := &m.custody
	switch {
	case !m.halting() || m.mayExcuse():
		return
	case c.ordered || m.now < c.retryAt: // each attempt reads the whole state
		return
	case m.snap.stateless() || m.handed < m.lastToApply(): // the file would lack writes that a client may have seen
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
	c.ordered, c.failed = false, index == 0
	if c.failed { // a halt would make the log forget the entries, and no file has them
		c.retryAt = m.now + max(retryAside, retryFactor*(m.now-c.orderedAt))
		return
	}
	m.haltNow(c.halt, setAsideCause)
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
