package origins

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"duva/cache"
	"duva/cluster/origin"
)

// With `write through` and a log, a server may die, or lose the lead of the log, while its writes are on their way to the origin.
// They may even arrive much later. So a new leader takes these steps before it writes to the origin of a line:
//
//  1. It closes the outboxes of the last leader in the origin: their positions become closedPosition, so a late transaction fails.
//  2. It writes to the log how its own outboxes are called, so that the next leader can close them: `backlog led ..`
//  3. The log may lack values that the origin has accepted. So the copies of the line's keys become stale, and clients load them again.
//
// An origin without positions cannot close an outbox. The new leader then waits for as long as a store can take.
// A planned transfer spares it that wait: see PauseOrigins.

// closedPosition is the position of an outbox that accepts no more writes. No other one is so large.
const closedPosition = 1 << 62

// writerFencing is the way of a new leader to its own outboxes for a line of the settings.
type writerFencing struct {
	originID int
	last     leaderOutboxes
	closed   int    // the number of them that are closed
	at       uint64 // position of the next one, as far as it is known
}

// leaderOutboxes are the outboxes of a leader for a line. They are a part of the state that the log replicates.
type leaderOutboxes struct {
	pattern string
	id      int64 // random
	n       int
}

func (o *leaderOutboxes) name(i int) string {
	return strconv.FormatInt(o.id, 16) + "-" + strconv.Itoa(i)
}

// eachQueue calls f for the outlets of a log: those of a line, or all if line is negative. The caller may change the log.
func (n *Engine) eachQueue(s *Log, line int, f func(a *Shard, i int, out **writeQueue)) {
	at := n.logPosition(s.Number)
	for i, o := range s.owners {
		if n.shards[o].loader == nil || n.shards[o].loader.queues == nil {
			return
		}
		for number, all := range n.shards[o].loader.queues.byOrigin {
			if all != nil && (line < 0 || number == line) {
				f(n.shards[o], i, &all[at])
			}
		}
	}
}

// abandon ends all changes of an outlet, and replaces it by a new one.
func (a *Shard) abandon(place **writeQueue) {
	out := *place
	ended := out.stored()
	for _, c := range ended {
		if c.Result = origin.Lost; len(c.Writes) == 0 {
			c.Result = origin.Withdrawn
		}
	}
	ended = slices.Concat(ended, out.Abandon())
	out.abandoned = true
	*place = a.loader.queues.newQueue(out.originID, out.log)
	a.changesEnded(ended)
}

// succeed takes the next step of a succession.
func (n *Engine) succeed(s *Log, m *writerFencing) {
	if s.fencings == nil || s.fencings[m.originID] != m {
		return
	}
	o := n.origins[m.originID]
	if last := s.backlogs.leaderOf(o.cfg.Pattern); last != m.last {
		*m = writerFencing{originID: m.originID, last: last}
	}
	switch {
	case m.closed == m.last.n:
		n.announceOutboxes(s, m)
	case o.cfg.Counts():
		o.certain(o.ref.TellNext(&storeRequest{outbox: m.last.name(m.closed), from: m.at, to: closedPosition, replyTo: n.journalOr(s.Number),
			ended: func(order *storeRequest) { n.closed(s, m, order) }}))
	default:
		m.closed = m.last.n
		n.succeedAfter(s, m, o.cfg.Timeout)
	}
}

func (n *Engine) succeedAfter(s *Log, m *writerFencing, pause time.Duration) {
	s.after(pause, func() { n.succeed(s, m) })
}

// closed handles the end of the attempt to close an outbox.
func (n *Engine) closed(s *Log, m *writerFencing, order *storeRequest) {
	if s.fencings == nil || s.fencings[m.originID] != m {
		return
	}
	var elsewhere origin.Elsewhere
	switch {
	case order.err == nil, errors.As(order.err, &elsewhere) && elsewhere.Last == closedPosition:
		m.closed, m.at = m.closed+1, 0
	case errors.As(order.err, &elsewhere):
		m.at = elsewhere.Last
	default:
		fault := faultDown(n.origins[m.originID].cfg, order.err)
		n.eachQueue(s, m.originID, func(a *Shard, _ int, out **writeQueue) { a.changesEnded((*out).Unreachable(fault)) })
		n.succeedAfter(s, m, pauseAfter(order.err))
		return
	}
	n.succeed(s, m)
}

// announceOutboxes writes the outboxes of this leader to the log, and then opens them.
func (n *Engine) announceOutboxes(s *Log, m *writerFencing) {
	number := 0
	n.eachQueue(s, m.originID, func(a *Shard, _ int, _ **writeQueue) { // earlier loads may have missed the last writes
		release(a.loader.table.Forget(func(key string) bool { return n.inLog(s.Number, []byte(key)) }))
		number++
	})
	own := leaderOutboxes{n.origins[m.originID].cfg.Pattern, int64(n.sys.Uint64() >> 1), number}
	n.logOutboxes(s, own, func(ran bool) { n.open(s, m, own, ran) })
}

// logOutboxes writes the outboxes of this leader to the log. If the lead moves, a replicated node must not submit the
// command to the next leader, whose outboxes it would replace.
func (n *Engine) logOutboxes(s *Log, own leaderOutboxes, ended func(ran bool)) {
	r := n.newReport(s, &backlog{pattern: own.pattern}, nil, "led", strconv.FormatInt(own.id, 10), strconv.Itoa(own.n))
	r.judge = func(*cache.Call) cache.Verdict {
		if s.fencings == nil {
			return cache.Down
		}
		return cache.Accepted
	}
	n.sendReport(s, r, ended)
}

// open opens the outboxes of this leader if the log has them, and makes clients load all keys again.
func (n *Engine) open(s *Log, m *writerFencing, own leaderOutboxes, ran bool) {
	if s.fencings == nil || s.fencings[m.originID] != m {
		return
	}
	if !ran {
		n.succeedAfter(s, m, storePause)
		return
	}
	n.eachQueue(s, m.originID, func(a *Shard, i int, out **writeQueue) {
		o := n.origins[m.originID]
		if _, known := a.suspects(o, s.Number); !known || !o.cfg.Counts() { // a database reports our writes, too
			fits := func(line int, key []byte) bool { return line == m.originID && n.inLog(s.Number, key) }
			a.makeStale(n.now(), fits, func() {})
			if known || !o.cfg.Follow { // otherwise cleanUp has counted it
				o.failedOver(s.Number)
			}
		}
		(*out).name, (*out).announced = own.name(i), own
		a.loader.dispatch(*out)
	})
}

// succeedAgain begins another succession, because the origin does not have the position that an outbox should have: perhaps another
// node leads the log, or the database has been restored from a backup.
func (n *Engine) succeedAgain(out *writeQueue) {
	s := n.logOf(out.log)
	n.tellShard(out.log, task(func() {
		if out.abandoned || s.fencings == nil {
			return
		}
		n.eachQueue(s, out.originID, func(a *Shard, _ int, out **writeQueue) { a.abandon(out) })
		s.fencings[out.originID] = &writerFencing{originID: out.originID}
		n.succeed(s, s.fencings[out.originID])
	}))
}
