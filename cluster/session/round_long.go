package session

import (
	"sync"
	"unsafe"

	"duva/cache"
)

// In a cluster each round waits for other nodes, so a pipeline should be one round. A long round takes more than
// maxCalls commands, or more than one read of the connection. It borrows its memory, and ends when it gets none.

// Supplier is a driver that allows long rounds.
type Supplier interface {
	// Lend reports whether the round may take more memory until it is reset.
	Lend(bytes int) bool
	// Readable returns the most bytes that the round may still read. It is 0 if none have arrived.
	Readable() int
	// Read reads input without waiting, and returns its length.
	Read(buffer []byte) int
}

// Limits of a long round.
const (
	longCalls    = 4096
	readingCalls = longCalls * 3 / 4 // with more it stops reading, so that the last read needs no round of its own
)

// tables has the memory of a round that grows with its commands.
type tables struct {
	calls       []call      // in the order of the requests; batches point into it
	keys        []cache.Key // keys of all calls, end to end
	invocations []*invoked  // of scripts
}

// tablePool has unused tables for some number of calls. The garbage collector empties it.
type tablePool struct {
	sync.Pool
	calls int
}

var tablePools = [...]tablePool{{calls: longCalls / 4}, {calls: longCalls}}

const callBytes = int(unsafe.Sizeof(call{}) + unsafe.Sizeof(cache.Key{}))

// long is the state of a round that may become long.
type long struct {
	supplier Supplier
	borrowed int                      // the number of pools from which the round has tables
	replaced [len(tablePools)]*tables // those that it had before each
}

// Supply lets the round become long whenever it has commands for the shards of a cluster. It may then also have
// several Messages, or parts in a leg, so the driver must use AnswerMessages and Session.Spill.
func (r *Round) Supply(from Supplier) { r.long.supplier = from }

func (r *Round) supplied() bool { return r.long.supplier != nil }

func (r *Round) mayLengthen() bool {
	return r.routes != nil && r.kind == Spread && r.supplied()
}

// hasRoom reports whether the round can take n more calls. It may move all calls.
func (r *Round) hasRoom(n int) bool {
	n += len(r.calls)
	return n <= maxCalls || r.lengthen(n)
}

// lengthen borrows tables for n calls, and reports whether the round has them.
func (r *Round) lengthen(n int) bool {
	for l := &r.long; l.borrowed == 0 || n > cap(r.calls); l.borrowed++ {
		if n > longCalls || !r.mayLengthen() || !l.supplier.Lend(tablePools[l.borrowed].calls*callBytes) {
			return false
		}
		pool := &tablePools[l.borrowed]
		t, _ := pool.Get().(*tables)
		if t == nil {
			t = &tables{calls: make([]call, 0, pool.calls), keys: make([]cache.Key, 0, pool.calls)}
		}
		t.calls = append(t.calls, r.calls...) // their keys stay where they are
		for i, in := range r.invocations[:r.invoked] {
			if i == len(t.invocations) {
				t.invocations = append(t.invocations, new(invoked))
			}
			t.invocations[i], r.invocations[i] = in, t.invocations[i]
		}
		r.tables, *t, l.replaced[l.borrowed] = *t, r.tables, t
		r.relink()
	}
	return true
}

// shorten returns the borrowed tables.
func (r *Round) shorten() {
	for l := &r.long; l.borrowed > 0; {
		l.borrowed--
		t, pool := l.replaced[l.borrowed], &tablePools[l.borrowed]
		r.tables.empty(pool.calls)
		r.tables, *t, l.replaced[l.borrowed] = *t, r.tables, nil
		pool.Put(t)
	}
}

// empty removes all calls and keys, and frees the memory that is unusual for a number of calls.
func (t *tables) empty(calls int) {
	clear(t.calls)
	clear(t.keys)
	t.calls, t.keys = t.calls[:0], t.keys[:0]
	if cap(t.keys) > 16*calls {
		t.keys = make([]cache.Key, 0, calls)
	}
	if len(t.invocations) > calls {
		t.invocations = nil
	}
}

// readOn reads further input for a round that has taken all complete commands, and reports whether there was any.
func (s *Session) readOn(r *Round) bool {
	if !r.mayLengthen() || len(r.calls) > readingCalls {
		return false
	}
	from := r.long.supplier
	buffer := s.parser.Extend(from.Readable())
	if buffer == nil || !from.Lend(len(buffer)) {
		return false
	}
	n := from.Read(buffer)
	s.parser.Filled(n)
	return n > 0
}
