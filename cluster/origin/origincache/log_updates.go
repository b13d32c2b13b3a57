package origincache

import "duva/cache"

// update is a change to the cache that results from a finished load or from an invalidation. An invalidation deletes a
// key or makes it stale, typically after the origin has reported a change.
type update struct {
	*loadedKey                  // nil for an invalidation
	args           [][]byte     // the command to run on the key, or nil to leave the cache unchanged
	client         int64        // LoadingClient or SilentClient; 0 for an invalidation
	deadline       cache.Millis // the value's expiration time
	overLimitUntil cache.Millis // when a value that is kept only briefly expires, or 0; see Shard.keep
	errMsg         string       // why the value cannot be cached
	unfit          bool         // the log has no room for the value
	ended          func()       // for an invalidation, called when the update is done
}

// updateQueue batches the updates for one log. A thousand loads may finish at once, and one request for each would
// overflow the log's mailbox. So only one batch is in flight at a time, while the next one accumulates. The limits on
// loads and notices bound the number of updates.
//
// A client may write a key while its update is queued, so the check that the update is still valid is deferred until
// the entry is built; see updateQueue.judge.
type updateQueue struct {
	loader  *loader
	log     int // the number of the log
	waiting []*update
	held    bool // the log refused an invalidation, so nothing is sent until the next Shard.Sweep
	urgent  bool // the next batch is such a retry, so it goes ahead of client writes that could block it again
	sent    []*update
}

// propose passes an update to the log.
func (s *Shard) propose(u *update, now cache.Millis) {
	q := s.updatesFor(u)
	q.waiting = append(q.waiting, u)
	q.send(now)
}

// updatesFor returns the queue for the log that currently owns an update's key.
func (s *Shard) updatesFor(u *update) *updateQueue {
	return s.loader.pending.updates[s.engine.logPosition(int(s.engine.layout.Key(u.args[1]).Shard))]
}

// send submits the waiting updates, unless a batch is already in flight or q.held is set.
func (q *updateQueue) send(now cache.Millis) {
	if q.held || len(q.sent) > 0 || len(q.waiting) == 0 {
		return
	}
	e, s := q.loader.engine, q.loader.shard
	q.sent, q.waiting = q.waiting, nil
	calls := make([]cache.Call, len(q.sent))
	for i, u := range q.sent {
		calls[i] = e.keyCall(u.args, now, u.client, cache.Unheard)
		if calls[i].Seed = uint64(i); u.loadedKey != nil {
			calls[i].Marks |= cache.Loaded
		}
	}
	b := e.server.Log(q.log).port.SubmitNow(Proposal{Calls: calls, Judge: q.judge, Urgent: q.urgent})
	s.afterBatch(b, func() { s.updatesEnded(q, b) })
}

// judge decides whether an update may go into the next entry. Until the call runs, its Seed holds the update's index in
// q.sent.
func (q *updateQueue) judge(c *cache.Call) cache.Verdict {
	ld, u := q.loader, q.sent[c.Seed]
	switch k := &c.Keys[0]; {
	case u.loadedKey != nil && !ld.table.Current(&u.load):
		return cache.Touched // drop the update, because the load is outdated
	case c.Cmd.Name != cache.Outdate.Name:
	case !ld.shard.space.IsLoaded(k) && ld.pending.loads[k.Hash].by == nil:
		return cache.Touched // drop the update, because the key no longer holds a loaded value
	case ld.pending.has(k):
		// An earlier call, such as a script, may or may not write the key, so retry the update later.
		return cache.Down
	}
	return cache.Accepted
}

// updatesEnded completes the updates of a finished batch, and requeues the invalidations that the log refused.
func (s *Shard) updatesEnded(q *updateQueue, b *Batch) {
	now, sent, ran := s.timeIn(q.log), q.sent, true
	replies := b.Reply.AppendTo(nil)
	q.sent, q.urgent = nil, false
	for i, u := range sent {
		c := &b.calls[i]
		if ran = ran && c != b.First; ran {
			u.errMsg, replies = cutError(replies)
		}
		applied := ran && c.Verdict == cache.Accepted
		switch {
		case u.loadedKey != nil:
			if !applied {
				s.unstored(u, ran && (c.Verdict == cache.DiskFull || c.Verdict == cache.TooLong))
			}
			s.loadEnded(u, now)
		case applied || c.Verdict == cache.Touched || !s.leadsSoon(u.args[1]):
			if m := s.loader.maintenanceOf(u.args[1]); applied && m != nil {
				m.reloadIfIndexed(u.args[1])
			}
			u.ended()
		default:
			next := s.updatesFor(u)
			next.waiting, next.held = append(next.waiting, u), true
		}
	}
	q.send(now)
}

// unstored handles a loaded value that the log did not accept. If the refusal is permanent, waiting readers get the
// value anyway, and writers give up after a few attempts. Otherwise the clients retry, possibly on another node.
func (s *Shard) unstored(u *update, permanent bool) {
	u.args, u.errMsg, u.unfit = nil, "", permanent
	if !permanent {
		release(s.loader.table.Written(u.load.Key.Name))
	}
}

// sendAgain retries the invalidations that the log refused.
func (s *Shard) sendAgain(now cache.Millis) {
	for _, q := range s.loader.pending.updates {
		if q.held {
			q.urgent, q.held = true, false
		}
		q.send(now)
	}
}
