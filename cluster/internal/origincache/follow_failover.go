package origincache

import (
	"slices"
	"strconv"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/commit"
	"duva/cluster/internal/level"
	"duva/cluster/internal/origincache/freshness"
)

// cleanup deletes the followed keys that the last leader of a log may have left behind. Only a leader acts on notices,
// so those that arrive during a failover are lost, and their old values would stay until they expire. A new leader
// therefore makes all followed keys of the log stale, and clients wait until their key has been treated. Package
// freshness explains how a planned handover keeps most keys.
//
// A cleanup exists while its commands pass the log.
type cleanup struct {
	unknown map[int]func(key []byte) bool // by origin: the keys that become stale
	wanted  map[uint64]time.Duration      // by the hash of a key: until when its clients wait; see holds
}

// mostWanted limits cleanup.wanted. Then it is emptied, so some keys are loaded once more.
const mostWanted = 65_536

// cleanUp begins a cleanup, because this node has begun to lead a log.
func (s *Shard) cleanUp(log int) {
	e, f := s.engine, &s.loader.following
	c := &cleanup{unknown: map[int]func([]byte) bool{}, wanted: map[uint64]time.Duration{}}
	f.cleanups[log] = c
	f.voidChecks(func(key []byte) bool { return e.inLog(log, key) })
	now, left := e.now(), 1 // updates in flight, and this function
	ended := func() {
		if left--; left == 0 && f.cleanups[log] == c {
			delete(f.cleanups, log)
		}
	}
	for _, o := range e.followedOrigins() {
		keys, known := s.suspects(o, log)
		if unknown := o.unknownKeys(known); unknown != nil {
			c.unknown[o.id] = unknown
			s.postponeUnsent(o, log)
		}
		if !known {
			o.failedOver(log)
		}
		for _, key := range keys {
			if e.inLog(log, key) {
				left++
				s.unload(key, now, ended)
			}
		}
	}
	if len(c.unknown) > 0 {
		left++
		s.makeStale(now, func(id int, key []byte) bool { return c.outdates(id, key) && e.inLog(log, key) }, ended)
	}
	ended()
}

// outdates reports whether a key of an origin becomes stale.
func (c *cleanup) outdates(id int, key []byte) bool {
	return c.unknown[id] != nil && c.unknown[id](key)
}

// unknownKeys returns a test for the keys whose notices a new leader may miss, or nil if there are none.
func (a *originActor) unknownKeys(recorded bool) func(key []byte) bool {
	if !recorded {
		return func([]byte) bool { return true }
	}
	if port, ok := a.port.(freshness.IrregularKeys); ok {
		return port.Irregular()
	}
	return nil
}

// failedOver counts that a new leader invalidates the keys of the origin in a log. A standalone server has just
// started.
func (a *originActor) failedOver(log int) {
	if log != Whole {
		a.invalidated(freshness.Failover)
	}
}

// suspects is freshness.Recordings.Suspects for the keys of an origin in a log.
func (s *Shard) suspects(o *originActor, log int) (keys [][]byte, known bool) {
	if log == Whole || o.followFault() != "" {
		return nil, false
	}
	return s.loader.following.recordings.Suspects(o.partIn(log))
}

// partIn names the keys of the origin in a shard.
func (a *originActor) partIn(shard int) freshness.Part {
	return freshness.Part{Origin: a.id, First: a.engine.layout.FirstSlot(shard), End: a.engine.layout.EndSlot(shard)}
}

// postponeUnsent assumes a notice for each write behind. The last leader may have stored it, and others may have
// changed the row after that.
func (s *Shard) postponeUnsent(o *originActor, log int) {
	for _, b := range s.engine.server.Log(log).backlogs.all {
		if b.pattern != o.cfg.Pattern || b.Len() == 0 {
			continue
		}
		for _, write := range b.Unsent(b.First().Number, b.Last) {
			if k := s.engine.layout.Key(write.Name); s.engine.loaderOf(&k) == s.loader {
				s.loader.postpone(write.Name)
			}
		}
	}
}

// postponeAllUnsent is postponeUnsent for the logs that this node leads. A write may set only some columns of a row.
func (s *Shard) postponeAllUnsent(o *originActor) {
	for _, log := range s.logNumbers() {
		if o.cfg.Behind && o.cfg.Counts() && s.engine.server.Log(log).Leads() {
			s.postponeUnsent(o, log)
		}
	}
}

// CleansUp reports whether this node has begun to lead the shard, and may still have old values of followed keys. The
// node must not read under its lease then.
func (l *Log) CleansUp() bool { return l.cleanup() != nil }

// cleanup returns the cleanup of a shard that this node leads, or nil.
func (l *Log) cleanup() *cleanup {
	if l.hook == nil || l.shard == nil || !l.Leads() {
		return nil
	}
	return l.shard.loader.following.cleanups[l.Number]
}

// awaitsCleanup reports whether a batch has to wait, because it may use a value that is about to become stale.
func (l *Log) awaitsCleanup(b *cache.Batch) (waits bool) {
	work := l.cleanup()
	if work == nil || l.engine.server.Paused() { // a log accepts no changes then
		return false
	}
	for c := b.First; c != nil; c = c.Next {
		for i := range c.Keys {
			waits = c.InZero(i) && work.holds(l.shard, &c.Keys[i]) || waits
		}
	}
	return waits
}

// holds reports whether the clients of a key have to wait. The key then becomes stale ahead of the others, so the size
// of the shard does not matter to them. If the log refuses that for the timeout of the origin, they get the old value.
func (c *cleanup) holds(s *Shard, k *cache.Key) bool {
	id := s.loader.table.Line(k.Bytes)
	if !c.outdates(id, k.Bytes) {
		return false
	}
	hash := k.Hash
	if _, wanted := c.wanted[hash]; !wanted {
		if len(c.wanted) == mostWanted {
			clear(c.wanted)
		}
		c.wanted[hash] = s.engine.sys.Elapsed() + s.engine.origins[id].cfg.Timeout
		first := &staleJob{shard: s, ended: func() { c.wanted[hash] = 0 }}
		first.add(k.Bytes)
		first.next(s.engine.now())
	}
	return s.engine.sys.Elapsed() < c.wanted[hash]
}

// Handover returns the part of this node in planned changes of a leader, or nil if it follows no origin. Any goroutine
// may call it.
func (e *Engine) Handover() freshness.Handover {
	if len(e.followedOrigins()) == 0 {
		return nil
	}
	return handover{e}
}

// handover implements freshness.Handover.
type handover struct{ engine *Engine }

// Record implements freshness.Handover.
func (h handover) Record(shard int, token uint64, done func()) {
	s := h.engine.shards[h.engine.layout.Owner(shard)]
	s.port.Hold(func() {
		recordings := &s.loader.following.recordings
		for _, o := range h.engine.followedOrigins() {
			recordings.Record(o.partIn(shard), token, s.engine.sys.Elapsed())
		}
		s.port.After(freshness.RecordingTime, func() { recordings.Expire(s.engine.sys.Elapsed()) })
		done()
	})
}

// Prove implements freshness.Handover.
func (h handover) Prove(shard int, limit time.Duration, done func(patterns []string)) {
	followed, all := h.engine.followedOrigins(), new(actor.Join)
	patterns := make([]string, len(followed))
	all.Add(len(followed))
	for i, o := range followed {
		w := &syncWait{engine: h.engine, origins: followed[i : i+1], shards: []int{shard}, done: func(err error) {
			if err == nil {
				patterns[i] = o.cfg.Pattern
			}
			all.Done()
		}}
		w.start(limit)
	}
	all.OnZero(func() { done(slices.DeleteFunc(patterns, func(p string) bool { return p == "" })) })
}

// Vouch implements freshness.Handover.
func (h handover) Vouch(shard int, token uint64, patterns []string, done func()) {
	s := h.engine.shards[h.engine.layout.Owner(shard)]
	s.port.Hold(func() {
		for _, o := range h.engine.followedOrigins() {
			if slices.Contains(patterns, o.cfg.Pattern) {
				s.loader.following.recordings.Vouch(o.partIn(shard), token)
			}
		}
		done()
	})
}

// cleanupState keeps the option lag true for reads on followers. Only a new leader knows which keys its cleanup has yet
// to reach. So from the first entry of its term, followers do not trust their copies of keys with that option, and
// treat reads of them as misses. That ends with a record which the leader writes after its cleanup.
//
// The zero value has seen no such record.
type cleanupState struct {
	term    uint64 // of the newest entry that has reached the shard actor
	cleaned uint64 // the term of the last `backlog cleaned`
}

// done reports whether the newest leader has completed its cleanup.
func (c cleanupState) done() bool { return c.cleaned != 0 && c.cleaned == c.term }

// NoteTerm takes the term of the newest entry, before the node applies a series of entries to a shard.
func (l *Log) NoteTerm(term uint64) { l.backlogs.cleanupState.term = term }

// announceCleanups writes the records that let followers read again. Each sweep calls it, so a lost record is repeated.
// An unused log gets none: it has no keys, and its node could no longer join another cluster.
func (s *Shard) announceCleanups() {
	e, f := s.engine, &s.loader.following
	if !f.hasLag || !e.clustered || e.server.Level() < level.Cleanups {
		return
	}
	for _, l := range s.logs {
		if !l.Leads() || l.cleanup() != nil || l.backlogs.cleanupState.done() || !l.port.Used() || l.hook.announcing {
			continue
		}
		l.hook.announcing = true
		record := l.newRecord(new(backlog), nil, "cleaned", strconv.FormatUint(l.backlogs.cleanupState.term, 10), "0")
		l.submitRecord(record, nil, func(bool) { l.hook.announcing = false })
	}
}

// MayReadStale reports whether a client's batch may read a value that the last leader of a shard has failed to delete.
// The node must not run it as a local read then.
func (l *Log) MayReadStale(r *commit.Request) bool {
	if l.hook == nil || !l.engine.clustered || !senderOf(r).FromClient() {
		return false
	}
	switch b := r.Batch; {
	case !l.shard.loader.following.hasLag, l.backlogs.cleanupState.done():
		return false
	case b.First == nil, b.First.Answered(), b.Slices() > 0: // the call has begun here
		return false
	case l.Leads(): // the batch may have arrived before the election
		return l.awaitsCleanup(b)
	}
	return l.engine.namesLagKey(r.Batch)
}

// namesLagKey reports whether a batch has a key whose origin has the option lag.
func (e *Engine) namesLagKey(b *cache.Batch) bool {
	for c := b.First; c != nil; c = c.Next {
		for i := range c.Keys {
			if cfg := e.configOf(&c.Keys[i]); cfg != nil && cfg.Lag > 0 && c.InZero(i) {
				return true
			}
		}
	}
	return false
}

// Withhold makes the session send a read that may be stale to the leader.
func (h *logHook) Withhold(r *commit.Request) bool {
	stale := h.log.MayReadStale(r)
	senderOf(r).SetNeedsLeader(stale)
	return stale
}
