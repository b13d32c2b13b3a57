package commit

import "duva/cache"

// Request is a batch on its way through a Pipeline. It belongs to the Pipeline from Add until it is in Executor.Finished, or the Hook parks it.
// Calls that remain in the batch then have not run, and the sender finds out where to run them.
type Request struct {
	Batch  *cache.Batch
	Sender Sender

	Judge     Judge // replaces cache.Space.Judge, and the request gets only one entry if the disk is full; may be nil
	Frees     int64 // bytes that the batch evicts
	Urgent    bool  // it precedes the writes that wait
	Exclusive bool  // it is a transaction that uses other shards too: see Cluster.HoldAll
	Pop       bool  // it is the pop of a waiting client: see Waiters

	Pops []Attached // in the entry, in the order of their calls

	// Then is the next batch of the same client, which may run with this one: see pipelined_txns.go. Neither watches
	// keys.
	Then    *Request
	follows bool // it is in an entry behind the batch whose Then it is
	replies int  // bytes of those to the earlier batches that share its confirmation
	ran     int  // calls of those batches in the present turn

	confirmed  bool // it may read
	sendsPlain bool // it publishes outside the log, perhaps only after its rest has been proposed: see pastOf

	next  *Request
	last  *cache.Call // the last call that runs with the entry; nil: not in an entry, and the batch may stop when it is full
	until *cache.Call // the request returns to its client before this call, which the Hook diverts or long replies precede; nil: it has none
	waits bool        // the Hook has stopped the first call that is not in the entry
	tries uint8       // number of entries that were at another index than at
	at    uint64      // the only index at which the entry may run the transaction; 0: any
}

// Sender is the client of a Request, or a part of the server. It knows the keys that a transaction watches.
type Sender interface {
	Watches() int                  // the number of watched keys
	Watched(k *cache.Key) bool     // reports whether this is one of them, in any database
	Touched(now cache.Millis) bool // reports whether one of them has changed
}

// Attached is the pop of a waiting client in the entry of another client's call.
type Attached struct {
	after *cache.Call
	Pop   *Request
}

// Attach makes a pop run directly after a call of the request. In a transaction, after is the last call.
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

// proposed reports whether a call of a batch in an entry is in the entry itself.
func proposed(c *cache.Call) bool {
	return c.Cmd.Flags&cache.Write != 0 && c.Verdict == cache.Accepted
}

// Queue is a list of requests. A request is in one queue at a time.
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
