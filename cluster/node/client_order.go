package node

import (
	"slices"
	"sync"

	"duva/actor"
	"duva/cache"
	"duva/cluster/session"
	"duva/config"
)

// booking lets the batches of a round on a standalone server take effect at one instant, so that nobody sees the
// commands of a pipeline out of order. The shard actors still work in parallel: see actor.Book.
//
// The client posts its requests as usual. The first actor that receives one books all of them, or refuses. It decides
// on state that changes only while all shard actors are held, and such a Hold runs the booked batches first. So the
// decision is still right when they run. The rest of a refused round runs as one batch that holds its actors.
type booking struct {
	work    *work
	decided sync.Once
	refused bool
	batches []actor.Booking[shardMessage]
}

// bookedPart is the state of a request that belongs to a booking.
type bookedPart struct {
	of       *booking // nil: the request belongs to none
	attended bool     // the actor has received the request before
	events   bool     // the result of announce
	changes  uint64   // cache.Space.Changes when the batch stopped
}

// bookedRequest is a request whose batch is due.
type bookedRequest request

func (*bookedRequest) toShard() {}

// prepareBooking joins the requests of a round, none of which has been posted.
func (w *work) prepareBooking() {
	k := &w.booking
	*k = booking{work: w, batches: slices.Grow(k.batches[:0], w.asked)[:w.asked]}
	for i := range w.asked {
		ask := &w.asks[i]
		ask.booked.of = k
		k.batches[i].To, k.batches[i].Message = w.node.shardRefs[ask.owner], (*bookedRequest)(ask)
	}
}

// attend completes a request that belongs to a booking.
func (a *shardActor) attend(r *request) {
	k := r.booked.of
	switch {
	case !r.booked.attended:
		k.decided.Do(func() {
			k.refused = !a.canBook(k.work.round)
			if !k.refused {
				actor.Book(k.batches)
			}
		})
		r.booked.attended = true
		a.node.shardRefs[a.owner].CatchUp()
	case r.booked.changes == a.space.Changes() && !r.wide: // the remaining reads find the keys of the booked instant
		a.runBooked(r)
	default:
		k.refused = true
	}
	a.completeRun(r.done, r.booked.events)
}

// runBooked runs the batch of a request that belongs to a booking. It may stop only if the round can be repeated.
func (a *shardActor) runBooked(r *request) {
	b, full, began := r.batch, r.batch.Full, a.node.sys.Elapsed()
	if !r.booked.of.work.round.Repeatable() {
		b.Full = 0
	}
	a.run(r, began)
	b.Full, r.booked.events = full, a.announce()
	b.Spent += a.node.sys.Elapsed() - began
	if b.First != nil {
		r.booked.changes = a.space.Changes()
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
