package session

import (
	"bytes"
	"slices"

	"duva/cache"
)

// A replicated cluster becomes sharded when its only shard splits. The commands that this shard returns were admitted
// by the old rules: an MGET must now be divided, and a script is bounded. So the session takes them back, and admits
// them again.

// takenBack has the rest of one round.
type takenBack struct {
	calls []takenCall

	// Later commands of the round may have changed the session already. It returns to this state after the last call.
	db      int
	proto   int8
	mute    mute
	multi   *transaction
	held    [][]byte
	closing bool
}

// takenCall is a command that has yet to run, or the reply to one that has run.
type takenCall struct {
	args   [][]byte // nil: it has run
	reply  []byte
	db     int
	silent bool
}

// adopt returns the routes in force, and makes the session follow their mode.
func (s *Session) adopt() *Routes {
	to := s.shared.routes.Load()
	s.grown = s.shared.mode != sharded && to.HasSplit()
	return to
}

// outgrew reports whether a shard was the only one of a replicated cluster that has become sharded.
func (s *Session) outgrew(shard int) bool { return s.grown && shard == 0 }

// takeBack removes the commands whose replies have not been emitted from a Spread round with a single batch.
func (s *Session) takeBack(r *Round) {
	b := &r.batches[0]
	t := &takenBack{db: s.db, proto: s.proto, mute: s.mute, multi: s.multi, held: cloneArgs(s.held), closing: s.closing}
	if s.multi != nil {
		s.multi.keep()
	}
	for i := r.emitted; i < len(r.calls); i++ {
		c := &r.calls[i]
		taken := takenCall{db: c.DB, silent: c.silent}
		switch {
		case c.by == own:
			taken.reply = r.mine.AppendRange(nil, c.From, c.To)
		case c.Answered():
			c.Complete()
			taken.reply = b.Reply.AppendRange(nil, c.From, c.To)
		default:
			taken.args = cloneArgs(c.Args)
		}
		t.calls = append(t.calls, taken)
	}
	if s.audit != nil { // they get new records, but the first call keeps its place
		s.audit.open = slices.DeleteFunc(s.audit.open, func(c openCall) bool { return c.at >= max(1, r.emitted) })
	}
	clear(r.calls[r.emitted:])
	r.calls, r.silence, b.First = r.calls[:r.emitted], true, nil
	s.taken, s.proto, s.multi, s.held, s.closing = t, b.Reply.Proto, nil, nil, false
}

// nextTaken makes the next command that was taken back the held one, or adds its reply to the round.
func (s *Session) nextTaken(r *Round) {
	t := s.taken
	if len(t.calls) == 0 {
		s.db, s.proto, s.mute, s.multi, s.held, s.closing = t.db, t.proto, t.mute, t.multi, t.held, t.closing
		s.taken = nil
		s.revision++
		return
	}
	next := t.calls[0]
	t.calls, s.mute = t.calls[1:], mute{skip: next.silent}
	if next.args != nil {
		s.held, s.db = next.args, next.db
		return
	}
	c := s.addOwn(r)
	r.mine.Raw(next.reply)
	c.To = r.mine.End(c.From)
}

// takeBackExec ends an Exec round without a reply, and opens its transaction again. EXEC is the next command.
func (s *Session) takeBackExec(r *Round) {
	if s.trusted() {
		r.FailExec(movedNowhere)
		return
	}
	t, last := &transaction{slot: noSlot, db: s.db}, &r.calls[len(r.calls)-1]
	for i := r.exec.header + 1; i < len(r.calls)-1; i++ {
		c := &r.calls[i]
		cmd := s.shared.Table.Find(c.Args)
		t.locate(cmd, c.Args, true)
		t.add(queued{cmd, c.Args, c.DB}, s.flagsOf(cmd, c.Args))
	}
	s.multi = t
	s.Repeat(last.Args, last.silent)
	r.LoseExec()
}

// usesAllKeys reports whether a command needs the keys of all shards, like DBSIZE.
func usesAllKeys(cmd *cache.Command) bool {
	switch cmd.Name {
	case "dbsize", "keys", "scan", "randomkey", "flushall", "flushdb", "swapdb":
		return true
	}
	return false
}

func cloneArgs(args [][]byte) (copies [][]byte) {
	for _, arg := range args {
		copies = append(copies, bytes.Clone(arg))
	}
	return copies
}

// spansSlots reports whether the keys of a command are in several slots.
func spansSlots(cmd *cache.Command, args [][]byte) bool {
	keys, _ := cmd.CountKeys(args)
	if keys < 2 {
		return false
	}
	slot := cache.Slot(args[cmd.KeyAt(args, 0)])
	for i := 1; i < keys; i++ {
		if cache.Slot(args[cmd.KeyAt(args, i)]) != slot {
			return true
		}
	}
	return false
}
