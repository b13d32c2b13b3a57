// Package settings decides the values of the settings that the nodes of a replicated cluster share: see [Of].
//
// The meta group stores two kinds of texts:
//
//	maxmemory-policy   3 allkeys-lru                  how often the setting has been set, and its last value
//	node 4f07...       maxmemory-policy=noeviction    the values with which a node last started, one in each line
//
// A setting without a text has its start value on each node. A setting with a text has that value on all nodes, also
// after a restart. But if a node starts with another value than before, somebody has edited its settings, and the new
// value replaces the stored one. A new node adopts the stored values. newer.go has the values that older releases do
// not know.
//
// A cluster that began sharded shares only notify-keyspace-events, and only if it has a home, because a node without a
// replica of the home gets the events that the replicas select. It stores nothing before the first CONFIG SET.
//
// Start values can differ, and so can the other values in a sharded cluster. So the nodes of any cluster send each
// other the values on which they must agree, and report a difference: see [Compared].
//
// # Design
//
// One start value for the whole cluster would not do. It cannot tell an edited file from one that has always differed,
// and a file that returns to its first value would have no effect.
package settings
