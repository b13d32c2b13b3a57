package origincache

import (
	"slices"
	"time"

	"duva/cluster/origin"
)

// A leader that loses its shard after sending a store to the origin, but before logging its values, must reply UNKNOWN.
// So before a planned transfer, it pauses its write queues: they finish the stores in flight and start no new ones.
// Changes that queue up in the meantime are withdrawn when leadership moves, and run on the next leader.
//
// If an origin does not track outbox positions, the next leader would wait for late stores, and its clients would time
// out. So a write queue for such an origin also retires, by logging that there are no outboxes. If the transfer fails,
// it logs its outboxes again.

// pauseCheck is the time between two checks of whether the paused write queues are ready.
const pauseCheck = 2 * time.Millisecond

// queuePause is a write queue's state during leadership transfers.
type queuePause struct {
	pauses  int  // PauseOrigins calls that have not been resumed yet
	retired bool // the log's latest record may say that this leader has no outboxes
	logging bool // an entry that retires or restores the outboxes is in flight
}

// PauseOrigins prepares to transfer a shard's leadership. It calls ready once the write-through stores in flight have
// finished, unless resume is called first. It does not wait for stores that have timed out. The caller must always call
// resume once. Any goroutine may call PauseOrigins and resume.
func (e *Engine) PauseOrigins(shard int, ready func()) (resume func()) {
	p := &originPause{engine: e, log: e.server.Log(shard), ready: ready}
	if p.log == nil {
		e.shards[0].port.Hold(ready)
		return func() {}
	}
	p.log.port.After(0, p.check)
	return func() { p.log.port.After(0, p.resume) }
}

// originPause is one call of PauseOrigins. It belongs to the actor of its log.
type originPause struct {
	engine  *Engine
	log     *Log
	ready   func()
	queues  []*writeQueue // the queues that it has paused
	resumed bool
}

// check pauses all of the log's write queues, and reschedules itself until they are ready.
func (p *originPause) check() {
	if p.resumed {
		return
	}
	if p.log.Sealed() || p.pauseAll() {
		p.ready()
	} else {
		p.log.port.After(pauseCheck, p.check)
	}
}

// pauseAll pauses the write queues that are not paused yet, and reports whether all are ready.
func (p *originPause) pauseAll() bool {
	ready := true
	p.log.eachQueue(allOrigins, func(_ *Shard, _ int, q **writeQueue) {
		if !slices.Contains(p.queues, *q) {
			p.queues = append(p.queues, *q)
			(*q).pauses++
		}
		ready = p.settle(*q) && ready
	})
	return ready
}

// settle retires a paused write queue if necessary, once its stores have finished, and reports whether leadership may
// move.
func (p *originPause) settle(q *writeQueue) bool {
	o := p.engine.origins[q.originID]
	awaited := func(c *origin.Change) bool { return len(c.Writes) > 0 && !c.Late }
	switch {
	case !p.log.Leads() || o.removed.Load() || q.Stuck(): // an origin that is down must not delay the transfer
		return true
	case q.InFlight() || q.logging || slices.ContainsFunc(q.stored(), awaited):
		return false
	case o.cfg.Counts() || q.retired:
		return true
	case q.name != "":
		q.retired, q.logging = true, true
		p.log.logOutboxes(leaderOutboxes{pattern: o.cfg.Pattern}, func(bool) {
			q.logging = false
			p.reopen(q)
		})
	}
	return false
}

func (p *originPause) resume() {
	p.resumed = true
	for _, q := range p.queues {
		q.pauses--
		p.reopen(q)
	}
}

// reopen lets a write queue send again, unless it is still paused or leadership has moved.
func (p *originPause) reopen(q *writeQueue) {
	switch e := p.engine; {
	case q.abandoned || q.pauses > 0 || q.logging:
	case q.retired:
		q.logging = true
		p.log.logOutboxes(q.announced, func(ran bool) {
			q.logging, q.retired = false, !ran
			if ran {
				p.reopen(q)
			} else {
				p.log.port.After(storePause, func() { p.reopen(q) })
			}
		})
	default:
		e.shards[e.layout.Owner(q.log)].loader.dispatch(q)
	}
}

// paused reports whether the write queue must not send. A store that the origin may have received is still retried.
func (q *writeQueue) paused() bool { return (q.pauses > 0 || q.retired) && !q.InFlight() }
