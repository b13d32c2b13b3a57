// Package topology implements the state that all members of a cluster agree on: the members with their addresses and zones, the
// replication factor, the number of databases, the nodes that should hold each shard, the users, and the libraries of functions. The meta group
// replicates it like any other state: its log contains entries, and every member applies them in order.
//
//	t := topology.New(shards)
//	refusal := t.Apply(index, &entry) // for each committed entry
//
// Slots follow from the number of a shard, so the topology has none. It contains neither the leaders nor the actual
// members of the shards' groups: those groups decide about them.
//
// # Entries
//
//	kind            effect
//	CreateEntry     founds the cluster: one member, which has the only replica of each shard
//	JoinEntry       adds a member without replicas, or changes the life, level, addresses and traits of a member
//	DrainEntry      marks a member that should not hold replicas, or removes the mark
//	ForgetEntry     removes a member; it cannot join again for a minute, unless CLUSTER MEET asks for it
//	PlaceEntry      changes the wanted replicas of some shards
//	FactorEntry     changes the replication factor
//	LevelEntry      raises the level: the format and behaviour on which the releases of all members agree
//	UsersEntry      adds, changes and deletes users, and replaces the record of the configured ones
//	LibrariesEntry  does the same for libraries of functions
//	DoorEntry       does the same for the texts that protect the cluster port
//	IndexesEntry    does the same for the definitions of search indexes
//	SettingsEntry   does the same for the shared settings of a replicated cluster
//	BranchEntry     closes shards that have lost their majority, or lets them begin anew: see Shard.Closed
//	SplitEntry      marks shards that should split
//	SplitDoneEntry  replaces shards by their children
//
// An entry that cannot have its effect changes nothing, and Apply returns the reason. Every entry may be repeated, so a
// node that gets no answer may propose the same entry again.
//
// # Design
//
// Apply works on a copy of the lists. So a copy of a Topology is a snapshot that other actors may keep and read.
package topology
