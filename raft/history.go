package raft

import "slices"

// The history of a replica is the list of the runs of its committed entries, also of those that snapshots have
// replaced. A term has one leader, so two logs are equal up to an index if they have the same term there. With its
// history, a replica can therefore show that it has the entries of another one, long after it has deleted them.

const (
	// mostRuns limits a history. A replica that has missed more leaders cannot notice that the group lacks its entries.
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

// termsAt returns the lowest and the highest term that the committed entry i may have.
func (m *Machine) termsAt(i Index) (least, most Term) {
	if m.custody.bootedHalted && i > m.log.base.Index { // its log knows only the first term and the last
		return m.log.base.Term, m.log.lastTerm()
	}
	term, known := m.log.term(i)
	if !known {
		term, known = termIn(m.log.past, i)
	}
	if !known { // the entry is before the history, and terms never fall
		return 0, m.log.base.Term
	}
	return term, term
}

// contradicts reports whether the committed entry i has another term than the given one.
func (m *Machine) contradicts(i Index, term Term) (ours Term, differs bool) {
	least, most := m.termsAt(i)
	return most, term < least || term > most
}

// kinship is the result of comparing the committed entries of this replica with those of another one.
type kinship uint8

const (
	undecided    kinship = iota // a later message of the other one can tell more
	compatible                  // the other one has them all, or nothing can prove that it does not
	contradicted                // it has committed another entry in the place of one
)

// compareHistory returns whether the sender of a message has this replica's committed entries up to own.
func (m *Machine) compareHistory(msg *Message, own Index) kinship {
	if own == 0 || m.confirmsByTerm(msg) {
		return compatible
	}
	runs, committed := historyIn(msg)
	if len(runs) == 0 {
		if m.oldPeers && msg.Kind != 0 { // a question may never be answered, and the upgrade would stand still
			return compatible
		}
		return undecided
	}
	shared := min(own, committed) // beyond its commit index, the sender's last run may end anywhere
	least, most := m.termsAt(shared)
	theirs, known := termIn(runs, shared)
	switch {
	case known && (theirs < least || theirs > most): // two leaders have each committed an entry at this index
		return contradicted
	case !known && runs[0].Term < least: // terms never fall, so the sender's entry has at most this term
		return contradicted
	case committed < own: // the sender may only lag, or may be about to commit other entries
		return undecided
	}
	// If the history begins too late, it proves nothing. That is usual after a long absence or during an upgrade.
	return compatible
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
