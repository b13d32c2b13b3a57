package raft

import "slices"

// The history of a replica is the list of the runs of its committed entries, also of those that snapshots have
// replaced. A term has one leader, so two logs are equal up to an index if they have the same term there. With its
// history, a replica can therefore show that it has the entries of another one, long after it has deleted them.

const (
	// mostRuns limits a history. Nobody can confirm the entries of a replica that has missed more leaders.
	mostRuns = 128

	// termSpread is the number of terms among which a candidate chooses if a voter may have forgotten some.
	termSpread = 1 << 16

	// mostFailedElections limits the distance between a replica's term and its log that failed elections explain.
	mostFailedElections = 64
)

// History returns the runs of the committed entries, as far back as they are known. It is nil without Options.Guards.
func (m *Machine) History() []Run { return m.historyUpTo(m.commit) }

// historyUpTo returns the history up to a committed entry. The result is never changed.
func (m *Machine) historyUpTo(last Index) (all []Run) {
	if !m.cfg.Guards || m.role == Halted {
		return nil
	}
	for _, r := range slices.Concat(m.log.past, m.log.runs) {
		if r.First <= last && (len(all) == 0 || r.Term > all[len(all)-1].Term) {
			all = append(all, r)
		}
	}
	return all[max(0, len(all)-mostRuns):]
}

// historyOf returns a copy of the runs up to a point, which come from outside. It is nil unless they lead there.
func historyOf(runs []Run, index Index, term Term) (all []Run) {
	for i, r := range runs {
		if i > 0 && (r.Term <= runs[i-1].Term || r.First <= runs[i-1].First) {
			return nil
		}
		if r.First <= index {
			all = append(all, r)
		}
	}
	if last, known := termIn(all, index); !known || last != term {
		return nil
	}
	return all[max(0, len(all)-mostRuns):]
}

// termIn returns the term of the last run that begins at or before an entry, and reports whether there is one.
func termIn(runs []Run, i Index) (Term, bool) {
	for _, r := range slices.Backward(runs) {
		if r.First <= i {
			return r.Term, true
		}
	}
	return 0, false
}

// contradicts reports whether the committed entry i has another term than the given one. Terms never fall, so an entry
// before the history has at most the term of the log's base.
func (m *Machine) contradicts(i Index, term Term) (ours Term, differs bool) {
	ours, known := m.log.term(i)
	if !known {
		ours, known = termIn(m.log.past, i)
	}
	if !known {
		return m.log.base.Term, term > m.log.base.Term
	}
	return ours, ours != term
}

// kinship is the result of comparing the committed entries of this replica with those of another one.
type kinship uint8

const (
	unconfirmed kinship = iota
	confirmed           // the other one has them all
	contradicted
)

// compareHistory returns what a message shows about its sender. A release before 0.6.0 sends no history, so only its
// term or its snapshot can confirm anything.
func (m *Machine) compareHistory(msg *Message) kinship {
	own := m.beforeSeal(m.commit) // the children do not have the noops after a seal
	if own == 0 || m.confirmsByTerm(msg) {
		return confirmed
	}
	runs, committed := historyIn(msg)
	if len(runs) == 0 {
		return unconfirmed
	}
	least, _ := m.log.term(own)
	most := least
	if m.custody.bootedHalted && own > m.log.base.Index { // its log knows only the first term and the last
		least, most = m.log.base.Term, m.log.lastTerm()
	}
	theirs, known := termIn(runs, own)
	switch first := runs[0].Term; {
	case known && theirs > most:
		return contradicted
	case committed < own:
		return unconfirmed
	case known && theirs < least, !known && first < least:
		return contradicted
	case known || first == most || first == m.log.lastTerm():
		return confirmed
	}
	return unconfirmed
}

// confirmsByTerm reports whether a message comes from the leader of the last entry, which has the whole log. Any other
// replica may only have heard of that term, so its history decides. A Gone without a history comes from a leader, from
// a halted replica, or from a release before 0.6.0, which has nothing better to show. The terms of a descendant are
// those of another group.
func (m *Machine) confirmsByTerm(msg *Message) bool {
	hearsay := msg.Kind == MsgGone && (len(msg.Runs) > 0 || msg.Doubt == Votes)
	return msg.Term == m.log.lastTerm() && msg.Fence.Group == m.fence.Group && !hearsay
}

// historyIn returns the history in a message, and the committed entry with which it ends.
func historyIn(msg *Message) ([]Run, Index) {
	switch {
	case msg.Kind == MsgGone:
		return msg.Runs, msg.Commit
	case msg.Kind != MsgSnapChunk || msg.Snap == nil:
		return nil, 0
	case len(msg.Runs) == 0:
		return []Run{{msg.Snap.Term, msg.Snap.Index}}, msg.Snap.Index
	}
	return msg.Runs, msg.Snap.Index
}

// mayHaveForgotten reports whether this replica has restarted, and has known no leader since. If its disk was set back,
// it has forgotten terms.
func (m *Machine) mayHaveForgotten() bool { return m.cfg.Guards && m.life > 1 && !m.knewLeader }

// nextTerm returns the term of a new election. Voters that have forgotten a term would elect a second leader in it, and
// no history would show that the logs differ. So they skip a random number of terms. So does a replica that has only
// heard of such a term, because its leader may continue without this replica, and give the next term to another one.
func (m *Machine) nextTerm(force Term) Term {
	heardOfSkip := m.cfg.Guards && m.term > m.log.lastTerm()+mostFailedElections
	if force != 0 || !m.ballot.forgetful && !heardOfSkip {
		return m.term + 1
	}
	return m.term + 1 + Term(m.random()%termSpread)
}
