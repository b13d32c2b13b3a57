package origincache

import (
	"bytes"
	"cmp"
	"slices"
	"sync/atomic"

	"duva/actor"
	"duva/cache"
	"duva/cluster/commit"
	"duva/cluster/origin"
)

// borrowsAt keeps a reader from waiting forever for a row that changes during every load. From wait number borrowsAt
// on, a reader uses (borrows) the load's result even if it is outdated. See cache.Loan.
//
// A writer cannot use such a value, so it retries until the origin's timeout. From the same wait on, it also lets an
// outdated load finish, so that it does not start a new load on every change.
const borrowsAt = 3

// stall records that a batch is waiting at its first call, and returns the time at which the client times out. The
// caller holds the keys' shard actors.
func (e *Engine) stall(b *cache.Batch) (until cache.Millis) {
	if b.Waits <= 1 || b.Stall == nil || b.Stall.Call != b.First {
		b.Stall = &cache.Stall{Call: b.First, Since: e.now()}
		b.Stall.Loans, b.Stall.Writes = loansOf(b)
	}
	for c := range b.Unit() {
		for i := range c.Keys {
			if cfg := e.configOf(&c.Keys[i]); cfg != nil {
				until = max(until, b.Stall.Since+cfg.Timeout.Milliseconds())
			}
		}
	}
	if e.now() < until {
		b.Waits = min(b.Waits, cache.MaxWaits-1)
	}
	return until
}

// loansOf returns an empty loan for each key that a batch's next call or transaction needs or deletes, sorted by key.
// It also reports whether the call or transaction writes.
func loansOf(b *cache.Batch) (loans []cache.Loan, writes bool) {
	for c := range b.Unit() {
		writes = writes || c.Cmd.Flags&cache.Write != 0
		for i := range c.Keys {
			if borrowsKey(c, i) {
				loans = append(loans, cache.Loan{Key: &c.Keys[i]})
			}
		}
	}
	slices.SortFunc(loans, func(a, b cache.Loan) int { return compareLoan(a, b.Key.Bytes) })
	return slices.CompactFunc(loans, func(a, b cache.Loan) bool { return compareLoan(a, b.Key.Bytes) == 0 }), writes
}

// borrowsKey reports whether a call may wait for its i-th key to be loaded. A write-through DEL does so for its reply.
func borrowsKey(c *cache.Call, i int) bool {
	return c.InZero(i) && (c.Needs(i) || c.Cmd.Has(cache.Deletes))
}

func compareLoan(l cache.Loan, key []byte) int { return bytes.Compare(l.Key.Bytes, key) }

// borrower is a client that waits for a key of its next call or transaction.
type borrower struct {
	*loadWait
	loan  *cache.Loan
	valid func() bool
}

// writeCounts counts the writes that clients send to origins, by key hash. Keys share counters, which at worst causes
// an extra load.
type writeCounts [1024]uint32

func (c *writeCounts) of(hash uint64) *uint32 { return &c[hash%uint64(len(c))] }

// awaitKey makes a stalled batch wait for a key that it has asked for.
func (ld *loader) awaitKey(key []byte, b *cache.Batch, wait *loadWait) {
	w := origin.Waiter(wait)
	at, needs := slices.BinarySearchFunc(b.Stall.Loans, key, compareLoan)
	reads := needs && !b.Stall.Writes
	if needs {
		loan, valid := &b.Stall.Loans[at], func() bool { return true }
		// A reader must not see half of an MSET or a transaction, and a writer must not undo another write.
		if len(b.Stall.Loans) > 1 || b.Whole || !reads {
			count := ld.writes.of(loan.Key.Hash)
			before := *count
			valid = func() bool { return *count == before }
		}
		w = &borrower{wait, loan, valid}
	}
	if !ld.table.Wait(key, w) && !ld.awaitEntry(key, w, reads && wait.last) {
		w.Done() // the batch itself wrote the key after requesting it
	}
}

// lend gives a load's result directly to the readers that have waited too many times, or to all readers if the value is
// not being cached.
func lend(u *update, waiting []origin.Waiter) {
	if u.err != nil || u.errMsg != "" {
		return
	}
	var value [][]byte
	for _, w := range waiting {
		w, ok := w.(*borrower)
		if !ok || w.stall.Writes || !w.last && (u.args != nil || !u.found.Exists) {
			continue
		}
		if value == nil && u.found.Exists {
			value = foundValue(&u.found)
		}
		w.loan.Value, w.loan.Valid = value, w.valid
	}
}

// awaitEntry makes a client wait for the log entry in flight that writes a key, and returns false if there is no such
// entry. If the argument last is true, the client is a reader that may borrow a result (see borrowsAt), so it waits for
// a new load instead, if one can start.
func (ld *loader) awaitEntry(key []byte, w origin.Waiter, last bool) bool {
	k := ld.engine.layout.Key(key)
	if !ld.pending.has(&k) {
		return false
	}
	// If the origin is down, the load would fail immediately, and the client would retry in a busy loop.
	if id := ld.table.Line(key); last && id >= 0 && ld.engine.origins[id].down.Load() == nil {
		if state, load, _ := ld.table.Ask(key, ld.engine.now()); state == origin.Begins {
			ld.begin(load)
			ld.table.Wait(key, w)
			ld.table.Written(key) // the load is outdated from the start
			return true
		}
	}
	ld.pending.waiting[k.Hash] = append(ld.pending.waiting[k.Hash], w)
	return true
}

// failSoon makes waiting writers give up after cache.MaxWaits loads. The value does not fit in the log, so retrying
// until the timeout would only put load on the database.
func failSoon(waiting []origin.Waiter) {
	for _, w := range waiting {
		switch w := w.(type) {
		case *loadWait:
			w.failsSoon.Store(true)
		case *borrower:
			if w.stall.Writes {
				w.failsSoon.Store(true)
			}
		}
	}
}

// loadWait is a request that is waiting for an origin. Its batch may need several keys from several shard actors, and
// each early return would cost the client another round trip. So the request completes only when all those keys are
// loaded or outdated, and all its write-through changes have finished.
type loadWait struct {
	engine *Engine
	left   atomic.Int32 // keys and changes still awaited, possibly on several shard actors
	done   *actor.Join
	until  cache.Millis // when the origin's timeout expires for this client
	last   bool         // the batch has waited at least borrowsAt times

	mayRetry bool // the batch can do another load and store without exceeding cache.MaxWaits

	stall     *cache.Stall // the batch's Stall
	failsSoon atomic.Bool  // see failSoon

	// For results that must not be cached; see lendOnce.
	batch   *cache.Batch
	through bool                       // the next call or transaction writes through
	sorts   bool                       // it may read origin keys through SORT's patterns
	answer  atomic.Pointer[cache.Sent] // its outcome, if it must not run
}

// Last implements origin.LastWaiter.
func (w *loadWait) Last() bool { return w.last }

// Done implements origin.Waiter.
func (w *loadWait) Done() {
	if w.left.Add(-1) == 0 {
		if w.failsSoon.Load() {
			w.stall.Since = 0
		}
		if answer := w.answer.Load(); answer != nil {
			for c := range w.batch.Unit() {
				c.Sent, c.Reply = answer, cmp.Or(c.Reply, &w.batch.Reply)
			}
		}
		w.engine.loadWaits.Add(-1)
		w.done.Done()
	}
}

// park makes a request wait for the keys that stopped its batch, and reports whether it is waiting. The client
// resubmits the request once they are loaded. The caller holds the log's shard actors, which have just run the batch.
func (h *logHook) park(r *commit.Request) bool {
	e, sender := h.engine, senderOf(r)
	done := sender.Completion()
	if done == nil {
		return false
	}
	// If another node has to load a key, send the request to the leader. In a cluster, a log has only one owner.
	if ld := e.shards[h.owners[0]].loader; ld.foreign {
		ld.foreign = false
		sender.SetNeedsLeader(r.Batch.First != nil)
		r.Batch.Waits = 0 // the leader counts its own waits
		ld.forgetAsked()
		return false
	}
	sender.SetAwaited(true) // set it first, because AwaitLoads may hand the request back to the client
	if e.AwaitLoads(r.Batch, h.owners, done) {
		return true
	}
	sender.SetAwaited(false)
	return false
}

// Asked reports whether the current batch has requested keys or started a write-through. If so, the actor must call
// Engine.AwaitLoads. Asked is on the hot path, so it must stay small enough to be inlined.
func (s *Shard) Asked() bool {
	ld := s.loader
	return ld != nil && (len(ld.asked) > 0 || ld.queues != nil && len(ld.queues.begun) > 0)
}

// forgetAsked clears the list of keys that the current batch needs.
func (ld *loader) forgetAsked() {
	clear(ld.asked)
	ld.asked = ld.asked[:0]
}

// AwaitLoads defers a request's completion until the loads and write-through changes that stopped its batch have
// finished, and reports whether there are any. If so, the caller must not complete the request, because done.Done is
// called when they finish. The caller holds the shard actors in owners, which have just run the batch.
func (e *Engine) AwaitLoads(b *cache.Batch, owners []int, done *actor.Join) bool {
	if e.origins == nil {
		return false
	}
	keys := 0
	for _, o := range owners {
		keys += len(e.shards[o].loader.asked) + e.shards[o].loader.queues.count()
	}
	if keys == 0 {
		return false
	}
	var w *loadWait
	if b.First != nil {
		w = &loadWait{engine: e, done: done, until: e.stall(b), last: b.Waits >= borrowsAt}
		e.loadWaits.Add(1)
		w.stall, w.mayRetry = b.Stall, b.Waits < cache.MaxWaits-1
		w.left.Store(int32(keys))
		s := e.shards[owners[0]]
		w.batch = b
		w.through = s.loader.queues != nil && s.loader.newTxn(s.space, b.First, b.Whole).originID >= 0
		for c := range b.Unit() {
			w.sorts = w.sorts || s.space.SortsRows(c)
		}
	}
	for _, o := range owners {
		ld := e.shards[o].loader
		for _, key := range ld.asked {
			if w != nil {
				ld.awaitKey(key, b, w)
			}
		}
		ld.queues.await(w)
		ld.forgetAsked()
	}
	return w != nil
}

// ManyWait reports whether many clients are waiting for origins, so that the next ones will probably have to wait too.
// Any goroutine may call it.
func (e *Engine) ManyWait() bool { return e.loadWaits.Load() >= manyWaitLimit }

// manyWaitLimit is the number of waiting clients at which ManyWait becomes true. Until then, waiting clients may
// keep large buffers.
const manyWaitLimit = 64

// release wakes the waiting clients.
func release(waiting []origin.Waiter) {
	for _, w := range waiting {
		w.Done()
	}
}
