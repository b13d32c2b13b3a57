package node

import (
	"duva/cache"
	"duva/cluster/internal/command/trait"
)

// sentinelCommands are the commands with which a client of Sentinel finds the master. The port Cluster runs them. Unlike in Redis they are
// not for administrators only, because applications send them as their usual user.
var sentinelCommands = []command{
	{run: containerHelp, Command: cache.Command{Name: "sentinel", Group: "sentinel", Since: "2.8.4",
		Summary: "A container for commands with which clients of Sentinel find the nodes of a replicated server."}},
	sentinelCommand("ckquorum", "master-name", trait.AllNodes,
		"Returns an error unless enough nodes answer to elect a leader."),
	{run: inCluster(noSentinel), Command: cache.Command{Name: "sentinel|failover", Flags: cache.Admin | cache.NoScript,
		Traits: trait.AllNodes | trait.Audited, Complexity: "O(1)", Syntax: "master-name [COORDINATED]",
		Summary: "Makes a follower the leader."}},
	sentinelCommand("get-primary-addr-by-name", "master-name", trait.AllNodes,
		"Does the same as GET-MASTER-ADDR-BY-NAME."),
	sentinelCommand("primary", "master-name", trait.AllNodes, "Does the same as MASTER."),
	sentinelCommand("primaries", "", trait.AllNodes, "Does the same as MASTERS."),
	sentinelCommand("get-master-addr-by-name", "master-name", trait.AllNodes, "Returns the address of the leader."),
	sentinelCommand("master", "master-name", trait.AllNodes, "Describes the leader."),
	sentinelCommand("masters", "", trait.AllNodes, "Describes the leader, in a list."),
	sentinelCommand("myid", "", trait.ThisNode, "Returns the id of this node."),
	sentinelCommand("replicas", "master-name", trait.AllNodes, "Describes the followers."),
	sentinelCommand("sentinels", "master-name", trait.AllNodes, "Describes the other nodes as Sentinels."),
	sentinelCommand("slaves", "master-name", trait.AllNodes, "Does the same as REPLICAS."),
	helpCommand("sentinel", ""),
}

func sentinelCommand(name, syntax string, reach cache.Traits, summary string) command {
	return command{run: inCluster(noSentinel), Command: cache.Command{Name: "sentinel|" + name, Flags: cache.NoScript | cache.Loading | cache.Stale,
		Categories: cache.CategoryConnection, Tips: changing, Complexity: "O(N) where N is the number of nodes.",
		Traits: reach | trait.Inspects, Syntax: syntax, Summary: summary}}
}

func noSentinel(_ *nodeActor, _ *Client, call *cache.Call) {
	call.Reply.Error("ERR SENTINEL needs a replicated server: start the nodes with --replicated")
}
