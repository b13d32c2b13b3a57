package node

import (
	"cmp"

	"duva/cache"
	"duva/cluster/session/trait"
)

// errAlone is the reply of a node without a cluster, from redis src/cluster.c.
const errAlone = "ERR This instance has cluster support disabled"

const (
	clusterChange = cache.Admin | cache.Stale | cache.NoAsyncLoading
	clusterAdmin  = cache.Admin | cache.Stale
	changing      = "nondeterministic_output"

	viewsNode    = trait.ThisNode | trait.Inspects | trait.Tokenless
	viewsCluster = trait.AllNodes | trait.Inspects | trait.Tokenless
)

// clusterCommands are the commands about the cluster and replication. The port Cluster runs most of them. READONLY,
// READWRITE and ASKING belong to the session.
var clusterCommands = append(clusterRows([]cache.Command{
	{Name: "cluster", Complexity: "Depends on subcommand.", Summary: "A container for commands about the cluster."},
	{Name: "addslots", Flags: clusterChange, Complexity: "O(N) where N is the number of slots.", Syntax: "slot:integer [slot:integer ...]",
		Traits:  trait.ThisNode | trait.Audited,
		Summary: "Lets a cluster of one node serve all slots, as is needed after RESET. Fails with more nodes."},
	{Name: "addslotsrange", Flags: clusterChange, Since: "7.0.0", Complexity: "O(N) where N is the number of slots.", Syntax: "start-slot:integer end-slot:integer [start-slot:integer end-slot:integer ...]",
		Traits: trait.ThisNode | trait.Audited, Summary: "Lets a cluster of one node serve all slots, like ADDSLOTS."},
	{Name: "bumpepoch", Traits: trait.ThisNode, Flags: clusterChange, Tips: changing,
		Summary: "Returns the version of the topology."},
	{Name: "count-failure-reports", Traits: viewsNode, Flags: clusterAdmin, Tips: changing, Syntax: "node-id", Summary: "Returns 0, because nodes keep no such reports."},
	{Name: "countkeysinslot", Flags: cache.Stale, Scope: cache.ScopeWalk, Walk: cache.WalkSlot, Complexity: "O(N) where N is the number of keys in the shard.", Syntax: "slot:integer",
		Traits: trait.ThisNode | trait.Inspects, Summary: "Returns the number of keys that this node has in a slot."},
	{Name: "delslots", Traits: trait.ThisNode | trait.Audited, Flags: clusterChange, Syntax: "slot:integer [slot:integer ...]", Summary: "Returns an error, because slots move only with their shard."},
	{Name: "delslotsrange", Flags: clusterChange, Since: "7.0.0", Syntax: "start-slot:integer end-slot:integer [start-slot:integer end-slot:integer ...]",
		Traits: trait.ThisNode | trait.Audited, Summary: "Returns an error, because slots move only with their shard."},
	{Name: "drain", Traits: trait.AllNodes | trait.Audited, Flags: clusterChange, Since: "7.0.0",
		Syntax:  "<node-id|host:port> [OFF]",
		Summary: "Moves all replicas from a node to others, so that it can be forgotten. OFF ends that."},
	{Name: "factor", Traits: trait.AllNodes | trait.Audited, Flags: clusterChange, Since: "7.0.0", Syntax: "replicas:integer", Summary: "Changes the number of nodes that hold each shard."},
	{Name: "failover", Traits: trait.AllNodes | trait.Audited, Flags: clusterChange, Syntax: "[FORCE|TAKEOVER]", Summary: "Makes this node the leader of shards that its master leads."},
	{Name: "flushslot", Flags: cache.Write | cache.Admin | cache.NoScript | cache.NoAsyncLoading, Categories: cache.CategoryKeyspace, Since: "9.0.0", Level: 4, Traits: trait.ItsKeys | trait.Audited | cache.AllDatabases,
		Complexity: "O(N) where N is the number of keys in the shard.", Syntax: "slot:integer [ASYNC|SYNC]", Summary: "Deletes the keys of a slot in all databases."},
	{Name: "flushslots", Traits: trait.ThisNode | trait.Audited, Flags: clusterChange,
		Summary: "Returns an error, because slots move only with their shard."},
	{Name: "forget", Traits: trait.AllNodes | trait.Audited, Flags: clusterChange, Syntax: "<node-id|host:port>",
		Summary: "Removes a node from the cluster."},
	{Name: "getkeysinslot", Flags: cache.Stale, Scope: cache.ScopeWalk, Walk: cache.WalkSlot, Tips: changing, Complexity: "O(N) where N is the number of keys in the shard.", Syntax: "slot:integer count",
		Traits: trait.ThisNode | trait.Inspects, Summary: "Returns keys that this node has in a slot."},
	{Name: "info", Traits: viewsNode, Flags: cache.Stale, Tips: changing, Summary: "Returns the state of the cluster as this node sees it."},
	{Name: "keyslot", Traits: trait.ThisNode | trait.Inspects, Flags: cache.Stale, Complexity: "O(N) where N is the number of bytes in the key.", Syntax: "key:string", Summary: "Returns the slot of a key."},
	{Name: "level", Traits: trait.AllNodes | trait.Audited, Flags: clusterChange, Since: "7.0.0", Syntax: "level:integer", Summary: "Allows the commands and formats of a newer release, which all nodes must have."},
	{Name: "links", Traits: viewsNode, Flags: cache.Stale, Tips: changing, Since: "7.0.0", Complexity: "O(N) where N is the number of nodes.", Summary: "Returns the connections to and from other nodes."},
	{Name: "meet", Traits: trait.AllNodes | trait.Audited, Flags: clusterChange, Syntax: "ip port:integer [cluster_bus_port:integer]", Summary: "Joins another node with this one in a cluster."},
	{Name: "members", Traits: viewsCluster, Flags: cache.Stale, Tips: changing, Since: "7.0.0", Complexity: "O(N) where N is the number of nodes.", Summary: "Does the same as NODES, and also on a replicated server."},
	{Name: "moves", Traits: viewsCluster, Flags: clusterAdmin, Tips: changing, Since: "7.0.0", Complexity: "O(N) where N is the number of shards.", Summary: "Returns the shards whose replicas are moving."},
	{Name: "myid", Traits: viewsNode, Flags: cache.Stale, Summary: "Returns the id of this node."},
	{Name: "myshardid", Traits: viewsNode, Flags: cache.Stale, Tips: changing, Since: "7.2.0", Summary: "Returns the id of this node's master, or its own if it is a master."},
	{Name: "nodes", Traits: viewsCluster, Flags: cache.Stale, Tips: changing, Complexity: "O(N) where N is the number of nodes.", Summary: "Returns all nodes with their roles and slots, as text."},
	{Name: "rebalance", Traits: trait.AllNodes | trait.Audited, Flags: clusterChange, Since: "7.0.0", Complexity: "O(N) where N is the number of shards.", Summary: "Evens out replicas and leaders between the nodes now."},
	{Name: "replicas", Traits: viewsCluster, Flags: clusterAdmin, Tips: changing, Since: "5.0.0", Syntax: "node-id", Summary: "Returns the replicas of a master."},
	{Name: "replicate", Traits: trait.AllNodes | trait.Audited, Flags: clusterChange, Syntax: "node-id", Summary: "Returns an error, because the cluster places the replicas itself."},
	{Name: "reset", Traits: trait.ThisNode | trait.Audited, Flags: cache.Admin | cache.Stale | cache.NoScript, Complexity: "O(N) where N is the number of keys.", Syntax: "[HARD|SOFT]", Summary: "Makes a node that was forgotten an empty cluster of its own."},
	{Name: "reshard", Traits: trait.AllNodes | trait.Audited, Flags: clusterChange, Since: "7.0.0", Complexity: "O(N) where N is the number of shards.", Summary: "Does the same as REBALANCE."},
	{Name: "saveconfig", Traits: trait.ThisNode, Flags: clusterChange,
		Summary: "Does nothing, because a node with a log on disk saves the topology itself."},
	{Name: "set-config-epoch", Traits: trait.ThisNode, Flags: clusterChange, Syntax: "config-epoch:integer", Summary: "Does nothing on an empty cluster of one node: redis-cli sends it to found a cluster."},
	{Name: "setslot", Traits: trait.ThisNode | trait.Audited, Arity: -4, Flags: clusterChange, Syntax: "slot:integer <IMPORTING node-id|MIGRATING node-id|NODE node-id|STABLE>", Summary: "Returns an error, except for STABLE, because slots move only with their shard."},
	{Name: "shards", Traits: viewsCluster, Flags: cache.Stale, Tips: changing, Since: "7.0.0", Complexity: "O(N) where N is the number of nodes.", Summary: "Returns the masters with their slots and replicas."},
	{Name: "slaves", Traits: viewsCluster, Flags: clusterAdmin, Tips: changing, Syntax: "node-id", ReplacedBy: "`CLUSTER REPLICAS`", DeprecatedSince: "5.0.0", Summary: "Returns the replicas of a master."},
	{Name: "slot-stats", Arity: -4, Flags: cache.Stale | cache.NoScript, Scope: cache.ScopeWalk, Walk: cache.WalkSlotStats, Since: "8.2.0", Tips: changing + " request_policy:all_shards",
		Complexity: "O(N) where N is the number of keys in the shards of the slots.", Syntax: "<SLOTSRANGE start-slot:integer end-slot:integer|ORDERBY metric [LIMIT limit:integer] [ASC|DESC]>",
		Traits: trait.ThisNode | trait.Inspects, Summary: "Returns the number of keys in slots of this node."},
	{Name: "slots", Flags: cache.Stale, Tips: changing, Complexity: "O(N) where N is the number of nodes.", ReplacedBy: "`CLUSTER SHARDS`", DeprecatedSince: "7.0.0",
		Traits: viewsCluster, Summary: "Returns the ranges of slots with their master and replicas."},
	{Name: "split", Flags: clusterChange, Since: "7.0.0", Syntax: "[shard:integer|SLOT slot:integer] [FORCE]",
		Traits:  trait.AllNodes | trait.Audited,
		Summary: "Divides a shard while it serves. Without a shard, it makes a replicated cluster sharded."},
	{Name: "help", Flags: cache.Loading | cache.Stale, Since: "5.0.0", Summary: "Returns a description of the subcommands."},
}),
	command{run: needsShards, Command: cache.Command{Name: "clusterscan", Flags: cache.ReadOnly | cache.NoScript, Categories: cache.CategoryKeyspace, Group: "cluster", Since: "9.1.0",
		FirstKey: 1, LastKey: 1, KeyStep: 1, KeyAccess: "not_key", Tips: changing + " request_policy:special response_policy:special", Complexity: "O(N) where N is the number of keys visited.",
		Traits: trait.AllShards, Syntax: "cursor:string [MATCH pattern] [COUNT count] [TYPE type] [SLOT slot:integer]", Summary: "Iterates over the keys of the whole cluster."}},
	command{run: inCluster(failover), Command: cache.Command{Name: "failover", Flags: cache.Admin | cache.NoScript | cache.Stale, Group: "server", Since: "6.2.0", Complexity: "O(1)",
		Traits: trait.AllNodes | trait.Audited, Summary: "Returns an error. To move the lead, use CLUSTER FAILOVER.", Syntax: "[TO host port:integer [FORCE]] [ABORT] [TIMEOUT milliseconds]"}},
	command{run: inCluster(replicaOf), Command: cache.Command{Name: "replicaof", Flags: clusterChange | cache.NoScript, Group: "server", Since: "5.0.0", Complexity: "O(1)",
		Traits: trait.ThisNode | trait.Audited, Summary: "Returns an error, except for NO ONE. To copy a Redis, use IMPORT; to join a cluster, the setting join.", Syntax: "<host port:integer|NO ONE>"}},
	command{run: inCluster(replicaOf), Command: cache.Command{Name: "slaveof", Flags: clusterChange | cache.NoScript, Group: "server", Since: "1.0.0", Complexity: "O(1)", Traits: trait.ThisNode | trait.Audited,
		ReplacedBy: "`REPLICAOF`", DeprecatedSince: "5.0.0", Summary: "Returns an error, except for NO ONE. To copy a Redis, use IMPORT; to join a cluster, the setting join.", Syntax: "<host port:integer|NO ONE>"}},
)

// clusterRows completes the rows of CLUSTER. The first one is the container.
func clusterRows(rows []cache.Command) (list []command) {
	for i, row := range rows {
		if i > 0 {
			row.Name = rows[0].Name + "|" + row.Name
		}
		run := clusterCommand
		if row.Walk != nil {
			run, row.Run = nil, cache.RunWalk
		}
		if row.Flags&cache.Write != 0 {
			run = needsShards
		}
		row.Scope = cmp.Or(row.Scope, cache.ScopeNode)
		row.Group = "cluster"
		row.Since = cmp.Or(row.Since, "3.0.0")
		row.Complexity = cmp.Or(row.Complexity, "O(1)")
		list = append(list, command{run: run, Command: row})
	}
	return list
}

// clusterCommand runs a subcommand of CLUSTER.
func clusterCommand(a *nodeActor, c *Client, call *cache.Call) {
	switch {
	case !a.node.Clustered():
		call.Reply.Error(errAlone)
	case cache.Is(call.Args[1], "help"):
		containerHelp(a, c, call)
	case cache.Is(call.Args[1], "keyslot"):
		call.Reply.Int(int64(a.node.layout.Slot(call.Args[2])))
	case cache.Is(call.Args[1], "split") && !c.ReadsAllKeys():
		a.node.ports.Cluster.Run(call, c.laterWithoutKeys)
	default:
		a.node.ports.Cluster.Run(call, c.later)
	}
}

// needsShards answers a command that the session runs itself in a sharded cluster.
func needsShards(_ *nodeActor, _ *Client, call *cache.Call) { call.Reply.Error(errAlone) }

// inCluster returns a function that passes a command to the cluster, or calls alone if the node is not a member of one.
func inCluster(alone func(*nodeActor, *Client, *cache.Call)) func(*nodeActor, *Client, *cache.Call) {
	return func(a *nodeActor, c *Client, call *cache.Call) {
		if !a.node.Clustered() {
			alone(a, c, call)
			return
		}
		a.node.ports.Cluster.Run(call, c.later)
	}
}

// failover: FAILOVER [TO host port [FORCE]] [ABORT] [TIMEOUT milliseconds]. A server without a cluster has no replicas.
func failover(_ *nodeActor, _ *Client, call *cache.Call) {
	text := "ERR FAILOVER requires connected replicas."
	for args := call.Args[1:]; len(args) > 0; args = args[1:] {
		switch {
		case cache.Is(args[0], "abort"):
			text = "ERR No failover in progress."
		case cache.Is(args[0], "to") && len(args) > 2:
			args = args[2:]
		case cache.Is(args[0], "timeout") && len(args) > 1:
			args = args[1:]
		case !cache.Is(args[0], "force"):
			call.Reply.Error(cache.ErrSyntax)
			return
		}
	}
	call.Reply.Error(text)
}

// replicaOf: REPLICAOF and SLAVEOF, host port or NO ONE
func replicaOf(_ *nodeActor, _ *Client, call *cache.Call) {
	if cache.Is(call.Args[1], "no") && cache.Is(call.Args[2], "one") {
		call.Reply.OK()
		return
	}
	port, ok := cache.ParseInt(call.Args[2])
	if !ok || port < 0 || port > 65535 {
		call.Reply.Error("ERR Invalid master port")
		return
	}
	call.Reply.Error("ERR this server is no replica of a Redis: to copy its keys and follow its writes, send IMPORT FROM host port. To join a cluster of Duva, start with --join")
}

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
