package commit

import (
	"duva/cache"
	"duva/cluster/commit/entry"
)

// A transaction is always in a single entry, so a crash never exposes half of it, and replicas run it without
// interruption.
//
// Whether it may run depends on the keys that its client watches, and the Pipeline only knows their state as of the
// entries applied so far. So it proposes a transaction with watched keys only when no other entry is in flight, and
// writes the entry's expected index after MULTI. If the entry lands at a different index, perhaps because an earlier
// leader's entry came first, every replica skips the transaction, and the Pipeline checks it again. So no update is
// lost, however stale the Pipeline's view of the log is.

// Limits for transactions with watched keys.
const (
	maxTxnTries    = 3       // after this many entries at the wrong index, reply as if a watched key had changed
	maxComparisons = 1 << 16 // key comparisons per transaction; one that needs more waits for the next entry
)

// CheckTxn returns a transaction's verdict. It is rejected if a watched key has changed, or if judge rejects any of its
// calls.
func CheckTxn(b *cache.Batch, touched bool, judge Judge) cache.Verdict {
	if b.First.Answered() {
		return cache.Accepted // its origin has already accepted or refused it
	}
	if touched {
		return cache.Touched
	}
	for c := b.First; c != nil; c = c.Next {
		if v := judge(c); v != cache.Accepted {
			return v
		}
	}
	return cache.Accepted
}

// fitTxn is like fit, but for a transaction, which goes into an entry entirely or not at all. full is also true if the
// transaction must wait for other entries to be applied, or if writes in the same entry may change a watched key.
func (p *Pipeline) fitTxn(r *Request, e *proposal, size int, judge Judge) (_ int, full bool) {
	b := r.Batch
	if b.First.Answered() {
		return size, false
	}
	verdict := CheckTxn(b, r.Sender.Touched(p.clock), judge)
	if verdict == cache.Accepted {
		switch p.allowance.admit(r, b.First) {
		case waitsForRoom:
			return size, true
		case noRoom:
			verdict = cache.NoMemory
		}
	}
	for c := b.First; c != nil && p.Hook != nil && verdict == cache.Accepted; c = c.Next {
		if p.awaitsPreview(c, size) {
			return size, true
		}
		switch p.Hook.Admit(r, c, p.clock) {
		case Wait:
			r.waits = true
			return size, false
		case Refuse:
			verdict = cache.Unloaded
		}
	}
	p.setTxnBound(b)
	length, work, adds, expected := entry.TxnBytes, 0, int64(0), new(cache.Tally)
	for c := b.First; c != nil; c = c.Next {
		work = min(work+p.examine(c), cache.LongWork)
		if c.Cmd.Flags&cache.Write != 0 {
			adds = max(adds, p.forecast(c, expected))
			if adds > p.filling.room() && verdict == cache.Accepted {
				verdict = cache.Outgrown
			}
			own, extra := p.writer.Measure(c)
			length += own + extra
		} else if entry.IsScript(c) {
			length += entry.SkipBytes
		}
	}
	switch {
	case r.tries >= maxTxnTries: // a client that watches keys expects this reply, and will retry
		verdict = cache.Touched
	case length > cache.MaxReplicated:
		verdict = cache.TooLong
	case verdict == cache.Outgrown:
		b.Last.Bound, b.Last.Spare = p.filling.bound, p.filling.spare // EXEC reports the last call's error
	}
	b.Refuse(verdict)
	r.at = 0
	if verdict != cache.Accepted {
		return size, false
	}
	if work == cache.LongWork && size > 0 { // it would delay the replies to the calls already in the entry
		return size, true
	}
	watches := r.Sender.Watches() > 0
	// Touched only knows about applied writes. A write that is still in flight could change a watched key unnoticed.
	if size > 0 && size+length > p.most || watches && (!p.settled() || p.besides(e) || e.changes(r.Sender, p.executor.space)) {
		return size, true
	}
	if p.Hook != nil {
		if d := p.Hook.Divert(r, b.First, p.clock, judge); d != Proceed {
			r.waits = d == Wait
			return size, false
		}
		for c := b.First; c != nil; c = c.Next {
			if c.Cmd.Flags&cache.Write != 0 {
				p.Hook.Accept(c, p.clock)
			}
		}
	}
	if r.last = b.Last; watches { // any other index would mean that an entry unknown to this node came first
		r.at = p.index + 1
	}
	size += length
	p.allowance.enter()
	long := p.filling.add(work) || p.filling.grows(adds)
	p.filling.long = p.filling.long || long
	return size + p.Waiters.Attach(r, b.First, p.most-size, p.clock, judge), long
}

// besides reports whether any entry other than e is in flight.
func (p *Pipeline) besides(e *proposal) bool {
	for i := range p.entries {
		if other := &p.entries[i]; other != e && other.parts.first != nil {
			return true
		}
	}
	return len(p.forwarded) > 0
}

// changes reports whether the entry's writes may change a key that client watches.
func (e *proposal) changes(client Sender, space *cache.Space) bool {
	comparisons := 0
	for r := e.parts.first; r != nil; r = r.next {
		if r.Pops != nil {
			return true
		}
		for c := r.Batch.First; c != r.last.Next; c = c.Next {
			if !proposed(c) || c.Cmd.Flags&cache.PubSub != 0 {
				continue
			}
			comparisons += 1 + len(c.Keys)*client.Watches()
			if len(c.Keys) == 0 || c.Cmd.Undeclared || c.Cmd.Scope == cache.ScopeAll || comparisons > maxComparisons {
				return true
			}
			if mayWriteUnnamed(c, space) {
				return true
			}
			for i := range c.Keys {
				if client.Watched(&c.Keys[i]) {
					return true
				}
			}
		}
	}
	return false
}

// mayWriteUnnamed reports whether a compaction rule may make a call change keys that it does not name. Its entry may
// have a ts-compaction-policy that space does not know yet.
func mayWriteUnnamed(c *cache.Call, space *cache.Space) bool {
	return c.Cmd.Has(cache.CreatesLinked) || c.Cmd.Has(cache.LinkTraits) && space.FollowsLinks(c)
}

// misses reports whether the transaction must be skipped because its entry landed at the wrong index.
func (r *Request) misses(index uint64) bool { return r.at != 0 && r.at != index }
