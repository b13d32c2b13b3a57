package session

import (
	"strings"
	"sync"

	"duva/cache"
	"duva/resp"
)

// transaction has the commands that a client has sent since MULTI. They wait for EXEC.
type transaction struct {
	queue   []queued
	kept    int         // queue[:kept] has memory of its own; the rest refers to the read buffer
	bytes   int         // memory of queue[:kept]
	any     cache.Flags // flags that at least one queued command has
	lacks   cache.Flags // flags that at least one queued command does not have
	slot    int         // of all keys, in a cluster; or noSlot or manySlots
	db      int         // that is selected after the last queued command
	aborted bool        // a command was refused, so EXEC runs nothing
	shown   bool        // CLIENT LIST may show the transaction
}

type queued struct {
	cmd  *cache.Command
	args [][]byte
	db   int // that was selected when the command arrived; only that of a forwarded command counts
}

const queuedBytes = 32 // the size of a queued

// keptQueue limits the queues that are returned to the pool.
const keptQueue = 256

var transactions = sync.Pool{New: func() any { return new(transaction) }}

// Errors of redis src/multi.c and server.c.
const (
	errNested    = "ERR MULTI calls can not be nested"
	errNoMulti   = "ERR Command not allowed inside a transaction"
	errWatching  = "ERR WATCH inside MULTI is not allowed"
	errAborted   = "EXECABORT Transaction discarded because of previous errors."
	errDiscarded = "EXECABORT Transaction discarded because of: "
)

// multi: MULTI
func multi(s *Session, _ [][]byte, out *resp.Reply) {
	if s.multi != nil {
		out.Error(errNested)
		return
	}
	s.multi = transactions.Get().(*transaction)
	s.multi.slot, s.multi.db = noSlot, s.db
	out.OK()
}

// discard: DISCARD
func discard(s *Session, _ [][]byte, out *resp.Reply) {
	if s.multi == nil {
		out.Error("ERR DISCARD without MULTI")
		return
	}
	s.endMulti()
	out.OK()
}

// execAlone is EXEC without MULTI. See admitExec for the other case.
func execAlone(_ *Session, _ [][]byte, out *resp.Reply) { out.Error("ERR EXEC without MULTI") }

// unwatch: UNWATCH
func unwatch(s *Session, _ [][]byte, out *resp.Reply) {
	s.unwatch()
	out.OK()
}

// endMulti ends WATCH for all keys, and the transaction if there is one.
func (s *Session) endMulti() {
	s.unwatch()
	t := s.multi
	if t == nil {
		return
	}
	if s.multi = nil; t.shown {
		s.revision++
	}
	queue := t.queue
	clear(queue)
	if cap(queue) > keptQueue {
		queue = nil
	}
	*t = transaction{queue: queue[:0]}
	transactions.Put(t)
}

// Queued returns the number of commands that wait for EXEC and their memory, or -1 and 0 outside a transaction.
func (s *Session) Queued() (commands, bytes int) {
	if s.multi == nil {
		return -1, 0
	}
	return len(s.multi.queue), s.multi.bytes + len(s.multi.queue)*queuedBytes
}

// keep copies the queued arguments that refer to the read buffer, because the buffer is about to change.
func (t *transaction) keep() {
	if t.kept == len(t.queue) {
		return
	}
	count, bytes := 0, 0
	for _, q := range t.queue[t.kept:] {
		count += len(q.args)
		for _, arg := range q.args {
			if len(arg) < resp.OwnedBytes {
				bytes += len(arg)
			}
			t.bytes += len(arg)
		}
	}
	t.bytes += count * sliceBytes
	table, text := make([][]byte, 0, count), make([]byte, 0, bytes)
	for i := t.kept; i < len(t.queue); i++ {
		q := &t.queue[i]
		from := len(table)
		for _, arg := range q.args {
			if len(arg) < resp.OwnedBytes {
				at := len(text)
				text = append(text, arg...)
				arg = text[at:len(text):len(text)]
			}
			table = append(table, arg)
		}
		q.args = table[from:len(table):len(table)]
	}
	t.kept = len(t.queue)
}

// sliceBytes is the memory of a slice, without its elements.
const sliceBytes = 24

// allFlags returns the flags of EXEC, which is treated like the commands in its queue.
func (t *transaction) allFlags(own cache.Flags) cache.Flags {
	const each = cache.Loading | cache.Stale // these hold only if they hold for every command
	return (own | t.any&^each) &^ (t.lacks & each)
}

// enqueue adds a command to the transaction.
func (s *Session) enqueue(r *Round, cmd *cache.Command, args [][]byte) {
	t, flags := s.multi, s.flagsOf(cmd, args)
	switch {
	case cmd.Flags&cache.NoMulti != 0:
		s.refuse(r, cmd, errNoMulti)
		return
	case s.refusesSearch(r.routes, cmd) != "":
		s.refuse(r, cmd, s.refusesSearch(r.routes, cmd))
		return
	case cmd.Has(cache.QueriesLabels) && s.sharded(r.routes):
		s.refuse(r, cmd, errLabelsQueued)
		return
	case flags&cache.DenyOOM != 0 && s.shared.full():
		s.refuse(r, cmd, cache.ErrMemory)
		return
	case cmd.Name == "watch": // unlike other errors, this one leaves the transaction intact
		s.addError(r, cmd, nil, errWatching)
		return
	}
	if r.routes != nil {
		t.locate(s.shared.Layout, cmd, args, s.whole())
	}
	if s.shared.Layout.HasSpread() && cmd.Has(cache.PerKey) && spansSlots(s.shared.Layout, cmd, args) {
		t.slot = manySlots // EXEC divides the transaction, or refuses it
	}
	t.add(queued{cmd, args, s.db}, flags)
	if cmd == s.shared.selectDB {
		if db, fault := s.chosen(args); fault == "" {
			t.db = db
		}
	}
	c := s.addOwn(r)
	r.mine.Simple("QUEUED")
	c.To = r.mine.Mark()
	s.last = cmd
}

// add appends a command to the queue. flags is the result of flagsOf.
func (t *transaction) add(q queued, flags cache.Flags) {
	t.queue = append(t.queue, q)
	t.any |= flags
	if mayWrite(q.cmd, flags) {
		t.any |= cache.Write
	}
	t.lacks |= ^q.cmd.Flags
}

// Values of transaction.slot that are no slots.
const (
	noSlot    = -1
	manySlots = -2
)

// locate notes the slot of a command's keys. redirect has refused commands with keys of several slots, unless the
// cluster is replicated. It may be sharded by the time of EXEC.
func (t *transaction) locate(layout *cache.Layout, cmd *cache.Command, args [][]byte, replicated bool) {
	readsAll := cmd.Has(cache.AllKeys|cache.QueriesLabels) || cmd.Group == searchGroup
	if replicated && (readsAll || spansSlots(layout, cmd, args)) {
		t.slot = manySlots
	}
	if n, _ := cmd.CountKeys(args); n == 0 {
		return
	}
	switch slot := layout.Slot(args[cmd.KeyAt(args, 0)]); t.slot {
	case noSlot:
		t.slot = slot
	case slot:
	default:
		t.slot = manySlots
	}
}

// discardFor ends the transaction because EXEC itself is refused, and returns the error for the client.
func (s *Session) discardFor(text string) string {
	s.endMulti()
	return discarded(text)
}

// discarded returns the error for EXEC because one of the commands, or EXEC itself, was refused with the error text.
func discarded(text string) string {
	for _, word := range []string{"MOVED", "CROSSSLOT", "CLUSTERDOWN"} { // clients look for these
		if strings.HasPrefix(text, word) {
			return text
		}
	}
	return errDiscarded + strings.TrimPrefix(text, "ERR ")
}
