// Package settings determines the values of the settings that the nodes of a replicated cluster share. See [Of].
//
// The meta group stores two kinds of records (topology.Text):
//
//	maxmemory-policy   3 allkeys-lru                  how many times the setting has been set, and its last value
//	node 4f07...       maxmemory-policy=noeviction    the values that a node last started with, one per line
//
// A setting without a record keeps its startup value on each node. A setting with a record has the recorded value on
// all nodes, even after a restart. However, if a node starts with a different value than last time, someone has edited
// its configuration, and the new value replaces the stored one. A new node adopts the stored values. newer.go handles
// values that older releases don't support.
//
// A cluster that was created sharded shares only notify-keyspace-events, and only if it has a home shard (for the keys
// that spread-keys doesn't match). A node without a replica of that shard gets its keyspace events from the replicas,
// so their setting decides which events it sees. Such a cluster stores nothing until the first CONFIG SET.
//
// Startup values can differ between nodes, and so can the unshared values in a sharded cluster. The nodes of any
// cluster therefore exchange the values that must match, and report any difference. See [Compared]. If their
// eviction policies differ, the one that evicts least applies; policies.go has the records for that.
//
// # Design
//
// A single startup value for the whole cluster would not be enough. It could not distinguish an edited file from one
// that has always differed, and reverting a file to its original value would have no effect.
package settings
