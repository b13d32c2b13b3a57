package node

import (
	"slices"
	"sync"

	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/commit"
	"duva/cluster/session"
	"duva/config"
)

// atomicRound keeps the order of a pipeline on a standalone server. Redis runs SET a 1 and SET b 2 one after the other,
// so no client can read the new b and then the old a. Here the two keys may belong to different shard actors, which
// work in parallel. So the batches of such a round take effect at one instant: actor.Book queues ("books") them at all
// their actors at once, ahead of each turn that begins later.
//
// The client posts its requests as usual. The first actor that receives one books all of them, or refuses. It decides
// on state that changes only while all shard actors are held, and such a Hold runs the booked batches first. So the
// decision is still right when they run. The rest of a refused round runs as one batch that holds its actors.
type atomicRound struct {
	work    *work
	decided sync.Once
	refused bool
	batches []actor.Booking[shardMessage]
}

// atomicPart is the state of a request that belongs to an atomicRound.
type atomicPart struct {
	round    *atomicRound // nil: the request belongs to none
	received bool         // the actor has received the request before
	events   bool         // the result of announce
	changes  uint64       // cache.Space.Changes when the batch stopped
}

// bookedRequest is the message that actor.Book queues. It makes the actor run the batch of the request.
type bookedRequest request

func (*bookedRequest) toShard() {}

// makeAtomic makes the round an atomicRound. None of its requests has been posted.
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
	case r.atomic.changes == a.space.Changes() && !r.wide: // the remaining reads find the keys of the booked instant
		a.runBooked(r)
	default:
		k.refused = true
	}
	a.completeRun(r.done, r.atomic.events)
}

// runBooked runs one batch of an atomicRound. It may stop only if the round can be repeated.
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

// mustFinish reports whether runBooked has forbidden a batch to stop.
func mustFinish(b *cache.Batch) bool { return b.Full == 0 && !b.Whole }

// canBook reports whether each actor can run its batch of a round alone, without a wait.
func (a *shardActor) canBook(r *session.Round) bool {
	n := a.node
	switch {
	case n.origins.Any():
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

// streamsWrites reports whether subscribers or Redis replicas learn of writes in the order in which actors run them.
func (n *Node) streamsWrites() bool {
	const others = config.EventExpired | config.EventEvicted | config.EventMissed |
		config.ByKey | config.ByName
	return n.Config().Events&^others != 0 || n.all.SendsEffects()
}

// bytesOfWrites estimates the memory that the brief commands of a round need, without a look at their keys.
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

// In a cluster each round waits for other nodes. A pipeline that arrives in several reads would pay that round trip for
// each of them. So a round may read on, and borrow memory for further commands: a long round. For this, work implements
// session.Supplier.

const (
	// longInput limits the bytes that rounds read after a call of Filled, so that a round fits into one entry.
	longInput = commit.EntryBytes * 7 / 8

	// longRoundsBytes limits the memory of all long rounds of a node. Beyond it rounds stay short. So it also limits
	// the commands behind which the write of another client may have to wait.
	longRoundsBytes = 4 * commit.EntryBytes
)

// Input is a connection that may have received more than the driver has read.
type Input interface {
	// ReadArrived reads without waiting. It returns 0 if there is no input, and leaves errors to the driver's next read.
	ReadArrived(buffer []byte) int
}

// ReadOn follows Filled if there may be more input. In a cluster, Start then reads it for a long pipeline.
func (c *Client) ReadOn(in Input) {
	if !c.admission.probes {
		c.source, c.readable = in, longInput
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

// Lend charges the client. But neither keys nor clients are evicted for the sake of a long round.
func (w *work) Lend(bytes int) bool {
	m := &w.node.memory
	limit := m.clientsLimit.Load()
	if limit != 0 && m.ofClients()+m.ofStrangers()+int64(bytes) > limit/2 {
		return false
	}
	if m.longRounds.Add(int64(bytes)) > longRoundsBytes {
		m.longRounds.Add(-int64(bytes))
		return false
	}
	m.storing.Add(int64(bytes))
	w.client.charge(&w.lent, w.lent+bytes)
	return true
}

// repay ends all that Lend has allowed.
func (w *work) repay() {
	if lent := int64(w.lent); lent != 0 {
		w.client.charge(&w.lent, 0)
		w.node.memory.storing.Add(-lent)
		w.node.memory.longRounds.Add(-lent)
	}
}

// sendPipelinedTxns sends a round with pipelined transactions (session.Round.Convoy). It posts only the first batch,
// and links the others to it, so that they can share its log entry instead of waiting for one each.
func (c *Client) sendPipelinedTxns(w *work) {
	for i, shard := range w.round.Targets() {
		ask := w.prepare(i, shard, &c.join)
		if i > 0 {
			ask.routes = nil // if it stays behind, it is sent at once
			w.asks[i-1].turn.Then = ask.ordered()
		}
	}
	c.join.Add(1)
	c.post(w, 0)
}
