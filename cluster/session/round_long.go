package session

import (
	"sync"
	"unsafe"

	"duva/cache"
)

// In a cluster, every round (a group of commands that run together) waits for other nodes, so a pipeline should ideally
// fit in one round. A long round is one that has more than maxCalls commands, or spans more than one read from the
// connection. It borrows the memory for that, and stops growing when it cannot borrow more.

// Supplier provides the memory and input for long rounds. It is implemented by the code that drives the session.
type Supplier interface {
	// Lend reports whether the round may use this many more bytes until it is reset.
	Lend(bytes int) bool
	// Readable returns how many more bytes the round may read. This is a limit, not the amount of input that has
	// arrived. It drops to 0 once Read finds no input.
	Readable() int
	// Read reads input without blocking, and returns the number of bytes read.
	Read(buffer []byte) int
}

// Limits of a long round.
const (
	longCalls    = 4096
	readingCalls = longCalls * 3 / 4 // stop reading above this, so that the last read still fits in the round
)

// tables holds the parts of a round that grow with its number of commands.
type tables struct {
	calls       []call      // in request order; batches point into this slice
	keys        []cache.Key // the keys of all calls, concatenated
	invocations []*invoked  // script invocations
}

// tablePool holds unused tables of one capacity. The garbage collector empties it.
type tablePool struct {
	sync.Pool
	calls int
}

var tablePools = [...]tablePool{{calls: longCalls / 4}, {calls: longCalls}}

const callBytes = int(unsafe.Sizeof(call{}) + unsafe.Sizeof(cache.Key{}))

// long is the state of a round that may become long.
type long struct {
	supplier Supplier
	borrowed int                      // number of pools from which the round has borrowed
	replaced [len(tablePools)]*tables // the tables that each borrowed set replaced
}

// Supply allows the round to become long whenever it has commands for the shards of a cluster. The round may then also
// have several Messages, or parts of a divided command in a leg, so the driver must use AnswerMessages and
// Session.Spill.
func (r *Round) Supply(from Supplier) { r.long.supplier = from }

func (r *Round) supplied() bool { return r.long.supplier != nil }

func (r *Round) mayLengthen() bool {
	return r.routes != nil && r.kind == Spread && r.supplied()
}

// hasRoom reports whether the round can take n more calls. It may reallocate r.calls, which invalidates pointers to
// calls.
func (r *Round) hasRoom(n int) bool {
	n += len(r.calls)
	return n <= maxCalls || r.lengthen(n)
}

// lengthen borrows tables large enough for n calls, and reports whether it succeeded.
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
		t.calls = append(t.calls, r.calls...) // the calls still point to their keys in the old table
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

// shorten returns the borrowed tables to their pools.
func (r *Round) shorten() {
	for l := &r.long; l.borrowed > 0; {
		l.borrowed--
		t, pool := l.replaced[l.borrowed], &tablePools[l.borrowed]
		r.tables.empty(pool.calls)
		r.tables, *t, l.replaced[l.borrowed] = *t, r.tables, nil
		pool.Put(t)
	}
}

// empty removes all calls and keys. It also frees tables that have grown much larger than a round with the given number
// of calls normally needs.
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

// readOn reads more input after the round has consumed all complete commands, and reports whether there was any.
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
