package raft

import "slices"

// A volatile group that has lost a majority of its replicas can never continue. The caller then begins another history of the group, a
// branch, which has nothing of the earlier one. It must see to it that all replicas have left the earlier branch before that.

// branchTerms is the number of terms for each value of Fence.Branch. Each branch begins with a higher term than all before have reached, so
// the caller can compare terms without knowing their branches.
const branchTerms = 1 << 27

// BranchOf returns the branch to which a term of a volatile group belongs.
func BranchOf(t Term) uint32 { return uint32(t / branchTerms) }

// Restart moves a volatile place to a later branch, and drops the replica that is there. For the present branch or an earlier one it does nothing.
type Restart struct {
	Branch   uint32
	Founders []NodeID // the first voters, in the same order on all nodes; the place gets a replica if its node is among them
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

// Standing has the facts about a replica from which Survives judges its group. It is zero except for Branch if the place has no replica,
// or a halted one.
type Standing struct {
	Branch    uint32
	Self      ReplicaID
	Campaigns bool // it may ask for votes
	LastTerm  Term // of its log
	Last      Index
	Voters    []ReplicaID // in its configuration
}

// Standing returns the present standing of the replica.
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

// Survives reports whether a group can have a leader, if these are all its replicas in one branch at one moment: one of them can get the
// votes of a majority of its configuration.
func Survives(all []Standing) bool {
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
