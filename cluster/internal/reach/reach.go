// Package reach states what each row of the command table covers at a node that stands for a whole sharded cluster.
//
// The client of such a node cannot tell a part of a result from the whole. So the reach of a command is a decision, and
// has no default: a test fails for a row without one. The reference prints it, and package clustertest compares each
// command before and after a split by it.
package reach

import (
	"slices"
	"strings"

	"duva/cache"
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

// declaration gives a reach to commands, or to subcommands of one container.
type declaration struct {
	reach     Reach
	container string
	names     string // separated by blanks
}

// declarations has the rows whose reach does not follow from their keys.
var declarations = []declaration{
	{Keys, "cluster", "flushslot"},

	{AllShards, "", "dbsize keys scan clusterscan randomkey flushall flushdb swapdb wait waitaof"},
	{AllShards, "", "ft.search ft.aggregate ft.hybrid ft.tagvals ft.cursor ft.info ft.dropindex"},
	{AllShards, "origin", "fill stale sync wait refused unsent retry drop"},

	{AllNodes, "", "publish spublish subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe failover"},
	{AllNodes, "", "ft.create ft.alter ft.aliasadd ft.aliasdel ft.aliasupdate ft._list"},
	{AllNodes, "acl", "setuser deluser getuser list users dryrun load"},
	{AllNodes, "client", "list kill unblock pause unpause"},
	{AllNodes, "cluster", "drain factor failover forget level meet rebalance replicate reshard split"},
	{AllNodes, "cluster", "members moves nodes replicas slaves shards slots"},
	{AllNodes, "function", "load delete flush restore dump list"},
	{AllNodes, "pubsub", "channels numpat numsub shardchannels shardnumsub"},
	{AllNodes, "script", "load flush"},
	{AllNodes, "sentinel", "ckquorum failover get-master-addr-by-name get-primary-addr-by-name"},
	{AllNodes, "sentinel", "master masters primary primaries replicas slaves sentinels"},

	{ThisNode, "", "auth hello ping echo quit reset select asking readonly readwrite multi exec discard unwatch"},
	{ThisNode, "", "info role time lolwut monitor debug shutdown pfselftest ft.config ft._part"},
	{ThisNode, "", "save bgsave lastsave bgrewriteaof sync psync replconf replicaof slaveof"},
	{ThisNode, "acl", "cat genpass log save whoami"},
	{ThisNode, "client", "caching capa getname getredir id info no-evict no-touch reply setinfo setname"},
	{ThisNode, "client", "tracking trackinginfo"},
	{ThisNode, "cluster", "addslots addslotsrange delslots delslotsrange flushslots setslot bumpepoch reset"},
	{ThisNode, "cluster", "set-config-epoch saveconfig count-failure-reports info links myid myshardid"},
	{ThisNode, "cluster", "keyslot countkeysinslot getkeysinslot slot-stats"},
	{ThisNode, "command", "count docs getkeys getkeysandflags info list"},
	{ThisNode, "commandlog", "get len reset"},
	{ThisNode, "config", "get set resetstat rewrite"},
	{ThisNode, "function", "kill stats"},
	{ThisNode, "health", "events findings samples"},
	{ThisNode, "hotkeys", "get reset start stop"},
	{ThisNode, "import", "from finish status stop"},
	{ThisNode, "latency", "doctor graph histogram history latest reset"},
	{ThisNode, "memory", "doctor malloc-stats purge stats survey"},
	{ThisNode, "module", "list"},
	{ThisNode, "origin", "list remove sql"},
	{ThisNode, "script", "exists show kill"},
	{ThisNode, "sentinel", "myid"},
	{ThisNode, "slowlog", "get len reset"},
}

// Of returns the reach of a command or subcommand, or "" if none is declared. A container has none.
func Of(row *cache.Command) Reach {
	container, name, sub := strings.Cut(row.Name, "|")
	if !sub {
		container, name = "", row.Name
	}
	for _, d := range declarations {
		if d.container == container && slices.Contains(strings.Fields(d.names), name) {
			return d.reach
		}
	}
	switch {
	case row.HasKeys():
		return Keys
	case name == "help":
		return ThisNode
	}
	return ""
}
