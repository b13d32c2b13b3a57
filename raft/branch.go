package raft

import "slices"

// A volatile group (one without disks) that has lost a majority of its replicas can never make progress again. The
// caller then starts a new history for the group, called a branch, which shares nothing with the previous one. The
// caller must first make sure that all replicas have left the previous branch.

// branchTerms is the number of terms reserved for each value of Fence.Branch. Each branch starts at a higher term than
// any earlier branch has reached, so the caller can compare terms without knowing their branches.
const branchTerms = 1 << 27

// BranchOf returns the branch that a volatile group's term belongs to.
func BranchOf(t Term) uint32 { return uint32(t / branchTerms) }

// Restart moves a volatile Machine to a later branch, and drops its replica. It does nothing for the current branch or
// an earlier one.
type Restart struct {
	Branch   uint32
	Founders []NodeID // the initial voters, in the same order on all nodes; only these nodes get a replica
}

func (m *Machine) restart(r *Restart) {
	if r == nil || !m.cfg.Volatile || r.Branch <= m.fence.Branch {
		return
	}
	if m.self != 0 {
		m.vacate()
	}
	m.fence.Branch, m.tombstone = r.Branch, 0
	if i := slices.Index(r.Founders, m.node); i >= 0 {
		origin := Origin(ReplicaID(i+1), r.Founders...)
		m.create(origin.Self)
		m.term, m.configs[0] = Term(r.Branch)*branchTerms, origin.Config
	}
}

// Standing holds the facts about one replica that CanElect needs. If the Machine has no replica, or a halted one, only
// Branch is set.
type Standing struct {
	Branch    uint32
	Self      ReplicaID
	Campaigns bool // it may ask for votes
	LastTerm  Term // the term of its last log entry
	Last      Index
	Voters    []ReplicaID // the voters in its configuration
}

// Standing returns the replica's current standing.
func (m *Machine) Standing() Standing {
	s := Standing{Branch: m.fence.Branch}
	if m.role == Vacant || m.role == Halted {
		return s
	}
	s.Self, s.LastTerm, s.Last = m.self, m.log.lastTerm(), m.log.last
	s.Campaigns = m.config().voter(m.self) || m.settledConfig().voter(m.self)
	s.Voters = make([]ReplicaID, 0, len(m.config().Members))
	for _, v := range m.config().Members {
		if v.Voter {
			s.Voters = append(s.Voters, v.Replica)
		}
	}
	return s
}

// CanElect reports whether a group can still elect a leader, that is, whether one of its replicas can win a majority of
// the voters in its configuration. The slice must describe every replica in one branch at a single moment.
func CanElect(all []Standing) bool {
	return slices.ContainsFunc(all, func(candidate Standing) bool {
		votes := 0
		for _, s := range all {
			newer := s.LastTerm > candidate.LastTerm || s.LastTerm == candidate.LastTerm && s.Last > candidate.Last
			if !newer && slices.Contains(candidate.Voters, s.Self) {
				votes++
			}
		}
		return candidate.Campaigns && votes > len(candidate.Voters)/2
	})
}
