package raft

// A follower with a lease answers reads from its own state, and they are still linearizable. The idea is that of quorum
// leases (Moraru, Andersen and Kaminsky, 2014). It trusts clocks as far as the leader's lease does.
//
//  1. A follower's lease lies within the leader's. So no later leader exists while it holds.
//  2. The follower counts from the moment at which it asked, less the drift. The leader counts from its grant.
//  3. The leader commits an entry only when each holder has it, or that lease has ended.
//  4. The follower accepts a lease only if it has all entries that were committed at the grant.
//  5. It answers a read by itself unless an entry that it has, but has not applied, may change the result.
//
// By 1 to 4 a holder has each committed entry, and by 5 none of them makes a difference. So the read has the value at
// the leader's commit index. Only the caller knows what entries mean, so it checks rule 5: see View.FollowerLease.
//
// A leader's own lease can end early. It then still keeps rule 1:
//
//	a transfer           waits until the holders have returned their leases, or these have ended
//	it resigns           and goes on refusing votes, because it belongs to the majority behind its lease
//	a new configuration  ends the lease of each follower that gets it, and by rule 3 that precedes its commit. This
//	                     covers a seal, and the removal of the leader. For a removed holder, all commits wait
//
// lease_policy.go decides who gets a lease. No result depends on that.

// heldLease is a follower's side. Its times are of the follower's clock.
type heldLease struct {
	until  Time // 0: it has none. An ended lease stays until it is renewed or returned
	term   Term
	commit Index // of the grant

	returned Time // answers to the requests up to this time do not count
	wanted   Time // it asks until then
	askAt    Time
}

// grantedLease is the leader's knowledge of the lease of a peer.
type grantedLease struct {
	until Time // 0: there is none
	asked Time // the newest request that was granted, by the clock of the peer in this life
	life  uint64

	promptness
}

// wantedFor is the time for which InLease makes a follower renew its lease.
const wantedFor = 1000 * Millisecond

// mayHold reports whether this replica could use a lease.
func (m *Machine) mayHold() bool {
	follows := m.role == Follower && m.leader != 0 && !m.config().Sealed
	sound := m.doubt.Kind == NoDoubt && !m.unfit() && !m.snap.stateless() && !m.halting()
	return follows && sound && !m.stops && m.now < m.lease.wanted
}

// tendLease returns or renews a follower's lease, at the end of each Step.
func (m *Machine) tendLease() {
	l := &m.lease
	if l.wanted == 0 {
		return
	}
	may := m.mayHold()
	if l.until != 0 && (!may || l.term != m.term || m.config().Version > l.commit) {
		m.returnLease()
	}
	if !may {
		l.wanted = 0
	} else if m.now >= l.askAt {
		period := max(m.cfg.Heartbeat/2, 1) // all groups of a node ask at its multiples, so they share a frame
		l.askAt = (m.now/period + 1) * period
		m.sendToLeader(&Message{Kind: MsgLease, Round: Round(m.now), Granted: true}, 0)
	}
}

// returnLease gives up the lease, and those that may be on their way.
func (m *Machine) returnLease() {
	m.lease.until, m.lease.returned = 0, m.now
	m.sendToLeader(&Message{Kind: MsgLease, Round: Round(m.now)}, 0)
}

func (m *Machine) dispatchLease(msg *Message) {
	if msg.Kind == MsgLease {
		m.onLease(msg)
	} else {
		m.onLeaseResp(msg)
	}
}

// onLeaseResp takes a lease, or returns the present one because the leader wants it back.
func (m *Machine) onLeaseResp(msg *Message) {
	if msg.Term != m.term || msg.From != m.leader || msg.Asked != m.life {
		return
	}
	if !msg.Granted {
		m.returnLease()
		return
	}
	l, asked, length := &m.lease, Time(msg.Round), Time(msg.Match)
	if asked <= l.returned || asked > m.now || !m.mayHold() {
		return
	}
	if m.checked < msg.Commit { // rule 4. The leader waits for this replica now, so the next request will succeed
		return
	}
	l.until = max(l.until, asked+length-length*Time(m.cfg.LeaseDrift)/1000) // rule 2
	l.term, l.commit = m.term, max(l.commit, msg.Commit)
	m.learnCommit(msg.Commit)
}

// onLease answers a follower's request, or notes that it has returned its lease.
func (m *Machine) onLease(msg *Message) {
	p := m.answering(msg)
	if p == nil {
		return
	}
	g, at := &p.lease, Time(msg.Round)
	if !msg.Granted {
		if msg.Life == g.life && at >= g.asked { // otherwise a later request has overtaken this message
			g.until = 0
		}
		return
	}
	// A peer that has restarted may have lost entries that it had acknowledged, and rule 3 would not wait for them.
	if !m.deservesLease(p) || p.again || m.transfer.active {
		m.recallLease(p)
		return
	}
	until := m.leaseUntil() // rule 1
	if until == 0 {
		return
	}
	if g.life != msg.Life {
		g.life, g.asked = msg.Life, at
	}
	g.until, g.asked = max(g.until, until), max(g.asked, at)
	m.reply(msg, &Message{
		Kind: MsgLeaseResp, Granted: true, Round: msg.Round, Asked: msg.Life, Match: Index(until - m.now),
		Commit: m.commit,
	}, 0)
}

// recallLease asks a peer to return its lease, if it has one.
func (m *Machine) recallLease(p *peer) {
	if m.now < p.lease.until {
		m.send(p.id, p.node, &Message{Kind: MsgLeaseResp, Asked: p.lease.life}, 0)
	}
}

// leasesEnd returns the time from which no follower has a lease of this leader.
func (m *Machine) leasesEnd() Time {
	end := m.lead.leases.ofRemoved
	for i := range m.lead.peers {
		end = max(end, m.lead.peers[i].lease.until)
	}
	return end
}

// knownToHolders is rule 3. It lowers an index that a majority has to one that each holder has.
func (m *Machine) knownToHolders(majority Index) Index {
	l := &m.lead.leases
	if l.wake = 0; !m.grantsLeases() {
		return majority
	}
	m.timePeers(majority)
	known := majority
	wait := func(has Index, until Time) {
		if has < majority && m.now < until {
			if known = min(known, has); l.wake == 0 || until < l.wake {
				l.wake = until
			}
		}
	}
	wait(m.commit, l.ofRemoved)
	for i := range m.lead.peers {
		wait(m.lead.peers[i].match, m.lead.peers[i].lease.until)
	}
	return known
}

// keepLeasesOfRemoved precedes syncPeers. A removed peer gets no further entry, so it does not learn of its removal.
func (m *Machine) keepLeasesOfRemoved() {
	for i := range m.lead.peers {
		if p := &m.lead.peers[i]; m.config().find(p.id) == nil {
			m.lead.leases.ofRemoved = max(m.lead.leases.ofRemoved, p.lease.until)
		}
	}
}

// stayStickyForLeases precedes a resignation.
func (m *Machine) stayStickyForLeases() {
	if m.now < m.leasesEnd() {
		m.contact = max(m.contact, m.lead.quorumSent)
	}
}

func (m *Machine) nextLeaseWake() Time {
	switch {
	case m.lead.leases.wake != 0:
		return m.lead.leases.wake
	case m.lease.wanted != 0:
		return m.lease.askAt
	}
	return Never
}
