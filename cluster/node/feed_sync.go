package node

import (
	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/command/trait"
	"duva/cluster/internal/feed"
)

// redis-cli --rdb takes a backup with the commands of a replica: REPLCONF and SYNC. The server sends the dump and then closes the
// connection. A replica sends PSYNC instead: see feed.go.

// Sync is what a client has asked for with REPLCONF and SYNC.
type Sync struct {
	Asked     bool // SYNC has ended the session: the driver sends the dump, and then closes the connection
	Marked    bool // the client accepts a dump that ends with a mark, instead of one that begins with its length
	Functions bool // the client wants no keys
	Follows   bool // the command was PSYNC: see Client.ResumeFeed

	possible  bool // the driver can send a dump
	handshake handshake
	replica   *feed.Replica // nil: the client is none
}

// AllowSync notes that the client's driver can send a dump: see Sync. Call it before Open.
func (c *Client) AllowSync() { c.sync.possible = true }

// Sync returns the client's request for a dump. Only the driver may call it, while no round is under way.
func (c *Client) Sync() Sync { return c.sync }

const (
	syncFlags = cache.Admin | cache.NoScript | cache.NoMulti | cache.NoAsyncLoading

	errFollows = "ERR SYNC sends no later writes, so a replica needs PSYNC: see the reply to that command"
)

var syncCommands = []command{
	{run: syncDump, Command: cache.Command{Name: "sync", Flags: syncFlags, Group: "server", Since: "1.0.0", Complexity: "O(N) where N is the total number of keys in all databases",
		Traits:  trait.ThisNode | trait.Audited,
		Summary: "Sends a dump and closes the connection, for redis-cli --rdb."}},
	{run: psync, Command: cache.Command{Name: "psync", Flags: syncFlags, Group: "server", Since: "2.8.0", Complexity: "O(N) where N is the total number of keys, for a full sync",
		Traits: trait.ThisNode | trait.Audited, Summary: "Sends the keys and all later writes to a replica, such as Redis after REPLICAOF.", Syntax: "replicationid offset:integer [FAILOVER]"}},
	{run: replconf, Command: cache.Command{Name: "replconf", Flags: cache.Admin | cache.NoScript | cache.Loading | cache.Stale | cache.AllowBusy, Group: "server", Since: "3.0.0", Complexity: "O(1)",
		Traits: trait.ThisNode, Summary: "Describes a replica, or sets the form and content of the dump that SYNC sends.", Syntax: "[option value [option value ...]]"}},
}

// replconf: REPLCONF [option value ...]
func replconf(_ *nodeActor, c *Client, call *cache.Call) {
	if len(call.Args)%2 == 0 {
		call.Reply.Error(cache.ErrSyntax)
		return
	}
	for args := call.Args[1:]; len(args) > 0; args = args[2:] {
		c.sync.handshake.hear(args[0], args[1])
		switch option, value := args[0], args[1]; {
		case cache.Is(option, "capa") && cache.Is(value, "duva"):
			c.asReplica().Server = feed.Duva
		case cache.Is(option, "capa"):
			c.sync.Marked = c.sync.Marked || cache.Is(value, "eof")
		case cache.Is(option, "rdb-only") && string(value) == "1":
		case cache.Is(option, "rdb-filter-only") && cache.Is(value, "functions"):
			c.sync.Functions = true
		case cache.Is(option, "rdb-filter-only"):
			call.Reply.Error("ERR rdb-filter-only knows only the value functions")
			return
		case cache.Is(option, "version"): // Redis does not send it
			c.asReplica().Server = feed.Valkey
		case cache.Is(option, "listening-port"):
			port, _ := cache.ParseInt(value)
			c.asReplica().Port = int(port)
		default: // all other options concern the stream of writes, and none changes it
			c.asReplica()
		}
	}
	call.Reply.OK()
}

// syncDump: SYNC
func syncDump(_ *nodeActor, c *Client, call *cache.Call) {
	switch {
	case c.sync.replica != nil:
		call.Reply.Error(errFollows)
	case !c.sync.possible:
		call.Reply.Error("ERR SYNC needs a connection of its own: use redis-cli --rdb, or GET /api/backup")
	case !c.sync.Functions && !c.ReadsAllKeys():
		call.Reply.Error("NOPERM SYNC sends all keys, so the user needs the right to read all of them")
	default:
		c.sync.Asked = true
		c.sess.Hangup()
	}
}

// ReadsAllKeys reports whether the client's user has a pattern that allows it to read every key.
func (c *Client) ReadsAllKeys() bool {
	user := c.sess.User()
	return user == nil || user.ReadsAllKeys()
}

// BackupAll does the same as BackupShard for all shards of a node that stands alone, as they are at one instant. Do not call it from
// a turn of an actor.
func (n *Node) BackupAll(to func(part CutPart, next func())) bool {
	s := n.newBackup(Whole, to)
	if s == nil {
		return false
	}
	n.prepareSnapshot(s)
	new(actor.Hold).Start(func() {
		s.buf = n.wholeBackupHeader()
		s.slice.cut = n.all.Cut()
		n.certain(n.shardRefs[0], &s.slice, n.shardRefs[0].Tell(&s.slice))
	}, n.tokens...)
	return true
}
