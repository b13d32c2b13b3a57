package commit

import (
	"sync/atomic"
	"time"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/commit/pendingkeys"
)

// ReadCounts counts the calls in read-only batches. Any goroutine may read it.
type ReadCounts struct {
	Remote     atomic.Int64 // calls that waited for Cluster.Confirm, or were forwarded by another node
	Local      atomic.Int64 // calls that ran under a leader's lease, or needed no lease
	AtFollower atomic.Int64 // calls that ran under a follower's lease
}

// readIndex is a Cluster.Confirm in flight.
type readIndex struct {
	id    uint64
	open  bool // false if this slot is unused
	asked time.Duration
	reads Queue // empty if the request only measures the round trip
}

// confirm requests confirmations for the waiting reads, as far as the limits in inflight.go allow. If no reads are
// waiting, it may request one just to measure the round trip.
func (p *Pipeline) confirm() {
	for !p.held && (p.reads.first != nil || p.inFlight.probeDue() && !p.sealed) {
		i, inFlight, now := 0, 0, p.Env.Elapsed()
		for k := range p.indexes {
			if p.indexes[k].open {
				inFlight++
			} else {
				i = k
			}
		}
		if !p.inFlight.asksAgain(inFlight, now) {
			return
		}
		id := p.Env.Random()/UnderWay*UnderWay + uint64(i)
		p.indexes[i] = readIndex{id: id, open: true, asked: now}
		p.inFlight.asked, p.inFlight.unprobed = now, 0
		p.indexes[i].reads.add(&p.reads)
		if !p.Cluster.Confirm(id) {
			p.Confirmed(id, Busy)
		}
	}
}

// Confirmed delivers the answer to Cluster.Confirm. The ids in flight are distinct modulo UnderWay, so the caller can
// keep the answers in an array.
func (p *Pipeline) Confirmed(id uint64, end End) {
	var reads Queue
	if q := &p.indexes[id%UnderWay]; q.id == id && q.open {
		q.open = false
		reads.add(&q.reads)
		p.inFlight.confirmed(p.Env.Elapsed() - q.asked)
	}
	switch {
	case reads.first == nil:
	case end == Fresh:
		for r := reads.first; r != nil; r = r.next {
			r.confirmed = true
		}
		p.ready.add(&reads)
	case p.Submits:
		p.putBack(&reads, &p.reads, Busy) // retry with the next leader
	default:
		p.putBack(&reads, &p.reads, end)
	}
}

// ConfirmsScript reports whether the reads waiting for confirmation id include a script.
func (p *Pipeline) ConfirmsScript(id uint64) bool {
	q := &p.indexes[id%UnderWay]
	for r := q.reads.first; r != nil && q.id == id; r = r.next {
		if hasScript(r.Batch) {
			return true
		}
	}
	return false
}

func hasScript(b *cache.Batch) bool {
	for c := b.First; c != nil; c = c.Next {
		if s, _ := script.Of(c.Cmd); s != nil {
			return true
		}
	}
	return false
}

// Unaffected reports whether the replies to a read-only batch are independent of all pending entries.
func (r *Request) Unaffected(by *pendingkeys.Keys) bool {
	if by.Empty() {
		return true
	}
	for c := r.Batch.First; c != nil; c = c.Next {
		if !usesOnlyItsKeys(c) && c.Cmd.Categories&cache.CategoryTransaction == 0 { // EXEC only completes the reply
			return false
		}
		for i := range c.Keys {
			if by.Has(c.Keys[i].Bytes) {
				return false
			}
		}
	}
	return !r.Batch.Whole || r.Sender.Watches() == 0
}

// usesOnlyItsKeys reports whether a call is certain to access only the keys in its arguments.
func usesOnlyItsKeys(c *cache.Call) bool {
	s, _ := script.Of(c.Cmd)
	return len(c.Keys) > 0 && c.Cmd.Scope == cache.ScopeKeys && (s == nil || s.Confined)
}

// runReady runs the batches that need no entry and no further confirmation.
func (p *Pipeline) runReady() {
	if p.ready.first == nil {
		return
	}
	now := p.Time() // after all these batches arrived, and before any of them is answered
	p.lap()
	for r := p.ready.Pop(); r != nil; r = p.ready.Pop() {
		fails := r.last != nil
		if r.Exclusive && !fails && !p.executor.HoldsAll {
			p.runHolding(r)
			continue
		}
		if fails || !p.Suspended && (p.Hook == nil || !p.Hook.Withhold(r)) {
			ran := r.Batch.Ran
			if sliced := p.read(r, now); r.confirmed {
				if p.executor.Reads.Remote.Add(int64(r.Batch.Ran - ran)); p.continueReads(r, sliced) {
					continue
				}
			}
		}
		p.Finish(r)
	}
}

// continueReads queues the remaining reads that are covered by r's confirmation, and reports whether there are any.
func (p *Pipeline) continueReads(r *Request, sliced bool) bool {
	if !sliced {
		if r = r.nextRead(); r == nil {
			return false
		}
		// A script waits for a later turn, because ConfirmsScript has not warned the owner about this batch.
		if r.ran*slowCost < sliceCalls && !hasScript(r.Batch) {
			p.ready.Push(r)
			return true
		}
	}
	if p.sliced.first == nil {
		p.Cluster.After(0, p.readSlices)
	}
	r.ran = 0
	p.sliced.Push(r)
	return true
}

// readSlices resumes the read-only batches that have paused. Each runs one slice: calls that cost about sliceCalls.
func (p *Pipeline) readSlices() {
	p.ready.add(&p.sliced)
	p.Advance()
}

// slowCost is how much a command without the Fast flag counts toward sliceCalls. A fast command counts as 1.
const slowCost = 4

// cost returns how much a call counts toward sliceCalls.
func cost(c *cache.Call) int {
	if c.Cmd.Flags&cache.Fast != 0 {
		return 1
	}
	return slowCost
}

// nextSlice returns the first call in a read-only batch that must wait for a later turn, or nil.
func nextSlice(b *cache.Batch) *cache.Call {
	c := b.First
	for spent := 0; c != nil && spent < sliceCalls; c = c.Next {
		spent += cost(c)
	}
	return c
}

// runHolding runs an exclusive request once all shards are held. It is a separate function because a closure in
// runReady's loop would allocate for every request.
func (p *Pipeline) runHolding(r *Request) {
	p.Cluster.HoldAll(func() {
		p.ready.Push(r)
		p.Advance()
	})
}

// Finish completes a request after Read, unless the Hook parks it.
func (p *Pipeline) Finish(r *Request) {
	if p.Hook == nil || !p.Hook.Park(r) {
		p.finished(r)
	}
}

// Read runs a batch immediately. The batch must not change anything: any writes in it must have been rejected, or have
// nothing to do at time now.
func (p *Pipeline) Read(r *Request, now cache.Millis) {
	p.lap()
	p.read(r, now)
}

// lap returns the time since it was last called. Consecutive batches share one clock reading, because reading the clock
// takes as long as a GET.
func (p *Pipeline) lap() time.Duration {
	last := p.lapped
	p.lapped = p.Env.Elapsed()
	return p.lapped - last
}

// spend charges the time of the last slice to its batch.
func (p *Pipeline) spend(b *cache.Batch) {
	b.Spent += p.lap()
}

// read runs a batch, and reports whether it stopped only because its slice ended.
func (p *Pipeline) read(r *Request, now cache.Millis) (sliced bool) {
	b, first := r.Batch, r.Batch.First
	b.Timing.Began = p.lapped
	if r.until == nil && r.last == nil && !b.Whole && p.Cluster != nil {
		r.until = nextSlice(b)
		sliced = r.until != nil
	}
	for c := b.First; c != r.until; c = c.Next {
		c.Now = now
	}
	if b.Whole && b.First.Verdict <= cache.Accepted {
		b.Refuse(CheckTxn(b, r.Sender.Touched(now), p.executor.judge))
	}
	if r.until != nil {
		defer cutBefore(b, r.until)()
		r.until = nil
	}
	if full := b.Full; r.last != nil { // every call fails, and none may be left over for another node
		b.Full = 0
		p.executor.space.Run(b)
		b.Full = full
	} else if r.Exclusive && b.First.Verdict <= cache.Accepted {
		p.Cluster.RunExclusive(r)
	} else {
		b.Pauses = b.Whole
		p.executor.space.Run(b)
		b.Pauses = false
	}
	p.spend(b)
	if b.First == nil && first != nil && first.Empty {
		p.Waiters.Block(r, first)
	}
	return sliced && b.First == nil
}

// cutBefore truncates a batch before the call rest. It returns a function that reattaches the remaining calls.
func cutBefore(b *cache.Batch, rest *cache.Call) func() {
	last := b.First
	for last.Next != rest {
		last = last.Next
	}
	last.Next = nil
	return func() {
		if last.Next = rest; b.First == nil {
			b.First = rest
		}
	}
}
