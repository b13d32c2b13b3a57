package session

import (
	"strconv"

	"duva/cache"
	"duva/cluster/session/trait"
	"duva/resp"
)

// A node in a replicated cluster has routes with a single shard, but must look like a standalone server. Its clients
// can use all databases, combine keys from any slots, and never get MOVED. Nearly all commands run on the node's own
// replica. The session forwards these to the leader:
//
//   - WATCH and its transaction, because only the leader knows which log entry comes next;
//   - the parts of SCAN and KEYS, so that a cursor is valid on every node;
//   - the ORIGIN commands about keys and writes, because only the leader talks to origins;
//   - if keys have origins, all writes and blocking commands, and reads that must load a key from its origin;
//   - all commands on keys if the node has no replica.

// mode is the kind of cluster that a node belongs to.
type mode uint8

const (
	sharded    mode = iota // also used for a standalone node
	replicated             // writes go to the leader
	submitting             // replicated, and every node accepts writes
)

// SetReplicated makes the node part of a replicated cluster. submits says whether it accepts writes while it is a
// follower. Call it before the first session starts.
func (sh *Shared) SetReplicated(submits bool) {
	if sh.mode = replicated; submits {
		sh.mode = submitting
	}
}

// sharded reports whether the routes describe a sharded cluster, in which clients must respect slots.
func (s *Session) sharded(to *Routes) bool {
	return to != nil && (s.shared.mode == sharded || to.HasSplit())
}

// whole reports whether the node is part of a replicated cluster that has not become sharded.
func (s *Session) whole() bool { return s.shared.mode != sharded && !s.grown }

// LooksStandalone reports whether clients see the cluster as a single server with Sentinels. That is the case if it is
// replicated, or if it used to be and this node forwards commands.
func (sh *Shared) LooksStandalone() bool {
	return sh.mode != sharded && (sh.forwards.Load() || !sh.Routes().HasSplit())
}

// redirectWhole implements redirect for a replicated cluster.
func (s *Session) redirectWhole(to *Routes, cmd *cache.Command, args [][]byte) (text string, waits bool) {
	s.noteUnsharded(cmd, args)
	switch {
	case cmd.Has(trait.Barrier) && (syncsKey(cmd, args) || s.relay):
		return s.routeWhole(to, true)
	// A follower divides a keyless ORIGIN SYNC instead of forwarding it, in case the shard splits before the leader
	// gets it.
	case cmd.Has(trait.Barrier):
		return "", false
	case cmd.Has(trait.OnOrigins) && s.multi != nil && to.Member && !to.Shards[0].Led:
		return "ERR only the leader can run this ORIGIN command: send it outside of a transaction", false
	case cmd == s.shared.watch, isPart(cmd), cmd.Has(trait.OnOrigins) && !s.forward:
		return s.routeWhole(to, true)
	case cmd.Scope == cache.ScopeSession, cmd.Scope == cache.ScopeNode, cmd.Scope == cache.ScopeWalk:
		return "", false
	}
	writes := mayWrite(cmd, s.flagsOf(cmd, args)) || cmd.Blocks(args)
	return s.routeWhole(to, writes && s.shared.mode != submitting)
}

// syncsKey reports whether a command is an ORIGIN SYNC with a key, which involves only that key's leader.
func syncsKey(cmd *cache.Command, args [][]byte) bool {
	return cmd.Has(trait.Barrier) && len(args) > cmd.FirstKey
}

// SeesOneServer reports whether the client treats a replicated cluster as a single server. Other nodes and the console
// address individual nodes instead.
func (s *Session) SeesOneServer() bool { return s.shared.LooksStandalone() && !s.relay && !s.forward }

// routeWhole implements route for a replicated cluster. If atLeader is set, only the leader may run the command.
func (s *Session) routeWhole(to *Routes, atLeader bool) (text string, waits bool) {
	switch {
	case !to.Member:
		return errNoMember, false
	case to.Shards[0].Held && !atLeader && !s.pause.misses:
		return "", false
	}
	return s.route(to, 0, true)
}

// inDatabase prefixes a forwarded command with its database, as INDB number command. SELECT would not work, because
// many clients share the connection.
const inDatabase = "indb"

// AppendForwarded appends a command for another node to run in database db.
func (s *Session) AppendForwarded(to []byte, db int, args [][]byte) []byte {
	if db == 0 {
		return resp.AppendCommand(to, args...)
	}
	return resp.AppendCommand(to,
		append([][]byte{[]byte(inDatabase), strconv.AppendInt(nil, int64(db), 10)}, args...)...)
}

// unwrap strips the inDatabase prefix from a command that another node sent, and selects that database. The database
// stays selected until the next command arrives, because the session may have to retry this one.
func (s *Session) unwrap(args [][]byte) [][]byte {
	if s.borrowed {
		s.db, s.borrowed = 0, false
	}
	if len(args) < 3 || !cache.Is(args[0], inDatabase) {
		return args
	}
	db, ok := cache.ParseInt(args[1])
	if !ok || db < 0 || db >= int64(s.shared.Layout.Databases) {
		return args
	}
	s.db, s.borrowed = int(db), true
	return args[2:]
}

// PublishesHere reports whether a message that the session publishes outside a transaction goes only to this node's
// subscribers, because it is one part of a divided command.
func (s *Session) PublishesHere() bool { return s.whole() && (s.relay || s.division != nil) }
