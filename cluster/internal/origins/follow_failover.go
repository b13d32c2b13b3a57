package origins

import (
	"slices"
	"strconv"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/commit"
	"duva/cluster/internal/level"
	"duva/cluster/internal/origins/freshness"
)

// A new leader cleans up the followed keys of its log: it deletes those that the last leader may have left behind.
// Package freshness explains how a planned handover keeps all others.

// cleanup is that work while its commands pass the log.
type cleanup struct {
	unknown map[int]func(key []byte) bool // by line: the keys that become stale
	wanted  map[uint64]time.Duration      // by the hash of a key: until when its clients wait; see holds
}

// mostWanted limits cleanup.wanted. Then it is emptied, so some keys are loaded once more.
const mostWanted = 65_536

// cleanUp begins a cleanup, because this node has begun to lead a log.
func (a *Shard) cleanUp(log int) {
	n, f := a.engine, &a.loader.following
	t := &cleanup{unknown: map[int]func([]byte) bool{}, wanted: map[uint64]time.Duration{}}
	f.cleanups[log] = t
	f.voidChecks(func(key []byte) bool { return n.inLog(log, key) })
	now, left := n.now(), 1 // effects in flight, and this function
	ended := func() {
		if left--; left == 0 && f.cleanups[log] == t {
			delete(f.cleanups, log)
		}
	}
	for _, o := range n.followedOrigins() {
		keys, known := a.suspects(o, log)
		if unknown := o.unknownKeys(known); unknown != nil {
			t.unknown[o.id] = unknown
			a.postponeUnsent(o, log)
		}
		if !known {
			o.failedOver(log)
		}
		for _, key := range keys {
			if n.inLog(log, key) {
				left++
				a.unload(key, now, ended)
			}
		}
	}
	if len(t.unknown) > 0 {
		left++
		a.makeStale(now, func(line int, key []byte) bool { return t.outdates(line, key) && n.inLog(log, key) }, ended)
	}
	ended()
}

// outdates reports whether a key of a line becomes stale.
func (t *cleanup) outdates(line int, key []byte) bool {
	return t.unknown[line] != nil && t.unknown[line](key)
}

// unknownKeys returns a test for the keys whose notices a new leader may miss, or nil if there are none.
func (a *originActor) unknownKeys(hasTrail bool) func(key []byte) bool {
	if !hasTrail {
		return func([]byte) bool { return true }
	}
	if speller, ok := a.port.(freshness.IrregularKeys); ok {
		return speller.Irregular()
	}
	return nil
}

// failedOver counts that a new leader invalidates the keys of the line in a log. A standalone server has just started.
func (a *originActor) failedOver(log int) {
	if log != Whole {
		a.invalidated(freshness.Failover)
	}
}

// suspects is freshness.Trails.Suspects for the keys of a line in a log.
func (a *Shard) suspects(o *originActor, log int) (keys [][]byte, known bool) {
	if log == Whole || o.followFault() != "" {
		return nil, false
	}
	return a.loader.following.recordings.Suspects(o.partIn(log))
}

func (a *originActor) partIn(shard int) freshness.Part {
	return freshness.Part{Origin: a.id, First: a.engine.layout.FirstSlot(shard), End: a.engine.layout.EndSlot(shard)}
}

// postponeUnsent assumes a notice for each write behind. The last leader may have stored it, and others may have
// changed the row after that.
func (a *Shard) postponeUnsent(o *originActor, log int) {
	for _, b := range a.engine.logOf(log).backlogs.all {
		if b.pattern != o.cfg.Pattern || b.Len() == 0 {
			continue
		}
		for _, write := range b.Unsent(b.First().Number, b.Last) {
			if k := a.engine.layout.Key(write.Name); a.engine.loaderOf(&k) == a.loader {
				a.loader.postpone(write.Name)
			}
		}
	}
}

// postponeAllUnsent is postponeUnsent for the logs that this node leads. A write may set only some columns of a row.
func (a *Shard) postponeAllUnsent(o *originActor) {
	for _, log := range a.logNumbers() {
		if o.cfg.Behind && o.cfg.Counts() && a.engine.logOf(log).Leads() {
			a.postponeUnsent(o, log)
		}
	}
}

// cleanup returns the cleanup of a shard that this node leads, or nil.
func (s *Log) cleanup() *cleanup {
	if s.hook == nil || s.shard == nil || !s.Leads() {
		return nil
	}
	return s.shard.loader.following.cleanups[s.Number]
}

// awaitsCleanup reports whether a batch has to wait, because it may use a value that is about to become stale.
func (n *Engine) awaitsCleanup(s *Log, b *cache.Batch) (waits bool) {
	t := s.cleanup()
	if t == nil || n.server.Paused() { // a log accepts no changes then
		return false
	}
	for c := b.First; c != nil; c = c.Next {
		for i := range c.Keys {
			waits = c.InZero(i) && t.holds(s.shard, &c.Keys[i]) || waits
		}
	}
	return waits
}

// holds reports whether the clients of a key have to wait. The key then becomes stale ahead of the others, so the size
// of the shard does not matter to them. If the log refuses that for the timeout of the line, they get the old value.
func (t *cleanup) holds(a *Shard, k *cache.Key) bool {
	line := a.loader.table.Line(k.Bytes)
	if !t.outdates(line, k.Bytes) {
		return false
	}
	hash := k.Hash
	if _, wanted := t.wanted[hash]; !wanted {
		if len(t.wanted) == mostWanted {
			clear(t.wanted)
		}
		t.wanted[hash] = a.Elapsed() + a.engine.origins[line].cfg.Timeout
		first := &staleJob{shard: a, ended: func() { t.wanted[hash] = 0 }}
		first.add(k.Bytes)
		first.next(a.engine.now())
	}
	return a.Elapsed() < t.wanted[hash]
}

// Handover returns the part of this node in planned changes of a leader, or nil if it follows no origin.
func (n *Engine) Handover() freshness.Handover {
	if len(n.followedOrigins()) == 0 {
		return nil
	}
	return handover{n}
}

// handover implements freshness.Handover.
type handover struct{ engine *Engine }

func (h handover) Record(shard int, token uint64, done func()) {
	a := h.engine.shards[h.engine.layout.Owner(shard)]
	a.inTurn(func() {
		trails := &a.loader.following.recordings
		for _, o := range h.engine.followedOrigins() {
			trails.Record(o.partIn(shard), token, a.Elapsed())
		}
		a.after(freshness.RecordingTime, func() { trails.Expire(a.Elapsed()) })
		done()
	})
}

func (h handover) Prove(shard int, limit time.Duration, done func(patterns []string)) {
	lines, all := h.engine.followedOrigins(), new(actor.Join)
	patterns := make([]string, len(lines))
	all.Add(len(lines))
	for i, o := range lines {
		w := &syncWait{engine: h.engine, origins: lines[i : i+1], shards: []int{shard}, done: func(err error) {
			if err == nil {
				patterns[i] = o.cfg.Pattern
			}
			all.Done()
		}}
		w.start(limit)
	}
	all.OnZero(func() { done(slices.DeleteFunc(patterns, func(p string) bool { return p == "" })) })
}

func (h handover) Vouch(shard int, token uint64, patterns []string, done func()) {
	a := h.engine.shards[h.engine.layout.Owner(shard)]
	a.inTurn(func() {
		for _, o := range h.engine.followedOrigins() {
			if slices.Contains(patterns, o.cfg.Pattern) {
				a.loader.following.recordings.Vouch(o.partIn(shard), token)
			}
		}
		done()
	})
}

// Only a new leader knows which keys its cleanup has yet to reach. So from the first entry of its term, followers doubt
// their copies of all keys with the option lag, and treat reads of them as misses. A record in the log ends the doubt.

// cleanupState says whether the log has the cleanup of its newest leader. The zero value doubts that.
type cleanupState struct {
	term    uint64 // of the newest entry that has reached the shard actor
	cleaned uint64 // the term of the last `backlog cleaned`
}

func (t cleanupState) done() bool { return t.cleaned != 0 && t.cleaned == t.term }

// announceCleanups writes the records that end the doubt. Each sweep calls it, so a lost record is repeated. An unused
// log gets none: it has no keys, and its node could no longer join another cluster.
func (a *Shard) announceCleanups() {
	n, f := a.engine, &a.loader.following
	if !f.hasLag || !n.isClustered() || n.level() < level.Cleanups {
		return
	}
	for _, s := range a.port.Logs() {
		if !s.Leads() || s.cleanup() != nil || s.backlogs.cleanupState.done() || !s.port.Used() || s.hook.announcing {
			continue
		}
		s.hook.announcing = true
		record := n.newReport(s, new(backlog), nil, "cleaned", strconv.FormatUint(s.backlogs.cleanupState.term, 10), "0")
		n.sendReport(s, record, func(bool) { s.hook.announcing = false })
	}
}

// mayReadStale reports whether a client's batch may read a value that the last leader of a shard has failed to delete.
func (n *Engine) mayReadStale(r Request) bool {
	if r.FromClient == false || n.origins == nil || !n.isClustered() {
		return false
	}
	s, b := n.logOf(r.Shard), r.Batch
	switch {
	case !s.shard.loader.following.hasLag, s.backlogs.cleanupState.done():
		return false
	case b.First == nil, b.First.Answered(), b.Slices() > 0: // the call has begun here
		return false
	case s.Leads(): // the batch may have arrived before the election
		return n.awaitsCleanup(s, b)
	}
	return n.namesLagKey(b)
}

// namesLagKey reports whether a batch has a key whose line has the option lag.
func (n *Engine) namesLagKey(b *cache.Batch) bool {
	for c := b.First; c != nil; c = c.Next {
		for i := range c.Keys {
			if line := n.configOf(&c.Keys[i]); line != nil && line.Lag > 0 && c.InZero(i) {
				return true
			}
		}
	}
	return false
}

// Withhold makes the session send a doubted read to the leader.
func (f *logHook) Withhold(turn *commit.Request) bool {
	r := requestOf(turn)
	*r.Elsewhere = f.engine.mayReadStale(r)
	return *r.Elsewhere
}
