package commit

import (
	"duva/cache"
	"duva/cluster/internal/commit/entry"
)

// A transaction is in one entry, so a crash never shows half of it, and replicas run it in one turn. Whether it may run depends on the keys
// that its client watches. The Pipeline knows this for the entries that have been applied. So it proposes such a transaction only if no other
// entry is under way, and writes the index that the entry will have behind MULTI. If the log has another entry at that index, perhaps one of an
// earlier leader, all replicas skip the transaction, and the Pipeline judges it anew. So no update is lost, whatever it believes about the log.

// Limits of transactions whose clients watch keys.
const (
	txnTries = 3       // after so many entries at a wrong index, the client's reply is the one for a changed key
	txnLooks = 1 << 16 // comparisons of keys for one transaction. If it needs more, it waits for the next entry
)

// CheckTxn returns the verdict of a transaction: it is refused if a watched key has changed, or if judge refuses one of its calls.
func CheckTxn(b *cache.Batch, touched bool, judge Judge) cache.Verdict {
	if b.First.Answered() {
		return cache.Accepted // it has taken effect elsewhere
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

// fitTxn is fit for a transaction, which an entry contains as a whole or not at all. full is also true if the
// transaction has to wait until other entries have been applied, or if writes in the same entry may change a watched key.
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
			adds = max(adds, p.foresee(c, expected))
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
	case r.tries >= txnTries: // a client that watches keys expects this reply, and tries again by itself
		verdict = cache.Touched
	case p.tooLong(length):
		verdict = cache.TooLong
	case verdict == cache.Outgrown:
		b.Last.Bound, b.Last.Spare = p.filling.bound, p.filling.spare // EXEC has the error of the last call
	}
	b.Refuse(verdict)
	r.at = 0
	if verdict != cache.Accepted {
		return size, false
	}
	if work == cache.LongWork && size > 0 { // it would delay the replies of the entry so far
		return size, true
	}
	watches := r.Sender.Watches() > 0
	// Touched knows only the applied writes. One that is still in flight could change a watched key unnoticed.
	if size > 0 && size+length > p.most || watches && (!p.settled() || p.besides(e) || e.changes(r.Sender)) {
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
	if r.last = b.Last; watches { // at any other index, an entry that this node does not know comes first
		r.at = p.index + 1
	}
	size += length
	p.allowance.enter()
	long := p.filling.add(work) || p.filling.grows(adds)
	p.filling.long = p.filling.long || long
	return size + p.Waiters.Attach(r, b.First, p.most-size, p.clock, judge), long
}

// besides reports whether another entry than e is under way.
func (p *Pipeline) besides(e *proposal) bool {
	for i := range p.entries {
		if other := &p.entries[i]; other != e && other.parts.first != nil {
			return true
		}
	}
	return len(p.guests) > 0
}

// changes reports whether writes in an entry may change a key that a client watches.
func (e *proposal) changes(client Sender) bool {
	looks := 0
	for r := e.parts.first; r != nil; r = r.next {
		if r.Pops != nil {
			return true
		}
		for c := r.Batch.First; c != r.last.Next; c = c.Next {
			if !proposed(c) || c.Cmd.Flags&cache.PubSub != 0 {
				continue
			}
			looks += 1 + len(c.Keys)*client.Watches()
			if len(c.Keys) == 0 || c.Cmd.Undeclared || c.Cmd.Scope == cache.ScopeAll || looks > txnLooks {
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

// misses reports whether a transaction must not run with the entry at an index.
func (r *Request) misses(index uint64) bool { return r.at != 0 && r.at != index }
