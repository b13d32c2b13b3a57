// Package trait has the facts that several commands of sessions and nodes share. Their rows state them in
// [cache.Command.Traits].
package trait

import (
	"strings"

	"duva/cache"
)

// The traits. The first four state the reach of a command without keys: see Reach.
const (
	ThisNode  cache.Traits = 1 << (40 + iota) // the connection or the process
	AllNodes                                  // the clients of all nodes, or state that the nodes share
	AllShards                                 // the keys of the whole cluster
	ItsKeys                                   // the shards of the keys or the slot that it names

	Audited   // it deletes or copies many keys, shows other clients' commands, or changes the server
	Inspects  // it shows the state of the server, and changes nothing
	Converses // it has other replies than a single one, or messages after it
	Tokenless // it has a lock of its own, or reads a view that never changes, so a script may call its function

	Unqueued        // after MULTI, it does not wait for EXEC
	Readmittable    // the session runs it, and can undo its effect to admit earlier commands again
	WhileSubscribed // a subscriber may send it in RESP2, which does not distinguish messages from replies
	Unrouted        // it concerns only its connection, so each node runs it, whatever the slots of its channels are

	AsksSubscribers // its reply covers the subscribers of all nodes
	ChangesScripts  // it changes the script cache
	TakesDialect    // Args[2] is a query, and the option DIALECT may follow
	TellsTime       // its reply is the time of the server

	OnOrigins    // it concerns the keys or writes of origins, so the leaders run it
	AwaitsOrigin // it may wait for an origin for any length of time
	Barrier      // it waits until the cache has the earlier changes of origins, and writes nothing
	TakesTimeout // its last argument may be a timeout in milliseconds, which all leaders share
	CountsOnce   // if it is repeated, it counts no key again
	NamesWrite   // Args[2] is the id of one write to an origin
)

// Reach returns the part of a sharded cluster that a command or subcommand reads or changes, or 0 if none is declared.
// A container has none. With all but ThisNode, it does not matter which node receives the command.
//
// The client of a node that stands for the whole cluster cannot tell a part of a result from the whole. So the reach is
// a decision, and has no default: a test fails for a row without one. The reference prints it, and package clustertest
// compares each command before and after a split by it.
func Reach(row *cache.Command) cache.Traits {
	switch {
	case row.Has(cache.AllKeys | AllShards):
		return AllShards
	case row.Has(AllNodes):
		return AllNodes
	case row.Has(ThisNode), strings.HasSuffix(row.Name, "|help"):
		return ThisNode
	case row.Has(ItsKeys), row.HasKeys():
		return ItsKeys
	case row.Scope == cache.ScopeKeys && row.Run != nil: // any shard can run it, so it uses no data
		return ThisNode
	}
	return 0
}
