package session

import (
	"strconv"

	"duva/cache"
)

// A key has the same slot in every database, so each shard holds part of every database. All replicas must therefore
// have the same number of databases. Until the members of a sharded cluster agree on that number, only database 0
// is available.

// These errors start with the same words as in Redis.
const (
	untilAgreed = ": other databases than 0 need level 4, and the same setting databases on all nodes"

	errSelect = "ERR SELECT is not allowed in cluster mode" + untilAgreed
	errMove   = "ERR MOVE is not allowed in cluster mode" + untilAgreed
	errCopy   = "ERR Copying to another database is not allowed in cluster mode" + untilAgreed
)

// OneDatabase reports whether the routes belong to a member of a cluster in which only database 0 is available.
func (sh *Shared) OneDatabase(to *Routes) bool {
	return to != nil && to.Databases == 0 && to.Member && sh.mode == sharded
}

// oneDatabase reports whether the session is restricted to database 0. Forwarded commands are exempt: the forwarding
// node has already checked them, and may have learned of the agreement before this node.
func (s *Session) oneDatabase(to *Routes) bool { return !s.relay && s.shared.OneDatabase(to) }

// singleDatabase returns the error for any MOVE, or for a COPY to a database other than 0. Otherwise it returns "".
func (s *Session) singleDatabase(cmd *cache.Command, args [][]byte) string {
	switch cmd {
	case s.shared.move:
		return errMove
	case s.shared.copy:
		if s.copiesElsewhere(args[3:]) {
			return errCopy
		}
	}
	return ""
}

// copiesElsewhere reports whether the options of COPY specify a database other than 0. It returns false for invalid
// options, so that the command itself reports the error.
func (s *Session) copiesElsewhere(options [][]byte) bool {
	db := int64(0)
	for ; len(options) > 0; options = options[1:] {
		switch {
		case cache.Is(options[0], "replace"):
		case cache.Is(options[0], "db") && len(options) > 1:
			options = options[1:]
			var ok bool
			if db, ok = cache.ParseInt(options[0]); !ok || db < 0 || db >= int64(s.shared.Layout.Databases) {
				return false
			}
		default:
			return false
		}
	}
	return db != 0
}

// AllDatabases is used in place of a database number to mean every database, as in FLUSHALL.
const AllDatabases = -1

// flushedDatabase returns the database that FLUSHALL or FLUSHDB empties in a cluster while db is selected. If the
// cluster has only database 0 and has never split a shard, FLUSHDB is treated as FLUSHALL, because earlier releases
// support no other form of cache.ClearShard.
func flushedDatabase(to *Routes, cmd *cache.Command, db int) int {
	if cmd.Has(cache.AllDatabases) || to.Databases == 0 && db == 0 && !to.HasSplit() {
		return AllDatabases
	}
	return db
}

// clearShard returns the command that empties database db in one shard. db may be AllDatabases.
func clearShard(shard, db int) [][]byte {
	args := [][]byte{[]byte(cache.ClearShard.Name), number(shard)}
	if db != AllDatabases {
		args = append(args, []byte("db"), number(db))
	}
	return args
}

// ClearedDatabase returns the database that a call of cache.ClearShard in a transaction empties, or AllDatabases.
func ClearedDatabase(c *cache.Call) int {
	if len(c.Args) == 2 {
		return AllDatabases
	}
	return c.DB
}

// number formats n as a command argument.
func number(n int) []byte { return strconv.AppendInt(nil, int64(n), 10) }
