package raft

import "math"

// A volatile replica (Options.Volatile) has no disk. It dies with its process and never comes back, so every Save
// counts as durable immediately. It only keeps entries while another replica may need them, and it keeps no snapshot. A
// peer that needs older entries gets a stream, which is a snapshot that is sent while it is being taken.

const (
	// Streamed is the SnapRef.Chunks of a stream, whose length is unknown until its last chunk. SnapRef.Sum holds the
	// stream's number.
	Streamed = math.MaxUint32

	silentFor          = 3000 * Millisecond   // a peer that has not answered for this long is silent
	streamStallTimeout = 10_000 * Millisecond // a stream is aborted if no chunk is acknowledged for this long

	maxStreamDelay = 30_000 * Millisecond // maximum delay before retrying a stream that outlasted the backlog
)

// SetBudget replaces Options.CacheBytes and Options.BacklogBytes.
func (m *Machine) SetBudget(cacheBytes, backlogBytes int) {
	m.cfg.CacheBytes, m.cfg.BacklogBytes = cacheBytes, backlogBytes
}

// discard removes applied entries that no peer needs or that exceed the budgets. The log then starts after them.
func (m *Machine) discard() {
	l, done := &m.log, m.beforeSeal(min(m.disk.tail, m.applied))
	if l.first > done {
		return
	}
	ofAll, ofAnswering := m.discardable()
	m.trim(min(done, ofAll), 0)
	m.trim(min(done, ofAnswering), m.cfg.CacheBytes)
	m.trim(done, m.cfg.BacklogBytes)
	if last := l.first - 1; last > l.base.Index {
		term, _ := l.term(last)
		l.rebase(Point{Index: last, Term: term, Chain: l.before})
	}
}

// discardable returns the index up to which no peer needs the entries, and the same index when silent peers are
// ignored. A follower keeps the same entries as its leader, because it may become the next leader.
func (m *Machine) discardable() (ofAll, ofAnswering Index) {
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

// advertised returns Message.Match for a heartbeat or an Append: the last entry that a volatile leader has discarded.
func (m *Machine) advertised() Index {
	if !m.cfg.Volatile {
		return 0
	}
	return m.log.base.Index
}

// relax releases the memory of an idle group's entries. A volatile replica cannot reload them, so it waits until
// discard has removed them all. A replica that applies in batches (see Options.Lag) keeps them until they are applied.
func (m *Machine) relax() {
	if m.log.first > m.log.last || !m.cfg.Volatile && (m.cfg.Lag == 0 || m.applied == m.log.last) {
		m.log.relax()
	}
}

// overfull reports whether a volatile follower must ignore new entries until it has applied some. The leader will
// resend them.
func (m *Machine) overfull() bool {
	return m.cfg.Volatile && m.applied < m.commit && m.log.bytes > m.cfg.BacklogBytes+m.cfg.TailBytes
}

// OwesStream reports whether this volatile replica is the leader of a peer that is waiting for a stream. SnapWanted
// starts the stream, and View.Taking is true until it ends.
func (m *Machine) OwesStream() bool { return m.unserved() != nil }

// unserved returns a peer that is waiting for a stream, or nil.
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

// streams reports whether any peer is receiving a stream.
func (m *Machine) streams() bool {
	for i := range m.lead.peers {
		if p := &m.lead.peers[i]; p.file != nil && !p.lost {
			return true
		}
	}
	return false
}

// beginStream requests a snapshot for a peer that is waiting for a stream, unless another stream is in progress. number
// must be higher than that of every earlier stream.
func (m *Machine) beginStream(number uint64) {
	p := m.unserved()
	if p == nil || m.streams() {
		return
	}
	term, _ := m.log.term(m.handed)
	chain, _ := m.log.chain(m.handed)
	p.file = &SnapRef{Index: m.handed, Term: term, Chain: chain, Config: *m.configAt(m.handed),
		Chunks: Streamed, Sum: number}
	p.chunk, p.acked, p.waits, p.rests, p.fed = 0, 0, false, false, m.now
	p.streamAt = m.now
	m.out.Snap = append(m.out.Snap, SnapOrder{Kind: SnapTake, Ref: *p.file})
}

// watchPeer runs at each heartbeat of a volatile leader. It aborts a stream that cannot succeed, and goes back to
// finding the end of the peer's log. It also probes a silent peer occasionally, because a learner that never received
// an entry may have been dropped, and only an Append recreates it.
func (m *Machine) watchPeer(p *peer) {
	switch silent := m.silent(p); {
	case !m.cfg.Volatile:
	case p.state == restoring && (silent || m.streamIsFutile(p)):
		// If the stream outlasted the backlog, wait for as long as it took before trying again, so that writes can run
		// unthrottled in between.
		if p.file != nil && p.file.Index < m.log.base.Index {
			p.streamAt = m.now + min(m.now-p.streamAt, maxStreamDelay)
		}
		p.resumeAfter(m.log.last)
	case silent && p.beats >= restoreBeats:
		m.probe(p)
	}
}

// streamIsFutile reports whether a peer is not accepting its stream, or could not continue after it because the
// following entries have been discarded.
func (m *Machine) streamIsFutile(p *peer) bool {
	return p.file != nil && (m.now > p.fed+streamStallTimeout || p.file.Index < m.log.base.Index)
}

// supersedes reports whether r is a later stream than o from the same leader.
func (r *SnapRef) supersedes(o *SnapRef) bool { return r.Chunks == Streamed && r.Sum > o.Sum }
