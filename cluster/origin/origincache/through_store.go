package origincache

import (
	"errors"
	"slices"
	"sync"
	"time"

	"duva/cache"
	"duva/cluster/origin"
	"duva/config"
	"duva/resp"
)

// dispatch sends a write queue's next changes to the origin as one transaction, called a store. It does nothing if the
// queue is not open yet, is paused, or has a store in flight. Nor does it send while accepted changes are waiting
// behind a batch that is in flight in the log.
func (ld *loader) dispatch(q *writeQueue) {
	if q.name == "" || len(q.accepted) > 0 && q.installing != nil {
		return
	}
	if q.paused() {
		return
	}
	from, to, writes, ok := q.Next(ld.engine.now())
	if !ok {
		return
	}
	a := ld.engine.origins[q.originID]
	a.mustSend(a.ref.TellNext(&storeRequest{outbox: q.name, from: from, to: to, writes: writes,
		replyTo: ld.shard.port, ended: func(m *storeRequest) {
			ld.queues.holding(func() { ld.shard.storeEnded(q, m) })
		}}))
}

// storeEnded handles the end of a store.
func (s *Shard) storeEnded(q *writeQueue, m *storeRequest) {
	ld := s.loader
	if q.abandoned {
		return
	}
	var elsewhere origin.Elsewhere
	var ended []*origin.Change
	switch {
	case m.unsent:
		ended = q.Unreachable(downError(s.engine.origins[q.originID].cfg, m.err))
	case s.engine.hasLog() && errors.As(m.err, &elsewhere):
		// A new leader has closed the outbox, or the origin has been restored from a backup.
		s.engine.server.Log(q.log).fenceAgain(q)
		return
	default:
		m.err = q.attempts.Judge(m.err, s.engine.sys.Elapsed())
		ended = q.End(m.refused, m.err)
	}
	// Find out now whether the store must be retried. The calls below may start the next store, which also makes Waits
	// true.
	mustRetry := q.Waits()
	if m.err == nil {
		ld.takeRows(q, ended, m.writes)
	}
	s.dropConflicts(ended)
	if s.engine.hasLog() {
		ended = slices.DeleteFunc(ended, func(c *origin.Change) bool {
			if c.Result == origin.Accepted {
				q.accepted = append(q.accepted, c)
			}
			return c.Result == origin.Accepted
		})
	}
	s.changesEnded(ended)
	ld.install(q)
	if mustRetry {
		s.retryQueue(q, pauseAfter(m.err), func() {
			q.Again()
			ld.dispatch(q)
		})
		return
	}
	ld.dispatch(q)
}

// retryQueue calls f in a turn of the actor after a pause, unless the write queue has been abandoned by then.
func (s *Shard) retryQueue(q *writeQueue, pause time.Duration, f func()) {
	s.port.After(pause, func() {
		s.loader.queues.holding(func() {
			if !q.abandoned {
				f()
			}
		})
	})
}

// changesEnded completes changes, and releases the clients that wait for them.
func (s *Shard) changesEnded(ended []*origin.Change) {
	var waiting []origin.Waiter
	spans := false
	for _, c := range ended {
		spans = spans || s.loader.queues.changes[c].spans
		waiting = s.loader.queues.end(c, waiting)
	}
	if spans {
		s.engine.server.AnnounceAll()
	} else {
		s.port.Announce()
	}
	release(waiting)
}

// downError returns the error for a write whose origin is down.
func downError(cfg *config.Origin, err error) string {
	return "ORIGIN " + cfg.Pattern + " is down: " + err.Error()
}

// end completes a change, and adds the clients that may now continue to the waiting list. Without a log, it also caches
// the change's values if the origin accepted them.
func (qs *writeQueues) end(all *origin.Change, waiting []origin.Waiter) []origin.Waiter {
	c := qs.changes[all]
	delete(qs.changes, all)
	if c.spans {
		qs.spanning--
	}
	stats := qs.engine.origins[c.originID]
	stats.unsent.Add(-1)
	if all.Result == origin.Conflict {
		all.Result = c.afterConflict(qs.engine.now())
	}
	switch all.Result {
	case origin.Accepted:
		stats.written.Add(1)
		if !qs.engine.hasLog() {
			qs.shard.install(c)
		}
	case origin.Refusal:
		stats.refused.Add(1)
	}
	for _, key := range all.Keys {
		last, readers := qs.engine.ownerOf([]byte(key)).loader.table.Stored([]byte(key))
		if k := qs.engine.layout.Key([]byte(key)); last {
			qs.draft.Drop(&k)
		} else if all.Result != origin.Accepted { // roll back to the key's latest pending value
			qs.restoreKey(&k, qs.of(c.originID, &k), qs.engine.now())
		}
		waiting = append(waiting, readers...)
	}
	if all.Late {
		return waiting // the client already has its reply
	}
	errMsg := all.Fault
	switch all.Result {
	case origin.Refusal:
		errMsg = "ORIGIN " + errMsg
	case origin.Lost:
		errMsg = cache.Uncertain.Fault(nil)
	}
	again := all.Result == origin.Withdrawn
	return c.answer(cache.Sent{Ended: !again, Again: again, Fault: errMsg}, waiting)
}

// answer sets the result of the change's calls, and adds its client to the waiting list.
func (c *change) answer(end cache.Sent, waiting []origin.Waiter) []origin.Waiter {
	for _, s := range c.sent {
		end.Reply, end.Count = s.Reply, s.Count
		*s = end
	}
	if c.waiter != nil {
		waiting = append(waiting, c.waiter)
	}
	return waiting
}

// install caches a change's new values, and wakes the clients that are blocked on their keys. It is used only without a
// log.
func (s *Shard) install(c *change) {
	now := s.engine.now()
	for i := range c.values {
		owner := s.engine.loaderOf(&c.values[i].key).shard
		owner.store(now, c.client, owner.commandOf(&c.values[i], now))
		owner.port.Settle()
	}
	s.noteInstalled(c)
	for _, m := range c.messages {
		call := m.call(now)
		call.Reply = new(resp.Reply)
		s.space.Do(&call)
		m.sent.Reply = call.Reply.AppendTo(nil)
	}
	if s.engine.server.HasBlocked() {
		keys := make([]cache.Key, len(c.values))
		for i := range keys {
			keys[i] = c.values[i].key
		}
		s.engine.server.Wake(keys)
	}
}

// ExpireChanges replies to the clients whose write-through has timed out. The actor calls it on every sweep, even
// during a pause.
func (s *Shard) ExpireChanges(now cache.Millis) {
	if s.loader == nil || s.loader.queues == nil {
		return
	}
	s.loader.queues.holding(func() { s.answerLate(now) })
}

// answerLate implements ExpireChanges. The caller holds the shard actors of all keys in the queues.
func (s *Shard) answerLate(now cache.Millis) {
	qs := s.loader.queues
	var waiting []origin.Waiter
	for _, q := range slices.Concat(qs.byOrigin...) {
		late := q.Expire(now)
		for _, c := range q.stored() {
			if c.Until <= now && !c.Late {
				c.Late = true
				late = append(late, c)
			}
		}
		for _, c := range late {
			waiting = qs.changes[c].answer(cache.Sent{Ended: true, Fault: cache.Uncertain.Fault(nil)}, waiting)
			for _, key := range c.Keys {
				errMsg := "ORIGIN " + s.engine.origins[q.originID].cfg.Pattern + " is down: a write has no answer yet"
				waiting = append(waiting, s.engine.ownerOf([]byte(key)).loader.table.Late([]byte(key), errMsg)...)
			}
		}
	}
	release(waiting)
}

// dropConflicts deletes the cached keys of changes that ended in a conflict or whose outcome is unknown.
func (s *Shard) dropConflicts(ended []*origin.Change) {
	for _, c := range ended {
		if c.Result != origin.Conflict && c.Result != origin.Lost {
			continue
		}
		for _, key := range c.Keys {
			s.engine.ownerOf([]byte(key)).unload([]byte(key), s.engine.now(), s.delayReply(c))
		}
	}
}

// afterConflict decides whether a change that ended in a conflict is retried or refused. The first few attempts are
// retried even after the timeout, which the client may have spent waiting for the log, for example during a failover.
func (c *change) afterConflict(now cache.Millis) origin.Result {
	if c.waiter != nil && (now < c.waiter.until || c.waiter.mayRetry) {
		return origin.Withdrawn
	}
	return origin.Refusal
}

// delayReply keeps a change's client waiting until the outdated copy of a key has been deleted, or the client times
// out. Otherwise the client's next WATCH could find that copy, whose deletion would abort the next transaction too. The
// caller reports the deletion by calling the returned function.
func (s *Shard) delayReply(c *origin.Change) (dropped func()) {
	w := s.loader.queues.changes[c].waiter
	if w == nil || c.Late || !s.engine.hasLog() {
		return func() {}
	}
	w.left.Add(1)
	done := sync.OnceFunc(w.Done)
	rest := time.Duration(max(0, w.until-s.engine.now())) * time.Millisecond
	stop := s.port.After(rest, done)
	return func() {
		stop()
		done()
	}
}
