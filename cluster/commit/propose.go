package commit

import (
	"time"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/commit/entry"
)

// proposal is an entry in flight.
type proposal struct {
	id            uint64
	parts         Queue // the batches whose commands are in the entry; empty if this slot is unused
	full          bool  // the entry had to end early, so another may be sent before it commits; see slot
	unknownGrowth bool  // its effect on memory is unknown until it has been applied
	bytes         int   // size of its commands
	balance

	proposedAt time.Duration // when it was proposed
	term       uint64        // the Raft term in which it was submitted
	deadline   time.Duration // when the Pipeline gives up on it, if it was submitted
}

// propose builds the next entry and passes it to the log. It returns false if no entry could be built.
func (p *Pipeline) propose() bool {
	p.inFlight.due = p.entryDue() // computed once, because Allow and fill must agree
	if p.CanPropose() && p.awaitsRewind() {
		return false
	}
	id := p.Env.Random()
	p.Log.Prepare()
	p.writer.Known = p.knownTexts()
	waiting := p.writes.n
	e, size := p.fill()
	if p.updateStarvation() && p.Cluster != nil {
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
	e.proposedAt, p.inFlight.proposed, p.inFlight.due = now, now, false
	p.linger.noteProposed(waiting-p.writes.n, now)
	e.deadline = now + SubmitPatience*time.Duration(1+len(data)/(8*EntryBytes))
	var ok bool
	if e.term, ok = p.Log.Propose(id, data); !ok {
		p.abort(id, Busy)
	}
	p.appendForwarded()
	return true
}

// fill moves waiting batches into the next entry, if a slot is free. size is the length of the entry's commands, or 0
// if there is no entry. A rejected write keeps its place in its batch.
//
// If only part of a batch fits, the rest waits until the first part has been applied. Otherwise the log could reject
// the first part, which would then be retried after the second.
func (p *Pipeline) fill() (e *proposal, size int) {
	switch {
	case p.held || p.writes.first == nil:
		return nil, 0
	case !p.Proposes(): // the batches go back to their sessions, which will find the new leader
		p.back.add(&p.writes)
		p.held = true
		return nil, 0
	}
	if e = p.slot(); e == nil {
		return nil, 0
	}
	judge := p.executor.judge
	if p.relief != entry.NoRelief {
		judge = p.reliefJudge(judge)
	}
	p.clock, p.filling = p.Time(), filling{}
	full := false
	for !full && p.writes.first != nil {
		r, before := p.writes.first, size
		p.allowance.entry.frees += r.Frees
		p.filling.built, p.filling.uncounted, p.filling.copied = 0, false, 0
		size, full = p.fitRequest(r, e, size, judge)
		switch {
		case size > before: // the batch has writes in the entry, so it waits for the commit
			e.parts.Push(p.writes.Pop())
			if r.until = nil; r.waits {
				p.Hook.Forget()
			}
			if r.Then != nil && !full {
				size, full = p.addNextBatches(r, e, size, judge)
			}
		case r.until != nil: // its first calls don't write, and must run before the rest is checked
			p.refused(p.writes.Pop())
		case r.waits: // the Hook stopped it, and at the head of the queue it would block every client
			r.Batch.Waits++
			if !p.Hook.Park(p.writes.Pop()) {
				panic("commit: a request waits for nothing")
			}
		case !full: // all its writes were rejected, rather than left for the next entry
			p.refused(p.writes.Pop())
		}
	}
	if size > 0 {
		e.full, e.balance = full && !p.allowance.starved, p.allowance.entry
		e.bytes, e.unknownGrowth = size, p.allowance.unknown
	}
	return e, size
}

// fitRequest calls fitTxn for a transaction, and fit for any other batch.
func (p *Pipeline) fitRequest(r *Request, e *proposal, size int, judge Judge) (_ int, full bool) {
	r.last, r.until, r.waits, r.confirmed = nil, nil, false, false
	if r.Batch.Whole {
		return p.fitTxn(r, e, size, judge)
	}
	return p.fit(r, size, judge)
}

// fit checks a batch's writes, and sets r.last to the last call that fits in the entry. It takes the length of the
// entry's commands before the batch, and returns the length after it. full is true if the entry must end here, for
// example because it has no room for the next call.
func (p *Pipeline) fit(r *Request, size int, judge Judge) (_ int, full bool) {
	if r.Judge != nil {
		judge = r.Judge
	}
	for c := r.Batch.First; c != nil; r.last, c = c, c.Next {
		if c.Answered() { // its origin has already accepted or refused it, so it must not run
			continue
		}
		// Limit the buffered replies. The client cannot drain them in the middle of an entry, and may not be reading.
		if p.filling.copied > int64(r.Batch.Full) {
			r.until = c
			return size, false
		}
		// An earlier call may run for an unknown time, which would shorten a TTL set in the same entry.
		if p.filling.uncounted && c.Cmd.Flags&cache.Write != 0 && script.UsesTime(c.Cmd, c.Args) {
			r.until = c
			return size, false
		}
		work := p.examine(c)
		// A long call would delay the replies to the calls already in the entry. A call that the Hook previews must see
		// their effects. Either one goes into the next entry.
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
			case waitsForRoom: // end the entry, or smaller writes would take the memory that evictions free
				return size, true
			case noRoom: // the later calls still run, because they may free memory
				c.Verdict = cache.NoMemory
				continue
			}
		}
		// A call that is waiting for its origin only blocks its own client, so the entry stays open.
		if p.Hook != nil && p.hookStops(r, c, judge) {
			r.waits = true
			return size, false
		}
		// Writes that follow a long read need a later time than this entry's.
		if long && !write && c.Next != nil {
			r.until = c.Next
			return size, false
		}
		if !write || c.Verdict == cache.Unloaded {
			continue
		}
		adds := p.forecast(c, new(cache.Tally))
		length, extra := p.writer.Measure(c)
		if c.Verdict = judge(c); length > cache.MaxReplicated {
			c.Verdict = cache.TooLong
		}
		if c.Verdict != cache.Accepted {
			continue
		}
		if size > 0 && size+length+extra > p.most { // an empty entry must take it, or it would wait forever
			return size, true
		}
		size += length + extra
		p.allowance.enter()
		if p.Hook != nil {
			p.Hook.Accept(c, p.clock)
		}
		size += p.Waiters.Attach(r, c, p.most-size, p.clock, judge)
		// The next write needs a bound based on the memory left after this one, and a time after this one ends.
		if p.filling.grows(adds) || long {
			r.last, p.filling.long = c, true
			return size, true
		}
	}
	return size, false
}

// replyBytes estimates the size of a read's reply. For a command without the Fast flag, it is a guess, chosen so that
// as many of them can share an entry as one call to Apply runs.
func (p *Pipeline) replyBytes(c *cache.Call) int64 {
	if c.Cmd.Flags&(cache.Fast|cache.ReadOnly) == cache.ReadOnly {
		return pipelinedReplyBytes * slowCost / sliceCalls
	}
	return p.allowance.space.Copies(c)
}

// awaitsPreview reports whether a call must wait for earlier writes; see Hook.Previews. size is as in fit.
func (p *Pipeline) awaitsPreview(c *cache.Call, size int) bool {
	return p.Hook != nil && p.Hook.Previews(c) && (size > 0 || !p.settled() || p.besides(nil))
}

// hookStops reports whether the Hook stops a batch before call c. Calls that precede a diverted call must run first.
func (p *Pipeline) hookStops(r *Request, c *cache.Call, judge Judge) bool {
	if d := p.Hook.Admit(r, c, p.clock); d != Proceed {
		return d == Wait
	}
	waits := p.Hook.Divert(r, c, p.clock, judge) == Wait
	if waits && c != r.Batch.First {
		r.until = c
	}
	return waits
}

// encode serializes an entry. It must number the writes in the same order as committed.stamp.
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

// take removes and returns the in-flight entry with the given id. The result has no parts if there is no such entry,
// which means that another node or an earlier process proposed it, or that this Pipeline gave up on it.
func (p *Pipeline) take(id uint64) (taken proposal) {
	for i := range p.entries {
		if e := &p.entries[i]; e.id == id && e.parts.first != nil {
			taken, *e = *e, proposal{}
			break
		}
	}
	return taken
}

// proposing reports whether any of this Pipeline's own entries is in flight.
func (p *Pipeline) proposing() bool {
	for i := range p.entries {
		if p.entries[i].parts.first != nil {
			return true
		}
	}
	return false
}
