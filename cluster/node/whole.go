package node

import (
	"strconv"

	"duva/cache"
	"duva/resp"
)

// A transaction is in one entry of a log, between MULTI and EXEC, so a crash never shows half of it, and replicas run it in
// one turn. Whether it may run depends on the keys that its client watches. The front knows this for the entries that have
// been applied. So the front proposes such a transaction only if no other entry is under way, and writes the index that the
// entry will have behind MULTI. If the log has another entry at that index, perhaps one of an earlier leader, all replicas
// skip the transaction, and the front judges it anew. So no update is lost, whatever the front believes about the log.

// Limits of transactions whose clients watch keys.
const (
	wholeTries = 3       // after so many entries at a wrong index, the client's reply is the one for a changed key
	wholeLooks = 1 << 16 // comparisons of keys for one transaction. If it needs more, it waits for the next entry
	markBytes  = 64      // at most, for MULTI with an index and EXEC
)

// fitWhole is front.fit for a transaction, which an entry contains as a whole or not at all. full is also true if the
// transaction has to wait until other entries have been applied, or if writes in the same entry may change a watched key.
func (f *front) fitWhole(r *request, e *proposal, size int, settled bool, judge func(*cache.Call) cache.Verdict) (_ int, full bool) {
	b := r.batch
	r.until = nil
	if b.First.Answered() {
		r.lacks, r.last = false, nil
		return size, false
	}
	verdict := judgeWhole(b, r.watches, f.clock, judge)
	r.lacks = false
	if verdict == cache.Accepted {
		switch f.allowance.admit(r, b.First) {
		case waitsForRoom:
			return size, true
		case noRoom:
			verdict = cache.NoMemory
		}
	}
	for c := b.First; c != nil && f.flights != nil && verdict == cache.Accepted; c = c.Next {
		if f.lacking(r, c) {
			return size, false
		}
		if c.Verdict == cache.Unloaded {
			verdict = cache.Unloaded
		}
	}
	length := markBytes
	for c := b.First; c != nil; c = c.Next {
		if c.Cmd.Flags&cache.Write != 0 {
			length += resp.CommandLen(f.texts.argsOf(c))
			if c.DB != 0 {
				length += selectBytes
			}
		}
	}
	switch {
	case r.tries >= wholeTries:
		verdict = cache.Touched
	case f.tooLong(length):
		verdict = cache.TooLong
	}
	b.Refuse(verdict)
	r.at, r.last = 0, nil
	if verdict != cache.Accepted {
		return size, false
	}
	if size > 0 && size+length > f.most {
		return size, true
	}
	if len(r.watches) > 0 {
		if !settled || f.besides(e) || e.changes(r.watches) {
			return size, true
		}
		r.at = f.index + 1
	}
	if f.flights != nil && r.client != nil && f.flights.through(b.First, true) {
		r.at = 0
		next, fault := f.flights.storeUnit(b, b.First, f.clock)
		if r.lacks = next == cache.Awaited; next == cache.Failed {
			b.Refuse(cache.Unloaded)
			for c := b.First; c != nil; c = c.Next {
				c.Sent = &cache.Sent{Fault: fault}
			}
		}
		return size, false
	}
	r.last = b.Last
	size += length
	for c := b.First; c != nil && f.flights != nil; c = c.Next {
		if c.Cmd.Flags&cache.Write != 0 {
			f.flights.writes(c, f.clock)
		}
	}
	if f.queues.Len() > 0 {
		size += f.attachWhole(r, f.most-size, judge)
	}
	return size, false
}

// besides reports whether another entry than e is under way.
func (f *front) besides(e *proposal) bool {
	for i := range f.entries {
		if other := &f.entries[i]; other != e && other.parts.first != nil {
			return true
		}
	}
	return len(f.guests) > 0
}

// changes reports whether writes in an entry may change one of the watched keys.
func (e *proposal) changes(watches []watch) bool {
	looks := 0
	for r := e.parts.first; r != nil; r = r.next {
		if r.pops != nil {
			return true
		}
		for c := r.batch.First; ; c = c.Next {
			if proposed(c) {
				looks += 1 + len(c.Keys)*len(watches)
				if len(c.Keys) == 0 || c.Cmd.Undeclared || c.Cmd.Scope == cache.ScopeAll || looks > wholeLooks || names(c, watches) {
					return true
				}
			}
			if c == r.last {
				break
			}
		}
	}
	return false
}

// names reports whether a call names a watched key, in any database.
func names(c *cache.Call, watches []watch) bool {
	for i := range c.Keys {
		for _, w := range watches {
			if w.Hash() == c.Keys[i].Hash {
				return true
			}
		}
	}
	return false
}

// appendMulti appends the MULTI of a transaction to an entry.
func (r *request) appendMulti(b []byte) []byte {
	if r.at == 0 {
		return resp.AppendCommandString(b, multiRow.Name)
	}
	return resp.AppendCommandString(b, multiRow.Name, strconv.FormatUint(r.at, 10))
}

// misses reports whether a transaction must not run with the entry at an index.
func (r *request) misses(index uint64) bool { return r.at != 0 && r.at != index }

// mark handles MULTI and EXEC in an entry that is decoded.
func (p *span) mark(cmd *cache.Command, args [][]byte) (ok bool) {
	p.whole, p.skips, p.follows = cmd == multiRow, false, false
	if p.whole && len(args) == 2 {
		var at int64
		if at, ok = cache.ParseInt(args[1]); !ok {
			return false
		}
		p.skips = uint64(at) != p.entries[0].Index
	}
	return true
}
