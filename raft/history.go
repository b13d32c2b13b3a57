package raft

import "slices"

// A replica's history lists the runs (consecutive entries with the same term) of its committed entries, including those
// that snapshots have replaced. Each term has one leader, so two logs that have the same term at an index are identical
// up to that index. A replica can therefore use its history to prove that it has another replica's entries, long after
// it has deleted them.

const (
	// maxRuns limits the length of a history. A replica that has missed more leaders than this cannot detect that the
	// group has lost its entries.
	maxRuns = 128

	// termSpread is the number of terms that a candidate picks from at random if a voter may have forgotten some terms.
	termSpread = 1 << 16

	// maxFailedElections is the largest gap between a replica's term and its log's last term that is attributed to
	// failed elections. A larger gap suggests that some candidate has skipped terms; see nextTerm.
	maxFailedElections = 64
)

// History returns the runs of the committed entries, as far back as they are known. It is nil without Options.Guards,
// and on a halted replica.
func (m *Machine) History() []Run { return m.historyUpTo(m.commit) }

// historyUpTo returns the history up to a committed entry. The result is never modified.
func (m *Machine) historyUpTo(last Index) (all []Run) {
	if !m.cfg.Guards || m.role == Halted {
		return nil
	}
	for _, r := range slices.Concat(m.log.past, m.log.runs) {
		if r.First <= last && (len(all) == 0 || r.Term > all[len(all)-1].Term) {
			all = append(all, r)
		}
	}
	return all[max(0, len(all)-maxRuns):]
}

// historyOf validates runs from an external source, and returns a copy of them up to index. It returns nil unless they
// are in order and have the given term at that index.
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
	return all[max(0, len(all)-maxRuns):]
}

// termIn returns the term of the last run that starts at or before entry i, and whether there is such a run.
func termIn(runs []Run, i Index) (Term, bool) {
	for _, r := range slices.Backward(runs) {
		if r.First <= i {
			return r.Term, true
		}
	}
	return 0, false
}

// termsAt returns the lowest and the highest term that the committed entry i may have.
func (m *Machine) termsAt(i Index) (low, high Term) {
	if m.custody.bootedHalted && i > m.log.base.Index { // its log only knows the first and last terms
		return m.log.base.Term, m.log.lastTerm()
	}
	term, known := m.log.term(i)
	if !known {
		term, known = termIn(m.log.past, i)
	}
	if !known { // the entry predates the history, and terms never decrease
		return 0, m.log.base.Term
	}
	return term, term
}

// contradicts reports whether the committed entry i is known to have a term other than the given one.
func (m *Machine) contradicts(i Index, term Term) (ours Term, differs bool) {
	low, high := m.termsAt(i)
	return high, term < low || term > high
}

// historyMatch is the result of comparing this replica's committed entries with another replica's.
type historyMatch uint8

const (
	undecided    historyMatch = iota // a later message from the other replica may tell more
	compatible                       // the other replica has them all, or nothing can prove otherwise
	contradicted                     // the other replica has committed a different entry at some index
)

// compareHistory determines whether a message's sender has this replica's committed entries up to index own.
func (m *Machine) compareHistory(msg *Message, own Index) historyMatch {
	if own == 0 || m.confirmsByTerm(msg) {
		return compatible
	}
	runs, committed := historyIn(msg)
	if len(runs) == 0 {
		if m.oldPeers && msg.Kind != 0 { // an old peer may never answer, which would stall the upgrade
			return compatible
		}
		return undecided
	}
	shared := min(own, committed) // beyond its commit index, the sender's last run may end anywhere
	low, high := m.termsAt(shared)
	theirs, known := termIn(runs, shared)
	switch {
	case known && (theirs < low || theirs > high): // two leaders committed different entries at this index
		return contradicted
	case !known && runs[0].Term < low: // terms never decrease, so the sender's entry has at most this term
		return contradicted
	case committed < own: // the sender may just be lagging, or may be about to commit different entries
		return undecided
	}
	// A history that starts too late proves nothing. That is normal after a long absence or during an upgrade.
	return compatible
}

// confirmsByTerm reports whether a message comes from the leader that wrote our last entry, and which therefore has our
// whole log. Any other replica may only have heard of that term, so its history must be checked. A descendant's terms
// don't count, because they belong to another group.
//
// Any replica may send a MsgGone, so it only counts if it has no history and its sender has not halted. It then comes
// from a leader, or from a release before 0.6.0, which has no better evidence.
func (m *Machine) confirmsByTerm(msg *Message) bool {
	hearsay := msg.Kind == MsgGone && (len(msg.Runs) > 0 || msg.Doubt == Votes)
	return msg.Term == m.log.lastTerm() && msg.Fence.Group == m.fence.Group && !hearsay
}

// historyIn returns the history in a message, and the committed index at which it ends.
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

// mayHaveForgotten reports whether this replica has restarted and has not heard from a leader since. If its disk was
// rolled back, it has forgotten terms.
func (m *Machine) mayHaveForgotten() bool { return m.cfg.Guards && m.life > 1 && !m.knewLeader }

// nextTerm returns the term for a new election. That is normally the next one, and always is in a leadership transfer
// (force is not 0). But the candidate skips a random number of terms in two cases:
//
//   - A voter may have forgotten a term. It could help elect a second leader in that term, and no history would reveal
//     that the logs differ.
//   - The candidate has heard of such a skip, but has no entry from the resulting term. That term's leader may continue
//     without the candidate, and hand the next term to another replica.
func (m *Machine) nextTerm(force Term) Term {
	heardOfSkip := m.cfg.Guards && m.term > m.log.lastTerm()+maxFailedElections
	if force != 0 || !m.ballot.forgetful && !heardOfSkip {
		return m.term + 1
	}
	return m.term + 1 + Term(m.random()%termSpread)
}
