package origincache

import "duva/cache"

// update is a change of the cache that follows from the end of a load, or from a notice.
type update struct {
	*loadedKey                  // nil: a notice
	args           [][]byte     // a command for the key; nil: the cache stays as it is
	client         int64        // LoadingClient or SilentClient
	deadline       cache.Millis // of the value
	overLimitUntil cache.Millis // the end of a value without room; 0: there is room
	fault          string       // the reason why the cache cannot have the value
	unfit          bool         // the log has no room for the value
	ended          func()       // of a notice
}

// updateQueue passes the updates for the keys of one log to this log. A thousand loads may end at once, and a request
// for each would overflow the mailbox of the log. So one batch of them is in flight at a time, and the next one grows
// meanwhile. The limits for loads and notices bound their number.
//
// A client may write a key while its update waits. judge therefore decides only when the entry is formed whether the
// update is still right.
type updateQueue struct {
	loader  *loader
	log     int // the number of the log
	waiting []*update
	held    bool // the log has refused a notice: nothing is sent until the next sweep
	urgent  bool // the batch has such a notice, and precedes the writes of clients, which could be in its way again
	sent    []*update
}

// propose passes an update to the log.
func (s *Shard) propose(u *update, now cache.Millis) {
	q := s.updatesFor(u)
	q.waiting = append(q.waiting, u)
	q.send(now)
}

// updatesFor returns the update queue of the log that has the key of an update now.
func (s *Shard) updatesFor(u *update) *updateQueue {
	return s.loader.pending.updates[s.engine.logPosition(int(s.engine.layout.Key(u.args[1]).Shard))]
}

// send sends the updates that wait, unless others are in flight.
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

// judge decides whether an update may be in the next entry. Its call has the number of the update as its seed until it
// runs.
func (q *updateQueue) judge(c *cache.Call) cache.Verdict {
	ld, u := q.loader, q.sent[c.Seed]
	switch k := &c.Keys[0]; {
	case u.loadedKey != nil && !ld.table.Current(&u.load):
		return cache.Touched // the load is outdated
	case c.Cmd.Name != cache.Outdate.Name:
	case !ld.shard.space.IsLoaded(k) && ld.pending.loads[k.Hash].by == nil:
		return cache.Touched // the value is from a client
	case ld.pending.has(k):
		// An earlier call may write the key, or may not, as a script does. The update is sent again.
		return cache.Down
	}
	return cache.Accepted
}

// updatesEnded completes the loads and notices whose updates have been applied, or have not.
func (s *Shard) updatesEnded(q *updateQueue, b *Batch) {
	now, sent, ran := s.timeIn(q.log), q.sent, true
	replies := b.Reply.AppendTo(nil)
	q.sent, q.urgent = nil, false
	for i, u := range sent {
		c := &b.calls[i]
		if ran = ran && c != b.First; ran {
			u.fault, replies = cutFault(replies)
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
				m.unindexed(u.args[1])
			}
			u.ended()
		default:
			next := s.updatesFor(u)
			next.waiting, next.held = append(next.waiting, u), true
		}
	}
	q.send(now)
}

// unstored notes that the log has not accepted a loaded value. If the log never will, the waiting clients receive the
// value nevertheless. Otherwise they ask again, perhaps on another node.
func (s *Shard) unstored(u *update, never bool) {
	u.args, u.fault, u.unfit = nil, "", never
	if !never {
		release(s.loader.table.Written(u.load.Key.Name))
	}
}

// sendAgain sends the notices that the log has refused.
func (s *Shard) sendAgain(now cache.Millis) {
	for _, q := range s.loader.pending.updates {
		if q.held {
			q.urgent, q.held = true, false
		}
		q.send(now)
	}
}
