package raft

// A follower with a lease answers reads from its own state, and the reads are still linearizable. This is the idea
// behind quorum leases (Moraru, Andersen and Kaminsky, 2014). It relies on clocks to the same extent as the leader's
// lease.
//
//  1. A follower's lease lies within the leader's lease, so no later leader can exist while it is valid.
//  2. The follower measures its lease from when it asked, minus the drift. The leader measures it from the grant.
//  3. The leader only commits an entry once every lease holder has it, or that holder's lease has expired.
//  4. The follower only accepts a lease if it has all entries that were committed at the time of the grant.
//  5. The follower answers a read locally, unless an entry that it has but has not applied may change the result.
//
// By rules 1 to 4, a holder has every committed entry, and by rule 5, no unapplied entry makes a difference. So the
// read returns the value at the leader's commit index. Only the caller knows what entries mean, so it checks rule 5;
// see View.FollowerLease.
//
// A leader's own lease can end early. Rule 1 still holds in each case:
//
//	a transfer           waits until the holders have returned their leases, or the leases have expired
//	a resignation        the replica keeps rejecting votes, because it is part of the quorum behind its lease
//	a new configuration  ends the lease of each follower that receives it, which by rule 3 precedes its commit. This
//	                     covers a seal, and removing the leader. If a holder is removed, all commits wait for its lease
//
// lease_policy.go decides which followers get a lease. Correctness doesn't depend on that.

// heldLease is the follower's side of a lease. Its times are on the follower's clock.
type heldLease struct {
	until  Time // 0 if there is no lease; an expired lease stays until it is renewed or returned
	term   Term
	commit Index // the leader's commit index at the time of the grant

	returned Time // grants for requests made up to this time are ignored
	wanted   Time // the follower keeps requesting a lease until this time
	askAt    Time
}

// grantedLease is the leader's record of a peer's lease.
type grantedLease struct {
	until Time // 0 if there is no lease
	asked Time // time of the newest granted request, on the clock of the peer's process (see life)
	life  uint64

	promptness
}

// wantedFor is how long a follower keeps renewing its lease after InLease.
const wantedFor = 1000 * Millisecond

// mayHold reports whether this replica wants a lease and is able to use one.
func (m *Machine) mayHold() bool {
	follows := m.role == Follower && m.leader != 0 && !m.config().Sealed
	sound := m.doubt.Kind == NoDoubt && !m.unfit() && !m.snap.stateless() && !m.halting()
	return follows && sound && !m.stops && m.now < m.lease.wanted
}

// tendLease requests, renews or gives up a follower's lease. It runs at the end of each Step.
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
		period := max(m.cfg.Heartbeat/2, 1) // all of a node's groups ask at the same ticks, and so share a frame
		l.askAt = (m.now/period + 1) * period
		m.sendToLeader(&Message{Kind: MsgLease, Round: Round(m.now), Granted: true}, 0)
	}
}

// returnLease gives up the lease, along with any grants that are still in flight.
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

// onLeaseResp accepts a lease, or gives up the current one if the leader is recalling it.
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
	if m.checked < msg.Commit { // rule 4; the leader now waits for this replica, so the next request will succeed
		return
	}
	l.until = max(l.until, asked+length-length*Time(m.cfg.LeaseDrift)/1000) // rule 2
	l.term, l.commit = m.term, max(l.commit, msg.Commit)
	m.learnCommit(msg.Commit)
}

// onLease answers a follower's request for a lease, or records that the follower has returned it.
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
	// A peer that has restarted (p.again) may have lost entries that it acknowledged, and rule 3 would not wait for it
	// to get them again.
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

// leasesEnd returns when the last lease granted by this leader expires.
func (m *Machine) leasesEnd() Time {
	end := m.lead.leases.ofRemoved
	for i := range m.lead.peers {
		end = max(end, m.lead.peers[i].lease.until)
	}
	return end
}

// knownToHolders implements rule 3. It lowers an index that a majority has to one that every lease holder has too.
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

// keepLeasesOfRemoved remembers the leases of removed peers, and must be called before syncPeers drops those peers. A
// removed peer receives no more entries, so it may not learn of its removal, and may use its lease until that expires.
func (m *Machine) keepLeasesOfRemoved() {
	for i := range m.lead.peers {
		if p := &m.lead.peers[i]; m.config().find(p.id) == nil {
			m.lead.leases.ofRemoved = max(m.lead.leases.ofRemoved, p.lease.until)
		}
	}
}

// stayStickyForLeases is called before the leader resigns. It makes the replica keep rejecting votes while followers
// still hold leases.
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
