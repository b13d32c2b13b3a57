package origins

import "duva/cache"

// update is a change of the cache that follows from the end of a load, or from a notice.
type update struct {
	*loadedKey                  // nil: a notice
	args           [][]byte     // a command for the key; nil: the cache stays as it is
	client         int64        // loadingClient or silentClient
	deadline       cache.Millis // of the value
	overLimitUntil cache.Millis // the end of a value without room; 0: there is room
	fault          string       // the reason why the cache cannot have the value
	unfit          bool         // the log has no room for the value
	ended          func()       // of a notice
}

// updateQueue passes the effects on the keys of one log to this log. One batch of them is under way at a time, and the next one grows
// meanwhile. The limits for loads and notices bound their number.
type updateQueue struct {
	loader  *loader
	log     int // the number of the log
	waiting []*update
	held    bool // the log has refused a notice: nothing is sent until the next sweep
	urgent  bool // the batch has such a notice, and precedes the writes of clients, which could be in its way again
	sent    []*update
}

// propose passes an effect to the log.
func (a *Shard) propose(e *update, now cache.Millis) {
	s := a.updatesFor(e)
	s.waiting = append(s.waiting, e)
	s.send(now)
}

// updatesFor returns the effects of the log that has the key of an effect now.
func (a *Shard) updatesFor(e *update) *updateQueue {
	return a.loader.pending.updates[a.engine.logPosition(int(a.engine.layout.Key(e.args[1]).Shard))]
}

// send sends the effects that wait, unless others are under way.
func (s *updateQueue) send(now cache.Millis) {
	if s.held || len(s.sent) > 0 || len(s.waiting) == 0 {
		return
	}
	n, a := s.loader.shard.engine, s.loader.shard
	s.sent, s.waiting = s.waiting, nil
	calls := make([]cache.Call, len(s.sent))
	for i, e := range s.sent {
		calls[i] = n.keyCall(e.args, now, e.client, cache.Unheard)
		if calls[i].Seed = uint64(i); e.loadedKey != nil {
			calls[i].Marks |= cache.Loaded
		}
	}
	b := newSystemBatch(s.log, calls...)
	n.logOf(s.log).port.Submit(&b.batch, &b.join, s.judge, s.urgent, true)
	a.afterBatch(b, func() { a.updatesEnded(s, b) })
}

// judge decides whether an effect may be in the next entry. Its call has the number of the effect as its seed until it runs.
func (s *updateQueue) judge(c *cache.Call) cache.Verdict {
	l, e := s.loader, s.sent[c.Seed]
	switch k := &c.Keys[0]; {
	case e.loadedKey != nil && !l.table.Current(&e.load):
		return cache.Touched // the load is outdated
	case c.Cmd.Name != cache.Outdate.Name:
	case !l.shard.space.IsLoaded(k) && l.pending.loads[k.Hash].by == nil:
		return cache.Touched // the value is from a client
	case l.pending.has(k):
		return cache.Down // an earlier call may write the key, or may not, as a script does: the effect is sent again
	}
	return cache.Accepted
}

// updatesEnded completes the loads and notices whose effects have been applied, or have not.
func (a *Shard) updatesEnded(s *updateQueue, b *systemBatch) {
	now, sent, ran := a.timeIn(s.log), s.sent, true
	replies := b.batch.Reply.AppendTo(nil)
	s.sent, s.urgent = nil, false
	for i, e := range sent {
		c := &b.calls[i]
		if ran = ran && c != b.batch.First; ran {
			e.fault, replies = cutFault(replies)
		}
		applied := ran && c.Verdict == cache.Accepted
		switch {
		case e.loadedKey != nil:
			if !applied {
				a.unstored(e, ran && (c.Verdict == cache.DiskFull || c.Verdict == cache.TooLong))
			}
			a.loadEnded(e, now)
		case applied || c.Verdict == cache.Touched || !a.leadsSoon(e.args[1]):
			if u := a.loader.maintenanceOf(e.args[1]); applied && u != nil {
				u.unindexed(e.args[1])
			}
			e.ended()
		default:
			next := a.updatesFor(e)
			next.waiting, next.held = append(next.waiting, e), true
		}
	}
	s.send(now)
}

// unstored notes that the log has not accepted a loaded value. If the log never will, the waiting clients receive the value
// nevertheless. Otherwise they ask again, perhaps on another node.
func (a *Shard) unstored(e *update, never bool) {
	e.args, e.fault, e.unfit = nil, "", never
	if !never {
		release(a.loader.table.Written(e.load.Key.Name))
	}
}

// sendAgain sends the notices that the log has refused.
func (a *Shard) sendAgain(now cache.Millis) {
	for _, s := range a.loader.pending.updates {
		if s.held {
			s.urgent, s.held = true, false
		}
		s.send(now)
	}
}
