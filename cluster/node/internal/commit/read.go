package commit

import (
	"time"

	"duva/cache"
	"duva/cache/script"
)

// readIndex is a Cluster.Confirm under way.
type readIndex struct {
	id    uint64
	reads Queue // empty: there is no such Confirm
}

// confirm asks for confirmations while reads wait and a readIndex is free.
func (p *Pipeline) confirm() {
	for p.reads.first != nil {
		id := p.Env.Random()
		i := 0
		for i < UnderWay && p.indexes[i].reads.first != nil {
			i++
		}
		if p.held || i == UnderWay {
			return
		}
		id = id - id%UnderWay + uint64(i)
		p.indexes[i].id = id
		p.indexes[i].reads.add(&p.reads)
		if !p.Cluster.Confirm(id) {
			p.Confirmed(id, Busy)
		}
	}
}

// Confirmed takes the answer to Cluster.Confirm. The ids that are under way differ modulo UnderWay, so the caller can keep the answers in an array.
func (p *Pipeline) Confirmed(id uint64, end End) {
	var reads Queue
	if q := &p.indexes[id%UnderWay]; q.id == id {
		reads.add(&q.reads)
	}
	switch {
	case end == Fresh:
		p.ready.add(&reads)
	case p.Submits:
		p.putBack(&reads, &p.reads, Busy) // the node asks the next leader
	default:
		p.putBack(&reads, &p.reads, end)
	}
}

// ConfirmsScript reports whether the reads that wait for a confirmation contain a script.
func (p *Pipeline) ConfirmsScript(id uint64) bool {
	q := &p.indexes[id%UnderWay]
	for r := q.reads.first; r != nil && q.id == id; r = r.next {
		for c := r.Batch.First; c != nil; c = c.Next {
			if s, _ := script.Of(c.Cmd); s != nil {
				return true
			}
		}
	}
	return false
}

// runReady runs the batches that need no entry and no further confirmation.
func (p *Pipeline) runReady() {
	if p.ready.first == nil {
		return
	}
	now := p.Time() // all these batches have arrived before it, and are answered after it
	p.lap()
	for r := p.ready.Pop(); r != nil; r = p.ready.Pop() {
		fails := r.last != nil
		if r.Exclusive && !fails && !p.executor.HoldsAll {
			p.runHolding(r)
			continue
		}
		if fails || !p.Suspended && (p.Hook == nil || !p.Hook.Withhold(r)) {
			p.read(r, now)
		}
		p.Finish(r)
	}
}

// runHolding is a function of its own because a closure in the loop of runReady would allocate for each request.
func (p *Pipeline) runHolding(r *Request) {
	p.Cluster.HoldAll(func() {
		p.ready.Push(r)
		p.Advance()
	})
}

// Finish ends a request after Read, unless the Hook parks it.
func (p *Pipeline) Finish(r *Request) {
	if p.Hook == nil || !p.Hook.Park(r) {
		p.executor.Finished.Push(r)
	}
}

// Read runs a batch at once. It must change nothing: its writes, if it has any, have been refused or find nothing to do at this time.
func (p *Pipeline) Read(r *Request, now cache.Millis) {
	p.lap()
	p.read(r, now)
}

// lap returns the time since its last call. Batches that run one after the other share a look at the clock, which takes as long as a GET.
func (p *Pipeline) lap() time.Duration {
	last := p.lapped
	p.lapped = p.Env.Elapsed()
	return p.lapped - last
}

func (p *Pipeline) read(r *Request, now cache.Millis) {
	b, first := r.Batch, r.Batch.First
	for c := b.First; c != nil; c = c.Next {
		c.Now = now
	}
	if b.Whole && b.First.Verdict <= cache.Accepted {
		b.Refuse(CheckTxn(b, r.Sender.Touched(now), p.executor.judge))
	}
	if r.until != nil {
		defer cutBefore(b, r.until)()
		r.until = nil
	}
	if full := b.Full; r.last != nil { // all calls fail, and none may remain for another node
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
	b.Spent += p.lap()
	if b.First == nil && first != nil && first.Empty {
		p.Waiters.Block(r, first)
	}
}

// cutBefore ends a batch before one of its calls. The function that it returns adds the rest again.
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
