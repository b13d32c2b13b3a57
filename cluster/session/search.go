package session

import (
	"slices"

	"duva/cache"
	"duva/cluster/internal/level"
	"duva/resp"
)

// In a transaction a search is a read of all keys, like KEYS, so that it sees the commands before it and no others.

// searchGroup is the group of the FT. commands.
const searchGroup = "search"

// refusesSearch returns the error if a command is a search that cannot be part of a transaction, and otherwise "".
func (s *Session) refusesSearch(to *Routes, cmd *cache.Command) string {
	switch {
	case cmd.Group != searchGroup:
	case s.sharded(to):
		return errNoMulti + ": a search needs all shards of the cluster; use a pipeline without MULTI"
	case s.shared.Search == nil, to != nil && to.Level < level.Ranking:
		return errNoMulti
	}
	return ""
}

// queuedSearch returns the row and the arguments with which a search runs in the batch of a transaction.
func (s *Session) queuedSearch(cmd *cache.Command, args [][]byte) (*cache.Command, [][]byte) {
	permissions := s.searchPermissions(cmd, args)
	if s.trusted() {
		permissions, args = cutPermissions(args)
	}
	row, search := *cmd, s.shared.Search
	row.Scope, row.Run = cache.ScopeAll, func(space *cache.Space, c *cache.Call) { search(space, c, permissions) }
	return &row, args
}

// searchPermissions returns the rules that limit the keys of a search, or "" if there are none.
func (s *Session) searchPermissions(cmd *cache.Command, args [][]byte) string {
	if s.user == nil || s.user.KeyFilter(cmd, args) == nil {
		return ""
	}
	return s.user.Permissions()
}

// withPermissions prepares a queued search for another node, which does not know the user. It puts the rules before
// the name of the index, as a command with these two words.
func (s *Session) withPermissions(cmd *cache.Command, args [][]byte) [][]byte {
	sealed := slices.Clone(args)
	sealed[1] = resp.AppendCommand(nil, []byte(s.searchPermissions(cmd, args)), args[1])
	return sealed
}

// cutPermissions reverses withPermissions.
func cutPermissions(args [][]byte) (string, [][]byte) {
	words, _, ok := resp.CutCommand(nil, args[1])
	if !ok || len(words) != 2 {
		return "", args
	}
	return string(words[0]), slices.Concat(args[:1], words[1:], args[2:])
}

// Searches reports whether the transaction of an Exec round has a search.
func (r *Round) Searches() bool { return r.exec.searches }

// Two kinds of commands change both the keys and the definitions of search indexes. The session divides them, so that their keys are
// deleted like those of any other command: in the log, on the leader of each shard, with events and invalidations.
//
//	FT.DROPINDEX name DD  -> FT._PART KEYS name, UNLINK ..., again until no key is left; FT.DROPINDEX name
//	FLUSHALL, FLUSHDB     -> FT._PART FLUSH, which drops all indexes as Redis does; then the command or its parts

const unlinkedKeys = 1000 // in one UNLINK, so that other clients do not wait long

const errRefilled = "ERR clients add keys to the index faster than they are deleted: stop these clients, and send the command again"

// deletesIndexed reports whether a command is FT.DROPINDEX with the option DD.
func (sh *Shared) deletesIndexed(cmd *cache.Command, args [][]byte) bool {
	return cmd == sh.dropIndex && len(args) == 3 && cache.Is(args[2], "dd")
}

// dropsIndexes reports whether a command empties database 0 of a server that may have indexes.
func (sh *Shared) dropsIndexes(cmd *cache.Command, db int) bool {
	return cmd.Empties(0, db) && sh.Indexed != nil && sh.Indexed()
}

// dividesForIndexes reports whether the session divides a command that this node could otherwise run in one piece.
func (s *Session) dividesForIndexes(cmd *cache.Command, args [][]byte) bool {
	return s.division == nil && s.multi == nil && (s.shared.dropsIndexes(cmd, s.db) || s.shared.deletesIndexed(cmd, args))
}

// TakeIndexFlush reports, once, whether the transaction of an Exec round has emptied database 0 of a server that may have indexes. Drop
// them before StepExec, and call Flushed(false) if that fails.
func (r *Round) TakeIndexFlush() bool {
	drops := r.exec.dropsIndexes
	r.exec.dropsIndexes = false
	return drops && r.exec.fault == "" && r.calls[len(r.calls)-1].Verdict <= cache.Accepted
}

func argsOf(words ...string) (args [][]byte) {
	for _, word := range words {
		args = append(args, []byte(word))
	}
	return args
}

// flushing drops all indexes, and then runs a flush. In this order no shard spends time on indexes, and the dump that a flush writes has
// none.
type flushing struct {
	joiner   // of the flush
	division *division
	dropped  bool
}

func (f *flushing) next() ([][]byte, string) {
	if !f.dropped {
		return argsOf("ft._part", "flush"), ""
	}
	return f.joiner.next()
}

func (f *flushing) add(reply resp.Value) {
	if f.dropped {
		f.joiner.add(reply)
	} else {
		f.division.changed = reply.Int > 0
	}
	f.dropped = true
}

// undivided has a command as its only part.
type undivided struct {
	args   [][]byte // nil: it has run
	result resp.Value
}

func (u *undivided) next() ([][]byte, string) { return u.args, "" }
func (u *undivided) add(reply resp.Value)     { u.args, u.result = nil, reply }
func (u *undivided) join(to *resp.Reply)      { to.Value(u.result) }

// emptying deletes the keys of an index, and then drops it. If it fails in between, the client can send the command again.
type emptying struct {
	layout   *cache.Layout
	division *division
	name     []byte

	parts   [][][]byte // that have yet to run; if there is none, the next part asks for keys
	asked   bool       // the present part does so
	dropped bool       // parts ends with FT.DROPINDEX
	left    int64      // keys that it may still delete: twice as many as the index had at first; 0: it has not asked yet
}

func (e *emptying) next() ([][]byte, string) {
	switch e.asked = len(e.parts) == 0; {
	case !e.asked:
		if part := e.parts[0]; string(part[0]) == "unlink" { // its shard may have split
			e.parts = slices.Replace(e.parts, 0, 1, e.unlinks(part[1:])...)
		}
		return e.parts[0], ""
	case e.dropped:
		return nil, ""
	}
	return append(argsOf("ft._part", "keys"), e.name), ""
}

// add takes the reply to a part. That to FT._PART KEYS has the number of all keys, and some of them.
func (e *emptying) add(reply resp.Value) {
	e.division.bytes = 0 // no reply is kept
	if !e.asked {
		e.parts = e.parts[1:]
		return
	}
	total, keys := reply.List[0].Int, reply.List[1:]
	if e.left == 0 {
		e.left = 2*total + 1
	}
	if e.left -= int64(len(keys)); e.left <= 0 {
		e.division.fault = errRefilled
		return
	}
	var names [][]byte
	for _, key := range keys {
		names = append(names, key.Text)
	}
	e.parts = e.unlinks(names)
	if e.dropped = total == int64(len(keys)); e.dropped {
		e.parts = append(e.parts, append(argsOf("ft.dropindex"), e.name))
	}
}

// unlinks returns the parts that delete some keys.
func (e *emptying) unlinks(keys [][]byte) (parts [][][]byte) {
	for _, all := range partition(e.layout, keys, func(key []byte) []byte { return key }) {
		for some := range slices.Chunk(all, unlinkedKeys) {
			parts = append(parts, append(argsOf("unlink"), some...))
		}
	}
	return parts
}

func (e *emptying) join(to *resp.Reply) { to.OK() }
