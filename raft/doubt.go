package raft

// healing is the progress of a replica that leaves Tail doubt. It asks the leader for the end of its log. Once the
// replica's log matches the leader's up to there, the replica is in a state that an undamaged follower could be in.
type healing struct {
	goal Index // the end of the leader's log when it answered
	term Term  // of the leader that answered; 0: none has
}

// askProbe asks the leader for the end of its log, until it has answered in this term.
func (m *Machine) askProbe() {
	if m.doubt.Kind == Tail && m.heal.term != m.term {
		m.sendToLeader(&Message{Kind: MsgProbe}, 0)
	}
}

func (m *Machine) onProbe(msg *Message) {
	if m.role == Leader && msg.Term == m.term {
		m.reply(msg, &Message{Kind: MsgProbeResp, Match: m.log.last, Asked: msg.Life}, 0)
	}
}

func (m *Machine) onProbeResp(msg *Message) {
	if m.doubt.Kind != Tail || msg.Term != m.term || msg.From != m.leader || msg.Asked != m.life {
		return
	}
	m.heal = healing{msg.Match, m.term}
	if m.healed() {
		m.sendToLeader(&Message{Kind: MsgAppendResp, Granted: true, Match: m.checked}, m.durableAt(m.checked))
	}
}

// healed ends Tail doubt if the log has reached the goal, and reports whether it did. The entries are in this Save or
// an earlier one, so they are durable before any message says that the doubt is over.
func (m *Machine) healed() bool {
	if m.doubt.Kind != Tail || m.heal.term != m.term || m.checked < m.heal.goal || m.snap.installing {
		return false
	}
	m.promise()
	m.endDoubt()
	return true
}

func (m *Machine) endDoubt() {
	if m.doubt.Kind != NoDoubt {
		m.doubt, m.heal = Doubt{}, healing{}
		s := m.save()
		s.Doubt = &s.doubt
	}
}

// unsure reports whether a replica in Tail doubt has been without a leader for so long that the others may be in doubt
// too. It then offers its log for an agreement.
func (m *Machine) unsure() bool {
	return m.leader == 0 && m.now >= m.leaderless+m.cfg.Unsure
}

// agreement reports whether the voters may elect this replica although some of them are in Tail doubt. An election
// timeout has passed, so the others had time to answer. A majority must be willing, sure or unsure, and nobody may
// have a newer log.
//
// An agreement may lose entries, because it ends the doubts before the entries are back. So it needs more voters in doubt
// or halted than the group can spare. If there are fewer, the sure voters are a majority and elect a leader by themselves.
func (m *Machine) agreement() bool {
	voters, doubtful := m.config().voters(), m.said(saysUnsure)
	return doubtful+m.said(saysHalted) > (voters-1)/2 && m.said(saysYes)+doubtful > voters/2 && !m.ballot.newer
}

// agreed lists the other unsure voters. Their doubt ends when they grant their vote.
func (b *ballot) agreed() (all []Agreed) {
	for _, a := range b.answers[1:] {
		if a.word == saysUnsure {
			all = append(all, Agreed{a.from, a.life})
		}
	}
	return all
}
