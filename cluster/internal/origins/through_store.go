package origins

import (
	"errors"
	"slices"
	"sync"
	"time"

	"duva/cache"
	"duva/cluster/origin"
	"duva/config"
)

// dispatch sends the next changes of an outlet, unless a store is under way, or the log has to accept earlier ones first.
func (l *loader) dispatch(out *writeQueue) {
	if out.name == "" || len(out.accepted) > 0 && out.installing != nil {
		return
	}
	if out.paused() {
		return
	}
	from, to, writes, ok := out.Next(l.shard.engine.now())
	if !ok {
		return
	}
	a := l.shard.engine.origins[out.originID]
	a.certain(a.ref.TellNext(&storeRequest{outbox: out.name, from: from, to: to, writes: writes,
		replyTo: l.shard.port, ended: func(m *storeRequest) {
			l.queues.holding(func() { l.shard.storeEnded(out, m) })
		}}))
}

// storeEnded handles the end of a store.
func (a *Shard) storeEnded(out *writeQueue, m *storeRequest) {
	l := a.loader
	if out.abandoned {
		return
	}
	var elsewhere origin.Elsewhere
	var ended []*origin.Change
	switch {
	case m.unsent:
		ended = out.Unreachable(faultDown(a.engine.origins[out.originID].cfg, m.err))
	case a.engine.hasLog() && errors.As(m.err, &elsewhere): // a new leader has closed the outbox, or the origin has the state of a backup
		a.engine.succeedAgain(out)
		return
	default:
		ended = out.End(m.refused, m.err)
	}
	repeats := out.Waits() // the calls below may begin the next store, for which the outbox waits, too
	if m.err == nil {
		l.takeRows(out, ended, m.writes)
	}
	a.dropConflicts(ended)
	if a.engine.hasLog() {
		ended = slices.DeleteFunc(ended, func(c *origin.Change) bool {
			if c.Result == origin.Accepted {
				out.accepted = append(out.accepted, c)
			}
			return c.Result == origin.Accepted
		})
	}
	a.changesEnded(ended)
	l.install(out)
	if repeats {
		a.retryQueue(out, pauseAfter(m.err), func() {
			out.Again()
			l.dispatch(out)
		})
		return
	}
	l.dispatch(out)
}

// retryQueue calls f in a turn of the actor after a pause, unless the outlet has been abandoned by then.
func (a *Shard) retryQueue(out *writeQueue, pause time.Duration, f func()) {
	a.port.After(pause, (task(func() {
		a.loader.queues.holding(func() {
			if !out.abandoned {
				f()
			}
		})
	})))
}

// changesEnded completes changes, and releases the clients that wait for them.
func (a *Shard) changesEnded(ended []*origin.Change) {
	var waiting []origin.Waiter
	spans := false
	for _, c := range ended {
		spans = spans || a.loader.queues.changes[c].spans
		waiting = a.loader.queues.end(c, waiting)
	}
	if spans {
		a.engine.server.Announce(a.engine.owners)
	} else {
		a.announce()
	}
	release(waiting)
}

func faultDown(line *config.Origin, err error) string {
	return "ORIGIN " + line.Pattern + " is down: " + err.Error()
}

// end completes a change. Without a log, the cache stores its values if the origin has accepted them. It appends the clients that may
// continue.
func (o *writeQueues) end(all *origin.Change, waiting []origin.Waiter) []origin.Waiter {
	c := o.changes[all]
	delete(o.changes, all)
	if c.spans {
		o.spanning--
	}
	figures := o.shard.engine.origins[c.originID]
	figures.unsent.Add(-1)
	if all.Result == origin.Conflict {
		all.Result = c.afterConflict(o.shard.engine.now())
	}
	switch all.Result {
	case origin.Accepted:
		figures.written.Add(1)
		if !o.shard.engine.hasLog() {
			o.shard.install(c)
		}
	case origin.Refusal:
		figures.refused.Add(1)
	}
	for _, key := range all.Keys {
		last, readers := o.shard.engine.ownerOf([]byte(key)).loader.table.Stored([]byte(key))
		if k := o.shard.engine.layout.Key([]byte(key)); last {
			o.draft.Drop(&k)
		} else if all.Result != origin.Accepted { // with a log, there may be accepted values for the key
			o.restoreKey(&k, o.of(c.originID, &k), o.shard.engine.now())
		}
		waiting = append(waiting, readers...)
	}
	if all.Late {
		return waiting // the client has its answer
	}
	fault := all.Fault
	switch all.Result {
	case origin.Refusal:
		fault = "ORIGIN " + fault
	case origin.Lost:
		fault = cache.Uncertain.Fault(nil)
	}
	return c.answer(cache.Sent{Ended: all.Result != origin.Withdrawn, Again: all.Result == origin.Withdrawn, Fault: fault}, waiting)
}

// answer ends the wait of the client.
func (c *change) answer(end cache.Sent, waiting []origin.Waiter) []origin.Waiter {
	for _, s := range c.sent {
		end.Reply = s.Reply
		*s = end
	}
	if c.waiter != nil {
		waiting = append(waiting, c.waiter)
	}
	return waiting
}

// install stores the new values of a change in the cache.
func (a *Shard) install(c *change) {
	now := a.engine.now()
	for i := range c.values {
		owner := a.engine.loaderOf(&c.values[i].key).shard
		owner.store(now, c.client, owner.commandOf(&c.values[i], now))
		owner.port.Settle()
	}
	a.keepStored(c)
	a.engine.wake(c)
}

// expireChanges answers the clients that have waited too long for an origin.
func (a *Shard) expireChanges(now cache.Millis) {
	if a.loader == nil || a.loader.queues == nil {
		return
	}
	a.loader.queues.holding(func() { a.answerLate(now) })
}

func (a *Shard) answerLate(now cache.Millis) {
	o := a.loader.queues
	var waiting []origin.Waiter
	for _, out := range slices.Concat(o.byOrigin...) {
		late := out.Expire(now)
		for _, c := range out.stored() {
			if c.Until <= now && !c.Late {
				c.Late = true
				late = append(late, c)
			}
		}
		for _, c := range late {
			waiting = o.changes[c].answer(cache.Sent{Ended: true, Fault: cache.Uncertain.Fault(nil)}, waiting)
			for _, key := range c.Keys {
				fault := "ORIGIN " + a.engine.origins[out.originID].cfg.Pattern + " is down: a write has no answer yet"
				waiting = append(waiting, a.engine.ownerOf([]byte(key)).loader.table.Late([]byte(key), fault)...)
			}
		}
	}
	release(waiting)
}

// dropConflicts drops the copies from which changes that have ended in a conflict were computed.
func (a *Shard) dropConflicts(ended []*origin.Change) {
	for _, c := range ended {
		if c.Result != origin.Conflict && c.Result != origin.Lost {
			continue
		}
		for _, key := range c.Keys {
			a.engine.ownerOf([]byte(key)).unload([]byte(key), a.engine.now(), a.detain(c))
		}
	}
}

// afterConflict returns the result that a conflict has for the client of a change. The first few attempts are
// repeated even after the timeout, which the client may have spent waiting for the log, as in a failover.
func (c *change) afterConflict(now cache.Millis) origin.Result {
	if c.waiter != nil && (now < c.waiter.until || c.waiter.repeats) {
		return origin.Withdrawn
	}
	return origin.Refusal
}

// detain keeps the client of a change waiting until dropped is called, or until its timeout. Otherwise its next WATCH
// could find the outdated copy, whose deletion would abort that transaction too.
func (a *Shard) detain(c *origin.Change) (dropped func()) {
	w := a.loader.queues.changes[c].waiter
	if w == nil || c.Late || !a.engine.hasLog() {
		return func() {}
	}
	w.left.Add(1)
	done := sync.OnceFunc(w.Done)
	rest := time.Duration(max(0, w.until-a.engine.now())) * time.Millisecond
	stop := a.port.After(rest, (task(done)))
	return func() {
		stop()
		done()
	}
}
