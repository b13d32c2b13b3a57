package raft

// A read needs the word of a majority that no later term has begun. A round of heartbeats gets it with a Step on each
// replica. But to give that word changes nothing, so a caller may also collect it for many groups at once:
//
//  1. After the read has arrived, the leader makes a Claim and notes its commit index.
//  2. The witness that the claim names Confirms it.
//  3. The leader answers the read when it has applied that index, if it still makes the same claim.
//
// This renews no lease and delays no election. If any part fails, the caller passes the read to Step.

// Claim states that a replica leads its group.
type Claim struct {
	Group           Group
	Branch          uint32
	Term            Term
	Leader, Witness ReplicaID
	Life            uint64 // of the witness
	Version         Index  // of the configuration in which the two are a majority
}

// Claim returns the claim of a leader that is a majority together with one other voter, and the node of that voter.
// Otherwise, after a seal, and while the members or the leader change, ok is false.
func (m *Machine) Claim() (c Claim, node NodeID, ok bool) {
	if !m.needsOneWitness() {
		return c, node, false
	}
	for i := range m.lead.peers {
		p := &m.lead.peers[i]
		if m.prompt(p) && !p.lag.spare && !p.down && m.answers(p) {
			return Claim{m.fence.Group, m.fence.Branch, m.term, m.self, p.id, p.life, m.config().Version}, p.node, true
		}
	}
	return c, node, false
}

// needsOneWitness reports whether this replica leads, and the word of one other voter confirms its commit index.
func (m *Machine) needsOneWitness() bool {
	config := m.config()
	calm := m.settled() && config.Version <= m.commit && !m.transfer.active && !m.snap.stateless()
	return calm && !config.Sealed && config.voters()/2 == 1 && config.voter(m.self)
}

// Confirms reports whether this replica is the witness of a claim, and follows its leader.
func (m *Machine) Confirms(c Claim) bool {
	own := Claim{m.fence.Group, m.fence.Branch, m.term, m.leader, m.self, m.life, m.config().Version}
	return c == own && m.role == Follower && m.doubt.Kind == NoDoubt
}
