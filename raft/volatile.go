package raft

import "math"

// A volatile replica (Options.Volatile) has no disk. It ends with its process and never returns, so each Save is durable at once. It keeps
// entries only while another replica may lack them, and it keeps no snapshot: a peer that needs older entries gets a stream, which is a
// snapshot that is sent while it is cut.

const (
	// Streamed is SnapRef.Chunks of a stream. Its length is not known before its last chunk, and SnapRef.Sum is its number.
	Streamed = math.MaxUint32

	silentFor  = 3000 * Millisecond   // a peer that has not answered for this long is silent
	stagnantIn = 10_000 * Millisecond // a stream of which no chunk is acknowledged in this time ends

	longestRest = 30_000 * Millisecond // between a stream that the backlog has not outlasted and the next one
)

// SetBudget replaces Options.CacheBytes and Options.BacklogBytes.
func (m *Machine) SetBudget(cacheBytes, backlogBytes int) {
	m.cfg.CacheBytes, m.cfg.BacklogBytes = cacheBytes, backlogBytes
}

// discard removes the applied entries that no peer needs, and those beyond the budgets. The log then begins after them.
func (m *Machine) discard() {
	l, done := &m.log, m.beforeSeal(min(m.disk.tail, m.applied))
	if l.first > done {
		return
	}
	ofAll, ofAnswering := m.needless()
	m.trim(min(done, ofAll), 0)
	m.trim(min(done, ofAnswering), m.cfg.CacheBytes)
	m.trim(done, m.cfg.BacklogBytes)
	if last := l.first - 1; last > l.base.Index {
		term, _ := l.term(last)
		l.rebase(Point{Index: last, Term: term, Chain: l.before})
	}
}

// needless returns the index up to which no peer needs the entries, and the same for the peers that are not silent. A follower keeps the
// entries that its leader keeps, because it may be the next one.
func (m *Machine) needless() (ofAll, ofAnswering Index) {
	if m.role != Leader {
		return m.discarded, m.discarded
	}
	ofAll, ofAnswering = m.log.last, m.log.last
	for i := range m.lead.peers {
		p := &m.lead.peers[i]
		has := p.match
		switch {
		case p.lost || p.state == restoring && p.file == nil:
			continue
		case p.state == restoring:
			has = p.file.Index
		}
		if ofAll = min(ofAll, has); !m.silent(p) {
			ofAnswering = min(ofAnswering, has)
		}
	}
	return ofAll, ofAnswering
}

func (m *Machine) silent(p *peer) bool { return m.now > p.heard+silentFor }

// advertised returns Message.Match of a heartbeat or an Append: the last entry that a volatile leader has discarded.
func (m *Machine) advertised() Index {
	if !m.cfg.Volatile {
		return 0
	}
	return m.log.base.Index
}

// relax releases the memory of the entries of an idle group. A volatile replica cannot load them again, so it waits for discard.
// A replica that applies in batches keeps its next one.
func (m *Machine) relax() {
	if m.log.first > m.log.last || !m.cfg.Volatile && (m.cfg.Lag == 0 || m.applied == m.log.last) {
		m.log.relax()
	}
}

// overfull reports whether a volatile follower must ignore further entries until it has applied some. Its leader repeats them.
func (m *Machine) overfull() bool {
	return m.cfg.Volatile && m.applied < m.commit && m.log.bytes > m.cfg.BacklogBytes+m.cfg.TailBytes
}

// OwesStream reports whether this volatile replica leads a peer that waits for a stream. SnapWanted begins one, and View.Taking is true
// until it has ended.
func (m *Machine) OwesStream() bool { return m.unserved() != nil }

// unserved returns a peer that waits for a stream, or nil.
func (m *Machine) unserved() *peer {
	if m.config().Sealed || m.odd {
		return nil
	}
	for i := range m.lead.peers {
		if p := &m.lead.peers[i]; p.state == restoring && p.file == nil && m.answers(p) && m.now >= p.streamAt {
			return p
		}
	}
	return nil
}

// streams reports whether a peer receives a stream.
func (m *Machine) streams() bool {
	for i := range m.lead.peers {
		if p := &m.lead.peers[i]; p.file != nil && !p.lost {
			return true
		}
	}
	return false
}

// beginStream orders a cut for a peer that waits for one. The number of the stream must exceed those of all earlier ones.
func (m *Machine) beginStream(number uint64) {
	p := m.unserved()
	if p == nil || m.streams() {
		return
	}
	term, _ := m.log.term(m.handed)
	chain, _ := m.log.chain(m.handed)
	p.file = &SnapRef{Index: m.handed, Term: term, Chain: chain, Config: *m.configAt(m.handed), Chunks: Streamed, Sum: number}
	p.chunk, p.acked, p.waits, p.rests, p.fed = 0, 0, false, false, m.now
	p.streamAt = m.now
	m.out.Snap = append(m.out.Snap, SnapOrder{Kind: SnapTake, Ref: *p.file})
}

// watchPeer runs at each heartbeat of a volatile leader. It ends a stream that is in vain, and looks for the end of the peer's log again. It
// also probes a silent peer now and then: a learner that has never had an entry may have been dropped, and only an Append creates it again.
func (m *Machine) watchPeer(p *peer) {
	switch silent := m.silent(p); {
	case !m.cfg.Volatile:
	case p.state == restoring && (silent || m.streamsInVain(p)):
		if p.file != nil && p.file.Index < m.log.base.Index { // proposals get as long without waiting for this peer
			p.streamAt = m.now + min(m.now-p.streamAt, longestRest)
		}
		p.resumeAfter(m.log.last)
	case silent && p.beats >= restoreBeats:
		m.probe(p)
	}
}

// streamsInVain reports whether a peer does not take its stream, or could not continue after it, because the next entries are discarded.
func (m *Machine) streamsInVain(p *peer) bool {
	return p.file != nil && (m.now > p.fed+stagnantIn || p.file.Index < m.log.base.Index)
}

// supersedes reports whether r is a later stream than o of the same leader.
func (r *SnapRef) supersedes(o *SnapRef) bool { return r.Chunks == Streamed && r.Sum > o.Sum }
