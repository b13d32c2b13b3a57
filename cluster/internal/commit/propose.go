package commit

import (
	"time"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/internal/commit/entry"
	"duva/cluster/internal/level"
)

// proposal is an entry under way.
type proposal struct {
	id    uint64
	parts Queue // the batches whose commands it has; empty: there is no such entry
	full  bool  // it had no room for all batches that waited
	vague bool  // its effect on memory is known only when it has been applied
	bytes int   // of its commands
	balance

	left  time.Duration // when it was proposed
	term  uint64        // in which it was submitted
	until time.Duration // when the Pipeline gives it up, if it was submitted
}

// propose closes the next entry and passes it to the log. It reports whether there was one.
func (p *Pipeline) propose() bool {
	p.inFlight.due = p.entryDue() // once, because Allow and fill must agree
	if p.CanPropose() && p.awaitsRewind() {
		return false
	}
	id := p.Env.Random()
	p.Log.Prepare()
	p.writer.Known = p.knownTexts()
	waiting := p.writes.n
	e, size := p.fill()
	if p.starves() && p.Cluster != nil {
		p.Cluster.Starved()
	}
	if size == 0 {
		p.writer.Finish()
		return false
	}
	e.id = id
	if p.filling.long {
		p.long = id
	}
	if p.Hook != nil {
		p.Hook.Closed(id)
	}
	data, now := p.encode(e, size), p.Env.Elapsed()
	e.left, p.inFlight.proposed, p.inFlight.due = now, now, false
	p.linger.left(waiting-p.writes.n, now)
	e.until = now + SubmitPatience*time.Duration(1+len(data)/(8*EntryBytes))
	var ok bool
	if e.term, ok = p.Log.Propose(id, data); !ok {
		p.abort(id, Busy)
	}
	p.admitGuests()
	return true
}

// fill moves waiting batches to the next entry, if slot has a place for it. size is the length of its commands, or 0 if there is no entry.
// A refused write keeps its place in its batch.
//
// If a batch does not fit, the rest of it waits until its first part has been applied. Otherwise the first part could be
// refused and run again after the second.
func (p *Pipeline) fill() (e *proposal, size int) {
	switch {
	case p.held || p.writes.first == nil:
		return nil, 0
	case !p.Proposes(): // the batches return to their sessions, which find the new leader
		p.back.add(&p.writes)
		p.held = true
		return nil, 0
	}
	if e = p.slot(); e == nil {
		return nil, 0
	}
	judge := p.executor.judge
	if p.relief != entry.NoRelief {
		judge = p.relieving(judge)
	}
	p.clock, p.filling = p.Time(), filling{}
	full := false
	for !full && p.writes.first != nil {
		r, before := p.writes.first, size
		p.allowance.entry.frees += r.Frees
		p.filling.built, p.filling.uncounted, p.filling.copied = 0, false, 0
		size, full = p.fitRequest(r, e, size, judge)
		switch {
		case size > before: // it has writes in the entry, so it waits for the commit
			e.parts.Push(p.writes.Pop())
			if r.until = nil; r.waits {
				p.Hook.Forget()
			}
			if r.Then != nil && !full {
				size, full = p.addNextBatches(r, e, size, judge)
			}
		case r.until != nil: // its first calls write nothing, and must run before the rest is judged
			p.refused(p.writes.Pop())
		case r.waits: // at the head of the queue, it would make all clients wait for its origin
			r.Batch.Waits++
			if !p.Hook.Park(p.writes.Pop()) {
				panic("commit: a request waits for nothing")
			}
		case !full: // all its writes are refused; if the entry were full, it would have to keep its place
			p.refused(p.writes.Pop())
		}
	}
	if size > 0 {
		e.full, e.balance = full && !p.allowance.starved, p.allowance.entry
		e.bytes, e.vague = size, p.allowance.unknown
	}
	return e, size
}

// fitRequest is fit or fitTxn.
func (p *Pipeline) fitRequest(r *Request, e *proposal, size int, judge Judge) (_ int, full bool) {
	r.last, r.until, r.waits, r.confirmed = nil, nil, false, false
	if r.Batch.Whole {
		return p.fitTxn(r, e, size, judge)
	}
	return p.fit(r, size, judge)
}

// fit judges the writes of a batch and sets last to the last call for which an entry has room. size is the length of the
// commands in the entry, before and after the batch. full is true if the entry has no room for the whole batch.
func (p *Pipeline) fit(r *Request, size int, judge Judge) (_ int, full bool) {
	if r.Judge != nil {
		judge = r.Judge
	}
	for c := r.Batch.First; c != nil; r.last, c = c, c.Next {
		if c.Answered() { // it has taken effect elsewhere, and must not run twice
			continue
		}
		// A batch cannot stop within an entry, and its client may not read.
		if p.filling.copied > int64(r.Batch.Full) {
			r.until = c
			return size, false
		}
		// An earlier call may run for an unknown time, which a TTL in the same entry would lose.
		if p.filling.uncounted && c.Cmd.Flags&cache.Write != 0 && script.UsesTime(c.Cmd, c.Args) {
			r.until = c
			return size, false
		}
		work := p.examine(c)
		// A long call would delay the replies of the entry so far, and a preview must see their effects.
		if work >= cache.LongWork && size > 0 || p.awaitsPreview(c, size) {
			return size, true
		}
		long := p.filling.add(work)
		write := c.Cmd.Flags&cache.Write != 0
		if !write && r.Batch.Full != 0 && p.allowance.space != nil {
			p.filling.copied += p.replyBytes(c)
		}
		if write && c.Verdict != cache.Unloaded {
			switch p.allowance.admit(r, c) {
			case waitsForRoom: // the entry ends, or else smaller writes would take the room that evictions make
				return size, true
			case noRoom: // the later calls still run, because they may free memory
				c.Verdict = cache.NoMemory
				continue
			}
		}
		// A call that waits for its origin holds back only its own client, so the entry stays open.
		if p.Hook != nil && p.stops(r, c, judge) {
			r.waits = true
			return size, false
		}
		// The writes behind a long read need a later time than this entry has.
		if long && !write && c.Next != nil {
			r.until = c.Next
			return size, false
		}
		if !write || c.Verdict == cache.Unloaded {
			continue
		}
		adds := p.foresee(c, new(cache.Tally))
		// At these levels no replica measures a command, so only the estimate keeps it from killing all of them.
		if adds > p.filling.bound.Bytes() && p.Terms.Level < level.Budget {
			c.Verdict = cache.Outgrown
			continue
		}
		length, extra := p.writer.Measure(c)
		if c.Verdict = judge(c); p.tooLong(length) {
			c.Verdict = cache.TooLong
		}
		if c.Verdict != cache.Accepted {
			continue
		}
		if size > 0 && size+length+extra > p.most { // an empty entry takes it anyway, or it would wait forever
			return size, true
		}
		size += length + extra
		p.allowance.enter()
		if p.Hook != nil {
			p.Hook.Accept(c, p.clock)
		}
		size += p.Waiters.Attach(r, c, p.most-size, p.clock, judge)
		// The next write needs a bound from the memory that this one leaves, and a time after its end.
		if p.filling.grows(adds) || long {
			r.last, p.filling.long = c, true
			return size, true
		}
	}
	return size, false
}

// replyBytes estimates the memory of the reply to a read. For a slow command it is a guess, which lets one slice of
// them share an entry.
func (p *Pipeline) replyBytes(c *cache.Call) int64 {
	if c.Cmd.Flags&(cache.Fast|cache.ReadOnly) == cache.ReadOnly {
		return pipelinedReplyBytes * slowCost / sliceCalls
	}
	return p.allowance.space.Copies(c)
}

// awaitsPreview reports whether a call has to wait for earlier writes: see Hook.Previews. For size see fit.
func (p *Pipeline) awaitsPreview(c *cache.Call, size int) bool {
	return p.Hook != nil && p.Hook.Previews(c) && (size > 0 || !p.settled() || p.besides(nil))
}

// stops reports whether the Hook ends the entry before a call. The calls before a diverted one have to run first.
func (p *Pipeline) stops(r *Request, c *cache.Call, judge Judge) bool {
	if d := p.Hook.Admit(r, c, p.clock); d != Proceed {
		return d == Wait
	}
	waits := p.Hook.Divert(r, c, p.clock, judge) == Wait
	if waits && c != r.Batch.First {
		r.until = c
	}
	return waits
}

// tooLong reports whether an entry cannot have a command or transaction of this length. Nodes that know only the levels below
// level.Terms refuse an entry of more than cache.MaxReplicated bytes, so there the rest of the entry counts, too.
func (p *Pipeline) tooLong(length int) bool {
	if p.Terms.Level < level.Terms {
		length += entry.PrefixBytes + len(p.preamble)
	}
	return length > cache.MaxReplicated
}

// encode returns the bytes of an entry. committed.stamp counts its writes in the same order.
func (p *Pipeline) encode(e *proposal, size int) []byte {
	w := &p.writer
	w.Timing, w.Bound, w.Spare = p.timingOf(e), p.filling.bound, p.filling.spare
	if w.Timing.Scripts > 0 {
		p.listTexts(e)
	}
	checks := hasCheckpoints(p.Terms.Level, w.Timing.Long)
	if checks {
		p.placeCheckpoints(e)
	}
	w.Past = p.pastOf(e)
	w.Start(p.clock, e.id, p.Terms, p.preamble, size)
	for r := e.parts.first; r != nil; r = r.next {
		txn := r.Batch.Whole && (!r.follows || HasWrite(r.Batch))
		for c := r.Batch.First; c != r.last.Next; c = c.Next {
			if checks && c.Checked {
				w.Checkpoint()
			}
			if c == r.Batch.First && txn {
				w.BeginTxn(r.at)
			}
			if proposed(c) {
				w.Call(c)
			} else if w.Timing.Scripts > 0 && entry.IsScript(c) {
				w.Skip()
			}
			if c == r.last && txn {
				w.EndTxn()
			}
			for _, a := range r.Pops {
				if a.after == c {
					w.Call(a.Pop.last)
				}
			}
		}
	}
	return w.Finish()
}

// take ends the entry under way with an id, and returns it. It has no parts if there is no such entry: then another
// node or an earlier process has proposed it, or this Pipeline has given it up.
func (p *Pipeline) take(id uint64) (taken proposal) {
	for i := range p.entries {
		if e := &p.entries[i]; e.id == id && e.parts.first != nil {
			taken, *e = *e, proposal{}
			break
		}
	}
	return taken
}

// proposing reports whether an entry is under way.
func (p *Pipeline) proposing() bool {
	for i := range p.entries {
		if p.entries[i].parts.first != nil {
			return true
		}
	}
	return false
}
