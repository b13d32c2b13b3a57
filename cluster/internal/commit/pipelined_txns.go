package commit

import "duva/cache"

// A pipeline of transactions has one batch for each. With an entry for each batch, the client would wait for a round
// trip and a sync after each transaction. So its batches are linked by Request.Then, and share an entry.
//
// Only the first of them, the head, ever waits in a queue or is finished. The next ones join its entry as far as each
// fits completely. When the head has run, the next batch becomes the head. If an entry does not run a later batch, the
// client submits that batch again.
//
// So a client has commands in one entry at a time, and no failover can lose an earlier batch but keep a later one.

// addNextBatches adds the batches that follow a request to its entry. The results are those of fit.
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

// takesNextBatch reports whether another batch may follow one that is completely in the entry. A batch cannot stop
// there, so the replies must be short, and nothing may have run long.
func (p *Pipeline) takesNextBatch(r *Request) bool {
	f := &p.filling
	for c := r.Batch.First; c != nil && r.Batch.Whole && p.allowance.space != nil; c = c.Next {
		f.copied += p.replyBytes(c)
	}
	return p.Hook == nil && !f.uncounted && f.work < cache.LongWork && f.copied < pipelinedReplyBytes
}

// pipelinedReplyBytes is the memory of replies from which linked batches return to their client.
const pipelinedReplyBytes = 256 << 10

// finished ends a request that has run, or lets its next batch take its place.
func (p *Pipeline) finished(r *Request) {
	if r.Then != nil && r.Then.follows {
		r.Then.follows = false
		return
	}
	p.executor.Finished.Push(r)
}

// dropNextBatches keeps only the heads of batches that their entry will not run.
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

// clients returns the number of requests that are heads.
func (q *Queue) clients() (n int) {
	for r := q.first; r != nil; r = r.next {
		if !r.follows {
			n++
		}
	}
	return n
}

// nextRead returns the batch that shares the confirmation of one that has run, or nil.
func (r *Request) nextRead() *Request {
	next, replies := r.Then, r.replies+r.Batch.Reply.Held()
	if next == nil || r.Batch.First != nil || replies >= pipelinedReplyBytes || HasWrite(next.Batch) {
		return nil
	}
	next.last, next.until, next.confirmed = nil, nil, true
	next.replies, next.ran = replies, r.ran+r.Batch.Ran
	return next
}
