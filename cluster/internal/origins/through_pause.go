package origins

import (
	"slices"
	"time"

	"duva/cluster/origin"
)

// A leader that loses its shard between a store and its installation must answer UNKNOWN. So before a planned transfer
// it pauses its outlets: they complete the stores in flight and begin no others. The changes that wait meanwhile are
// withdrawn when the lead moves, and run at the next leader.
//
// The next leader would wait for late stores to an origin without positions, and its clients would time out. So such
// an outlet also retires: it writes to the log that there are no outboxes. If the transfer fails, it revokes that.

// pauseCheck is the time between two checks of whether the paused outlets are ready.
const pauseCheck = 2 * time.Millisecond

// queuePause is the state of an outlet during transfers.
type queuePause struct {
	pauses  int  // calls of PauseOrigins that have not resumed
	retired bool // the log may say that there are no outboxes
	logging bool // an entry that says so, or revokes it, is in flight
}

// PauseOrigins prepares the transfer of a shard's lead. It calls ready when the transfer would leave no write through
// without its outcome, unless resume is called before. Call resume once in any case. Any goroutine may call both.
func (n *Engine) PauseOrigins(shard int, ready func()) (resume func()) {
	p := &originPause{engine: n, log: n.logOf(shard), ready: ready}
	if p.log == nil {
		n.shards[0].inTurn(ready)
		return func() {}
	}
	p.log.after(0, p.check)
	return func() { p.log.after(0, p.resume) }
}

// originPause is one call of PauseOrigins. It belongs to the actor of its log.
type originPause struct {
	engine  *Engine
	log     *Log
	ready   func()
	queues  []*writeQueue // that it has paused
	resumed bool
}

// check pauses all outlets of the log, and repeats itself until they are ready.
func (p *originPause) check() {
	if p.resumed {
		return
	}
	if p.log.Sealed() || p.pauseAll() {
		p.ready()
	} else {
		p.log.after(pauseCheck, p.check)
	}
}

// pauseAll reports whether the outlets are ready.
func (p *originPause) pauseAll() bool {
	ready := true
	p.engine.eachQueue(p.log, -1, func(_ *Shard, _ int, out **writeQueue) {
		if !slices.Contains(p.queues, *out) {
			p.queues = append(p.queues, *out)
			(*out).pauses++
		}
		ready = p.settle(*out) && ready
	})
	return ready
}

// settle retires a paused outlet when its stores have ended, and reports whether the lead may move.
func (p *originPause) settle(out *writeQueue) bool {
	o := p.engine.origins[out.originID]
	awaited := func(c *origin.Change) bool { return len(c.Writes) > 0 && !c.Late }
	switch {
	case !p.log.Leads() || o.removed.Load() || out.Stuck(): // an origin that is down must not delay the transfer
		return true
	case out.InFlight() || out.logging || slices.ContainsFunc(out.stored(), awaited):
		return false
	case o.cfg.Counts() || out.retired:
		return true
	case out.name != "":
		out.retired, out.logging = true, true
		p.engine.logOutboxes(p.log, leaderOutboxes{pattern: o.cfg.Pattern}, func(bool) {
			out.logging = false
			p.reopen(out)
		})
	}
	return false
}

func (p *originPause) resume() {
	p.resumed = true
	for _, out := range p.queues {
		out.pauses--
		p.reopen(out)
	}
}

// reopen lets an outlet send again, unless it is still paused or the lead has moved.
func (p *originPause) reopen(out *writeQueue) {
	switch n := p.engine; {
	case out.abandoned || out.pauses > 0 || out.logging:
	case out.retired:
		out.logging = true
		n.logOutboxes(p.log, out.announced, func(ran bool) {
			out.logging, out.retired = false, !ran
			if ran {
				p.reopen(out)
			} else {
				p.log.after(storePause, func() { p.reopen(out) })
			}
		})
	default:
		n.shards[n.layout.Owner(out.log)].loader.dispatch(out)
	}
}

// paused reports whether the outlet must not send. It still repeats a store that the origin may have.
func (out *writeQueue) paused() bool { return (out.pauses > 0 || out.retired) && !out.InFlight() }
