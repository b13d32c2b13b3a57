package session

import (
	"bytes"
	"slices"

	"duva/cache"
)

// The session admits a command by the routes of that moment, and they can change before it has run. For example, a
// replicated cluster becomes sharded when its only shard splits: an MGET must now be divided, and a script is limited
// to one shard. So the session removes the commands that have not run from their round, and admits them again in their
// order. It does the same with the rest of pipelined transactions, and with the reads of a parallelRead.

// readmission has the rest of one round.
type readmission struct {
	calls    []readmittedCall
	parallel int // so many of those that have yet to run may be the next parallelRead

	// Later commands of the round may have changed the session already. It returns to this state after the last call.
	db      int
	proto   int8
	mute    mute
	multi   *transaction
	held    [][]byte
	closing bool
	caching bool // see Session.CachingSaid
}

// readmittedCall is a command that has yet to run, or the reply to one that has run.
type readmittedCall struct {
	args    [][]byte       // nil: it has run, and has been counted
	multi   *transaction   // of EXEC
	cmd     *cache.Command // of a read that has run in a parallelRead
	reply   []byte
	db      int
	silent  bool
	caching bool // CLIENT CACHING applies to it
}

// adopt returns the routes in force, and makes the session follow their mode.
func (s *Session) adopt() *Routes {
	to := s.shared.routes.Load()
	s.grown = s.shared.mode != sharded && to.HasSplit()
	return to
}

// outgrew reports whether a shard was the only one of a replicated cluster that has become sharded.
func (s *Session) outgrew(shard int) bool { return s.grown && shard == 0 }

// readmit removes the commands whose replies have not been emitted from a Spread round. They must have had no effect,
// unless the session or an origin has run them.
func (s *Session) readmit(r *Round) {
	b := &r.batches[r.calls[r.emitted].by]
	t := &readmission{db: s.db, proto: s.proto, mute: s.mute, multi: s.multi,
		held: cloneArgs(s.held), closing: s.closing, caching: s.CachingSaid()}
	if s.multi != nil {
		s.multi.keep()
	}
	for i := r.emitted; i < len(r.calls); i++ {
		c := &r.calls[i]
		taken := readmittedCall{db: c.DB, silent: c.silent, caching: c.caching}
		switch {
		case c.by == own:
			taken.reply = r.mine.AppendRange(nil, c.From, c.To)
		case c.Answered():
			c.Complete()
			taken.reply = b.Reply.AppendRange(nil, c.From, c.To)
		case c.Cmd == execHeader:
			calls := r.batchAt(i)
			taken.args, taken.multi = cloneArgs(c.Args), s.reopen(calls[1:len(calls)-1], c.DB)
			taken.multi.keep()
			i += len(calls) - 1
		default:
			taken.args = cloneArgs(c.Args)
		}
		t.calls = append(t.calls, taken)
	}
	if s.audit != nil { // they get new records, but the first call keeps its place
		s.audit.open = slices.DeleteFunc(s.audit.open, func(c openCall) bool { return c.at >= max(1, r.emitted) })
	}
	if s.readmitted != nil {
		t = t.before(s.readmitted)
	}
	for n := range r.used() {
		r.batches[n].Abandon()
	}
	clear(r.calls[r.emitted:])
	r.calls, r.silence = r.calls[:r.emitted], true
	s.readmitted, s.proto, s.multi, s.held, s.closing = t, b.Reply.Proto, nil, nil, false
}

// before returns the commands of a round that has been readmitted for the second time, followed by the rest.
func (t *readmission) before(rest *readmission) *readmission {
	if t.held != nil {
		held := readmittedCall{args: t.held, multi: t.multi, db: t.db, silent: t.mute.skip, caching: t.caching}
		t.calls = append(t.calls, held)
	}
	rest.calls = append(t.calls, rest.calls...)
	return rest
}

// ran reports whether the call has its reply.
func (c *readmittedCall) ran() bool { return c.args == nil || c.cmd != nil }

// joins reports whether the next call may join a round for which a database is selected.
func (t *readmission) joins(r *Round, db int) bool {
	return len(t.calls) > 0 && (r.kind == Spread && t.calls[0].db == db || r.kind == Replied && t.calls[0].ran())
}

// nextReadmitted makes the next readmitted command the held one, or adds its reply to the round.
func (s *Session) nextReadmitted(r *Round) {
	t := s.readmitted
	if len(t.calls) == 0 {
		s.db, s.proto, s.mute, s.multi, s.held, s.closing = t.db, t.proto, t.mute, t.multi, t.held, t.closing
		s.restoreCaching(t.caching)
		s.readmitted = nil
		s.revision++
		return
	}
	next := t.calls[0]
	t.calls, s.mute = t.calls[1:], mute{skip: next.silent}
	if !next.ran() {
		s.held, s.multi, s.db = next.args, next.multi, next.db
		s.restoreCaching(next.caching)
		return
	}
	c := s.addOwn(r)
	c.Cmd, c.Args, c.DB = next.cmd, next.args, next.db
	r.mine.Raw(next.reply)
	c.To = r.mine.End(c.From)
}

// readmitExec ends an Exec round without a reply, and opens its transaction again. EXEC is the next command.
func (s *Session) readmitExec(r *Round) {
	if s.trusted() {
		r.FailExec(movedNowhere)
		return
	}
	last := &r.calls[len(r.calls)-1]
	s.multi = s.reopen(r.calls[r.exec.header+1:len(r.calls)-1], s.db)
	s.Repeat(last.Args, last.silent)
	r.LoseExec()
}

// reopen returns a transaction in which some calls are queued.
func (s *Session) reopen(calls []call, db int) *transaction {
	t := &transaction{slot: noSlot, db: db}
	for i := range calls {
		c := &calls[i]
		cmd := s.shared.Table.Find(c.Args)
		t.locate(s.shared.Layout, cmd, c.Args, true)
		t.add(queued{cmd, c.Args, c.DB}, s.flagsOf(cmd, c.Args))
	}
	return t
}

func cloneArgs(args [][]byte) (copies [][]byte) {
	for _, arg := range args {
		copies = append(copies, bytes.Clone(arg))
	}
	return copies
}

// spansSlots reports whether the keys of a command are in several slots.
func spansSlots(layout *cache.Layout, cmd *cache.Command, args [][]byte) bool {
	keys, _ := cmd.CountKeys(args)
	if keys < 2 {
		return false
	}
	slot := layout.Slot(args[cmd.KeyAt(args, 0)])
	for i := 1; i < keys; i++ {
		if layout.Slot(args[cmd.KeyAt(args, i)]) != slot {
			return true
		}
	}
	return false
}
