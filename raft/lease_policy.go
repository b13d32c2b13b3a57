package raft

// Each write waits for all holders of leases, so only a follower that answers about as fast as the majority gets one.
// One that has kept a commit waiting for long gets none for a while, and for longer each time.

const (
	// leastTolerance is the delay that a holder may always add to a commit. It may also add half of the usual time.
	leastTolerance = 2 * Millisecond

	leastLeaseRest = 1000 * Millisecond
	mostLeaseRest  = 64 * leastLeaseRest
	restHalvesIn   = 5000 * Millisecond // so a rare pause, as for a garbage collection, costs only the least rest

	// A sample that follows the last one after rareSample weighs more. After oldSample, the mean no longer counts.
	rareSample = 100 * Millisecond
	oldSample  = 10_000 * Millisecond
)

// leasing is a leader's state for the leases of all peers.
type leasing struct {
	since, until Time // the period in which peers ask; it outlasts their leases
	ofRemoved    Time // when the leases of removed peers end
	wake         Time // when a lease ends for which a commit waits; 0: none does

	commits stopwatch // from an entry's proposal until a majority has it
}

// promptness is a leader's knowledge of how much a peer would delay commits.
type promptness struct {
	trip    Time      // of the last round that it has answered
	farther Time      // the mean by which trip exceeds that of the majority
	delay   stopwatch // from the moment at which a majority has an entry until this peer has it

	asksUntil       Time
	rest, restUntil Time
}

// stopwatch measures how long one index needs to reach another, for one entry at a time.
type stopwatch struct {
	index   Index // that it waits for, or has last waited for
	began   Time  // 0: it does not run
	mean    Time
	sampled Time
}

// follow takes the present values of both indexes.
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

// grantsLeases reports whether followers ask this leader for leases. If not, none has one.
func (m *Machine) grantsLeases() bool { return m.now < m.lead.leases.until }

// timePeers follows the answers of the peers. majority is the last entry that most voters have.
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

// overdue reports whether a peer lacks an entry that the majority has had for long.
func (m *Machine) overdue(p *peer) bool {
	began := p.lease.delay.began
	return began != 0 && m.now > began+m.cfg.Heartbeat/2+m.lead.leases.commits.mean
}

func (g *promptness) restFromLeases(now Time) {
	g.rest >>= (now - g.restUntil) / restHalvesIn
	g.rest = min(max(4*g.rest, leastLeaseRest), mostLeaseRest)
	g.restUntil = now + g.rest
}

// deservesLease notes that a peer asks for a lease, and reports whether it is fast enough for one.
func (m *Machine) deservesLease(p *peer) bool {
	l, g := &m.lead.leases, &p.lease
	begins := !m.grantsLeases()
	if l.until = m.now + wantedFor + m.cfg.ElectionMin; begins {
		l.since, l.commits.began = m.now, 0
		m.beginRound(true)
	}
	m.noteAsking(p)
	if p.roundSent < l.since { // the answers to earlier rounds may have been kept back, so they show no distance
		return false
	}

	// The distance counts too, because there may be no writes that would show it.
	quorumTrip := Never - Time(m.quorumOf(uint64(Never), func(o *peer) uint64 {
		if !m.answers(o) {
			return 0
		}
		return uint64(Never - o.lease.trip)
	}))
	farther := max(g.trip-quorumTrip, 0)
	g.farther += (farther - g.farther) / 16
	if m.now >= g.asksUntil { // it may have been a spare, whose entries were withheld
		g.delay, g.farther = stopwatch{}, farther
	}
	g.asksUntil = m.now + wantedFor
	if m.now >= g.delay.sampled+oldSample {
		g.delay.mean = 0
	}
	prompt := max(g.delay.mean, g.farther) <= leastTolerance+max(quorumTrip, l.commits.mean)/2 && !m.overdue(p)
	return prompt && m.now >= g.restUntil && m.keepsUp(p.id) && p.state == streaming
}
