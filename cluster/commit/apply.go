package commit

import (
	"slices"
	"time"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/commit/entry"
)

// sliceCalls and sliceBytes limit one call of Apply, called a slice, to about 0.1 ms of ordinary commands. A
// transaction or a group of decoded commands may exceed them.
const (
	sliceCalls = 512
	sliceBytes = 256 << 10
)

// committed holds the entries being applied, and the position within the first one, which is called the open entry.
type committed struct {
	entries  []Entry
	spent    time.Duration // time spent in Apply since Begin
	opened   bool          // whether the fields below describe entries[0]
	watched  bool          // the Witness is watching the entry
	time     cache.Millis
	id       uint64
	header   entry.Header
	recorder cache.Recorder
	listed   []*script.Source // see entry.Reader.Listed
	checks   bool             // the entry may contain checkpoints
	work     int64            // work done by the entry's scripts so far, if checks is set
	tallies  tallies
	logged   cache.Logged // position of the last call that was stamped or decoded

	// If this node proposed the entry and its clients are still waiting:
	parts Queue  // the batches that have not run yet
	begun bool   // the first batch in parts has partly run
	place uint64 // the number of writes stamped so far; joinNext also keeps its running total here
	tick  int64  // TIME for the next script to be stamped, or 0 if the entry has no Timing

	// Otherwise:
	reader  entry.Reader
	decoded *decoder // holds decoded commands while a long one is paused between slices; otherwise nil
}

// Progress is the result of Apply.
type Progress uint8

// The results of Apply.
const (
	Done     Progress = iota // all entries have been applied
	More                     // the owner should handle other messages, then call Apply again
	NeedsAll                 // the owner should call Apply again with Executor.HoldsAll set
)

// Begin hands the next committed entries to the Pipeline, which owns them until End.
func (p *Pipeline) Begin(entries []Entry) { p.applying, p.committed.entries = true, entries }

// End must be called after Apply has returned Done.
func (p *Pipeline) End() {
	p.pasts.read = slices.Delete(p.pasts.read, 0, len(p.pasts.read))
	p.spent.Store(int64(p.committed.spent))
	p.applying, p.committed.entries, p.committed.spent = false, nil, 0
}

// Spent returns how long Apply took for the entries finished by the last End. It is safe for concurrent use.
func (p *Pipeline) Spent() time.Duration { return time.Duration(p.spent.Load()) }

// Applying returns the entries that are not yet fully applied, and whether the Pipeline is between Begin and End.
func (p *Pipeline) Applying() (rest []Entry, applying bool) { return p.committed.entries, p.applying }

// InEntry reports whether an entry is partly applied.
func (p *Pipeline) InEntry() bool { return p.committed.opened }

// settled reports whether all entries that the Pipeline has received are applied.
func (p *Pipeline) settled() bool { return len(p.committed.entries) == 0 }

// Apply runs the committed entries for one short slice of time, so that other requests can run in between.
func (p *Pipeline) Apply() Progress {
	c, space := &p.committed, p.executor.space
	if space.Record(c.recorder); c.opened {
		c.header.Configure(space)
		p.lap()
	}
	began := p.Env.Elapsed()
	defer func() { c.spent += p.Env.Elapsed() - began }()
	defer space.Record(nil)
	space.HoldEffects()
	defer space.ReleaseEffects()
	live := int64(space.Live())
	defer func() { p.growing += int64(space.Live()) - live }()
	for calls, bytes := 0, 0; len(c.entries) > 0; {
		if (calls >= sliceCalls || bytes >= sliceBytes) && !c.reader.InTxn() {
			return p.progress()
		}
		e := &c.entries[0]
		p.fence(e.Term)
		if len(e.Data) == 0 {
			p.index, c.entries = e.Index, c.entries[1:]
			continue
		}
		if !c.opened {
			p.open(e)
			bytes += len(e.Data)
		}
		before := c.place + c.reader.Place()
		if !p.runNext() {
			return p.progress()
		}
		calls += int(c.place+c.reader.Place()-before) + 1
		if c.parts.first == nil && len(c.reader.Rest()) == 0 {
			e = &c.entries[0] // joinNext may have moved on to a later entry
			after := p.measureKeys()
			p.Ledger.Add(e.Index, p.growing+after-live)
			live = after
			p.close(e)
		}
	}
	return Done
}

// progress returns Apply's result when there is work left.
func (p *Pipeline) progress() Progress {
	if r := p.committed.parts.first; r != nil && r.Exclusive {
		return NeedsAll
	}
	return More
}

// open starts applying an entry. In a cluster, if this Pipeline proposed the entry, open also tries to propose the next
// one, so that replication overlaps with applying.
func (p *Pipeline) open(e *Entry) {
	p.witnessOpen(e)
	c, space := &p.committed, p.executor.space
	c.opened, c.time, c.id, c.header, c.place = true, entry.Time(e.Data), entry.ID(e.Data), entry.HeaderOf(e.Data), 0
	c.header.Configure(space)
	p.clock, p.logged = max(p.clock, c.time), max(p.logged, c.time)
	timing := entry.TimingOf(e.Data)
	c.tick, p.tick = timing.First, max(p.tick, timing.End())
	c.checks, c.work = hasCheckpoints(c.header.Level, timing.Long), 0
	c.tallies.next()
	if c.id == p.rewind {
		p.rewind = 0
	}
	delete(p.forwarded, c.id)
	data := e.Data
	if timing.Scripts > 0 {
		data = p.applyTexts(data)
	}
	own := p.take(c.id)
	c.logged = cache.Logged{Index: e.Index, Sender: own.parts.first != nil || p.takeUnclear(c.id)}
	if p.Cluster != nil {
		c.logged.Shard, c.logged.Shared = uint16(p.Number), true
	}
	if c.parts, p.opened = own.parts, own.balance; c.parts.first == nil {
		c.reader.Open(data, e.Index)
		c.reader.Listed = c.listed
		p.follow(nil)
		return
	}
	if p.Cluster != nil {
		clients := c.parts.clients() + p.writes.n
		if c.parts.first.Frees > 0 {
			clients--
		}
		now := p.Env.Elapsed()
		p.linger.noteCommitted(clients, now)
		p.inFlight.committed(now-own.proposedAt, p.writes.first != nil || p.proposing())
		p.Advance()
	}
	p.follow(p.preambleArgs)
	p.lap()
}

// follow activates the open entry's preamble.
func (p *Pipeline) follow(preamble [][]byte) {
	p.committed.recorder = p.State.Follow(preamble)
	p.executor.space.Record(p.committed.recorder)
}

// close finishes the open entry.
func (p *Pipeline) close(e *Entry) {
	p.witnessClose()
	c := &p.committed
	own := c.reader.Rest() == nil
	p.index, p.growing, p.opened = e.Index, 0, balance{}
	if c.entries, c.opened = c.entries[1:], false; c.reader.Rest() != nil {
		c.reader = entry.Reader{}
	}
	c.listed = slices.Delete(c.listed, 0, len(c.listed))
	if p.Hook != nil {
		p.Hook.Ended(c.id, true)
	}
	if c.id == p.long {
		p.long = 0
		if own { // give the other nodes' entries a turn
			p.appendForwarded()
		}
	}
}

// runNext runs the open entry's next batch, or its next decoded commands. It returns false if they have not finished,
// in which case the next Apply resumes them.
func (p *Pipeline) runNext() (ended bool) {
	parts := &p.committed.parts
	if parts.first == nil {
		return p.runDecoded()
	}
	if p.committed.overran() && parts.first.Batch.First.Checked {
		p.proposeAgain(parts)
		return true
	}
	if parts.first.Exclusive && !p.executor.HoldsAll {
		return false
	}
	r := parts.Pop()
	ended = !p.committed.begun && !p.beginPart(r) || p.runPart(r)
	if !ended {
		parts.pushFront(r)
	}
	p.committed.begun = !ended
	return ended
}

// beginPart prepares a batch of the open entry. It returns false if it has handled the batch itself, so that runPart
// must not be called.
func (p *Pipeline) beginPart(r *Request) bool {
	c, b := &p.committed, r.Batch
	c.stamp(r)
	if c.tick != 0 {
		c.stampTicks(r)
	}
	switch {
	case b.First.Cmd == entry.Record:
		p.State.Change(p.executor.space, b.First.Args, c.time, c.id+c.place)
		b.First = nil
		p.executor.Finished.Push(r)
	case r.misses(c.entries[0].Index):
		r.tries++
		p.servePops(r)
		p.requeue(r)
	case r.Pop:
		p.Waiters.Serve(r)
		p.servePops(r) // serves the clients blocked on BLMOVE's destination
	default:
		return true
	}
	p.lap()
	return false
}

// stamp sets the time, seed, log position and tally on a batch's calls in the open entry.
func (c *committed) stamp(r *Request) {
	joined := false
	for call := r.Batch.First; call != r.last.Next; call = call.Next {
		call.Now, call.Logged = c.time, c.nextPosition()
		if call.Logged.Shared = call.Logged.Shared && proposed(call); proposed(call) {
			call.Seed = c.id + c.place
			if call.Rehearsal != nil {
				call.Seed = call.Rehearsal.Seed
			}
			if r.Batch.Whole && joined {
				call.Marks |= cache.Joined
			}
			joined, call.InTxn = true, r.Batch.Whole
			c.tallies.share(call)
			c.place++
		}
		for _, a := range r.Pops {
			if a.after == call {
				a.Pop.last.Now, a.Pop.last.Seed, a.Pop.last.Logged = c.time, c.id+c.place, c.nextPosition()
				c.tallies.share(a.Pop.last)
				c.place++
			}
		}
	}
}

// nextPosition returns cache.Call.Logged for the next call of the open entry.
func (c *committed) nextPosition() cache.Logged {
	c.logged.Call++
	return c.logged
}

// runPart runs those calls of a batch that belong to the open entry. It returns false if it stopped at the end of a
// slice, either between calls or within a long one; see cache.Job.
func (p *Pipeline) runPart(r *Request) (ended bool) {
	b, first := r.Batch, r.Batch.First
	b.Timing.Began = p.lapped
	for {
		last, pops := p.committed.section(r)
		if !p.runSection(r, last, pops) || last != r.last && !(p.committed.checks && b.First.Checked) {
			p.spend(b)
			return false
		}
		if last == r.last {
			break
		}
		if p.committed.overran() {
			p.endWithin(r)
			break
		}
	}
	p.spend(b)
	if first.Empty {
		p.Waiters.Block(r, first)
	}
	if b.First != nil && (b.Full == 0 || b.Reply.Held() < b.Full) {
		b.First.Now = p.Env.Now() // the remaining calls start a new timeout; see Retry
		p.requeue(r)
	} else {
		p.finished(r)
	}
	return true
}

// runSection is like runPart, but stops after the given last call. pops is the number of blocked clients' pops that are
// attached to those calls; see Attached.
func (p *Pipeline) runSection(r *Request, last *cache.Call, pops int) (ended bool) {
	space, b := p.executor.space, r.Batch
	rest, full, first := last.Next, b.Full, b.First
	last.Next, b.Full, b.Known = nil, 0, true
	if r.Exclusive {
		p.Cluster.RunExclusive(r)
	}
	pauses := !b.Whole || pops == 0 // a transaction cannot pause once runPops has begun it
	p.runPops(r, pops)
	b.Pauses = pauses
	if p.allowance.space == nil {
		space.Run(b)
	} else {
		before := space.Live()
		space.Run(b)
		p.allowance.learn(first, b.First, int64(space.Live()-before))
	}
	b.Pauses, b.Known = false, false
	p.Waiters.Ran(first, b.First)
	p.committed.count(first, b.First)
	last.Next, b.Full = rest, full
	if b.First != nil {
		return false
	}
	b.First = rest
	return true
}

// requeue puts the rest of a partly run batch back at the front of the write queue.
func (p *Pipeline) requeue(r *Request) {
	r.last = nil
	p.writes.pushFront(r)
}

// runPops runs a request's first n attached pops, and the calls that precede them.
func (p *Pipeline) runPops(r *Request, n int) {
	for i, a := range r.Pops[:n] {
		if i == 0 || r.Pops[i-1].after != a.after {
			next := a.after.Next
			a.after.Next = nil
			p.executor.space.Run(r.Batch)
			a.after.Next, r.Batch.First = next, next
		}
		p.Waiters.Serve(a.Pop)
	}
	if r.Pops = r.Pops[n:]; len(r.Pops) == 0 {
		r.Pops = nil
	}
}

// servePops runs a request's attached pops without running its calls.
func (p *Pipeline) servePops(r *Request) {
	for _, a := range r.Pops {
		p.Waiters.Serve(a.Pop)
	}
	r.Pops = nil
}
