// Package groups has one node's knowledge about the Raft groups of its cluster: the state of its own replicas, the
// leader and the members of each group, and the splits that the topology does not have yet.
//
// The member actor owns one Table, and passes it all news. The other subjects of a member read it through Facts:
//
//	news := table.Note(reports, serving, self, now)      // from this node's replicas
//	news = table.Hear(from, claim, version, slack, now)  // from a pulse of a leader
//	table.Show(topology)                                 // from the meta group
//
//	f := table.Facts(self, topology, now)
//	leader, known := f.Leader(groups.Of(shard))
//
// # Design
//
// Leaders are not part of the topology. Otherwise each election would need the meta group, and no client could be
// redirected while that group has no leader. In return, all knowledge about other nodes expires unless they repeat it.
package groups
