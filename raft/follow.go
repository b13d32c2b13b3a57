package raft

// onAppend adds a leader's entries to the log (Raft, section 5.3).
func (m *Machine) onAppend(msg *Message) {
	if !wellFormed(msg) || !m.acceptLeader(msg) {
		return
	}
	if m.snap.shed != 0 {
		m.refuse(msg)
		return
	}
	if m.overfull() {
		return
	}
	m.discarded = max(m.discarded, msg.Match) // earlier releases send 0
	prev, ents := msg.Prev, msg.Entries
	if prev <= m.commit { // committed entries are here already
		if !m.agrees(msg, prev, msg.PrevTerm) {
			return
		}
		for len(ents) > 0 && ents[0].Index <= m.commit {
			if !m.agrees(msg, ents[0].Index, ents[0].Term) {
				return
			}
			prev, ents = ents[0].Index, ents[1:]
		}
		if prev < m.commit {
			m.ack(msg, m.commit)
			return
		}
	} else if term, ok := m.log.term(prev); !ok || term != msg.PrevTerm {
		m.refuse(msg)
		return
	}
	if !m.sameChain(msg) {
		return
	}
	m.take(msg, prev, ents)
}

// wellFormed reports whether the entries of an Append have consecutive indexes, terms that never fall, and valid data.
func wellFormed(msg *Message) bool {
	index, term := msg.Prev, msg.PrevTerm
	for i := range msg.Entries {
		e := &msg.Entries[i]
		index++
		if e.Index != index || e.Term < term || e.Kind == 0 || e.Kind >= entryKindsEnd || len(e.Data) > MaxData {
			return false
		}
		if e.Kind == ConfigEntry {
			if c, err := ParseConfiguration(e.Data); err != nil || c.Version != e.Index {
				return false
			}
		}
		term = e.Term
	}
	return term <= msg.Term && index >= msg.Prev
}

// agrees reports whether the leader's term at the committed index i equals ours. If not, one of the two replicas has
// lost a committed entry, and this replica halts.
func (m *Machine) agrees(msg *Message, i Index, term Term) bool {
	if ours, differs := m.contradicts(i, term); differs {
		m.halt(Evidence{Kind: CommittedLost, Index: i, Term: m.term, Peer: msg.From, Ours: uint64(ours), Theirs: uint64(term)})
		return false
	}
	return true
}

// sameChain reports whether both logs are equal up to Prev, as far as their hashes are known. Two different logs with
// an equal index and term mean that a term had two leaders or that a disk has lied: both replicas halt.
func (m *Machine) sameChain(msg *Message) bool {
	ours, ok := m.log.chain(msg.Prev)
	if !ok || ours == msg.Chain {
		return true
	}
	m.reply(msg, &Message{Kind: MsgEvidence, Prev: msg.Prev, PrevTerm: msg.PrevTerm, Chain: ours}, 0)
	m.halt(Evidence{Kind: ChainDiffers, Index: msg.Prev, Term: msg.PrevTerm, Peer: msg.From, Ours: ours, Theirs: msg.Chain})
	return false
}

// take appends the new ones among ents. It truncates the log only at a real conflict, so a delayed message with entries
// that are here already removes nothing.
func (m *Machine) take(msg *Message, prev Index, ents []Entry) {
	chain := msg.Chain // hash of the log up to prev
	for i := range msg.Entries[:int(prev-msg.Prev)] {
		chain = NextChain(chain, &msg.Entries[i])
	}
	for len(ents) > 0 {
		term, ok := m.log.term(ents[0].Index)
		if !ok {
			break
		}
		if term != ents[0].Term {
			m.truncate(prev, chain)
			break
		}
		chain = NextChain(chain, &ents[0])
		prev, ents = prev+1, ents[1:]
	}
	for i := range ents {
		m.appendEntry(ents[i])
	}
	last := prev + Index(len(ents))
	m.checked = max(m.checked, last)
	m.learnCommit(min(msg.Commit, last))
	m.ack(msg, last)
	m.askProbe()
}

// ack answers that the log equals the leader's up to match. The message leaves once those entries are durable.
func (m *Machine) ack(msg *Message, match Index) {
	m.healed()
	answer := Message{Kind: MsgAppendResp, Granted: true, Round: msg.Round, Match: match, Cut: m.snap.cut}
	m.reply(msg, &answer, m.durableAt(match))
}

// refuse answers with the runs of this log, from which the leader finds the point where the logs part.
func (m *Machine) refuse(msg *Message) {
	if m.storesChunksFor(msg) {
		return
	}
	at := min(msg.Prev, m.log.last)
	m.reply(msg, &Message{
		Kind: MsgAppendResp, Round: msg.Round, Prev: msg.Prev, Match: at, Runs: m.log.runsUpTo(at, m.cfg.RunsMax),
		Commit: m.snap.shed,
	}, 0)
	m.askProbe()
}

// learnCommit raises the commit index. Callers pass at most the last index that was compared with the leader's log.
func (m *Machine) learnCommit(to Index) {
	m.commit = max(m.commit, min(to, m.log.last))
}

// advanceCommit raises a leader's commit index to the last entry that a majority holds, if that is of the leader's own
// term (Raft, section 5.4.2 and figure 8). On all replicas it then updates whatever depends on the commit index.
func (m *Machine) advanceCommit() {
	before := m.settledConfig().Version
	if m.role == Leader {
		own := m.disk.durable
		to := Index(m.quorumOf(uint64(own), func(p *peer) uint64 { return uint64(p.match) }))
		to = m.knownToHolders(to)
		if term, ok := m.log.term(to); to > m.commit && ok && term == m.term {
			m.commit = to
			m.reads.look = true
		}
	}
	m.notifyRemoved(before)
	m.moveTail()
}

// onApplied ends the proposals and changes whose entries the state machine has applied.
func (m *Machine) onApplied(to Index) {
	if to <= m.applied || to > m.handed {
		return
	}
	m.applied = to
	m.reads.look = true
	m.unanswered.settle(m)
}
