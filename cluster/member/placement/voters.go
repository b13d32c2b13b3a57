package placement

import (
	"slices"

	"duva/cluster/level"
	"duva/cluster/topology"
)

// Voters returns how many of a group's replicas should vote. That is the largest odd number, because one more voter
// would enlarge the quorum without tolerating another failure. Two replicas are the exception if pairs is set: a single
// voter would acknowledge writes that only its own disk has.
func Voters(replicas int, pairs bool) int {
	if replicas == 2 && pairs {
		return 2
	}
	return (max(replicas, 1) - 1) | 1
}

// Pairs reports whether both replicas in a group of two should vote in a cluster.
//
// In memory, they should not. A group that loses any voter of two starts over empty, so the second vote would save no
// write, and would let a restart of either node delete the keys.
func Pairs(t *topology.Topology, inMemory bool) bool {
	older := func(m topology.Member) bool { return m.Highest < level.Pairs }
	return !inMemory && !slices.ContainsFunc(t.Members, older)
}

// Servers returns how many replicas a group could have: the number of members that are not being drained, up to
// topology.MaxFactor. In memory, the lives of a server count once. Otherwise two quick restarts of one server in three
// could call for five voters, and once two of its ended lives voted, the group would have lost its majority.
func Servers(t *topology.Topology, inMemory bool) int {
	addresses := make([]string, 0, topology.MaxFactor)
	for _, m := range t.Members {
		if len(addresses) < topology.MaxFactor && !m.Draining && !(inMemory && slices.Contains(addresses, m.Peer)) {
			addresses = append(addresses, m.Peer)
		}
	}
	return len(addresses)
}
