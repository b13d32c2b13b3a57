package raft

// A read needs a quorum to confirm that no later term has started. A round of heartbeats does that, but costs a Step on
// each replica. Confirming changes no state, so the caller can instead collect confirmations for many groups at once:
//
//  1. After the read has arrived, the leader makes a Claim and records its commit index.
//  2. The witness, another voter that the claim names, checks the claim with Confirms.
//  3. The leader answers the read once it has applied that index, provided that it still makes the same claim.
//
// This doesn't renew any lease or delay any election. If any of this fails, the caller passes the read to Step.

// Claim states that a replica leads its group.
type Claim struct {
	Group           Group
	Branch          uint32
	Term            Term
	Leader, Witness ReplicaID
	Life            uint64 // the witness's incarnation
	Version         Index  // the configuration in which leader and witness form a quorum
}

// Claim returns this leader's claim and the witness's node. ok is false if one witness is not enough (see
// needsOneWitness), or if no suitable voter is responding.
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

// needsOneWitness reports whether this replica is the leader, and one other voter is enough to confirm its commit
// index. That requires a group of two or three voters that is not sealed, with no membership change or leadership
// transfer in progress.
func (m *Machine) needsOneWitness() bool {
	config := m.config()
	calm := m.settled() && config.Version <= m.commit && !m.transfer.active && !m.snap.stateless()
	return calm && !config.Sealed && config.voters()/2 == 1 && config.voter(m.self)
}

// Confirms reports whether this replica is the claim's witness, and follows the claim's leader.
func (m *Machine) Confirms(c Claim) bool {
	own := Claim{m.fence.Group, m.fence.Branch, m.term, m.leader, m.self, m.life, m.config().Version}
	return c == own && m.role == Follower && m.doubt.Kind == NoDoubt
}
