package origincache

import (
	"bytes"
	"slices"

	"duva/cache"
	"duva/cluster/origin"
)

// A web service may forbid caching a response (see origin.Found.Once). Such a result never enters the cache or the log.
// It answers a single command, transaction or script, and each other client that waited for it gets a load of its own.
//
// A read borrows the result, as does a write-through, which runs on a draft; see cache.Loan. Any other write would need
// the value in the log, so it is refused unless the result alone determines its reply and it leaves nothing behind.

const errOnce = "ORIGIN refused: the service forbids caching the value of this key, so only a read or a " +
	"write-through can use it; read the key with a separate command, or have the service send max-age"

// Prefetches implements cache.Origins. A result that cannot be cached would be gone before its call runs.
func (ld *loader) Prefetches(k *cache.Key) bool {
	id := ld.table.Line(k.Bytes)
	return id < 0 || !ld.engine.origins[id].forbidsCaching.Load()
}

// defersLoad reports whether a call that misses a key must let the batch's earlier calls run before it asks for the
// key, because only a batch's first call can borrow a result.
func (h *logHook) defersLoad(b *cache.Batch, c *cache.Call, now cache.Millis) bool {
	if c == b.First || b.Whole {
		return false
	}
	for i := range c.Keys {
		k := &c.Keys[i]
		ld := h.engine.loaderOf(k)
		if !borrowsKey(c, i) || b.Waits < borrowsAt && ld.Prefetches(k) {
			continue
		}
		if cfg := h.engine.configOf(k); cfg != nil && (c.Needs(i) || cfg.Through) && ld.existsUntil(k, now) <= now {
			return true
		}
	}
	return false
}

// lendOnce gives an uncacheable result to the first waiting client that can use it, and starts a separate load for each
// of the others. It returns the waiters that can be released. current is false if the load is outdated.
func (ld *loader) lendOnce(u *update, current bool, waiting []origin.Waiter) (released []origin.Waiter) {
	if !u.found.Exists {
		if slices.ContainsFunc(waiting, needsCachedMiss) {
			return waiting
		}
		if current {
			ld.table.Written(u.load.Key.Name) // forget the miss
		}
	}
	served := map[*cache.Loan]bool{} // a call may name a key twice
	for _, w := range waiting {
		if b, ok := w.(*borrower); ok && !served[b.loan] {
			if served[b.loan] = true; len(served) == 1 {
				ld.useOnce(b, u)
			} else if load, ok := ld.table.Separate(&u.load, w); ok {
				ld.begin(load)
				continue
			}
		}
		released = append(released, w)
	}
	return released
}

// needsCachedMiss reports whether a client can learn that a key is missing only from the table of loads. That applies
// to writes, and to the patterns of SORT.
func needsCachedMiss(w origin.Waiter) bool {
	switch w := w.(type) {
	case *borrower:
		return w.stall.Writes || w.sorts
	case *loadWait:
		return w.sorts
	}
	return false
}

// useOnce lends an uncacheable result to a client, or answers its write.
func (ld *loader) useOnce(b *borrower, u *update) {
	if b.stall.Writes && !b.through {
		b.answer.Store(ld.answerWrite(b.batch, u))
		return
	}
	b.loan.Value, b.loan.Valid, b.loan.Client = nil, b.valid, UncachedClient
	if u.found.Exists {
		b.loan.Value = foundValue(&u.found)
	}
}

// answerWrite returns the outcome of a batch's next call or transaction, which needs an uncacheable value and does not
// write through. It succeeds if it leaves the value unchanged, or deletes a key whose origin receives no writes.
func (ld *loader) answerWrite(b *cache.Batch, u *update) *cache.Sent {
	refusal, c := &cache.Sent{Ended: true, Fault: errOnce}, b.First
	if b.Whole || !slices.Contains([]string{"getdel", "getex", "set", "setnx"}, c.Cmd.Name) {
		return refusal
	}
	if ld.onceDraft == nil {
		ld.onceDraft = cache.NewDraft(*ld.engine.layout)
	}
	if c.Reply == nil {
		c.Reply = &b.Reply
	}
	draft, k := ld.onceDraft, &c.Keys[0]
	defer draft.Drop(k)
	draft.Put(k, &cache.DraftValue{Exists: true, Text: u.found.Value})
	reply, _, _, _ := draft.Run(c, ld.shard.space)
	switch after := draft.Value(k, c.Now); {
	case after.Exists && !bytes.Equal(after.Text, u.found.Value),
		!after.Exists && ld.engine.origins[u.load.Line].cfg.Writes():
		return refusal
	}
	return &cache.Sent{Ended: true, Reply: reply}
}
