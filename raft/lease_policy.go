package raft

// Every write waits for all lease holders, so a follower only gets a lease if it responds about as fast as the
// majority. A follower that has held up a commit for long is denied leases for a while (it "rests"), with exponential
// backoff.

const (
	// minTolerance is the delay that a holder may always add to a commit. On top of that, it may add half of the usual
	// commit time.
	minTolerance = 2 * Millisecond

	minLeaseRest = 1000 * Millisecond
	maxLeaseRest = 64 * minLeaseRest
	// restHalfLife is the half-life of the backoff. It ensures that a rare pause, such as a GC, only costs
	// minLeaseRest.
	restHalfLife = 5000 * Millisecond

	// A latency sample that comes at least rareSample after the previous one has more weight in the mean. If there is
	// no sample for oldSample, a peer's mean is discarded.
	rareSample = 100 * Millisecond
	oldSample  = 10_000 * Millisecond
)

// leasing holds the leader's lease state that is common to all peers.
type leasing struct {
	since, until Time // the period in which peers have been requesting leases; it outlasts the leases
	ofRemoved    Time // when the leases of removed peers expire
	wake         Time // when a lease that is blocking a commit expires, or 0

	commits stopwatch // time from an entry's proposal until a majority has it
}

// promptness is the leader's estimate of how much a peer would delay commits.
type promptness struct {
	trip    Time      // round-trip time of the last heartbeat round that it answered
	farther Time      // the mean by which trip exceeds the majority's round trip
	delay   stopwatch // time from when a majority has an entry until this peer has it

	asksUntil       Time
	rest, restUntil Time
}

// stopwatch measures how long one index takes to catch up with another, for one entry at a time.
type stopwatch struct {
	index   Index // the entry being timed, or the last one timed
	began   Time  // 0 if the stopwatch is not running
	mean    Time
	sampled Time
}

// follow updates the stopwatch with the current values of both indexes.
func (s *stopwatch) follow(ahead, behind Index, now Time) {
	if s.began != 0 && behind >= s.index {
		s.add(now-s.began, now)
		s.began = 0
	}
	if s.began == 0 && ahead > s.index {
		if s.index = ahead; behind < ahead {
			s.began = now
		} else {
			s.add(0, now)
		}
	}
}

func (s *stopwatch) add(sample, now Time) {
	part := Time(16)
	if now >= s.sampled+rareSample {
		part = 4
	}
	s.mean, s.sampled = s.mean+(sample-s.mean)/part, now
}

// grantsLeases reports whether followers are requesting leases from this leader. If not, none of them holds one.
func (m *Machine) grantsLeases() bool { return m.now < m.lead.leases.until }

// timePeers measures how quickly the peers respond, starts a rest for each overdue holder, and clears expired leases.
// majority is the last entry that a majority of the voters have.
func (m *Machine) timePeers(majority Index) {
	m.lead.leases.commits.follow(m.log.last, majority, m.now)
	for i := range m.lead.peers {
		p := &m.lead.peers[i]
		g := &p.lease
		if m.overdue(p) && g.delay.began < g.until && m.now >= g.restUntil {
			g.restFromLeases(m.now)
		}
		if m.now >= g.until {
			g.until = 0
		}
		g.delay.follow(majority, p.match, m.now)
	}
}

// overdue reports whether a peer is still missing an entry that the majority has had for a long time.
func (m *Machine) overdue(p *peer) bool {
	began := p.lease.delay.began
	return began != 0 && m.now > began+m.cfg.Heartbeat/2+m.lead.leases.commits.mean
}

func (g *promptness) restFromLeases(now Time) {
	g.rest >>= (now - g.restUntil) / restHalfLife
	g.rest = min(max(4*g.rest, minLeaseRest), maxLeaseRest)
	g.restUntil = now + g.rest
}

// deservesLease records a peer's request for a lease, and reports whether the peer is fast enough to get one.
func (m *Machine) deservesLease(p *peer) bool {
	l, g := &m.lead.leases, &p.lease
	begins := !m.grantsLeases()
	if l.until = m.now + wantedFor + m.cfg.ElectionMin; begins {
		l.since, l.commits.began = m.now, 0
		m.beginRound(true)
	}
	m.noteAsking(p)
	// Responses to rounds before l.since may have been held back, so they don't show the network distance.
	if p.roundSent < l.since {
		return false
	}

	// Network distance counts too, because there may be no writes to reveal it.
	quorumTrip := Never - Time(m.quorumOf(uint64(Never), func(o *peer) uint64 {
		if !m.answers(o) {
			return 0
		}
		return uint64(Never - o.lease.trip)
	}))
	farther := max(g.trip-quorumTrip, 0)
	g.farther += (farther - g.farther) / 16
	if m.now >= g.asksUntil { // it has only now started asking, and may have looked slow as a spare (see spare.go)
		g.delay, g.farther = stopwatch{}, farther
	}
	g.asksUntil = m.now + wantedFor
	if m.now >= g.delay.sampled+oldSample {
		g.delay.mean = 0
	}
	prompt := max(g.delay.mean, g.farther) <= minTolerance+max(quorumTrip, l.commits.mean)/2 && !m.overdue(p)
	return prompt && m.now >= g.restUntil && m.keepsUp(p.id) && p.state == streaming
}
