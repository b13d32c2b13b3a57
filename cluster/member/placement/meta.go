package placement

import (
	"cmp"
	"fmt"
	"slices"

	"duva/cluster/topology"
	"duva/raft"
)

// maxMetaVoters is the largest number of voters in the meta group. Two of them may fail.
const maxMetaVoters = 5

// MetaVoters returns the number of voters that the meta group should have, for a number of members that are not being drained.
func MetaVoters(staying int, pairs bool) int { return Voters(min(staying, maxMetaVoters), pairs) }

// Meta returns the wanted replicas of the meta group: one on each member of the cluster, of which MetaVoters
// vote. The leader comes first, because no other one is preferred. If fewer should vote than before, those that do not
// answer cease first. The votes are spread over the zones. have are the present members of the group.
// Its leader calls Meta before each NextStep, so the topology need not contain the result.
func Meta(in *Input, leader raft.NodeID, have []raft.Member) (want []topology.Want) {
	have = slices.DeleteFunc(slices.Clone(have), func(m raft.Member) bool { return !m.Voter })
	rank := func(id raft.NodeID) int {
		votes := slices.ContainsFunc(have, func(m raft.Member) bool { return m.Node == id })
		silent := slices.Contains(in.Silent, id)
		switch stays := !in.Topology.Member(id).Draining && !slices.Contains(in.Dead, id); {
		case stays && id == leader:
			return 0
		case stays && votes && !silent:
			return 1
		case stays && votes:
			return 2
		case stays && !silent:
			return 3
		case votes:
			return 4
		}
		return 5
	}
	for _, m := range in.Topology.Members {
		want = append(want, topology.Want{Node: m.ID})
	}
	slices.SortStableFunc(want, func(a, b topology.Want) int { return cmp.Compare(rank(a.Node), rank(b.Node)) })
	fit := slices.IndexFunc(want, func(w topology.Want) bool { return rank(w.Node) >= 4 }) // the first one that votes only for lack of others
	if fit < 0 {
		fit = len(want)
	}
	votes := map[string]int{} // by zone
	crowd := func(w topology.Want) int { return votes[in.Topology.Member(w.Node).Zone] }
	for i := range MetaVoters(Servers(in.Topology, in.InMemory), in.Pairs && (!in.Growing || len(have) > 1)) {
		best := i
		for j := i + 1; j < fit; j++ {
			if crowd(want[j]) < crowd(want[best]) {
				best = j
			}
		}
		voter := topology.Want{Node: want[best].Node, Voter: true}
		copy(want[i+1:best+1], want[i:best])
		want[i] = voter
		if zone := in.Topology.Member(voter.Node).Zone; zone != "" {
			votes[zone]++
		}
	}
	return want
}

// Name returns the name of a group in messages.
func Name(g raft.Group) string {
	if g == 0 {
		return "the meta group"
	}
	return fmt.Sprintf("shard %d", g-1)
}

// CheckForget returns the reason why a member cannot be forgotten now, or "". have returns the members of a group as its
// leader has reported them lately, or nil. Forgotten nodes do not count, even if their groups have not removed them yet.
func CheckForget(in *Input, id raft.NodeID, have func(raft.Group) []raft.Member) string {
	for _, g := range in.Topology.Groups() {
		name := Name(g)
		voters, well, others, member := 0, 0, 0, false
		all := have(g)
		for _, m := range all {
			member = member || m.Node == id
			stays := m.Node != id && in.Topology.Member(m.Node) != nil
			if stays {
				others++
			}
			if m.Voter { // the forgotten node may stop before the group has removed it, so its vote counts as missing
				voters++
			}
			if m.Voter && stays && !slices.Contains(in.Silent, m.Node) {
				well++
			}
		}
		// A cluster of two has no majority without the node, so it relies on a running node to complete its removal.
		parts := len(in.Topology.Members) == 2 && voters == 2 && well == 1 && !slices.Contains(in.Silent, id)
		switch {
		case len(all) == 0:
			return name + " has no leader now; if a majority of its nodes is permanently lost, see recover.md"
		case member && others == 0:
			return fmt.Sprintf("node %x is the last replica of %s", id, name)
		case member && well <= voters/2 && !parts:
			return fmt.Sprintf("forgetting %x would leave %s without a majority: CLUSTER DRAIN it first", id, name)
		}
	}
	return ""
}
