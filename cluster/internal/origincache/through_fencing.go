package origincache

import (
	"errors"
	"slices"
	"strconv"

	"duva/cache"
	"duva/cluster/origin"
)

// writerFencing blocks the previous leader's late writes to an origin with `write through`. A server may die, or lose
// the lead of a log, while its writes are on their way, and they may arrive much later. The new leader sends its own
// only after these steps, so an old write cannot overwrite a new one:
//
//  1. It closes the outboxes of the last leader in the origin: their positions become closedPosition, so a late
//     transaction fails.
//  2. It writes to the log how its own outboxes are called, so that the next leader can close them: `backlog led ..`
//  3. The log may lack values that the origin has accepted. So the copies of the origin's keys become stale, and
//     clients load them again.
//
// An origin without positions cannot close an outbox. The new leader then waits for as long as a store can take. A
// planned transfer spares it that wait: see Engine.PauseOrigins.
//
// A writerFencing concerns one log and one origin, and belongs to the actor of the log.
type writerFencing struct {
	log    *Log
	origin *originActor
	last   leaderOutboxes // those of the last leader
	closed int            // the number of them that are closed
	at     uint64         // position of the next one, as far as it is known
}

// closedPosition is the position of an outbox that accepts no more writes. No other one is so large.
const closedPosition = 1 << 62

// leaderOutboxes are the outboxes of a leader for an origin. They are a part of the state that the log replicates.
type leaderOutboxes struct {
	pattern string
	id      int64 // random
	n       int
}

// name returns the name by which the origin knows the i-th outbox.
func (o *leaderOutboxes) name(i int) string {
	return strconv.FormatInt(o.id, 16) + "-" + strconv.Itoa(i)
}

// fence begins the fencing for an origin. It takes the place of any earlier one.
func (l *Log) fence(id int) {
	l.fencings[id] = &writerFencing{log: l, origin: l.engine.origins[id]}
	l.fencings[id].step()
}

// fenceAgain begins another fencing, because the origin does not have the position that an outbox should have: perhaps
// another node leads the log, or the database has been restored from a backup.
func (l *Log) fenceAgain(q *writeQueue) {
	l.port.MustTellNext(func() {
		if q.abandoned || l.fencings == nil {
			return
		}
		l.eachQueue(q.originID, func(s *Shard, _ int, q **writeQueue) { s.abandon(q) })
		l.fence(q.originID)
	})
}

// current reports whether the fencing still counts. A change of the lead, another fencing and ORIGIN REMOVE end it.
func (f *writerFencing) current() bool {
	return f.log.fencings != nil && f.log.fencings[f.origin.id] == f
}

// step closes the next outbox of the last leader, or announces those of this one if none is left.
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
		o.certain(o.ref.TellNext(&storeRequest{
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
		fault := faultDown(f.origin.cfg, m.err)
		f.log.eachQueue(f.origin.id, func(s *Shard, _ int, q **writeQueue) { s.changesEnded((*q).Unreachable(fault)) })
		f.log.port.After(pauseAfter(m.err), f.step)
		return
	}
	f.step()
}

// announce writes the outboxes of this leader to the log, and then opens them.
func (f *writerFencing) announce() {
	l, e, number := f.log, f.log.engine, 0
	l.eachQueue(f.origin.id, func(s *Shard, _ int, _ **writeQueue) { // earlier loads may have missed the last writes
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

// open opens the outboxes of this leader, which the log has by now, and makes clients load all keys again.
func (f *writerFencing) open(own leaderOutboxes) {
	l, e, o := f.log, f.log.engine, f.origin
	l.eachQueue(o.id, func(s *Shard, i int, q **writeQueue) {
		if _, known := s.suspects(o, l.Number); !known || !o.cfg.Counts() { // a database reports our writes, too
			fits := func(id int, key []byte) bool { return id == o.id && e.inLog(l.Number, key) }
			s.makeStale(e.now(), fits, func() {})
			if known || !o.cfg.Follow { // otherwise cleanUp has counted it
				o.failedOver(l.Number)
			}
		}
		(*q).name, (*q).announced = own.name(i), own
		s.loader.dispatch(*q)
	})
}

// logOutboxes writes the outboxes of this leader to the log. If the lead moves, a replicated node must not submit the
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

// abandon ends all changes of a write queue, and replaces it by a new one.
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
