package raft

// readQueue holds waiting reads: on a leader they wait for a round, on a follower for the leader's answer, and on
// both for the state machine. Options.ReadsMax limits it. One round confirms all waiting reads of a leader, and one
// request to the leader covers all waiting reads of a follower.
type readQueue struct {
	list   []read
	number Round // of the newest request to a leader; it only grows in this life
	asked  Time  // when it was sent
	open   Round // so many of the newest requests are unanswered
	want   Round // leader: the newest round that a read waits for
	look   bool  // a read may have become ready
}

// openMax limits the unanswered requests of a follower. Further reads share the request that follows the next answer.
const openMax = 4

// read is a waiting read. At first need is 0: no round or request covers it yet. When known is set, index is the entry
// that the state must contain.
type read struct {
	id    uint64
	until Time
	from  ReplicaID // the follower that sent request number ask; 0: a read of this replica's own clients
	node  NodeID
	ask   Round
	life  uint64
	need  Round // leader: this round or a later one confirms the read; follower: the number of the first request that covers it
	index Index
	known bool
}

// readAll queues reads, or refuses them.
func (m *Machine) readAll(rs []Read) {
	for i := range rs {
		r := &rs[i]
		why := NoReason
		switch {
		case m.role == Vacant || m.role == Halted || m.odd:
			why = Lost
		case len(m.reads.list) >= m.cfg.ReadsMax:
			why = Busy
		}
		if why != NoReason {
			m.done(Outcome{ID: r.ID, Of: OfRead, Result: NotExecuted, Why: why})
			continue
		}
		m.queueRead(read{id: r.ID})
	}
}

// queueRead adds a read to the queue. On a leader any round that begins from now on can confirm it.
func (m *Machine) queueRead(r read) {
	r.until = m.now + m.cfg.OutcomeTimeout
	m.restartRead(&r)
	m.reads.list = append(m.reads.list, r)
	m.reads.look = true
}

// restartRead resets a read that is not confirmed yet, so that the current leader confirms it.
func (m *Machine) restartRead(r *read) {
	if r.known {
		return
	}
	r.need, r.index = 0, 0
	if m.role == Leader {
		r.need = m.lead.round + 1
		m.reads.want = max(m.reads.want, r.need)
	}
}

// restartReads resets the waiting reads after a change of leader, because the earlier leader may never answer. Reads
// for other replicas are dropped: those replicas ask the new leader.
func (m *Machine) restartReads() {
	q := &m.reads
	q.open, q.want, q.look = 0, 0, true
	n := 0
	for i := range q.list {
		r := q.list[i]
		if r.from != 0 {
			continue
		}
		m.restartRead(&r)
		q.list[n] = r
		n++
	}
	clear(q.list[n:])
	q.list = q.list[:n]
}

// serveReads advances the waiting reads at the end of each Step.
func (m *Machine) serveReads() {
	q := &m.reads
	if len(q.list) == 0 {
		return
	}
	if m.role == Leader {
		m.startReadRound()
	} else {
		m.askLeader()
	}
	if !q.look {
		return
	}
	q.look = false
	n := 0
	for i := range q.list {
		r := &q.list[i]
		if m.role == Leader {
			m.confirm(r)
		}
		if !m.answerRead(r) {
			q.list[n] = *r
			n++
		}
	}
	clear(q.list[n:])
	q.list = q.list[:n]
	if n == 0 && cap(q.list) > 64 {
		q.list = nil
	}
}

// startReadRound begins a round if a read waits for one, unless RoundsMax rounds are unconfirmed.
func (m *Machine) startReadRound() {
	l := &m.lead
	if int(l.round-l.quorum) < m.cfg.RoundsMax && (m.reads.want > l.round || m.whim(WhimExtraRound)) {
		m.beginRound(false)
	}
}

// confirm marks r as known if this leader may answer it: a majority has answered a round that began after the read was
// asked, so no other leader existed then. The read must see everything that was committed at that time, or at the first
// commit of a new leader.
func (m *Machine) confirm(r *read) {
	if r.known || !m.settled() {
		return
	}
	if r.index == 0 {
		r.index = m.commit
	}
	r.known = m.lead.quorum >= r.need
}

// answerRead answers a read that is known, once the state machine has reached its index. It reports whether it did.
func (m *Machine) answerRead(r *read) bool {
	switch {
	case !r.known:
		return false
	case r.from != 0:
		m.send(r.from, r.node, &Message{
			Kind: MsgReadIndexResp, Round: r.ask, Asked: r.life, Match: r.index, Commit: m.commit, Granted: true,
		}, 0)
		return true
	case m.applied < r.index || m.snap.stateless():
		return false
	}
	m.done(Outcome{ID: r.id, Of: OfRead, Result: Committed, Index: m.applied})
	return true
}

// leaseSlack is subtracted from each lease.
const leaseSlack = Millisecond

// leaseUntil returns the time until which no other leader can have been elected, or 0 without a lease. Voters refuse
// other candidates for ElectionMin after a round was sent, so the lease is that long, less the possible difference of
// the clocks.
func (m *Machine) leaseUntil() Time {
	if !m.cfg.Lease || !m.settled() || m.lead.noLease || m.lead.quorum == 0 {
		return 0
	}
	span := m.cfg.ElectionMin
	until := m.lead.quorumSent + span - span*Time(m.cfg.LeaseDrift)/1000 - leaseSlack
	if until <= m.now {
		return 0
	}
	return until
}

// askLeader sends a request for the reads that wait on a follower, unless an open one covers them. A read keeps the
// number of the first request that covered it, so the answer to that one still counts after the request was repeated.
func (m *Machine) askLeader() {
	q := &m.reads
	covered := q.open > 0 && q.list[len(q.list)-1].need != 0
	if covered || q.open == openMax || m.leader == 0 || m.role != Follower {
		return
	}
	found := false
	for i := range q.list {
		if r := &q.list[i]; !r.known {
			found = true
			if r.need == 0 {
				r.need = q.number + 1
			}
		}
	}
	if found {
		q.number++
		q.open, q.asked = q.open+1, m.now
		m.send(m.leader, m.leaderNode, &Message{Kind: MsgReadIndex, Round: q.number}, 0)
	}
}

// onReadIndex answers a follower's request at once if the two are a majority, and otherwise queues it like a read. Its
// earlier requests stay in the queue: if a new one replaced them, none would be answered while a round takes longer
// than the follower waits.
func (m *Machine) onReadIndex(msg *Message) {
	if m.role != Leader || m.peer(msg.From) == nil || len(m.reads.list) >= m.cfg.ReadsMax {
		return // the follower asks again
	}
	m.noteAsking(m.peer(msg.From))
	r := read{from: msg.From, node: msg.Node, ask: msg.Round, life: msg.Life}
	if m.needsOneWitness() && m.witnesses(msg) {
		r.index, r.known = m.commit, true
	}
	if !m.answerRead(&r) {
		m.queueRead(r)
	}
}

// witnesses reports whether a peer's request is a voter's word that it was still in this term after its reads had
// arrived. The request may be old, so it says nothing about any other read, and renews no lease.
func (m *Machine) witnesses(request *Message) bool {
	p := m.peer(request.From)
	remembers := request.Life == p.life && !p.again && !p.lost && request.Doubt == NoDoubt
	return remembers && p.voter && request.Term == m.term
}

// onReadIndexResp marks the reads that the answered request covered as known.
func (m *Machine) onReadIndexResp(msg *Message) {
	q := &m.reads
	if msg.Asked != m.life || msg.Round > q.number || !msg.Granted || msg.Match >= maxIndex || m.role == Leader {
		return
	}
	for i := range q.list {
		if r := &q.list[i]; r.from == 0 && !r.known && r.need != 0 && r.need <= msg.Round {
			r.index, r.known = msg.Match, true
		}
	}
	q.open = min(q.open, q.number-msg.Round)
	q.look = true
	if msg.Term == m.term && msg.From == m.leader {
		m.learnCommit(min(msg.Commit, m.checked))
	}
}

func (m *Machine) nextReadWake() Time {
	q := &m.reads
	if len(q.list) == 0 {
		return Never
	}
	at := q.list[0].until
	if q.open > 0 {
		at = min(at, q.asked+m.cfg.Heartbeat)
	}
	return at
}

// expireReads ends reads that have waited too long, and repeats a request to the leader that is still unanswered.
func (m *Machine) expireReads() {
	q := &m.reads
	if m.now >= q.asked+m.cfg.Heartbeat {
		q.open = 0
	}
	n := 0
	for i := range q.list {
		r := &q.list[i]
		if m.now < r.until {
			q.list[n] = *r
			n++
		} else if r.from == 0 {
			m.done(Outcome{ID: r.id, Of: OfRead, Result: NotExecuted, Why: Expired})
		}
	}
	clear(q.list[n:])
	q.list = q.list[:n]
}

func (m *Machine) abandonReads() {
	for i := range m.reads.list {
		if r := &m.reads.list[i]; r.from == 0 {
			m.done(Outcome{ID: r.id, Of: OfRead, Result: NotExecuted, Why: Lost})
		}
	}
	m.reads = readQueue{number: m.reads.number}
}
