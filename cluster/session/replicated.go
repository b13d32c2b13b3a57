package session

import (
	"strconv"

	"duva/cache"
	"duva/cluster/internal/command/trait"
	"duva/resp"
)

// A node of a replicated server has routes with a single shard, but its clients must not notice: they use all databases, and keys of any
// slots together, and never get MOVED. Nearly all commands run on the node's own copy. The session forwards these to the leader:
//
//   - WATCH and its transaction, because only the leader knows which entry comes next;
//   - the parts of SCAN and KEYS, so that a cursor is valid at each node;
//   - the ORIGIN commands about keys and writes, because only the leader talks to origins;
//   - all commands for keys if the node has no copy, and all writes if keys have origins.

// mode says how a node is part of a cluster.
type mode uint8

const (
	sharded    mode = iota // or the node stands alone
	replicated             // writes go to the leader
	submitting             // replicated, and each node accepts writes
)

// SetReplicated makes the node part of a replicated server. submits reports whether it accepts writes as a follower. Call it before the
// first session begins.
func (sh *Shared) SetReplicated(submits bool) {
	if sh.mode = replicated; submits {
		sh.mode = submitting
	}
}

// sharded reports whether routes are those of a cluster whose clients have to keep to slots.
func (s *Session) sharded(to *Routes) bool {
	return to != nil && (s.shared.mode == sharded || to.HasSplit())
}

// whole reports whether the node is part of a replicated server.
func (s *Session) whole() bool { return s.shared.mode != sharded && !s.grown }

// LooksStandalone reports whether clients see the cluster as one server with Sentinels: it is replicated, or it was,
// and this node forwards commands.
func (sh *Shared) LooksStandalone() bool {
	return sh.mode != sharded && (sh.forwards.Load() || !sh.Routes().HasSplit())
}

// redirectWhole is redirect for a replicated server.
func (s *Session) redirectWhole(to *Routes, cmd *cache.Command, args [][]byte) (text string, waits bool) {
	s.noteUnsharded(cmd, args)
	switch {
	case cmd.Has(trait.Barrier) && (syncsKey(cmd, args) || s.relay):
		return s.routeWhole(to, true)
	case cmd.Has(trait.Barrier): // a follower divides it, because the shard may split before the leader has the command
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

// syncsKey reports whether a command is an ORIGIN SYNC that needs only the leader of its key.
func syncsKey(cmd *cache.Command, args [][]byte) bool {
	return cmd.Has(trait.Barrier) && len(args) > cmd.FirstKey
}

// SeesOneServer reports whether the client takes a replicated cluster for one server. Other nodes and the console
// address single nodes.
func (s *Session) SeesOneServer() bool { return s.shared.LooksStandalone() && !s.relay && !s.forward }

// routeWhole is route for a replicated server. With atLeader, no follower may run the commands.
func (s *Session) routeWhole(to *Routes, atLeader bool) (text string, waits bool) {
	switch {
	case !to.Member:
		return errNoMember, false
	case to.Shards[0].Held && !atLeader && !s.pause.misses:
		return "", false
	}
	return s.route(to, 0, true)
}

// inDatabase is the first word of a command that a node forwards: INDB number command. Many clients share the
// connection, so SELECT would not do.
const inDatabase = "indb"

// AppendForwarded appends a command that another node is to run in a database.
func (s *Session) AppendForwarded(to []byte, db int, args [][]byte) []byte {
	if db == 0 {
		return resp.AppendCommand(to, args...)
	}
	return resp.AppendCommand(to, append([][]byte{[]byte(inDatabase), strconv.AppendInt(nil, int64(db), 10)}, args...)...)
}

// unwrap returns the command that another node has sent, without inDatabase. Its database stays selected until the next command arrives,
// because the session may have to repeat it.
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

// PublishesHere reports whether a message of the session is for the subscribers of this node only, because it is a part of a divided
// command.
func (s *Session) PublishesHere() bool { return s.whole() && (s.relay || s.division != nil) }
