package origincache

import (
	"slices"
	"time"

	"duva/cluster/origin"
)

// A leader that loses its shard between a store and its installation must answer UNKNOWN. So before a planned transfer
// it pauses its write queues: they complete the stores in flight and begin no others. The changes that wait meanwhile
// are withdrawn when the lead moves, and run at the next leader.
//
// The next leader would wait for late stores to an origin without positions, and its clients would time out. So such
// a write queue also retires: it writes to the log that there are no outboxes. If the transfer fails, it revokes that.

// pauseCheck is the time between two checks of whether the paused write queues are ready.
const pauseCheck = 2 * time.Millisecond

// queuePause is the state of a write queue during transfers.
type queuePause struct {
	pauses  int  // calls of PauseOrigins that have not resumed
	retired bool // the log may say that there are no outboxes
	logging bool // an entry that says so, or revokes it, is in flight
}

// PauseOrigins prepares the transfer of a shard's lead. It calls ready when the transfer would leave no write through
// without its outcome, unless resume is called before. Call resume once in any case. Any goroutine may call both.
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
	queues  []*writeQueue // that it has paused
	resumed bool
}

// check pauses all write queues of the log, and repeats itself until they are ready.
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

// pauseAll reports whether the write queues are ready.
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

// settle retires a paused write queue when its stores have ended, and reports whether the lead may move.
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

// reopen lets a write queue send again, unless it is still paused or the lead has moved.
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

// paused reports whether the write queue must not send. It still repeats a store that the origin may have.
func (q *writeQueue) paused() bool { return (q.pauses > 0 || q.retired) && !q.InFlight() }
