package commit

import "duva/cache"

// When a client pipelines transactions, each one is a separate batch. If every batch needed its own entry, the client
// would wait for a round trip and an fsync per transaction. So the batches are linked through Request.Then, and share
// an entry.
//
// Only the first batch, the head, is ever queued or finished. Each following batch may join the head's entry if the
// batch before it fits completely. Once the head has run, the next batch becomes the head. If the entry doesn't run one
// of the later batches, the client submits that batch again.
//
// A client therefore has commands in only one entry at a time, so a failover cannot lose an earlier batch while keeping
// a later one.

// addNextBatches adds the batches linked after r to r's entry. It returns the same results as fit.
func (p *Pipeline) addNextBatches(r *Request, e *proposal, size int, judge Judge) (_ int, full bool) {
	for ; !full && r.Then != nil && r.last == r.Batch.Last && p.takesNextBatch(r); r = r.Then {
		next := r.Then
		size, full = p.fitRequest(next, e, size, judge)
		next.until = nil
		if next.last == nil {
			next.Batch.Refuse(cache.Unjudged)
			break
		}
		next.follows = true
		e.parts.Push(next)
	}
	return size, full
}

// takesNextBatch reports whether another batch may follow r, which is entirely in the entry. The client receives no
// replies between the two, so the replies so far must be small, and nothing so far may run long.
func (p *Pipeline) takesNextBatch(r *Request) bool {
	f := &p.filling
	for c := r.Batch.First; c != nil && r.Batch.Whole && p.allowance.space != nil; c = c.Next {
		f.copied += p.replyBytes(c)
	}
	return p.Hook == nil && !f.uncounted && f.work < cache.LongWork && f.copied < pipelinedReplyBytes
}

// pipelinedReplyBytes is the total reply size at which linked batches go back to their client.
const pipelinedReplyBytes = 256 << 10

// finished completes a request that has run, unless its next batch is in the same entry and becomes the new head.
func (p *Pipeline) finished(r *Request) {
	if r.Then != nil && r.Then.follows {
		r.Then.follows = false
		return
	}
	p.executor.Finished.Push(r)
}

// dropNextBatches removes all but the heads from a queue of batches that their entry will not run.
func dropNextBatches(parts *Queue) {
	var heads Queue
	for r := parts.Pop(); r != nil; r = parts.Pop() {
		if r.follows {
			r.follows = false
		} else {
			heads.Push(r)
		}
	}
	*parts = heads
}

// clients returns the number of clients with requests in the queue, by counting the heads.
func (q *Queue) clients() (n int) {
	for r := q.first; r != nil; r = r.next {
		if !r.follows {
			n++
		}
	}
	return n
}

// nextRead returns the read-only batch after r if it can reuse r's confirmation, or nil. r has already run.
func (r *Request) nextRead() *Request {
	next, replies := r.Then, r.replies+r.Batch.Reply.Held()
	if next == nil || r.Batch.First != nil || replies >= pipelinedReplyBytes || HasWrite(next.Batch) {
		return nil
	}
	next.last, next.until, next.confirmed = nil, nil, true
	next.replies, next.ran = replies, r.ran+r.Batch.Ran
	return next
}
