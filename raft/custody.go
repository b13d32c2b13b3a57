package raft

// If a majority of the disks are rolled back to an earlier state, their replicas elect a leader and continue without
// the later entries. A replica that still has those entries looks lagging or damaged, so the group replaces it. With
// Options.Guards, this file stops that replica from destroying the only copy: the replica first sets its state aside,
// that is, saves it to a separate file. The package documentation states the rule, and lists the paths that lead here.

const (
	// A failed SnapAside is retried after retryAside, or after retryFactor times its duration if that is longer.
	retryAside  = 1000 * Millisecond
	retryFactor = 20

	// saveCommitAfter is how long a replica must go without a Save before it saves just for a higher commit index.
	saveCommitAfter = 250 * Millisecond

	// setAsideCause is the Doubt.Cause of a replica that set its state aside before halting. It is stored on disk.
	setAsideCause = "the group may lack entries of this replica, whose state is set aside"

	// unsyncedCause is the Doubt.Cause after a halt with Unsynced. Doubt.From is then Boot.Synced. It is stored on
	// disk.
	unsyncedCause = "the group has lost the last entries before a power cut"
)

// custody tracks a replica that must save its state before it may delete it.
type custody struct {
	bootedHalted bool

	// unsynced is the range of committed entries that the group may have lost in a power failure before this startup.
	unsynced Span

	// halt is the reason why the replica will halt once its state has been set aside, or has Kind 0 if there is none.
	// Until then, the replica follows no leader and reports itself as Halted. Its disk is unchanged, so it will find
	// the same reason again after a restart.
	halt Evidence

	ordered   bool // a SnapAside is in progress
	orderedAt Time
	retryAt   Time
	failed    bool // the state cannot be set aside
}

// halting reports whether the replica is waiting to halt; see custody.halt.
func (m *Machine) halting() bool { return m.custody.halt.Kind != 0 }

// SetOldPeers sets whether other members may be running a release before 0.6.0, which cannot report its history.
func (m *Machine) SetOldPeers(may bool) { m.oldPeers = may }

// mayDelete reports whether the rule in the package documentation allows the log and the state to be deleted, as msg
// demands. If not, it asks for the sender's history or starts setting the state aside, and relies on the sender to
// repeat its demand.
func (m *Machine) mayDelete(msg *Message) bool {
	switch {
	case !m.cfg.Guards || m.self == 0:
		return true
	case m.doubt.Cause == setAsideCause: // a halted replica gets no more entries, so the file is complete
		return true
	case m.halting(): // until the file is complete, the state is the only copy
		m.measureLoss(msg)
		return false
	}
	own := m.beforeSeal(m.commit)       // after a split, the child groups lack the no-ops that follow the seal
	if m.doubt.Cause == unsyncedCause { // the fsync policy allows losing the entries after doubt.From
		own = min(own, m.doubt.From)
	}
	switch m.compareHistory(msg, own) {
	case undecided: // never time out, because lost responses could then destroy the only copy
		m.askHistory(msg)
		return false
	case contradicted:
		m.custody.failed = m.role == Halted // its state may be damaged or was never loaded, so keep its files
		m.halt(Evidence{Kind: CommittedLost, Index: m.commit, Term: m.term, Peer: msg.From})
		m.measureLoss(msg)
		return false
	}
	return true
}

// mayExcuse reports whether the replica is waiting to halt because of lost entries, and the fsync policy may allow that
// loss. The policy excuses nothing once an entry has been committed since startup, because the group then still had all
// entries after the power failure.
func (m *Machine) mayExcuse() bool {
	c := &m.custody
	return c.halt.Kind == CommittedLost && c.halt.Index > c.unsynced.From && m.commit == c.unsynced.To
}

// measureLoss finds out whether the group has lost more than the last entries before a power failure. The contradiction
// alone doesn't show that, because the logs may diverge at any earlier entry.
func (m *Machine) measureLoss(msg *Message) {
	if !m.mayExcuse() {
		return
	}
	switch c := &m.custody; m.compareHistory(msg, c.unsynced.From) {
	case undecided:
		m.askHistory(msg)
	case contradicted: // a disk was rolled back, so advanceHalt will set the state aside
		c.unsynced = Span{}
	case compatible: // the state reflects the lost entries, so the replica must still be replaced
		m.haltNow(Evidence{Kind: Unsynced, Index: c.unsynced.From, Term: m.term, Peer: msg.From}, unsyncedCause)
	}
}

// receiveWhileHalting only handles messages that speak for the group: the leader's, and MsgGone. Any other sender may
// be a survivor like this replica, whose history includes the entries that the group has lost.
func (m *Machine) receiveWhileHalting(msg *Message) {
	ofLeader := (msg.Kind == MsgHeartbeat || msg.Kind == MsgAppend) && msg.Term >= m.term
	if msg.Fence == m.fence && (ofLeader || msg.Kind == MsgGone) {
		m.measureLoss(msg)
	}
}

// askHistory asks for the history of the sender of demand, a message that would delete this replica's entries. The
// sender may belong to a descendant group (after a split), whose history continues this group's.
func (m *Machine) askHistory(demand *Message) {
	if demand.Kind == 0 || len(demand.Runs) > 0 { // there is no sender, or it has already sent its history
		return
	}
	question := Message{Kind: MsgProbe}
	// The response will say that the question's Subject was removed. That would be wrong for a replica that has only
	// been contradicted, and for a child group, which uses its parent's replica ids. So Subject stays unset in those
	// cases.
	if demand.Fence == m.fence && !m.halting() {
		question.Subject = m.self
	}
	m.send(0, demand.Node, &question, 0)
	m.out.Send[len(m.out.Send)-1].Message.Fence = demand.Fence
}

// sendGone replies with a MsgGone that includes this replica's history. It names the removed replica in subject, unless
// that is 0.
func (m *Machine) sendGone(to *Message, subject ReplicaID) {
	gone := Message{Kind: MsgGone, Subject: subject, Runs: m.History()}
	if gone.Runs != nil {
		gone.Commit = m.commit
	}
	m.reply(to, &gone, 0)
}

// postponesHalt reports whether the replica must not halt yet, because the log forgets a halted replica's entries. If
// so, it normally starts setting the state aside.
//
// A replica that has lost entries itself has nothing that the others are missing, so it may halt at once. A replica
// with a committed seal neither halts nor sets its state aside: it has passed that state on to its children, which need
// its files and are subject to the same rule.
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

// lastToApply returns the last entry that should be applied to the state. A replica that is about to set its state
// aside no longer serves anyone, so it applies its whole log: a client may have seen a commit that the replica never
// learned of.
func (m *Machine) lastToApply() Index {
	if m.halting() && !m.mayExcuse() {
		return m.log.last
	}
	return m.commit
}

// advanceHalt requests the set-aside file for a replica that is waiting to halt.
func (m *Machine) advanceHalt() {
	c := &m.custody
	switch {
	case !m.halting() || m.mayExcuse():
		return
	case c.ordered || m.now < c.retryAt: // back off, because each attempt reads the whole state
		return
	case m.snap.stateless() || m.handed < m.lastToApply(): // the file would omit writes that a client may have seen
		return
	}
	c.ordered, c.orderedAt = true, m.now
	term, _ := m.log.term(m.handed)
	m.out.Snap = append(m.out.Snap, SnapOrder{Kind: SnapAside, Ref: SnapRef{Index: m.handed, Term: term}})
}

// onSetAside handles the result of a SnapAside.
func (m *Machine) onSetAside(index Index) {
	c := &m.custody
	if !c.ordered {
		return
	}
	c.ordered, c.failed = false, index == 0
	if c.failed { // halting would make the log forget entries that are in no file
		c.retryAt = m.now + max(retryAside, retryFactor*(m.now-c.orderedAt))
		return
	}
	m.haltNow(c.halt, setAsideCause)
}

// saveCommit stores the commit index of a replica that has become idle. Otherwise its last entries would look
// uncommitted after a restart, however old they are, and any leader could overwrite them.
func (m *Machine) saveCommit() {
	d := &m.disk
	if m.cfg.Guards && m.commit > d.commit && d.seq == d.saved && m.now >= d.waiting+saveCommitAfter &&
		!d.full && m.role != Halted && !m.alone() {
		m.save()
	}
}
