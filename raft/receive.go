package raft

// maxTerm and maxIndex are limits for the numbers in a peer's messages. An id has 48 bits for its term.
const (
	maxTerm  Term  = 1 << 48
	maxIndex Index = 1 << 62
)

// receive handles a message from a peer.
func (m *Machine) receive(msg *Message) {
	if m.halting() {
		m.receiveWhileHalting(msg)
		return
	}
	if !m.admit(msg) {
		return
	}
	if msg.Doubt == Votes {
		m.markLost(msg.From)
		if msg.Kind == MsgPreVoteResp {
			m.onPreVoteResp(msg)
		}
		return
	}
	if m.role == Halted {
		m.answerDoubt(msg)
		return
	}
	if msg.Term > m.term && raisesTerm(msg.Kind) {
		m.follow(msg.Term, 0, NodeID{})
	}
	m.dispatch(msg)
}

func (m *Machine) dispatch(msg *Message) {
	switch msg.Kind {
	case MsgPreVote:
		m.onPreVote(msg)
	case MsgPreVoteResp:
		m.onPreVoteResp(msg)
	case MsgVote:
		m.onVote(msg)
	case MsgVoteResp:
		m.onVoteResp(msg)
	case MsgAppend:
		m.onAppend(msg)
	case MsgAppendResp:
		m.onAppendResp(msg)
	case MsgHeartbeat:
		m.onHeartbeat(msg)
	case MsgHeartbeatResp:
		m.onHeartbeatResp(msg)
	case MsgTimeoutNow:
		m.onTimeoutNow(msg)
	case MsgReadIndex:
		m.onReadIndex(msg)
	case MsgReadIndexResp:
		m.onReadIndexResp(msg)
	case MsgSnapChunk:
		m.onSnapChunk(msg)
	case MsgSnapResp:
		m.onSnapResp(msg)
	case MsgProbe:
		m.onProbe(msg)
	case MsgProbeResp:
		m.onProbeResp(msg)
	case MsgLease, MsgLeaseResp:
		m.dispatchLease(msg)
	case MsgEvidence:
		m.onEvidence(msg)
	case MsgCompare, MsgDigest, MsgVerdict:
		m.dispatchComparison(msg)
	}
}

// raisesTerm reports whether a message of kind k may raise the receiver's term at once. Vote requests and messages from
// leaders raise it later, after more checks. TimeoutNow never does.
func raisesTerm(k MessageKind) bool {
	switch k {
	case MsgPreVoteResp, MsgVoteResp, MsgAppendResp, MsgHeartbeatResp, MsgSnapResp, MsgReadIndex, MsgReadIndexResp, MsgProbe, MsgProbeResp:
		return true
	}
	return false
}

// admit reports whether a message is valid, has the right fence, is addressed to the replica that is here, and comes
// from a replica that was not removed. A leader's message to a higher id creates that replica.
func (m *Machine) admit(msg *Message) bool {
	if msg.Fence != m.fence || msg.Kind == 0 || msg.Kind >= messageKindsEnd || msg.Term >= maxTerm || msg.Prev >= maxIndex {
		return false
	}
	if msg.Kind == MsgGone {
		m.onGone(msg)
		return false
	}
	if msg.Kind == MsgProbe && msg.To == 0 && m.commit > 0 && m.History() != nil {
		m.sendGone(msg, msg.Subject)
	}
	if msg.From == 0 || msg.To == 0 || msg.From == m.self {
		return false
	}
	if msg.To != m.self && !m.readdressed(msg) {
		return false
	}
	if m.settledConfig().removed(msg.From) {
		m.sendGone(msg, msg.From)
		return false
	}
	return true
}

// readdressed handles a message to a replica that is not here: the sender gets Gone, or the message creates the
// replica, or it is ignored. It reports whether the replica was created.
func (m *Machine) readdressed(msg *Message) bool {
	switch msg.Kind {
	case MsgAppend, MsgSnapChunk, MsgHeartbeat, MsgTimeoutNow:
	default:
		return false // votes and answers never create a replica
	}
	if msg.To <= max(m.tombstone, m.self) {
		m.send(msg.From, msg.Node, &Message{Kind: MsgGone, Subject: msg.To}, 0)
		if m.cfg.Guards && msg.Term < m.term { // a leader on a restored disk could never give a higher id than ours
			m.reply(msg, &Message{Kind: MsgAppendResp}, 0)
		}
		return false
	}
	if msg.Kind != MsgAppend && msg.Kind != MsgSnapChunk || msg.Term == 0 || !m.mayDelete(msg) {
		return false
	}
	m.create(msg.To)
	return true
}

// create starts replica id with an empty log. If a replica with a lower id is here, it was removed or its addition was
// never committed, because no membership change replaces one replica of a node by another: drop it.
func (m *Machine) create(id ReplicaID) {
	if m.self != 0 {
		m.vacate()
	}
	m.self, m.role = id, Follower
	m.promise()
	s := m.save()
	s.reset = Point{Self: id}
	s.Reset, s.Drop = &s.reset, false
	m.markLast()
	m.resetElection()
}

// vacate drops the replica for ever. Its id becomes the tombstone.
func (m *Machine) vacate() {
	m.abandonAll()
	m.tombstone = max(m.tombstone, m.self)
	m.promise()
	s := m.save()
	*s = Save{Seq: s.Seq, Drop: true, Tombstone: m.tombstone}
	if m.role == Leader {
		m.resign()
	}
	m.setLeader(0, NodeID{})
	m.replica = replica{configs: []Configuration{{}}}
	m.log.reset(Point{})
	m.disk.restart(0)
}

// leaveIfRemoved drops the replica once its removal is committed. A leader that removed itself first asks another voter
// to take over (Raft, section 4.2.2).
func (m *Machine) leaveIfRemoved() {
	if m.self == 0 || !m.settledConfig().removed(m.self) {
		return
	}
	if best := m.furthest(); m.role == Leader && best != nil {
		m.send(best.id, best.node, &Message{Kind: MsgTimeoutNow}, 0)
	}
	m.vacate()
}

// onGone handles the news that a replica was removed. Ids are never reused, so it is true however late it arrives.
func (m *Machine) onGone(msg *Message) {
	switch {
	case msg.Subject == 0:
	case msg.Subject == m.self && msg.To == m.self:
		if m.mayDelete(msg) {
			m.vacate()
		}
	default:
		m.markLost(msg.Subject)
	}
}

// markLost records that a member must be replaced. Its answers do not count any more.
func (m *Machine) markLost(id ReplicaID) {
	if p := m.peer(id); m.role == Leader && p != nil {
		p.lost, p.match = true, 0
	}
}

// halt stops this replica for ever: a promise was broken, possibly by this replica.
func (m *Machine) halt(e Evidence) {
	if m.role != Halted && m.role != Vacant && !m.postponesHalt(e) {
		m.haltNow(e, e.Kind.String())
	}
}

func (m *Machine) haltNow(e Evidence, cause string) {
	m.custody.halt = Evidence{}
	m.abandonAll()
	if m.role == Leader {
		m.resign()
	}
	m.role = Halted
	m.setLeader(0, NodeID{})
	m.doubt = Doubt{Kind: Votes, From: e.Index, To: e.Index, Cause: cause}
	m.promise()
	s := m.save()
	s.doubt = m.doubt
	s.Doubt = &s.doubt
	m.out.halt = e
	m.out.Halt = &m.out.halt
}

// answerDoubt refuses a request on behalf of a halted replica. Every answer shows its doubt.
func (m *Machine) answerDoubt(msg *Message) {
	switch msg.Kind {
	case MsgPreVote:
		m.reply(msg, &Message{Kind: MsgPreVoteResp, Round: msg.Round, Asked: msg.Life}, 0)
	case MsgVote:
		m.reply(msg, &Message{Kind: MsgVoteResp}, 0)
	case MsgAppend, MsgHeartbeat, MsgSnapChunk:
		m.reply(msg, &Message{Kind: MsgAppendResp}, 0)
	}
}

// abandonAll ends all open requests, because this replica will not see their results.
func (m *Machine) abandonAll() {
	m.unanswered.abandon(m)
	m.abandonReads()
	m.transfer.abandon(m)
}

// onPeer handles a hint from the network.
func (m *Machine) onPeer(e *PeerEvent) {
	if e.Kind == PeerStops {
		m.stops = m.stops || e.Node == m.node
		return
	}
	if e.Kind == PeerLeaves {
		if e.Node == m.node {
			m.leaves = m.now + leavesFor
		}
		return
	}
	if e.Node == m.leaderNode && (e.Kind == PeerDown || e.Kind == PeerUp) {
		m.leaderDown = e.Kind == PeerDown
	}
	for i := range m.lead.peers {
		switch p := &m.lead.peers[i]; {
		case m.role != Leader || p.node != e.Node:
		case e.Kind == PeerWaits:
			m.noteWaiting(p)
		default:
			p.down = e.Kind == PeerDown
			m.reconnect(p)
		}
	}
}
