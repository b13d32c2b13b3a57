package commit

import (
	"slices"

	"duva/cache"
	"duva/cluster/commit/entry"
)

// Ended tells the Pipeline that an entry will never be applied, or that its outcome is unknown and it may be applied
// after its clients have been answered.
func (p *Pipeline) Ended(id uint64, end End) {
	if id == p.rewind {
		p.rewindFailed(end)
		return
	}
	if end == Elsewhere && (p.Submits || p.Cluster == nil) {
		end = Busy // we will submit the writes to the next leader, or there is no other node
	}
	from, forwarded := p.forwarded[id]
	delete(p.forwarded, id)
	switch {
	case end == Unclear && (forwarded || p.Submits): // an entry from a later term will settle the outcome
	case forwarded:
		p.Cluster.Decline(from, id, end)
	default:
		p.abort(id, end)
	}
}

// abort handles an entry that will not be applied, or that this Pipeline will no longer recognize as its own if it is.
func (p *Pipeline) abort(id uint64, end End) {
	parts := p.take(id).parts
	p.detach(&parts, end == Busy)
	if end != Unclear {
		dropNextBatches(&parts)
	} else {
		copy(p.unclear[1:], p.unclear[:])
		p.unclear[0] = id
	}
	if p.Hook != nil && end != Unclear {
		p.Hook.Ended(id, false)
	}
	if end == DiskFull {
		p.diskRefused(&parts)
		return
	}
	p.putBack(&parts, &p.writes, end)
}

// putBack requeues, returns or fails the batches of a failed entry or read index. waiting is the queue that they came
// from.
func (p *Pipeline) putBack(parts, waiting *Queue, end End) {
	switch end {
	case Busy:
		waiting.precede(parts) // fill will check the writes again
		p.held = true
	case Elsewhere:
		p.back.add(parts)
		p.held = true
	case Unclear:
		parts.add(waiting) // these are waiting for the same log, so they fail too
		for r := parts.Pop(); r != nil; r = parts.Pop() {
			p.fail(r)
		}
	default:
		panic("commit: unexpected end " + end.String())
	}
}

// detach removes the attached pops from requests that are no longer in an entry. If again is set, the requests will go
// into another entry, and Waiters.Attach will find the blocked clients again. Otherwise the pops are added to parts,
// and share the requests' outcome.
func (p *Pipeline) detach(parts *Queue, again bool) {
	var all Queue
	for r := parts.Pop(); r != nil; r = parts.Pop() {
		all.Push(r)
		for _, a := range r.Pops {
			if again {
				p.Waiters.Release(a.Pop)
			} else {
				all.Push(a.Pop)
			}
		}
		r.Pops = nil
	}
	*parts = all
}

// fail fails every call in a batch. Calls that were already in an entry may still be executed.
func (p *Pipeline) fail(r *Request) {
	uncertain := r.last != nil
	r.until = nil
	if r.Batch.Whole && uncertain && HasWrite(r.Batch) {
		r.Batch.Refuse(cache.Uncertain)
		p.ready.Push(r)
		return
	}
	for c := r.Batch.First; c != nil; c = c.Next {
		if uncertain && proposed(c) {
			c.Verdict = cache.Uncertain
		} else if p.Submits || p.Slotless {
			c.Verdict = cache.NoLeader
		} else {
			c.Verdict = cache.Down
		}
		uncertain = uncertain && c != r.last
	}
	r.last = r.Batch.Last
	p.ready.Push(r)
}

// Refuse rejects a batch's writes, or a whole transaction, with verdict v, and queues the batch to be answered.
func (p *Pipeline) Refuse(r *Request, v cache.Verdict) {
	for c := r.Batch.First; c != nil; c = c.Next {
		if r.Batch.Whole || c.Cmd.Flags&cache.Write != 0 {
			c.Verdict = v
		}
	}
	p.refused(r)
}

// refused queues a batch that has no accepted write before r.until. If those calls include a read, and the batch is not
// a transaction, it waits for a confirmation like any other read.
func (p *Pipeline) refused(r *Request) {
	r.last = nil
	if r.Batch.Whole {
		p.ready.Push(r)
		return
	}
	for c := r.Batch.First; c != r.until; c = c.Next {
		if c.Cmd.Flags&cache.Write == 0 {
			p.reads.Push(r)
			return
		}
	}
	p.ready.Push(r)
}

// reliefs returns the lowest and highest entry.Relief among the request's writes that are in its entry. A Relief ranks
// how much a write helps to free disk space.
func (r *Request) reliefs() (lowest, highest entry.Relief) {
	lowest = entry.Empties
	for c := r.Batch.First; ; c = c.Next {
		if proposed(c) {
			lowest, highest = min(lowest, entry.ReliefOfWrite(c.Args)), max(highest, entry.ReliefOfWrite(c.Args))
		}
		if c == r.last {
			return lowest, highest
		}
	}
}

// diskRefused handles the batches of an entry that did not fit on the disk. If some of their writes free more space
// than others, those are retried in a new entry without the rest. Otherwise one client's SET could prevent another
// client's DEL from making room.
func (p *Pipeline) diskRefused(parts *Queue) {
	lowest, highest := entry.Empties, entry.NoRelief
	for r := parts.first; r != nil; r = r.next {
		l, m := r.reliefs()
		lowest, highest = min(lowest, l), max(highest, m)
	}
	var again Queue
	for r := parts.Pop(); r != nil; r = parts.Pop() {
		if _, m := r.reliefs(); m == highest && highest > lowest && r.Judge == nil {
			again.Push(r)
		} else {
			p.Refuse(r, cache.DiskFull)
		}
	}
	if again.first != nil {
		p.relief = highest
		p.writes.precede(&again)
	}
}

// reliefJudge returns the judge for the entry after diskRefused. It rejects writes whose entry.Relief is too low.
func (p *Pipeline) reliefJudge(judge Judge) Judge {
	minRelief := p.relief
	p.relief = entry.NoRelief
	return func(c *cache.Call) cache.Verdict {
		if c.Cmd.Flags&cache.Write != 0 && entry.ReliefOfWrite(c.Args) < minRelief {
			return cache.DiskFull
		}
		return judge(c)
	}
}

// takeUnclear removes an entry's id from p.unclear, and reports whether it was there. A replica that is removed and
// added again applies the entry a second time, and must not send its messages again.
func (p *Pipeline) takeUnclear(id uint64) bool {
	i := slices.Index(p.unclear[:], id)
	if i >= 0 {
		p.unclear[i] = 0
	}
	return i >= 0
}
