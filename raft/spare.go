package raft

// A leader only needs a majority to commit an entry or confirm a read. With Options.Lag, it only sends to that many
// voters immediately. The rest are spares: they receive their entries in batches at multiples of Lag, and only get the
// periodic heartbeats. With three replicas, an entry then costs two messages instead of four, and the spares write
// their logs less often.
//
// This only delays messages, which the network may do anyway. If a voter leaves a message unanswered for Lag, it counts
// as late, and a spare takes its place. So a stalled follower delays clients by at most twice Lag.

const (
	lateFor    = 100 * Millisecond  // how long the leader avoids relying on a late voter
	waitedFor  = 1000 * Millisecond // how long a follower is not a spare after its clients waited for the leader
	askedFor   = 100 * Millisecond  // each read index or lease request extends that time by this much, up to waitedFor
	quietLags  = 5                  // after this many Lags without an entry, a spare gets the next one immediately
	batchLags  = 4                  // a small batch waits at most this many Lags
	spareBytes = 256 << 10          // there are no spares while the leader has more than this in memory
)

// lagging holds what the leader needs to decide whether a peer is a spare.
type lagging struct {
	spare  bool
	fed    Time  // when it was last sent entries
	told   Time  // when it was last sent a message just to announce the commit index
	asked  Time  // when it last acknowledged entries, or was sent some while none were in flight
	round  Round // the last heartbeat round that was sent to it
	late   Time  // it counts as late until this time
	waited Time  // its clients count as waiting for this leader until this time
}

// chooseSpares sets lagging.spare for all peers. It prefers the voters with the lowest node ids for immediate delivery.
// Different groups then tend to use the same pair of nodes, so their entries and responses share packets.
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

// prompt reports whether the leader can rely on a peer for its quorum.
func (m *Machine) prompt(p *peer) bool {
	return p.voter && !p.lost && !p.full && p.state == streaming && p.doubt == NoDoubt && m.now >= p.lag.late
}

// precedes reports whether the leader prefers peer a to peer b. A follower with waiting clients comes first, because it
// gets its entries immediately anyway.
func (m *Machine) precedes(a, b *peer) bool {
	if waits := m.now < a.lag.waited; waits != (m.now < b.lag.waited) {
		return waits
	}
	return a != b && string(a.node[:]) < string(b.node[:])
}

// withholds reports whether the entries that a peer needs are being held for the next batch.
func (m *Machine) withholds(p *peer) bool {
	return p.lag.spare && p.next <= m.log.last && m.waitsForLag(p.lag.fed)
}

// announcesTo reports whether a peer is told about a new commit index immediately. It always is after a seal, because
// the children are waiting for that commit.
func (m *Machine) announcesTo(p *peer) bool {
	return m.config().Sealed || m.cfg.Announce && !m.withholdsCommit(p)
}

// withholdsCommit reports whether the announcement for Options.Announce can wait until the next multiple of Lag,
// because none of the peer's clients is waiting.
func (m *Machine) withholdsCommit(p *peer) bool {
	return m.cfg.Lag != 0 && m.now >= p.lag.waited && m.waitsForLag(p.lag.told)
}

// waitsForLag reports whether a message must wait because the last one of its kind was sent recently. If so, it
// schedules a wake-up for it.
func (m *Machine) waitsForLag(last Time) bool {
	if m.now == m.lead.caughtUp || m.now >= last+quietLags*m.cfg.Lag {
		return false
	}
	m.wakeForSpares()
	return true
}

// wakeForSpares schedules catchUp for the next multiple of Lag. All leaders on a node therefore wake at the same time.
func (m *Machine) wakeForSpares() {
	if m.lead.catchUpAt == 0 {
		m.lead.catchUpAt = (m.now/m.cfg.Lag + 1) * m.cfg.Lag
	}
}

// NextBatch returns when the next small batch of entries that no one is waiting for is due, given the time of the last
// batch. The result is a multiple of Lag, which must not be 0. With Options.BatchBytes, the groups take turns, so that
// each has larger batches while the node handles the same number of entries at a time.
func (m *Machine) NextBatch(last Time) Time {
	tick := last/m.cfg.Lag + 1
	if m.cfg.BatchBytes > 0 {
		tick += batchLags - 1 - (tick+Time(m.fence.Group))%batchLags
	}
	return tick * m.cfg.Lag
}

// catchUp marks the late voters and, if a batch is due, lets the current Step send everything that has been withheld.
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

// overdueRound returns a heartbeat round that a read has been waiting on for at least Lag, or 0.
func (m *Machine) overdueRound() Round {
	for i := range m.reads.list {
		if r := &m.reads.list[i]; !r.known && r.need > m.lead.quorum &&
			m.now >= r.until-m.cfg.OutcomeTimeout+m.cfg.Lag {
			return r.need
		}
	}
	return 0
}

// repeatRound sends the newest round to a peer that was a spare when the round started, if reads are still waiting for
// it.
func (m *Machine) repeatRound(p *peer) {
	switch l := &m.lead; {
	case p.lag.round == l.round || l.quorum >= m.reads.want || m.cfg.Lag == 0:
	case p.lag.spare:
		m.wakeForSpares()
	default:
		m.sendRound(p)
	}
}

// noteWaiting records that a peer's clients are waiting for this leader.
func (m *Machine) noteWaiting(p *peer) { p.lag.waited = m.now + waitedFor }

// noteAsking is like noteWaiting, but for a read index or lease request. An occasional read, such as a health check,
// must not double the number of messages for long.
func (m *Machine) noteAsking(p *peer) {
	p.lag.waited = min(max(p.lag.waited, m.now)+askedFor, m.now+waitedFor)
}
