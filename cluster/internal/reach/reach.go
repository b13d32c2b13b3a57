// Package reach states what each row of the command table covers at a node that stands for a whole sharded cluster.
//
// The client of such a node cannot tell a part of a result from the whole. So the reach of a command is a decision, and
// has no default: a test fails for a row without one. The reference prints it, and package clustertest compares each
// command before and after a split by it.
package reach

import (
	"strings"

	"duva/cache"
	"duva/cluster/internal/trait"
)

// Reach is the part of a cluster that a command reads or changes, in the words of the reference.
type Reach string

// The reaches. With all but ThisNode, it does not matter which node receives the command.
const (
	Keys      Reach = "its keys"   // the shards of the keys or the slot that it names
	AllShards Reach = "all shards" // the keys of the whole cluster
	AllNodes  Reach = "all nodes"  // the clients of all nodes, or state that the nodes share
	ThisNode  Reach = "this node"  // the connection or the process
)

// Of returns the reach of a command or subcommand, or "" if none is declared. A container has none.
func Of(row *cache.Command) Reach {
	switch {
	case row.Has(cache.AllKeys | trait.AllShards):
		return AllShards
	case row.Has(trait.AllNodes):
		return AllNodes
	case row.Has(trait.ThisNode), strings.HasSuffix(row.Name, "|help"):
		return ThisNode
	case row.Has(trait.OneSlot), row.HasKeys():
		return Keys
	case row.Scope == cache.ScopeKeys && row.Run != nil: // any shard can run it, so it uses no data
		return ThisNode
	}
	return ""
}
