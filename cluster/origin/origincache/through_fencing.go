package origincache

import (
	"errors"
	"slices"
	"strconv"

	"duva/cache"
	"duva/cluster/origin"
)

// writerFencing blocks the previous leader's late writes to a write-through origin. A server may crash or lose
// leadership while its writes are in flight, and they may arrive much later. To keep an old write from overwriting a
// new one, the new leader takes these steps before it sends any writes:
//
//  1. It closes the previous leader's outboxes in the origin. An outbox is a named sequence of transactions, and its
//     position is the number of its last write. Setting that to closedPosition makes a late transaction fail.
//  2. It logs the names of its own outboxes with `backlog led ..`, so that the next leader can close them.
//  3. It makes the origin's cached keys stale, so that clients reload them, because the log may be missing values that
//     the origin accepted. This is skipped if the origin's change notices already identify those keys.
//
// An origin that does not track positions cannot close an outbox, so the new leader waits for as long as a store can
// take. A planned transfer avoids that wait; see Engine.PauseOrigins.
//
// A writerFencing covers one log and one origin, and belongs to the log's actor.
type writerFencing struct {
	log    *Log
	origin *originActor
	last   leaderOutboxes // the previous leader's outboxes
	closed int            // how many of them are closed
	at     uint64         // the last known position of the next outbox to close
}

// closedPosition is the position of an outbox that accepts no more writes. No open outbox ever reaches it.
const closedPosition = 1 << 62

// leaderOutboxes identifies the n outboxes that a leader uses for an origin. It is part of the replicated state.
type leaderOutboxes struct {
	pattern string
	id      int64 // random
	n       int
}

// name returns the name by which the origin knows the i-th outbox.
func (o *leaderOutboxes) name(i int) string {
	return strconv.FormatInt(o.id, 16) + "-" + strconv.Itoa(i)
}

// fence starts fencing for an origin, replacing any fencing in progress.
func (l *Log) fence(id int) {
	l.fencings[id] = &writerFencing{log: l, origin: l.engine.origins[id]}
	l.fencings[id].step()
}

// fenceAgain restarts fencing because the origin has an unexpected position for an outbox. Another node may be leading
// the log, or the database may have been restored from a backup.
func (l *Log) fenceAgain(q *writeQueue) {
	l.port.MustTellNext(func() {
		if q.abandoned || l.fencings == nil {
			return
		}
		l.eachQueue(q.originID, func(s *Shard, _ int, q **writeQueue) { s.abandon(q) })
		l.fence(q.originID)
	})
}

// current reports whether the fencing is still active. A leadership change, another fencing or ORIGIN REMOVE cancels
// it.
func (f *writerFencing) current() bool {
	return f.log.fencings != nil && f.log.fencings[f.origin.id] == f
}

// step closes the previous leader's next outbox, or announces this leader's outboxes if none is left.
func (f *writerFencing) step() {
	if !f.current() {
		return
	}
	o := f.origin
	if last := f.log.backlogs.leaderOf(o.cfg.Pattern); last != f.last {
		*f = writerFencing{log: f.log, origin: o, last: last}
	}
	switch {
	case f.closed == f.last.n:
		f.announce()
	case o.cfg.Counts():
		o.mustSend(o.ref.TellNext(&storeRequest{
			outbox: f.last.name(f.closed), from: f.at, to: closedPosition, replyTo: f.log.port, ended: f.closeEnded,
		}))
	default:
		f.closed = f.last.n
		f.log.port.After(o.cfg.Timeout, f.step)
	}
}

// closeEnded handles the end of the attempt to close an outbox.
func (f *writerFencing) closeEnded(m *storeRequest) {
	if !f.current() {
		return
	}
	var elsewhere origin.Elsewhere
	switch {
	case m.err == nil, errors.As(m.err, &elsewhere) && elsewhere.Last == closedPosition:
		f.closed, f.at = f.closed+1, 0
	case errors.As(m.err, &elsewhere):
		f.at = elsewhere.Last
	default:
		errMsg := downError(f.origin.cfg, m.err)
		f.log.eachQueue(f.origin.id, func(s *Shard, _ int, q **writeQueue) { s.changesEnded((*q).Unreachable(errMsg)) })
		f.log.port.After(pauseAfter(m.err), f.step)
		return
	}
	f.step()
}

// announce writes this leader's outboxes to the log, and then opens them.
func (f *writerFencing) announce() {
	l, e, number := f.log, f.log.engine, 0
	// Discard earlier loads, because they may have missed the previous leader's last writes.
	l.eachQueue(f.origin.id, func(s *Shard, _ int, _ **writeQueue) {
		release(s.loader.table.Forget(func(key string) bool { return e.inLog(l.Number, []byte(key)) }))
		number++
	})
	own := leaderOutboxes{f.origin.cfg.Pattern, int64(e.sys.Uint64() >> 1), number}
	l.logOutboxes(own, func(ran bool) {
		switch {
		case !f.current():
		case ran:
			f.open(own)
		default:
			l.port.After(storePause, f.step)
		}
	})
}

// open opens this leader's outboxes once they are in the log. Unless notices cover the previous leader's writes, it
// also makes all the origin's keys stale.
func (f *writerFencing) open(own leaderOutboxes) {
	l, e, o := f.log, f.log.engine, f.origin
	l.eachQueue(o.id, func(s *Shard, i int, q **writeQueue) {
		// During a planned handover, this node records the origin's change notices; see Shard.suspects. Only an SQL
		// database also sends notices for the previous leader's writes, so in all other cases any key may be outdated.
		if _, known := s.suspects(o, l.Number); !known || !o.cfg.Counts() {
			fits := func(id int, key []byte) bool { return id == o.id && e.inLog(l.Number, key) }
			s.makeStale(e.now(), fits, func() {})
			if known || !o.cfg.Follow { // otherwise cleanUp has already counted the failover
				o.failedOver(l.Number)
			}
		}
		(*q).name, (*q).announced = own.name(i), own
		s.loader.dispatch(*q)
	})
}

// logOutboxes writes this leader's outboxes to the log. If leadership moves, a replicated node must not forward the
// command to the next leader, whose outboxes it would replace.
func (l *Log) logOutboxes(own leaderOutboxes, ended func(ran bool)) {
	id, n := strconv.FormatInt(own.id, 10), strconv.Itoa(own.n)
	record := l.newRecord(&backlog{pattern: own.pattern}, nil, "led", id, n)
	whileLeading := func(*cache.Call) cache.Verdict {
		if l.fencings == nil {
			return cache.Down
		}
		return cache.Accepted
	}
	l.submitRecord(record, whileLeading, ended)
}

// abandon ends all of a write queue's changes and replaces the queue with a new one.
func (s *Shard) abandon(place **writeQueue) {
	q := *place
	ended := q.stored()
	for _, c := range ended {
		if c.Result = origin.Lost; len(c.Writes) == 0 {
			c.Result = origin.Withdrawn
		}
	}
	ended = slices.Concat(ended, q.Abandon())
	q.abandoned = true
	*place = s.loader.queues.newQueue(q.originID, q.log)
	s.changesEnded(ended)
}
