// Package trait defines the properties shared by several session and node commands. Each command declares its traits in
// [cache.Command.Traits].
package trait

import (
	"strings"

	"duva/cache"
)

// The traits. The first four declare what a keyless command affects; see Reach.
const (
	ThisNode  cache.Traits = 1 << (40 + iota) // the connection or the process
	AllNodes                                  // the clients of all nodes, or state that the nodes share
	AllShards                                 // the keys of the whole cluster
	ItsKeys                                   // the shards of the keys or slot in its arguments

	Audited   // deletes or copies many keys, reveals other clients' commands, or changes the server
	Inspects  // changes nothing; most such commands show the server's state
	Converses // doesn't send exactly one reply, or sends messages after it
	Tokenless // uses its own lock or an immutable view, so a script can run it outside the node's actor

	Unqueued        // runs immediately inside MULTI, instead of waiting for EXEC
	Readmittable    // the session runs it, and can undo it if the pipeline has to be routed again
	WhileSubscribed // allowed while subscribed in RESP2, which doesn't distinguish messages from replies
	Unrouted        // affects only its connection, so any node runs it, whatever its channels' slots

	AsksSubscribers // its reply covers the subscribers on all nodes
	ChangesScripts  // changes the script cache
	TakesDialect    // it has a query, which the DIALECT option may follow
	TellsTime       // its reply is the server's time

	OnOrigins    // concerns origins' keys or writes, so the leaders run it
	AwaitsOrigin // may wait indefinitely for an origin
	Barrier      // waits until the cache has the origins' earlier changes, and writes nothing
	TakesTimeout // its last argument may be a timeout in milliseconds, shared by all leaders
	CountsOnce   // a retry does not count any key again, so the counts of all attempts can be added
	NamesWrite   // Args[2] is the ID of a write to an origin
)

// Reach returns the part of a sharded cluster that a command or subcommand reads or changes, or 0 if none is declared.
// A subcommand does not inherit its container's reach. Except with ThisNode, it doesn't matter which node receives the
// command.
//
// A client that treats the cluster as a single server cannot tell one node's partial result from a complete one. Reach
// is therefore a deliberate decision with no default, and a test fails for a command that doesn't declare one. The
// command reference prints it, and package clustertest uses it to compare each command before and after a split.
func Reach(row *cache.Command) cache.Traits {
	switch {
	case row.Has(cache.AllKeys | cache.QueriesLabels | AllShards):
		return AllShards
	case row.Has(AllNodes):
		return AllNodes
	case row.Has(ThisNode), strings.HasSuffix(row.Name, "|help"):
		return ThisNode
	case row.Has(ItsKeys), row.HasKeys():
		return ItsKeys
	case row.Scope == cache.ScopeKeys && row.Run != nil: // it has no keys and may run on any shard, so it uses no data
		return ThisNode
	}
	return 0
}
