package session

import (
	"bytes"
	"slices"

	"duva/cache"
)

// The session admits a command, that is, adds it to a round of commands that run together, based on the current routes.
// Those can change before the command runs. For example, a replicated cluster becomes sharded when its only shard
// splits. An MGET must then be divided, and a script is limited to one shard. So the session removes the commands that
// have not run from their round, and admits them again in order. It does the same for the remainder of a round of
// pipelined transactions, and for the reads of a parallelRead.

// readmission holds the remainder of a round while it is admitted again.
type readmission struct {
	calls    []readmittedCall
	parallel int // maximum number of reads in the next parallelRead, or 0 for none

	// Later commands in the round may already have changed the session's state. These fields save that state, which is
	// restored after the last call.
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
	args    [][]byte       // nil if the command has already run and been counted
	multi   *transaction   // the queued transaction, for EXEC
	cmd     *cache.Command // set for a read that already ran in a parallelRead
	reply   []byte
	db      int
	silent  bool
	caching bool // CLIENT CACHING applies to this command
}

// adopt returns the current routes, and records whether they have turned a replicated cluster into a sharded one.
func (s *Session) adopt() *Routes {
	to := s.shared.routes.Load()
	s.grown = s.shared.mode != sharded && to.HasSplit()
	return to
}

// outgrew reports whether shard was the only shard of a replicated cluster that has since become sharded.
func (s *Session) outgrew(shard int) bool { return s.grown && shard == 0 }

// readmit removes the commands whose replies have not been emitted from a Spread round, and queues them to be admitted
// again. They must not have had any effect, except for those that the session itself or an origin has answered.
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
	// Readmitted commands get new audit records, so drop their open ones. The round's first call keeps its record,
	// because endAudit recognizes it as a retry.
	if s.audit != nil {
		s.audit.open = slices.DeleteFunc(s.audit.open, func(c openCall) bool { return c.at >= max(1, r.emitted) })
	}
	if s.readmitted != nil {
		t = t.prependTo(s.readmitted)
	}
	for n := range r.used() {
		r.batches[n].Abandon()
	}
	clear(r.calls[r.emitted:])
	r.calls, r.silence = r.calls[:r.emitted], true
	s.readmitted, s.proto, s.multi, s.held, s.closing = t, b.Reply.Proto, nil, nil, false
}

// prependTo puts t's calls in front of those in rest, and returns rest. It is used when a round of readmitted commands
// must itself be readmitted.
func (t *readmission) prependTo(rest *readmission) *readmission {
	if t.held != nil {
		held := readmittedCall{args: t.held, multi: t.multi, db: t.db, silent: t.mute.skip, caching: t.caching}
		t.calls = append(t.calls, held)
	}
	rest.calls = append(t.calls, rest.calls...)
	return rest
}

// ran reports whether the call already has its reply.
func (c *readmittedCall) ran() bool { return c.args == nil || c.cmd != nil }

// joins reports whether the next call may join round r while database db is selected.
func (t *readmission) joins(r *Round, db int) bool {
	return len(t.calls) > 0 && (r.kind == Spread && t.calls[0].db == db || r.kind == Replied && t.calls[0].ran())
}

// nextReadmitted puts the next readmitted command in s.held, so that it is admitted next. If that command has already
// run, it adds the reply to the round instead. If no command is left, it restores the session's saved state.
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

// readmitExec ends an Exec round without a reply and reopens its transaction, so that EXEC is the next command. A
// transaction from another node fails with MOVED instead, so that the sender routes it again.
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

// reopen returns a transaction with calls as its queued commands.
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
