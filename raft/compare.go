package raft

// Identical logs should produce identical states, but a bug or a memory error can break that. So replicas compare
// digests:
//
//	InCompare     the leader picks the end of its log, because no replica has applied anything beyond it
//	MsgCompare    each replica requests a digest of its state at that entry; the leader keeps asking
//	MsgDigest     the replica is still working, abstains, or has the digest
//	MsgVerdict    the leader announces the majority's digest; a replica with a different one is "odd": see rebuild.go
//
// A comparison writes nothing. If a message is lost or the leader changes, the next comparison makes up for it.
//
// A leader that sends a snapshot before its own corruption is detected copies the bad state to that follower, and the
// two can then outvote a sound replica.

const (
	askAgainAfter = 1000 * Millisecond // retry interval for a replica whose digest is missing
	abstainsAfter = 5000 * Millisecond // a replica abstains after this long without a sign of progress
)

// stage is a replica's progress in a comparison.
type stage uint8

const (
	abstains stage = iota
	digesting
	digested
)

// testimony is one replica's contribution to a comparison.
type testimony struct {
	stage  stage
	digest uint64
	until  Time // on the leader: the deadline after which a peer that is still digesting abstains
}

// comparison is the latest comparison that a replica has heard of.
type comparison struct {
	term   Term
	number Round // increases with each comparison in the term
	index  Index
	own    testimony
	order  uint64 // sequence number of the last SnapDigest, used to ignore stale results

	disputed bool // see View.Disputed
}

// beginComparison asks the responsive members for their digests. It does nothing unless this replica is a settled
// leader, the group is not sealed, and no comparison is in progress.
func (m *Machine) beginComparison() {
	if !m.settled() || m.lead.compareAt != 0 || m.config().Sealed {
		return
	}
	asked := false
	for i := range m.lead.peers {
		p := &m.lead.peers[i]
		p.testimony = testimony{}
		if m.answers(p) && p.state != restoring {
			p.testimony, asked = testimony{stage: digesting, until: m.now + abstainsAfter}, true
		}
	}
	if !asked {
		m.comparison.disputed = false
		return
	}
	m.joinComparison(m.comparison.number+1, m.log.last, true)
	m.askDigests()
}

// joinComparison requests the local digest for a new comparison, if this replica can provide one.
func (m *Machine) joinComparison(number Round, index Index, sameRelease bool) {
	c := &m.comparison
	c.term, c.number, c.index, c.own = m.term, number, index, testimony{}
	if !sameRelease || m.odd || m.snap.stateless() || m.handed > index {
		return
	}
	c.own.stage = digesting
	c.order++
	m.out.Snap = append(m.out.Snap, SnapOrder{Kind: SnapDigest, Ref: SnapRef{Index: index, Sum: c.order}})
}

// askDigests asks the peers whose digests are missing.
func (m *Machine) askDigests() {
	c := &m.comparison
	m.lead.compareAt = m.now + askAgainAfter
	for i := range m.lead.peers {
		switch p := &m.lead.peers[i]; {
		case p.testimony.stage != digesting:
		case m.now >= p.testimony.until:
			p.testimony.stage = abstains
		default:
			m.send(p.id, p.node, &Message{Kind: MsgCompare, Round: c.number, Prev: c.index, Asked: m.cfg.Release}, 0)
		}
	}
	m.concludeComparison()
}

// dispatchComparison handles comparison messages. A comparison is abandoned when its term ends.
func (m *Machine) dispatchComparison(msg *Message) {
	switch {
	case msg.Term != m.term:
	case msg.Kind == MsgDigest:
		m.onDigest(msg)
	case msg.From != m.leader:
	case msg.Kind == MsgVerdict:
		m.onVerdict(msg)
	case msg.Prev != 0:
		m.onCompare(msg)
	}
}

func (m *Machine) onCompare(msg *Message) {
	c := &m.comparison
	if c.term != m.term || msg.Round > c.number {
		m.joinComparison(msg.Round, msg.Prev, msg.Asked == m.cfg.Release)
	}
	// A replica that has yet to apply the entry sends no reply. It then times out and abstains, instead of keeping the
	// leader waiting indefinitely.
	if c.own.stage != digesting || m.applied >= c.index {
		m.reportDigest()
	}
}

// onDigested handles the result of a SnapDigest.
func (m *Machine) onDigested(ref *SnapRef) {
	c := &m.comparison
	if c.own.stage != digesting || ref.Sum != c.order || c.term != m.term {
		return
	}
	c.own = testimony{}
	if ref.Index == c.index {
		c.own = testimony{stage: digested, digest: ref.State}
	}
	m.reportDigest()
	m.concludeComparison()
}

// reportDigest reports a follower's progress to the leader.
func (m *Machine) reportDigest() {
	c := &m.comparison
	msg := Message{Kind: MsgDigest, Round: c.number, Unsure: c.own.stage == digesting}
	if c.own.stage == digested {
		msg.Cut = Cut{c.index, c.own.digest}
	}
	m.sendToLeader(&msg, 0)
}

func (m *Machine) onDigest(msg *Message) {
	c, p := &m.comparison, m.peer(msg.From)
	switch {
	case p == nil || msg.Round != c.number || p.testimony.stage != digesting:
	case msg.Unsure:
		p.testimony.until = m.now + abstainsAfter
	case msg.Cut.Index == c.index:
		p.testimony = testimony{stage: digested, digest: msg.Cut.State}
	default:
		p.testimony = testimony{}
	}
	m.concludeComparison()
}

// concludeComparison sends the verdict once the leader is not waiting for any more digests.
func (m *Machine) concludeComparison() {
	c := &m.comparison
	if m.lead.compareAt == 0 || c.own.stage == digesting {
		return
	}
	for i := range m.lead.peers {
		if m.lead.peers[i].testimony.stage == digesting {
			return
		}
	}
	m.lead.compareAt = 0
	verdict := m.verdict()
	for i := range m.lead.peers {
		p := &m.lead.peers[i]
		m.send(p.id, p.node, &verdict, 0)
	}
	m.accept(&verdict)
}

// verdict tallies the digests, and returns the MsgVerdict.
func (m *Machine) verdict() Message {
	c := &m.comparison
	msg, first := Message{Kind: MsgVerdict, Round: c.number}, testimony{}
	for _, v := range m.config().Members {
		switch t := m.testimonyOf(v.Replica); {
		case t.stage != digested:
		case m.wins(t):
			msg.Cut, msg.Unsure = Cut{c.index, t.digest}, false
			return msg
		case first.stage != digested:
			first = t
		case t != first:
			msg.Unsure = true
		}
	}
	return msg
}

// wins reports whether both a majority of the members and a majority of the voters have t's digest. So in a group of
// two, neither replica overwrites the other, and the replicas that stay in service can always elect a leader.
func (m *Machine) wins(t testimony) bool {
	config, members, voters := m.config(), 0, 0
	for _, v := range config.Members {
		if m.testimonyOf(v.Replica) != t {
			continue
		}
		members++
		if v.Voter {
			voters++
		}
	}
	return members > len(config.Members)/2 && voters > config.voters()/2
}

func (m *Machine) testimonyOf(member ReplicaID) testimony {
	if member == m.self {
		return m.comparison.own
	}
	return m.peer(member).testimony
}

// onVerdict only accepts the verdict of the latest comparison. An older verdict is unsafe, because this replica may
// since have been part of a majority that outvoted another replica.
func (m *Machine) onVerdict(msg *Message) {
	c := &m.comparison
	if c.term == m.term && msg.Round == c.number {
		m.accept(msg)
	}
}

func (m *Machine) accept(verdict *Message) {
	c := &m.comparison
	c.disputed = verdict.Unsure
	outvoted := c.own.stage == digested && verdict.Cut.Index == c.index && verdict.Cut.State != c.own.digest
	if outvoted && !m.config().Sealed { // a sealed group has split, and its children run their own comparisons
		m.becomeOdd()
	}
	c.own = testimony{}
}
