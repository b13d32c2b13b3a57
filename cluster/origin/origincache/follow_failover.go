package origincache

import (
	"slices"
	"strconv"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/commit"
	"duva/cluster/origin"
)

// cleanup invalidates the followed keys that a log's previous leader may have failed to delete. Only a leader acts on
// an origin's change notices, so those that arrive during a failover are lost, and the old values would stay until they
// expire. A new leader therefore makes all of the log's followed keys stale, so that they are reloaded before use, and
// clients wait until their key has been handled. Package origin explains how a planned handover keeps most keys.
//
// A cleanup exists for as long as its commands are in flight in the log.
type cleanup struct {
	unknown map[int]func(key []byte) bool // by origin ID; selects the keys to make stale
	wanted  map[uint64]time.Duration      // by key hash, the time until which clients wait; see mustWait
}

// maxWanted limits the size of cleanup.wanted. At the limit the map is cleared, so some keys are loaded an extra time.
const maxWanted = 65_536

// cleanUp starts a cleanup when this node becomes the leader of a log.
func (s *Shard) cleanUp(log int) {
	e, f := s.engine, &s.loader.following
	c := &cleanup{unknown: map[int]func([]byte) bool{}, wanted: map[uint64]time.Duration{}}
	f.cleanups[log] = c
	f.voidChecks(func(key []byte) bool { return e.inLog(log, key) })
	now, left := e.now(), 1 // counts the updates in flight, plus one for this function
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

// outdates reports whether the cleanup makes a key of origin id stale.
func (c *cleanup) outdates(id int, key []byte) bool {
	return c.unknown[id] != nil && c.unknown[id](key)
}

// unknownKeys returns a predicate for the keys whose notices a new leader may have missed, or nil if there are none.
// recorded says whether the node recorded notices during a planned handover.
func (a *originActor) unknownKeys(recorded bool) func(key []byte) bool {
	if !recorded {
		return func([]byte) bool { return true }
	}
	if port, ok := a.port.(origin.IrregularKeys); ok {
		return port.Irregular()
	}
	return nil
}

// failedOver counts an invalidation of the origin's keys by a new leader. On a standalone server this is just startup,
// which is not counted.
func (a *originActor) failedOver(log int) {
	if log != Whole {
		a.invalidated(origin.ReasonFailover)
	}
}

// suspects returns the origin's keys that may be stale after the handover of a log. After a split, they may include
// keys of other logs. If known is false, any key may be stale. See origin.Recordings.Suspects.
func (s *Shard) suspects(o *originActor, log int) (keys [][]byte, known bool) {
	if log == Whole || o.followError() != "" {
		return nil, false
	}
	return s.loader.following.recordings.Suspects(o.partIn(log))
}

// partIn returns the origin.SlotRange that identifies the origin's keys in a shard.
func (a *originActor) partIn(shard int) origin.SlotRange {
	return origin.SlotRange{Origin: a.id, First: a.engine.layout.FirstSlot(shard), End: a.engine.layout.EndSlot(shard)}
}

// postponeUnsent acts as if a notice had arrived for each unsent write. The previous leader may have stored the write,
// and another program may have changed the row since.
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

// postponeAllUnsent calls postponeUnsent for each log that this node leads, if o is an SQL database with `write
// behind`. An unsent write may set only some of a row's columns, so it does not override all changes by other programs.
func (s *Shard) postponeAllUnsent(o *originActor) {
	for _, log := range s.logNumbers() {
		if o.cfg.Behind && o.cfg.Counts() && s.engine.server.Log(log).Leads() {
			s.postponeUnsent(o, log)
		}
	}
}

// CleansUp reports whether this node has just become the shard's leader and may still hold old values of followed keys.
// If so, the node must not serve reads under its lease.
func (l *Log) CleansUp() bool { return l.cleanup() != nil }

// cleanup returns the running cleanup if this node leads the shard, or nil.
func (l *Log) cleanup() *cleanup {
	if l.hook == nil || l.shard == nil || !l.Leads() {
		return nil
	}
	return l.shard.loader.following.cleanups[l.Number]
}

// awaitsCleanup reports whether a batch has to wait, because it may use a value that is about to become stale.
func (l *Log) awaitsCleanup(b *cache.Batch) (waits bool) {
	work := l.cleanup()
	// The log accepts no writes during a pause, so the cleanup cannot advance and waiting would not help.
	if work == nil || l.engine.server.Paused() {
		return false
	}
	for c := b.First; c != nil; c = c.Next {
		for i := range c.Keys {
			waits = c.InZero(i) && work.mustWait(l.shard, &c.Keys[i]) || waits
		}
	}
	return waits
}

// mustWait reports whether clients that use k must wait. If so, it makes k stale ahead of the other keys, so that the
// wait does not depend on the shard's size. If that takes longer than the origin's timeout, clients get the old value.
func (c *cleanup) mustWait(s *Shard, k *cache.Key) bool {
	id := s.loader.table.Line(k.Bytes)
	if !c.outdates(id, k.Bytes) {
		return false
	}
	hash := k.Hash
	if _, wanted := c.wanted[hash]; !wanted {
		if len(c.wanted) == maxWanted {
			clear(c.wanted)
		}
		c.wanted[hash] = s.engine.sys.Elapsed() + s.engine.origins[id].cfg.Timeout
		first := &staleJob{shard: s, ended: func() { c.wanted[hash] = 0 }}
		first.add(k.Bytes)
		first.next(s.engine.now())
	}
	return s.engine.sys.Elapsed() < c.wanted[hash]
}

// Handover returns this node's side of planned leadership transfers, or nil if it follows no origin. Any goroutine may
// call it.
func (e *Engine) Handover() origin.Handover {
	if len(e.followedOrigins()) == 0 {
		return nil
	}
	return handover{e}
}

// handover implements origin.Handover.
type handover struct{ engine *Engine }

// Record implements origin.Handover.
func (h handover) Record(shard int, token uint64, done func()) {
	s := h.engine.shards[h.engine.layout.Owner(shard)]
	s.port.Hold(func() {
		recordings := &s.loader.following.recordings
		for _, o := range h.engine.followedOrigins() {
			recordings.Record(o.partIn(shard), token, s.engine.sys.Elapsed())
		}
		s.port.After(origin.RecordingTime, func() { recordings.Expire(s.engine.sys.Elapsed()) })
		done()
	})
}

// Prove implements origin.Handover.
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

// Vouch implements origin.Handover.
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

// cleanupState upholds the lag option's guarantee for reads on followers. Only a new leader knows which keys its
// cleanup has not reached yet. So from the first entry of a new term, followers pass reads of keys with that option on
// to the leader, until the leader logs a record that its cleanup is done.
//
// The zero value has seen no such record.
type cleanupState struct {
	term    uint64 // the term of the newest entry that has reached the shard actor
	cleaned uint64 // the term of the last `backlog cleaned`
}

// done reports whether the newest leader has completed its cleanup.
func (c cleanupState) done() bool { return c.cleaned != 0 && c.cleaned == c.term }

// NoteTerm records the newest entry's term. The node calls it before applying a run of entries to a shard.
func (l *Log) NoteTerm(term uint64) { l.backlogs.cleanupState.term = term }

// announceCleanups logs the records that let followers serve reads again. Shard.Sweep calls it periodically, so a lost
// record is retried. It skips logs that have never been used: they have no keys, and a record would prevent the node
// from joining another cluster.
func (s *Shard) announceCleanups() {
	e, f := s.engine, &s.loader.following
	if !f.hasLag || !e.clustered {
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

// MayReadStale reports whether a client's batch might violate the lag option, by reading a value that the shard's
// previous leader failed to delete. If so, the node must not run it as a local read.
func (l *Log) MayReadStale(r *commit.Request) bool {
	if l.hook == nil || !l.engine.clustered || !senderOf(r).FromClient() {
		return false
	}
	switch b := r.Batch; {
	case !l.shard.loader.following.hasLag, l.backlogs.cleanupState.done():
		return false
	// The batch has finished, or its next call has already started on this node.
	case b.First == nil, b.First.Answered(), b.Slices() > 0:
		return false
	case l.Leads(): // the batch may have arrived before the election
		return l.awaitsCleanup(b)
	}
	return l.engine.namesLagKey(r.Batch)
}

// namesLagKey reports whether a batch uses a key whose origin has the lag option.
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

// Withhold implements commit.Hook. If a read might return a stale value here, it makes the session send that read to
// the leader.
func (h *logHook) Withhold(r *commit.Request) bool {
	stale := h.log.MayReadStale(r)
	senderOf(r).SetNeedsLeader(stale)
	return stale
}
