package raft

// A leader needs only a majority to commit an entry or to confirm a read. With Options.Lag it serves that many voters at once. The others are
// spares: they get their entries at multiples of Lag, many in one message, and only the periodic heartbeats. So each entry costs two messages
// instead of four, and the spares write their logs seldom.
//
// This only delays messages, which the network may do too. If a voter leaves a message unanswered for Lag, it is late, and a spare takes its
// place. So a follower that stalls delays clients by twice Lag at most.

const (
	lateFor    = 100 * Millisecond  // a late voter is not counted on for this long
	waitedFor  = 1000 * Millisecond // a follower whose clients have waited for this leader is no spare for this long
	askedFor   = 100 * Millisecond  // the part of waitedFor that each of its requests for a read index earns
	quietLags  = 5                  // after this many times Lag without an entry, a spare gets the next one at once
	batchLags  = 4                  // a small batch waits for this many times Lag at most
	spareBytes = 256 << 10          // if the leader keeps more entries in memory, there are no spares
)

// lagging is a leader's knowledge of a peer that decides whether it is a spare.
type lagging struct {
	spare  bool
	fed    Time  // when it was last sent entries
	told   Time  // when it was last sent a commit index of its own
	asked  Time  // when it last acknowledged entries, or was sent some while none were unanswered
	round  Round // the last round that was sent to it
	late   Time  // it is late until then
	waited Time  // its clients wait for this leader until then
}

// chooseSpares sets lagging.spare of all peers. The voters with the lowest node ids are served at once, so that the groups of two nodes
// count on each other, and their entries and answers share packets.
func (m *Machine) chooseSpares() {
	if m.cfg.Lag == 0 {
		return
	}
	peers, needed := m.lead.peers, m.config().voters()/2
	thrifty := m.config().voter(m.self) && !m.transfer.active && !m.config().Sealed &&
		m.log.bytes <= min(spareBytes, m.cfg.CacheBytes/4)
	for i := range peers {
		p, before := &peers[i], 0
		for k := range peers {
			if o := &peers[k]; m.prompt(o) && m.precedes(o, p) {
				before++
			}
		}
		p.lag.spare = thrifty && before >= needed && m.prompt(p) && m.now >= p.lag.waited
	}
}

// prompt reports whether the leader can count on a peer for a majority.
func (m *Machine) prompt(p *peer) bool {
	return p.voter && !p.lost && !p.full && p.state == streaming && p.doubt == NoDoubt && m.now >= p.lag.late
}

// precedes reports whether the leader prefers peer a to peer b. A follower whose clients wait is served at once anyway.
func (m *Machine) precedes(a, b *peer) bool {
	if waits := m.now < a.lag.waited; waits != (m.now < b.lag.waited) {
		return waits
	}
	return a != b && string(a.node[:]) < string(b.node[:])
}

// withholds reports whether the entries that a peer lacks wait for the next multiple of Lag.
func (m *Machine) withholds(p *peer) bool {
	return p.lag.spare && p.next <= m.log.last && m.waitsForLag(p.lag.fed)
}

// announcesTo reports whether a peer learns a new commit index at once. After a seal, its children wait for that.
func (m *Machine) announcesTo(p *peer) bool {
	return m.config().Sealed || m.cfg.Announce && !m.withholdsCommit(p)
}

// withholdsCommit reports whether Options.Announce waits for the next multiple of Lag, because no client of the peer waits.
func (m *Machine) withholdsCommit(p *peer) bool {
	return m.cfg.Lag != 0 && m.now >= p.lag.waited && m.waitsForLag(p.lag.told)
}

// waitsForLag reports whether a message has to wait, because the last one of its kind has left recently. If so, the leader will wake for it.
func (m *Machine) waitsForLag(last Time) bool {
	if m.now == m.lead.caughtUp || m.now >= last+quietLags*m.cfg.Lag {
		return false
	}
	m.wakeForSpares()
	return true
}

// wakeForSpares makes the leader call catchUp at the next multiple of Lag. All leaders of a node do so at the same time.
func (m *Machine) wakeForSpares() {
	if m.lead.catchUpAt == 0 {
		m.lead.catchUpAt = (m.now/m.cfg.Lag + 1) * m.cfg.Lag
	}
}

// NextBatch returns when a small batch of entries that nobody waits for is due, if the last one was at some time. That
// is a multiple of Lag, which must not be 0. With Options.BatchBytes the groups take turns, so each has larger batches,
// while a node has as many entries at a time.
func (m *Machine) NextBatch(last Time) Time {
	tick := last/m.cfg.Lag + 1
	if m.cfg.BatchBytes > 0 {
		tick += batchLags - 1 - (tick+Time(m.fence.Group))%batchLags
	}
	return tick * m.cfg.Lag
}

// catchUp finds the late voters, and lets the present Step send all that has been withheld, if that is due.
func (m *Machine) catchUp() {
	m.lead.catchUpAt = 0
	if m.log.bytes >= m.cfg.BatchBytes || m.now >= m.NextBatch(m.lead.caughtUp) {
		m.lead.caughtUp = m.now
	}
	need := m.overdueRound()
	for i := range m.lead.peers {
		if p := &m.lead.peers[i]; p.flying > 0 && m.now >= p.lag.asked+m.cfg.Lag || !p.lag.spare && p.round < need {
			p.lag.late = m.now + lateFor
		}
	}
}

// overdueRound returns the round for which a read has been waiting for Lag, or 0.
func (m *Machine) overdueRound() Round {
	for i := range m.reads.list {
		if r := &m.reads.list[i]; !r.known && r.need > m.lead.quorum && m.now >= r.until-m.cfg.OutcomeTimeout+m.cfg.Lag {
			return r.need
		}
	}
	return 0
}

// repeatRound sends the newest round to a peer that was a spare when it began, if reads still wait for it.
func (m *Machine) repeatRound(p *peer) {
	switch l := &m.lead; {
	case p.lag.round == l.round || l.quorum >= m.reads.want || m.cfg.Lag == 0:
	case p.lag.spare:
		m.wakeForSpares()
	default:
		m.sendRound(p)
	}
}

// noteWaiting notes that clients of a peer wait for this leader.
func (m *Machine) noteWaiting(p *peer) { p.lag.waited = m.now + waitedFor }

// noteAsking is noteWaiting for a read. An occasional one, as of a health check, must not double the messages for long.
func (m *Machine) noteAsking(p *peer) {
	p.lag.waited = min(max(p.lag.waited, m.now)+askedFor, m.now+waitedFor)
}
