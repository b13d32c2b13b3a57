package commit

import "duva/cache"

// Request is a batch passing through a Pipeline. The Pipeline owns it from Add until it appears in Executor.Finished or
// the Hook parks it. Any calls left in the batch at that point have not run, and the sender must work out where to run
// them.
type Request struct {
	Batch  *cache.Batch
	Sender Sender

	Judge     Judge // if set, replaces cache.Space.Judge, and the request is not retried if the disk is full
	Frees     int64 // bytes that the batch evicts
	Urgent    bool  // goes ahead of the queued writes
	Exclusive bool  // a transaction that also uses other shards; see Cluster.HoldAll
	Pop       bool  // a blocked client's pop; see Waiters

	Pops []Attached // the pops in the same entry, in the order of the calls that they follow

	// Then is the same client's next batch, which may run together with this one; see pipelined_txns.go. Neither batch
	// watches keys.
	Then    *Request
	follows bool // this batch is in an entry as the Then of the previous batch
	replies int  // size of the replies to the earlier batches that share its confirmation
	ran     int  // how many calls of those batches ran in the current turn

	confirmed  bool // its reads have been confirmed
	sendsPlain bool // it publishes outside the log, possibly after its remaining calls are proposed; see pastOf

	next *Request
	// last is the last call that runs with the entry. Pipeline.fail also sets it, to mark that all calls fail. If it is
	// nil, the request is in no entry, and the batch may stop early when its reply buffer is full.
	last *cache.Call
	// until, if set, is the call before which the request goes back to its client, because the Hook diverts that call
	// or the earlier replies are large, for example.
	until *cache.Call
	waits bool   // the Hook stopped the first call that is not in the entry
	tries uint8  // how many of its entries landed at the wrong index
	at    uint64 // the only log index at which the transaction may run, or 0 for any
}

// Sender is the client, or the part of the server, that sent a Request. It knows which keys a transaction watches.
type Sender interface {
	Watches() int                  // the number of watched keys
	Watched(k *cache.Key) bool     // reports whether k is watched, in any database
	Touched(now cache.Millis) bool // reports whether a watched key has changed
}

// Attached is a blocked client's pop that shares an entry with another client's call.
type Attached struct {
	after *cache.Call
	Pop   *Request
}

// Attach schedules a pop to run directly after one of the request's calls. In a transaction, after is the last call.
func (r *Request) Attach(after *cache.Call, pop *Request) {
	pop.last = pop.Batch.First
	r.Pops = append(r.Pops, Attached{after, pop})
}

// HasWrite reports whether a batch has a write.
func HasWrite(b *cache.Batch) bool { return firstWrite(b) != nil }

// firstWrite returns the first write of a batch, or nil.
func firstWrite(b *cache.Batch) *cache.Call {
	c := b.First
	for c != nil && c.Cmd.Flags&cache.Write == 0 {
		c = c.Next
	}
	return c
}

// proposed reports whether a call is encoded in its batch's entry. Reads and rejected writes are not.
func proposed(c *cache.Call) bool {
	return c.Cmd.Flags&cache.Write != 0 && c.Verdict == cache.Accepted
}

// Queue is a linked list of requests. A request can only be in one queue at a time.
type Queue struct {
	first, last *Request
	n           int
}

// Push adds a request at the end.
func (q *Queue) Push(r *Request) {
	r.next = nil
	if q.first == nil {
		q.first = r
	} else {
		q.last.next = r
	}
	q.last = r
	q.n++
}

// Pop removes the first request and returns it, or nil.
func (q *Queue) Pop() *Request {
	r := q.first
	if r != nil {
		q.first, r.next = r.next, nil
		q.n--
	}
	return r
}

// add moves all requests of another queue to the end of q.
func (q *Queue) add(o *Queue) {
	if o.first == nil {
		return
	}
	if q.first == nil {
		q.first = o.first
	} else {
		q.last.next = o.first
	}
	q.last = o.last
	q.n += o.n
	*o = Queue{}
}

// precede moves all requests of another queue to the beginning of q.
func (q *Queue) precede(o *Queue) {
	if o.first != nil {
		o.add(q)
		*q, *o = *o, Queue{}
	}
}

// Len returns the number of requests.
func (q *Queue) Len() int { return q.n }

// pushFront adds a request at the beginning.
func (q *Queue) pushFront(r *Request) {
	r.next = nil
	q.precede(&Queue{r, r, 1})
}
