package node

import (
	"slices"
	"sync"

	"duva/actor"
	"duva/cache"
	"duva/cluster/commit"
	"duva/cluster/session"
	"duva/config"
)

// atomicRound preserves the order of a pipeline on a standalone server. Redis runs SET a 1 and SET b 2 in sequence, so
// no client can read the new b and then the old a. In Duva, the two keys may belong to different shard actors, which
// run in parallel. We therefore make all batches of such a round (the commands taken from one client at a time) take
// effect at the same instant: actor.Book queues ("books") them on all their actors at once, and each actor runs its
// batch before it handles another message.
//
// The client posts its requests as usual. The first actor to receive one either books all of them or refuses. That
// decision (see canBook) depends on a memory estimate, and on state such as pauses and blocked clients. This state
// only changes during a Hold of all shard actors, and a Hold runs the booked batches first, so they see the same state
// as the decision. If the round is refused, its unfinished commands run as a single batch that holds all of its actors.
type atomicRound struct {
	work    *work
	decided sync.Once
	refused bool
	batches []actor.Booking[shardMessage]
}

// atomicPart is a request's state within an atomicRound.
type atomicPart struct {
	round    *atomicRound // nil if the request is not part of an atomicRound
	received bool         // the actor has already received this request once
	events   bool         // the batch has produced keyspace events
	changes  uint64       // cache.Space.Changes when the batch stopped
}

// bookedRequest is the message that actor.Book queues. It makes the actor run the request's batch.
type bookedRequest request

func (*bookedRequest) toShard() {}

// makeAtomic turns the round into an atomicRound. It must be called before any request is posted.
func (w *work) makeAtomic() {
	k := &w.atomicRound
	*k = atomicRound{work: w, batches: slices.Grow(k.batches[:0], w.asked)[:w.asked]}
	for i := range w.asked {
		ask := &w.asks[i]
		ask.atomic.round = k
		k.batches[i].To, k.batches[i].Message = w.node.shardRefs[ask.owner], (*bookedRequest)(ask)
	}
}

// receiveAtomic completes a request that belongs to an atomicRound.
func (a *shardActor) receiveAtomic(r *request) {
	k := r.atomic.round
	switch {
	case !r.atomic.received:
		k.decided.Do(func() {
			k.refused = !a.canBook(k.work.round)
			if !k.refused {
				actor.Book(k.batches)
			}
		})
		r.atomic.received = true
		a.node.shardRefs[a.owner].CatchUp()
	case r.atomic.changes == a.space.Changes() && !r.wide: // no writes since the booked instant; keep reading
		a.runBooked(r)
	default:
		k.refused = true
	}
	a.completeRun(r.done, r.atomic.events)
}

// runBooked runs one batch of an atomicRound. The batch may only stop early if the round can be repeated.
func (a *shardActor) runBooked(r *request) {
	b, full, began := r.batch, r.batch.Full, a.node.sys.Elapsed()
	if !r.atomic.round.work.round.Repeatable() {
		b.Full = 0
	}
	a.run(r, began)
	b.Full, r.atomic.events = full, a.announce()
	b.Spent += a.node.sys.Elapsed() - began
	if b.First != nil {
		r.atomic.changes = a.space.Changes()
	}
}

// mustFinish reports whether b must run to completion, because runBooked has forbidden it to stop early.
func mustFinish(b *cache.Batch) bool { return b.Full == 0 && !b.Whole }

// canBook reports whether every actor can run its batch of r independently and without waiting.
func (a *shardActor) canBook(r *session.Round) bool {
	n := a.node
	switch {
	case n.origins.Any(), n.roundFollowsLinks(r):
		return false
	case r.Repeatable():
		return true
	case n.pauses.still(), n.shared.Logged(), n.streamsWrites():
		return false
	}
	for i := range r.Targets() {
		if n.concerns(r.Batch(i)) {
			return false
		}
	}
	limit := a.limits.bytes
	return limit == 0 || n.memory.counted(limit)+bytesOfWrites(r) <= limit+limit/slackPart
}

// streamsWrites reports whether subscribers or Redis replicas observe writes in the order in which actors run them.
func (n *Node) streamsWrites() bool {
	const others = config.EventExpired | config.EventEvicted | config.EventMissed |
		config.ByKey | config.ByName
	return n.Config().Events&^others != 0 || n.all.SendsEffects()
}

// bytesOfWrites estimates the memory that a round's short commands will need, without looking up their keys.
func bytesOfWrites(r *session.Round) (bytes int64) {
	const perArgument = 32
	for i := range r.Targets() {
		for c := r.Batch(i).First; c != nil; c = c.Next {
			for _, arg := range c.Args {
				bytes += int64(len(arg) + perArgument)
			}
		}
	}
	return bytes
}

// In a cluster, every round of commands waits for other nodes, so a pipeline that arrives in several reads would pay
// one round trip per read. To avoid that, a round may keep reading, and borrow memory for the extra commands. We call
// this a long round. work implements session.Supplier to support it.

const (
	// maxLongInput limits how much the rounds may read after one call to Filled, so that a round fits in one log entry.
	maxLongInput = commit.EntryBytes * 7 / 8

	// maxLongRoundsBytes limits the total memory of a node's long rounds. Beyond it, rounds stay short. This also
	// bounds the backlog that another client's write may have to wait behind.
	maxLongRoundsBytes = 4 * commit.EntryBytes
)

// Input is a connection that may have received more data than its driver (the code that serves it) has read.
type Input interface {
	// ReadArrived reads without blocking. It returns 0 if there is no input, and leaves errors for the driver's next
	// read.
	ReadArrived(buffer []byte) int
}

// ReadOn is called after Filled if more input may be available. In a cluster, Start then reads it to build a long
// round. ReadOn does nothing if LimitRead shortened the last read.
func (c *Client) ReadOn(in Input) {
	if !c.admission.shortRead {
		c.source, c.readable = in, maxLongInput
	}
}

func (w *work) Readable() int { return int(w.client.readable) }

func (w *work) Read(buffer []byte) int {
	c := w.client
	n := c.source.ReadArrived(buffer)
	if n == 0 {
		c.readable = 0
		return 0
	}
	c.readable -= int32(n)
	c.countRead(n)
	return n
}

// Lend charges the client for a long round's extra memory, or returns false if none is available. Neither keys nor
// clients are ever evicted to make room for a long round.
func (w *work) Lend(bytes int) bool {
	m := &w.node.memory
	limit := m.clientsLimit.Load()
	if limit != 0 && m.ofClients()+m.ofStrangers()+int64(bytes) > limit/2 {
		return false
	}
	if m.longRounds.Add(int64(bytes)) > maxLongRoundsBytes {
		m.longRounds.Add(-int64(bytes))
		return false
	}
	m.storing.Add(int64(bytes))
	w.client.charge(&w.lent, w.lent+bytes)
	return true
}

// repay returns all memory granted by Lend.
func (w *work) repay() {
	if lent := int64(w.lent); lent != 0 {
		w.client.charge(&w.lent, 0)
		w.node.memory.storing.Add(-lent)
		w.node.memory.longRounds.Add(-lent)
	}
}

// sendPipelinedTxns sends a round of pipelined transactions (session.Round.Convoy). It posts only the first batch and
// chains the others to it, so that they can share its log entry instead of each waiting for its own.
func (c *Client) sendPipelinedTxns(w *work) {
	for i, shard := range w.round.Targets() {
		ask := w.prepare(i, shard, &c.join)
		if i > 0 {
			// If this batch is left out of that entry and handed back, the client resends it without waiting for new
			// routes.
			ask.routes = nil
			w.asks[i-1].turn.Then = ask.ordered()
		}
	}
	c.join.Add(1)
	c.post(w, 0)
}
