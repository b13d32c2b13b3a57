package raft

// leadership is the state of a leader. It is zero on other replicas.
type leadership struct {
	peers    []peer // the other members, in the order of the configuration
	noop     Index  // the first entry of the leader's term
	since    Time   // when this replica became leader
	nextBeat Time

	round      Round            // the newest round that was begun
	sent       [roundsKept]Time // the time when round r was sent is sent[r % roundsKept]
	quorum     Round            // the newest round that a majority has answered
	quorumSent Time             // when that round was sent; 0: there is none yet

	reached  Index // the commit index at progress
	progress Time  // the latest heartbeat at which the commit index had risen or had reason not to

	stalledAt    Time // when its disk stalled; 0: it works
	lenientUntil Time // see leniency

	catchUpAt Time // when the spares get what is withheld from them; 0: nothing is
	caughtUp  Time // when they last did

	offerAt Time // on a full disk or in a replay: when the leader next offers the leadership to another voter
	noLease bool // TimeoutNow was sent in this term: another leader may be elected at any moment

	leases leasing

	compareAt Time // when to ask for the missing digests again; 0: no comparison is under way
	oddSince  Time // when this leader was outvoted
}

// roundsKept is the number of rounds whose sending times are kept. The answer to an older round confirms nothing.
const roundsKept = 32

// settled reports whether this leader has committed an entry of its own term. Only then does it know all entries that
// the group has committed (Raft, sections 5.4.2 and 8). An odd leader never is, because it must decide nothing.
func (m *Machine) settled() bool { return m.role == Leader && m.commit >= m.lead.noop && !m.odd }

// becomeLeader starts the leadership with a noop entry in the new term.
func (m *Machine) becomeLeader() {
	m.role = Leader
	m.led = m.term
	m.lead = leadership{peers: m.lead.peers[:0], since: m.now, progress: m.now}
	m.setLeader(m.self, m.node)
	m.lead.noop = m.log.last + 1
	m.syncPeers()
	m.checked = m.log.last
	m.appendEntry(Entry{Index: m.log.last + 1, Term: m.term, Kind: Noop})
	m.beat()
}

// resign makes a leader a follower. The next leader may still commit the entries that it has appended.
func (m *Machine) resign() {
	m.stayStickyForLeases()
	m.role = Follower
	m.lead = leadership{peers: m.lead.peers[:0]}
	m.resetElection()
	m.setLeader(0, NodeID{})
}

// wakeLeader handles a leader's deadlines.
func (m *Machine) wakeLeader() {
	switch {
	case !m.alone() && m.now > max(m.lead.since, m.lead.quorumSent)+m.cfg.ElectionMax+m.leniency() || m.whim(WhimStepDown):
		m.resign() // a majority may follow another leader by now (CheckQuorum)
	case m.outdone():
		m.handOver()
	case m.blocked():
		m.leaves = m.now + leavesFor
		m.resign()
	case m.odd:
		m.leadWhileOdd()
	case (m.disk.full || m.replay.slow) && m.now >= m.lead.offerAt && m.settled() && !m.transfer.active:
		m.offer()
	}
	if m.role == Leader && m.lead.catchUpAt != 0 && m.now >= m.lead.catchUpAt {
		m.catchUp()
	}
	if m.lead.compareAt != 0 && m.now >= m.lead.compareAt {
		m.askDigests()
	}
	if m.role == Leader && m.now >= m.lead.nextBeat {
		m.beat()
	}
}

// blockedFor is the time without progress, in units of OutcomeTimeout, after which a leader lets others lead. Long entries get more.
const blockedFor = 5

// blocked reports whether this leader has committed nothing for long, although the others could do so without it: a majority answers
// its heartbeats, can lead, and has everything that is committed. Then the network probably loses its long messages, as it does if two
// machines disagree about the greatest length of a packet.
func (m *Machine) blocked() bool {
	l := &m.lead
	if m.commit != l.reached || m.now < l.progress+blockedFor*m.cfg.OutcomeTimeout {
		return false
	}
	able := 0
	for i := range l.peers {
		if p := &l.peers[i]; m.couldLead(p) && p.match >= m.commit {
			able++
		}
	}
	next := m.log.slice(m.commit, min(m.commit+1, m.log.last))
	return able > m.config().voters()/2 && len(next) > 0 && m.now >= l.progress+blockedFor*m.cfg.OutcomeTimeout*Time(1+next[0].cost()/timeoutBytes)
}

// beat sends a heartbeat to every peer. All leaders of a node send theirs at the same multiples of the interval, so
// that heartbeats of many groups can share a frame. A peer that lacks entries and has made no progress is
// probed with its next answer.
func (m *Machine) beat() {
	m.lead.nextBeat = (m.now/m.cfg.Heartbeat + 1) * m.cfg.Heartbeat
	if l := &m.lead; m.commit != l.reached || m.commit == m.log.last || m.stalled() {
		l.reached, l.progress = m.commit, m.now
	}
	idle := m.log.last == m.disk.tail
	for i := range m.lead.peers {
		p := &m.lead.peers[i]
		p.beats++
		// A peer in a new life must be probed even if it has every entry.
		if p.moved || p.match == m.log.last && !(p.state == probing && p.waits) && !p.rebuilding() {
			p.beats = 0
		}
		p.moved = false
		// A peer that has never answered may have no replica yet. It ignores heartbeats, but an Append creates the
		// replica. The same goes for a node that has returned with old files, and has missed the probe.
		vacant := p.life == 0 || p.state == probing && !p.down && !m.answers(p)
		if vacant && p.beats >= restoreBeats {
			m.probe(p)
		}
		m.noteProgress(p)
		m.watchPeer(p)
		idle = idle && (p.match == m.log.last || p.lost || p.roundSent+m.cfg.ElectionMax < m.now) // a dead peer is served from the log later
	}
	m.nudgeTarget(true)
	m.beginRound(true)
	if idle {
		m.relax()
	}
}

// beginRound sends a heartbeat to every peer, but to the spares only if all is set. The answers of a majority confirm that this replica still
// led when the round was sent.
func (m *Machine) beginRound(all bool) {
	l := &m.lead
	l.round++
	m.reads.look = true
	l.sent[l.round%roundsKept] = m.now
	for i := range l.peers {
		if p := &l.peers[i]; all || !p.lag.spare {
			m.sendRound(p)
		}
	}
	m.countRounds()
}

// sendRound sends a heartbeat with the newest round.
func (m *Machine) sendRound(p *peer) {
	p.lag.round = m.lead.round
	// If the leader is idle, nobody waits for the answer.
	idle := len(m.reads.list) == 0 && p.match == m.log.last && !m.grantsLeases() && !m.stalled()
	m.send(p.id, p.node, &Message{
		Kind: MsgHeartbeat, Round: m.lead.round, Commit: min(m.commit, p.match),
		Prev: m.goalFor(p), Match: m.advertised(), Granted: idle,
	}, 0)
}

// roundAnswered records that p has answered round r.
func (m *Machine) roundAnswered(p *peer, r Round) {
	if r <= p.round || r > m.lead.round || p.doubt != NoDoubt {
		return
	}
	p.round = r
	if r+roundsKept > m.lead.round {
		p.roundSent = m.lead.sent[r%roundsKept]
		p.lease.trip = m.now - p.roundSent
	}
	m.countRounds()
}

// countRounds finds the newest round that a majority has answered. Its sending time counts, not the time of the
// answers, which may have been delayed.
func (m *Machine) countRounds() {
	l := &m.lead
	if r := Round(m.quorumOf(uint64(l.round), func(p *peer) uint64 { return uint64(p.round) })); r > l.quorum {
		l.quorum = r
		m.reads.look = true
		if r+roundsKept > l.round {
			l.quorumSent = max(l.quorumSent, l.sent[r%roundsKept])
		}
	}
}

// answers reports whether a peer has answered a heartbeat lately.
func (m *Machine) answers(p *peer) bool { return !p.lost && m.now <= p.roundSent+m.cfg.ElectionMax }

// cramped reports whether voters have full disks, and the others that answer are no majority.
func (m *Machine) cramped() bool {
	full, roomy := 0, 1
	for i := range m.lead.peers {
		switch p := &m.lead.peers[i]; {
		case !p.voter || !m.answers(p):
		case p.full:
			full++
		default:
			roomy++
		}
	}
	return full > 0 && roomy <= m.config().voters()/2
}

// alone reports whether this replica is the only voter.
func (m *Machine) alone() bool { return m.config().voter(m.self) && m.config().voters() == 1 }

// quorumOf returns the highest number that a majority of the voters has reached.
func (m *Machine) quorumOf(own uint64, of func(*peer) uint64) uint64 {
	reached := make([]uint64, 0, 16) // on the stack, unless a group has more voters
	add := func(v uint64) {
		i := len(reached)
		for reached = append(reached, v); i > 0 && reached[i-1] < v; i-- {
			reached[i] = reached[i-1]
		}
		reached[i] = v
	}
	if m.config().voter(m.self) {
		add(own)
	}
	for i := range m.lead.peers {
		if m.lead.peers[i].voter {
			add(of(&m.lead.peers[i]))
		}
	}
	if len(reached) == 0 {
		return 0
	}
	return reached[len(reached)/2]
}

// restoreBeats is the number of heartbeats without progress after which a snapshot transfer is probed. It is high
// because snapshots are sent slowly, to leave the disk and the network to other work.
const restoreBeats = 8

// onHeartbeat answers the leader's round and learns the commit index. If this replica lacks entries that it has acknowledged
// to this leader, its disk has lost them, or was set back to an earlier state. Then it may also have forgotten votes, and halts.
func (m *Machine) onHeartbeat(msg *Message) {
	if !m.acceptLeader(msg) {
		return
	}
	if msg.Commit > m.log.last && m.doubt.Kind == NoDoubt { // this replica has acknowledged the entries up to Commit
		m.halt(Evidence{Kind: Forgotten, Index: msg.Commit, Term: m.term, Peer: msg.From, Ours: uint64(m.log.last), Theirs: uint64(msg.Commit)})
		return
	}
	if m.log.last == m.disk.tail {
		m.relax()
	}
	m.discarded = msg.Match
	m.learnCommit(min(msg.Commit, m.checked))
	m.reply(msg, &Message{
		Kind: MsgHeartbeatResp, Round: msg.Round, Granted: msg.Granted, Unsure: m.disk.full, Match: m.toldRoom(),
		Subject: m.rebuildSubject(),
	}, 0)
	m.askProbe()
}

func (m *Machine) onHeartbeatResp(msg *Message) {
	p := m.answering(msg)
	if p == nil {
		return
	}
	m.roundAnswered(p, msg.Round)
	if m.noteTrial(p, msg); m.outdone() {
		m.handOver()
	}
	p.full = msg.Unsure
	p.room = uint64(msg.Match)
	m.noteRebuild(p, msg.Subject == p.id)
	if p.beats > 0 && m.now >= p.patience && (p.state != restoring || p.beats >= restoreBeats) { // a message was lost, or the peer's disk is slow
		m.probe(p)
	}
}
