package origins

import (
	"bytes"
	"slices"
	"sync/atomic"

	"duva/actor"
	"duva/cache"
	"duva/cluster/origin"
)

// A row may change during each of its loads. A reader that has waited in vain gets the result of its next load all the
// same: see cache.Loan. A write cannot use such a value, so it tries again until the timeout of the line.

// borrowsAt is the number of the first wait whose result a reader uses even if it is outdated. From then on a
// writer waits for the end of an outdated load, too, so that it does not begin another one with each change.
const borrowsAt = 3

// stall notes that a batch waits at its first call, and returns when the client's patience ends. The caller holds the
// owners of the keys.
func (n *Engine) stall(b *cache.Batch) (until cache.Millis) {
	if b.Waits <= 1 || b.Stall == nil || b.Stall.Call != b.First {
		b.Stall = &cache.Stall{Call: b.First, Since: n.now(), Loans: loansOf(b)}
	}
	for c := range b.Unit() {
		for i := range c.Keys {
			if line := n.configOf(&c.Keys[i]); line != nil {
				until = max(until, b.Stall.Since+line.Timeout.Milliseconds())
			}
		}
	}
	if n.now() < until {
		b.Waits = min(b.Waits, cache.MaxWaits-1)
	}
	return until
}

// loansOf returns empty loans for the unit of a batch in the order of their keys, or nil if the unit writes.
func loansOf(b *cache.Batch) (loans []cache.Loan) {
	for c := range b.Unit() {
		if c.Cmd.Flags&cache.Write != 0 {
			return nil
		}
		for i := range c.Keys {
			if c.InZero(i) && c.Needs(i) {
				loans = append(loans, cache.Loan{Key: &c.Keys[i]})
			}
		}
	}
	slices.SortFunc(loans, func(a, b cache.Loan) int { return compareLoan(a, b.Key.Bytes) })
	return slices.CompactFunc(loans, func(a, b cache.Loan) bool { return compareLoan(a, b.Key.Bytes) == 0 })
}

func compareLoan(l cache.Loan, key []byte) int { return bytes.Compare(l.Key.Bytes, key) }

// borrower is a reader that waits for one key.
type borrower struct {
	*loadWait
	loan  *cache.Loan
	valid func() bool
}

// writeCounts counts the writes that clients send to origins. Keys share a counter, which at worst costs another load.
type writeCounts [1024]uint32

func (c *writeCounts) of(hash uint64) *uint32 { return &c[hash%uint64(len(c))] }

// awaitKey makes a stalled batch wait for a key that it has asked for.
func (l *loader) awaitKey(key []byte, b *cache.Batch, wait *loadWait) {
	w := origin.Waiter(wait)
	at, reads := slices.BinarySearchFunc(b.Stall.Loans, key, compareLoan)
	if reads {
		loan, valid := &b.Stall.Loans[at], func() bool { return true }
		if len(b.Stall.Loans) > 1 || b.Whole { // the reader must not see half of an MSET or a transaction
			count := l.writes.of(loan.Key.Hash)
			before := *count
			valid = func() bool { return *count == before }
		}
		w = &borrower{wait, loan, valid}
	}
	if !l.table.Wait(key, w) && !l.awaitEntry(key, w, reads && wait.last) {
		w.Done() // the batch has written the key after it had asked for it
	}
}

// lend gives the result of a load to the readers that have waited too often, or to all if the log has not accepted it.
func lend(e *update, waiting []origin.Waiter) {
	if e.err != nil || e.fault != "" {
		return
	}
	var value [][]byte
	for _, w := range waiting {
		w, ok := w.(*borrower)
		if !ok || !w.last && (e.args != nil || !e.found.Exists) {
			continue
		}
		if value == nil && e.found.Exists {
			value = foundValue(&e.found)
		}
		w.loan.Value, w.loan.Valid = value, w.valid
	}
}

// awaitEntry makes a client wait for the entry that writes a key, or for a load if it is its last wait. It returns
// false if no entry writes the key.
func (l *loader) awaitEntry(key []byte, w origin.Waiter, last bool) bool {
	k := l.shard.engine.layout.Key(key)
	if !l.pending.has(&k) {
		return false
	}
	if last {
		if state, load, _ := l.table.Ask(key, l.shard.engine.now()); state == origin.Begins {
			l.begin(load)
			l.table.Wait(key, w)
			l.table.Written(key) // the load is outdated from the beginning
			return true
		}
	}
	l.pending.waiting[k.Hash] = append(l.pending.waiting[k.Hash], w)
	return true
}

// failSoon ends the patience of the writers that wait for a value for which the log has no room. They fail after
// cache.MaxWaits loads, instead of loading without a pause until their timeout.
func failSoon(waiting []origin.Waiter) {
	for _, w := range waiting {
		if writer, ok := w.(*loadWait); ok {
			writer.failsSoon.Store(true)
		}
	}
}

// loadWait completes a request when all keys that its batch needs are loaded, or outdated.
type loadWait struct {
	engine *Engine
	left   atomic.Int32 // keys; they may belong to several shard actors
	done   *actor.Join
	until  cache.Millis // when the client has waited for the timeout of the line
	last   bool         // see borrowsAt

	repeats bool // cache.MaxWaits leaves the batch room for another load and store

	stall     *cache.Stall // of the batch
	failsSoon atomic.Bool  // see discourage
}

// Last implements origin.LastWaiter.
func (w *loadWait) Last() bool { return w.last }

// Done implements origin.Waiter.
func (w *loadWait) Done() {
	if w.left.Add(-1) == 0 {
		if w.failsSoon.Load() {
			w.stall.Since = 0
		}
		w.engine.loadWaits.Add(-1)
		w.done.Done()
	}
}

// park reports whether a request waits for the keys at which its batch has stopped. The client sends it again when they are
// loaded. The caller holds the owners, which have just run the batch.
func (n *Engine) park(r Request, owners []int) bool {
	if n.origins == nil || r.Done == nil {
		return false
	}
	if l := n.shards[owners[0]].loader; l.foreign { // in a cluster there is one owner
		l.foreign = false
		*r.Elsewhere = r.Batch.First != nil
		r.Batch.Waits = 0 // the leader counts them
		clear(l.asked)
		l.asked = l.asked[:0]
		return false
	}
	*r.Awaited = true // before the client owns the request again
	if n.awaitLoads(r.Batch, owners, r.Done) {
		return true
	}
	*r.Awaited = false
	return false
}

// hasAsked reports whether the batch of this turn has asked for keys, or has begun to change them.
func (l *loader) hasAsked() bool {
	return len(l.asked) > 0 || l.queues != nil && len(l.queues.begun) > 0
}

// awaitLoads makes the completion of a request wait for the keys at which its batch has stopped. It returns false if there
// are none. The caller holds the owners, which have just run the batch.
func (n *Engine) awaitLoads(b *cache.Batch, owners []int, done *actor.Join) bool {
	if n.origins == nil {
		return false
	}
	keys := 0
	for _, o := range owners {
		keys += len(n.shards[o].loader.asked) + n.shards[o].loader.queues.count()
	}
	if keys == 0 {
		return false
	}
	var w *loadWait
	if b.First != nil {
		w = &loadWait{engine: n, done: done, until: n.stall(b), last: b.Waits >= borrowsAt}
		n.loadWaits.Add(1)
		w.stall, w.repeats = b.Stall, b.Waits < cache.MaxWaits-1
		w.left.Store(int32(keys))
	}
	for _, o := range owners {
		l := n.shards[o].loader
		for _, key := range l.asked {
			if w != nil {
				l.awaitKey(key, b, w)
			}
		}
		l.queues.await(w)
		clear(l.asked)
		l.asked = l.asked[:0]
	}
	return w != nil
}

// herd reports whether many clients wait for missing keys, so that the next ones probably have to wait, too.
func (n *Engine) herd() bool { return n.loadWaits.Load() >= fewWaits }

// fewWaits is the number of clients that may keep large buffers while they wait for missing keys.
const fewWaits = 64

func release(waiting []origin.Waiter) {
	for _, w := range waiting {
		w.Done()
	}
}
