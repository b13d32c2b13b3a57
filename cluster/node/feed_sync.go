package node

import (
	"bytes"
	"errors"
	"net"

	"duva/cache"
	"duva/cluster/node/feed"
	"duva/cluster/session"
	"duva/cluster/session/trait"
	"duva/persist/rdb"
)

// redis-cli --rdb takes a backup by sending the replica commands REPLCONF and SYNC. The server sends an RDB file and
// closes the connection. A real replica sends PSYNC instead, and also receives all later writes (see replicaFeed).

// Sync is what a client has requested with REPLCONF and SYNC or PSYNC. The client's driver, the code that serves its
// connection, carries out the request.
type Sync struct {
	Asked     bool // SYNC or PSYNC was accepted, so the session has ended and the driver takes over
	Marked    bool // the client accepts an EOF marker instead of a length prefix
	Functions bool // the client wants only functions, no keys
	Follows   bool // the command was PSYNC; see Client.ResumeFeed

	possible  bool // the driver is able to send an RDB file
	handshake handshake
	replica   *feed.Replica // nil unless the client is a replica
}

// AllowSync declares that the client's driver can send an RDB file (see Sync). It must be called before Open.
func (c *Client) AllowSync() { c.sync.possible = true }

// Sync returns the client's sync request. Only the driver may call it, and only between rounds.
func (c *Client) Sync() Sync { return c.sync }

const (
	syncFlags = cache.Admin | cache.NoScript | cache.NoMulti | cache.NoAsyncLoading

	errFollows = "ERR SYNC sends no later writes, so a replica needs PSYNC: see the reply to that command"
)

var syncCommands = []command{
	{run: syncDump, Name: "sync", Flags: syncFlags, Group: "server", Since: "1.0.0",
		Complexity: "O(N) where N is the total number of keys in all databases",
		Traits:     trait.ThisNode | trait.Audited,
		Summary:    "Sends a dump and closes the connection, for redis-cli --rdb."},
	{run: psync, Name: "psync", Flags: syncFlags, Group: "server", Since: "2.8.0",
		Complexity: "O(N) where N is the total number of keys, for a full sync",
		Traits:     trait.ThisNode | trait.Audited,
		Summary:    "Sends the keys and all later writes to a replica, such as Redis after REPLICAOF.",
		Syntax:     "replicationid offset:integer [FAILOVER]"},
	{run: replconf, Name: "replconf",
		Flags: cache.Admin | cache.NoScript | cache.Loading | cache.Stale | cache.AllowBusy,
		Group: "server", Since: "3.0.0", Complexity: "O(1)",
		Traits:  trait.ThisNode,
		Summary: "Describes a replica, or sets the form and content of the dump that SYNC sends.",
		Syntax:  "[option value [option value ...]]"},
}

// replconf implements REPLCONF [option value ...].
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
		case cache.Is(option, "version"): // only Valkey sends this
			c.asReplica().Server = feed.Valkey
		case cache.Is(option, "listening-port"):
			port, _ := cache.ParseInt(value)
			c.asReplica().Port = int(port)
		default: // the other options are about the replication stream, but none of them affects ours
			c.asReplica()
		}
	}
	call.Reply.OK()
}

// syncDump implements SYNC.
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

// psync implements PSYNC replicationid offset.
func psync(a *nodeActor, c *Client, call *cache.Call) {
	replica := c.asReplica()
	next, isNumber := cache.ParseInt(call.Args[2])
	switch unfit := a.node.feed.unavailable(); {
	case a.node.sharded():
		call.Reply.Error(errFeedSharded)
	case len(call.Args) > 3:
		call.Reply.Error("ERR PSYNC FAILOVER can't be sent to a master.")
	case !isNumber:
		call.Reply.Error(cache.ErrNotInteger)
	case !c.sync.possible:
		call.Reply.Error("ERR PSYNC needs a connection of its own: send REPLICAOF to Redis")
	case !c.ReadsAllKeys():
		call.Reply.Error("NOPERM PSYNC sends all keys, so the user needs the right to read all of them")
	case unfit != nil:
		call.Reply.Error("NOMASTERLINK " + unfit.Error()) // after an ERR reply, Redis would fall back to SYNC
	default:
		replica.History, replica.Next = session.Shown(call.Args[1]), next
		replica.Age = c.sync.handshake.age(replica.Server)
		c.sync.Asked, c.sync.Follows = true, true
		c.public.follows.Store(true)
		c.sess.Hangup()
	}
}

// asReplica marks the client as a replica, and returns what it has reported about itself so far.
func (c *Client) asReplica() *feed.Replica {
	if c.sync.replica == nil {
		host, _, _ := net.SplitHostPort(c.addr)
		c.sync.replica = &feed.Replica{Host: host}
	}
	return c.sync.replica
}

// handshake holds what a replica's REPLCONF commands reveal about its version. An old server cannot load newer data,
// such as hash field TTLs. Redis does not report its version, so we infer it from the capabilities.
type handshake struct {
	psync2     bool  // sent by Redis 4.0 and later and by Valkey, but not by most tools
	rdbChannel bool  // sent by Redis 8.0 and later, unless repl-rdb-channel is off
	major      int64 // major version; only sent by Valkey 8.0 and later
}

// valkeyWithFieldTTLs is the first major version of Valkey that has HPEXPIREAT.
const valkeyWithFieldTTLs = 9

var errFeedFieldTTLs = errors.New("a field of a hash has a TTL, which needs Valkey 9: upgrade the replica")

// hear records a REPLCONF option.
func (h *handshake) hear(option, value []byte) {
	switch {
	case cache.Is(option, "capa"):
		h.psync2 = h.psync2 || cache.Is(value, "psync2")
		h.rdbChannel = h.rdbChannel || cache.Is(value, "rdb-channel-repl")
	case cache.Is(option, "version"):
		major, _, _ := bytes.Cut(value, []byte("."))
		h.major, _ = cache.ParseInt(major)
	}
}

// age returns the oldest generation of server that could have sent this handshake. A client that has not sent psync2 is
// assumed to be a tool, and counts as current.
func (h handshake) age(server feed.Server) feed.Age {
	switch {
	case server == feed.Duva, !h.psync2, h.major >= valkeyWithFieldTTLs:
		return feed.Current
	case server == feed.Redis && h.rdbChannel:
		return feed.BeforeExtendedStreams
	}
	return feed.BeforeFieldTTLs
}

// fitDump returns the RDB version to send to a replica, given that the data needs at least minVersion. It may also mark
// the replica as newer than its handshake suggested, because only a server that can load the file will go on to read
// the stream.
func fitDump(replica *feed.Replica, minVersion int) (version int, err error) {
	switch valkey := replica.Server == feed.Valkey; {
	case minVersion == rdb.Version:
	case valkey && minVersion > rdb.VersionExpiring:
		return 0, errFeedExtended
	case valkey && replica.Age == feed.BeforeFieldTTLs:
		return 0, errFeedFieldTTLs
	case valkey:
		return rdb.VersionValkey, nil
	case minVersion == rdb.VersionExpiring:
		replica.Age = min(replica.Age, feed.BeforeExtendedStreams)
	default:
		replica.Age = feed.Current
	}
	return minVersion, nil
}
