package commit

import "duva/cache"

// The batches of one client form a convoy by Request.Then. Only one of them, the head, ever waits in a queue or is
// finished. The following ones ride with it, as far as each fits completely into the same entry. When the head has run,
// its rider becomes the head. Riders whose entry does not run them simply stay behind, and the client adds them later.
//
// So a client has commands in one entry at a time, and no failover can lose an earlier batch but keep a later one.

// board adds the batches that follow a request to its entry. The results are those of fit.
func (p *Pipeline) board(r *Request, e *proposal, size int, judge Judge) (_ int, full bool) {
	for ; !full && r.Then != nil && r.last == r.Batch.Last && p.takesRider(r); r = r.Then {
		rider := r.Then
		size, full = p.fitRequest(rider, e, size, judge)
		rider.until = nil
		if rider.last == nil {
			rider.Batch.Refuse(cache.Unjudged)
			break
		}
		rider.rides = true
		e.parts.Push(rider)
	}
	return size, full
}

// takesRider reports whether another batch may follow one that is completely in the entry. A batch cannot stop there,
// so the replies must be short, and nothing may have run long.
func (p *Pipeline) takesRider(r *Request) bool {
	f := &p.filling
	for c := r.Batch.First; c != nil && r.Batch.Whole && p.allowance.space != nil; c = c.Next {
		f.copied += p.replyBytes(c)
	}
	return p.Hook == nil && !f.uncounted && f.work < cache.LongWork && f.copied < convoyReplies
}

// convoyReplies is the memory of replies from which a convoy returns to its client.
const convoyReplies = 256 << 10

// finished ends a request that has run, or lets its rider take its place.
func (p *Pipeline) finished(r *Request) {
	if r.Then != nil && r.Then.rides {
		r.Then.rides = false
		return
	}
	p.executor.Finished.Push(r)
}

// dropRiders removes the riders from batches that their entry will not run.
func dropRiders(parts *Queue) {
	var heads Queue
	for r := parts.Pop(); r != nil; r = parts.Pop() {
		if r.rides {
			r.rides = false
		} else {
			heads.Push(r)
		}
	}
	*parts = heads
}

// clients returns the number of requests that are no riders.
func (q *Queue) clients() (n int) {
	for r := q.first; r != nil; r = r.next {
		if !r.rides {
			n++
		}
	}
	return n
}

// nextRead returns the batch that shares the confirmation of one that has run, or nil.
func (r *Request) nextRead() *Request {
	next, replies := r.Then, r.replies+r.Batch.Reply.Held()
	if next == nil || r.Batch.First != nil || replies >= convoyReplies || HasWrite(next.Batch) {
		return nil
	}
	next.last, next.until, next.confirmed = nil, nil, true
	next.replies, next.ran = replies, r.ran+r.Batch.Ran
	return next
}
