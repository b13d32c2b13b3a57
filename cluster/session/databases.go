package session

import (
	"strconv"

	"duva/cache"
)

// A key has the same slot in each database, so a shard has a part of each database. All replicas must have the same number of databases.
// Until the members of a sharded cluster have agreed on it, which needs level 4, the cluster has only database 0.

// The errors begin like those of Redis.
const (
	untilAgreed = ": other databases than 0 need level 4, and the same setting databases on all nodes"

	errSelect = "ERR SELECT is not allowed in cluster mode" + untilAgreed
	errMove   = "ERR MOVE is not allowed in cluster mode" + untilAgreed
	errCopy   = "ERR Copying to another database is not allowed in cluster mode" + untilAgreed
)

// OneDatabase reports whether routes are those of a member of a cluster that has only database 0.
func (sh *Shared) OneDatabase(to *Routes) bool {
	return to != nil && to.Databases == 0 && to.Member && sh.mode == sharded
}

// oneDatabase reports whether the session must keep to database 0. A node that forwards a command has checked that, and may know of the
// agreement earlier than this one.
func (s *Session) oneDatabase(to *Routes) bool { return !s.relay && s.shared.OneDatabase(to) }

// singleDatabase returns the error for a command that would use a database other than 0, or "".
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

// copiesElsewhere reports whether the options of COPY name another database. It reports false if they are wrong: the
// command itself returns the error then.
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

// AllDatabases stands for the number of the database that FLUSHALL empties.
const AllDatabases = -1

// flushedDatabase returns the database that a FLUSHALL or FLUSHDB empties in a cluster while db is selected. If there is only one, FLUSHDB
// empties all, because earlier releases know no other form of cache.ClearShard.
func flushedDatabase(to *Routes, cmd *cache.Command, db int) int {
	if cmd.Has(cache.AllDatabases) || to.Databases == 0 && db == 0 && !to.HasSplit() {
		return AllDatabases
	}
	return db
}

// clearShard returns the arguments of the command that empties a database of a shard, or AllDatabases.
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

// number returns a number as an argument.
func number(n int) []byte { return strconv.AppendInt(nil, int64(n), 10) }
