package raft

import "slices"

// ballot holds the answers to a replica's own candidacy.
type ballot struct {
	number  Round // of the pre-vote; it only grows in this life, and answers to earlier ones do not count
	answers []answer
	newer   bool // a voter has a newer log: no agreement is possible
	refused bool // a voter has refused its vote

	forgetful bool // a voter mayHaveForgotten

	unsure []Agreed // the voters whose doubt the request for votes ends; it never changes in place
}

// answer is a voter's answer to the candidacy.
type answer struct {
	from ReplicaID
	life uint64
	word word
}

type word uint8

const (
	saysNo word = iota
	saysYes
	saysUnsure // yes to a pre-vote, from a replica in Tail doubt
	saysHalted // no to a pre-vote, from a replica in Votes doubt
)

// wakeFollower handles an election timeout.
func (m *Machine) wakeFollower() {
	switch {
	case m.role == Vacant || m.role == Halted:
	case m.role == Candidate && (m.alone() || m.stalled()): // another election would wait for the disk as well
		m.resetElection()
	case m.excusesLeader():
		m.resetElection()
	case !m.mayCampaign():
		m.resetElection()
		m.role = Follower
		m.setLeader(0, NodeID{})
	case m.disk.saved < m.disk.promised: // no message could leave
		m.resetElection()
	case m.role == Candidate && !m.ballot.refused: // the votes may wait for slow disks, and those of a new term would as well
		m.resetElection()
		m.askVotes(0)
	case m.role == PreVoting && m.agreement():
		m.campaign(m.ballot.agreed(), 0)
	default:
		m.preVote()
	}
}

// mayCampaign reports whether this replica may start an election: it must be a voter with a working disk and a
// complete state. A voter whose removal is not committed may do so, too. It does not count, but it may be the only
// one with a log long enough to lead (Raft, section 4.2.2).
func (m *Machine) mayCampaign() bool {
	return (m.config().voter(m.self) || m.settledConfig().voter(m.self)) && !m.snap.stateless() && !m.stalled() &&
		!m.halting() && (m.doubt.Kind == NoDoubt || m.doubt.Kind == Tail && m.unsure())
}

// unfit reports whether this replica could not lead now, although it may vote: it has not loaded its snapshot yet, or its
// disk is full or does not write, or it is odd, or it replays its log.
func (m *Machine) unfit() bool {
	return m.snap.installing || m.disk.full || m.stalled() || m.odd || m.replay.slow
}

// sticky reports whether a leader was active so recently that this replica must refuse votes for others (Raft, section
// 4.2.3). A replica that has just started refuses them for as long, because it may have forgotten a leader's message. A
// leader refuses them while a majority answers it.
func (m *Machine) sticky() bool {
	return m.now < m.contact+m.cfg.ElectionMin || m.role == Leader && m.now < m.lead.quorumSent+m.cfg.ElectionMin
}

// upToDate reports whether a log that ends with entry last of this term is at least as new as ours (Raft, section
// 5.4.1).
func (m *Machine) upToDate(term Term, last Index) bool {
	return term > m.log.lastTerm() || term == m.log.lastTerm() && last >= m.log.last
}

// preVote asks the voters whether they would vote for this replica in the next term. It changes no durable state.
func (m *Machine) preVote() {
	m.role = PreVoting
	m.setLeader(0, NodeID{})
	m.resetElection()
	m.ballot = ballot{number: m.ballot.number + 1, answers: m.ballot.answers[:0], forgetful: m.mayHaveForgotten()}
	own := saysYes
	if m.doubt.Kind == Tail {
		own = saysUnsure
	}
	m.ballot.answers = append(m.ballot.answers, answer{m.self, m.life, own})
	if m.majority() {
		m.campaign(nil, 0)
		return
	}
	m.toVoters(&Message{Kind: MsgPreVote, Round: m.ballot.number, Prev: m.log.last, PrevTerm: m.log.lastTerm()}, 0)
}

func (m *Machine) toVoters(msg *Message, after Seq) {
	for _, v := range m.config().Members {
		if v.Voter && v.Replica != m.self {
			m.send(v.Replica, v.Node, msg, after)
		}
	}
}

// said returns the number of voters that have given the answer w.
func (m *Machine) said(w word) (n int) {
	c := m.config()
	for _, a := range m.ballot.answers {
		if a.word == w && c.voter(a.from) {
			n++
		}
	}
	return n
}

// majority reports whether a majority has said yes. Unsure answers count only in agreement.
func (m *Machine) majority() bool { return m.said(saysYes) > m.config().voters()/2 }

func (b *ballot) add(a answer) {
	for i := range b.answers {
		if b.answers[i].from == a.from {
			b.answers[i] = a
			return
		}
	}
	if len(b.answers) < MaxMembers {
		b.answers = append(b.answers, a)
	}
}

// onPreVote answers whether this replica would vote for the sender in the term after the sender's.
func (m *Machine) onPreVote(msg *Message) {
	resp := Message{Kind: MsgPreVoteResp, Round: msg.Round, Asked: msg.Life, Prev: m.log.last, PrevTerm: m.log.lastTerm()}
	if m.mayHaveForgotten() {
		resp.Subject = m.self
	}
	if msg.Term >= m.term && !m.sticky() && m.upToDate(msg.PrevTerm, msg.Prev) {
		resp.Granted = m.doubt.Kind == NoDoubt
		resp.Unsure = m.doubt.Kind == Tail && m.unsure()
	}
	m.reply(msg, &resp, 0)
}

func (m *Machine) onPreVoteResp(msg *Message) {
	b := &m.ballot
	if m.role != PreVoting || msg.Round != b.number || msg.Asked != m.life {
		return
	}
	if msg.PrevTerm > m.log.lastTerm() || msg.PrevTerm == m.log.lastTerm() && msg.Prev > m.log.last {
		b.newer = true
	}
	b.forgetful = b.forgetful || m.cfg.Guards && msg.Subject != 0
	a := answer{msg.From, msg.Life, saysNo}
	switch {
	case msg.Doubt == Votes:
		a.word = saysHalted
	case msg.Unsure || msg.Granted && msg.Doubt != NoDoubt:
		a.word = saysUnsure
	case msg.Granted:
		a.word = saysYes
	}
	b.add(a)
	if m.majority() {
		m.campaign(nil, 0)
	}
}

// campaign starts an election in the next term, with a vote for this replica. The request claims that the term, the
// vote and the log are durable, so it leaves after their Save. agreed lists the unsure voters that were willing.
// force is the term whose leader asked this replica to take over, or 0.
func (m *Machine) campaign(agreed []Agreed, force Term) {
	m.promise()
	m.endDoubt()
	m.role = Candidate
	m.term = m.nextTerm(force)
	m.vote = m.self
	m.checked = m.commit
	m.setLeader(0, NodeID{})
	m.resetElection()
	m.ballot.answers, m.ballot.refused = append(m.ballot.answers[:0], answer{m.self, m.life, saysYes}), false
	m.ballot.unsure = agreed
	m.askVotes(force)
}

func (m *Machine) askVotes(force Term) {
	m.toVoters(&Message{
		Kind: MsgVote, Prev: m.log.last, PrevTerm: m.log.lastTerm(), Agreed: m.ballot.unsure, Force: force,
	}, m.disk.seq)
}

// onVote answers a request for a vote (Raft, sections 5.2 and 5.4.1). Only a new vote resets the election timeout.
func (m *Machine) onVote(msg *Message) {
	forced := msg.Force != 0 && msg.Force+1 == msg.Term && m.term <= msg.Force
	if msg.Term < m.term || m.sticky() && !forced {
		m.reply(msg, &Message{Kind: MsgVoteResp}, 0)
		return
	}
	if msg.Term > m.term {
		m.follow(msg.Term, 0, NodeID{})
	}
	free := m.vote == 0 || m.vote == msg.From
	sure := m.doubt.Kind == NoDoubt || m.doubt.Kind == Tail && slices.Contains(msg.Agreed, Agreed{m.self, m.life})
	if !free || !sure || !m.upToDate(msg.PrevTerm, msg.Prev) {
		m.reply(msg, &Message{Kind: MsgVoteResp}, 0)
		return
	}
	if m.vote == 0 || m.doubt.Kind != NoDoubt {
		m.vote = msg.From
		m.promise()
		m.endDoubt()
		m.resetElection()
	}
	m.reply(msg, &Message{Kind: MsgVoteResp, Granted: true}, 0)
}

func (m *Machine) onVoteResp(msg *Message) {
	switch {
	case m.role != Candidate:
	case !msg.Granted:
		m.ballot.refused = true
	case msg.Term == m.term:
		m.ballot.add(answer{msg.From, msg.Life, saysYes})
		m.countVotes()
	}
}

// countVotes makes a candidate the leader once a majority has voted for it and its own vote is durable.
func (m *Machine) countVotes() {
	if m.disk.saved >= m.disk.promised && m.majority() {
		m.becomeLeader()
	}
}

// follow makes this replica a follower of leader, or of no one yet, in term.
func (m *Machine) follow(term Term, leader ReplicaID, node NodeID) {
	if m.role == Leader {
		m.resign()
	}
	if term > m.term {
		m.promise()
		m.term, m.vote, m.checked = term, 0, m.commit
	}
	if m.role != Follower {
		m.role = Follower
		m.resetElection()
	}
	m.setLeader(leader, node)
}

// acceptLeader checks the sender of an Append, Heartbeat or SnapChunk, and follows it if it is the leader. It reports
// whether it is.
func (m *Machine) acceptLeader(msg *Message) bool {
	if msg.Term < m.term {
		m.reply(msg, &Message{Kind: MsgAppendResp}, 0) // our term shows the sender that it is deposed
		return false
	}
	if msg.Term == m.term && (m.led == m.term || m.leader != 0 && m.leader != msg.From) {
		m.halt(Evidence{Kind: TwoLeaders, Term: m.term, Peer: msg.From, Ours: uint64(m.leader), Theirs: uint64(msg.From)})
		return false
	}
	if msg.Term > m.term || m.role != Follower || m.leader != msg.From {
		m.follow(msg.Term, msg.From, msg.Node)
	}
	m.noteGoal(msg)
	m.tryDisk(msg.Unfit)
	m.contact = m.now
	m.resetElection()
	return true
}

// setLeader records the current leader.
func (m *Machine) setLeader(leader ReplicaID, node NodeID) {
	if leader == m.leader {
		return
	}
	if leader == 0 {
		m.leaderless = m.now
	}
	m.leader, m.leaderNode, m.voteTook, m.trial = leader, node, 0, trial{}
	m.leaderDown, m.knewLeader = false, m.cfg.Guards
	m.restartReads()
}
