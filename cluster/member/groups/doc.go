// Package groups tracks what a node knows about its cluster's Raft groups: the state of its own replicas, each group's
// leader and members, and the splits that are not in the topology yet.
//
// The member actor owns one Table, and passes it every update. The member's other components read it through Facts:
//
//	news := table.Note(reports, serving, self, now)      // from this node's replicas
//	news = table.Hear(from, claim, version, slack, now)  // from a leader's heartbeat
//	table.Show(topology)                                 // from the meta group
//
//	f := table.Facts(self, topology, now)
//	leader, known := f.Leader(groups.Of(shard))
//
// # Design
//
// Leaders are not part of the topology. If they were, every election would need the meta group, and no client could be
// redirected while that group had no leader. The trade-off is that everything known about other nodes expires unless
// they repeat it.
package groups
