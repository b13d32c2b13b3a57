package origincache

import (
	"fmt"
	"time"

	"duva/cache"
	"duva/cluster/origin"
)

// verifier implements the verify option for one origin. A misconfigured trigger or dependency loses notices silently,
// so the cache would serve old values without anyone knowing. Every second, the verifier compares a few cached keys
// with the origin, and deletes and reports those that differ.
//
// It belongs to its originActor, and asks each shard actor in turn for a round of checks. The checks' loads bypass the
// cache and are not included in the origin's load statistics.
type verifier struct {
	*originActor
	credit int  // keys that may still be checked this second
	idle   int  // consecutive rounds that found no key
	owner  int  // the shard actor that ran the last round
	busy   bool // a round is in flight

	staleCount int64         // the last observed value of originActor.stale
	resumes    time.Duration // checks pause until then, because stale values from an outage may remain
}

const (
	roundKeys      = 16               // maximum checks in flight per origin; further ones wait
	sampledKeys    = 256              // size of the sample that a round chooses from
	verifyTimeout  = 5 * time.Second  // if a check's barrier takes longer, the check ends without a result
	staleServedFor = 20 * time.Second // how long origin.Table.Extend keeps a stale value in use
	wrongShownFor  = 10 * time.Minute // how long the origin-differs finding is shown
	// expiresSoon is in milliseconds. A key this close to expiry is not checked, because by the database's clock its
	// row may already be gone.
	expiresSoon = 1000
)

// tick runs once a second until the origin is removed.
func (v *verifier) tick() {
	if v.removed.Load() {
		return
	}
	v.credit, v.idle = v.cfg.Verify, 0
	v.next()
	v.after(time.Second, v.tick)
}

// next begins a round if one is due.
func (v *verifier) next() {
	e, staleCount := v.engine, v.stale.Load()
	if staleCount != v.staleCount {
		v.staleCount, v.resumes = staleCount, e.sys.Elapsed()+staleServedFor
	}
	troubled := v.failingSince.Load() != 0 || v.followError() != "" || e.sys.Elapsed() < v.resumes
	if troubled || v.busy || v.credit <= 0 || v.idle >= len(e.shards) || v.cachedUntil.Load() < e.now() {
		return
	}
	v.busy, v.owner = true, (v.owner+1)%len(e.shards)
	s, limit := e.shards[v.owner], min(v.credit, roundKeys)
	s.port.Hold(func() {
		s.verify(v.originActor, limit, staleCount, func(keys int) { v.after(0, func() { v.roundEnded(keys) }) })
	})
}

func (v *verifier) roundEnded(keys int) {
	v.busy, v.credit, v.idle = false, v.credit-keys, v.idle+1
	if keys > 0 {
		v.idle = 0
	}
	v.next()
}

// verification is the check of one key. It belongs to the shard actor of the key.
type verification struct {
	origin.Verification
	shard      *Shard
	of         *originActor
	key        cache.Key
	writes     uint32 // the key's counter in writeCounts when the check started
	staleCount int64  // originActor.stale when the check started
	ended      func()
}

// verify runs a round of checks, and calls done with the number of keys checked.
func (s *Shard) verify(o *originActor, limit int, staleCount int64, done func(keys int)) {
	e, f := s.engine, &s.loader.following
	cached := s.space.SampleLoaded(sampledKeys, e.sys.Uint64(), e.now())
	keys := f.samples[o.id].Choose(limit, cached, e.sys.Uint64(), func(key []byte) bool { return s.verifiable(o, key) })
	left := len(keys)
	if left == 0 {
		done(0)
	}
	for _, key := range keys {
		v := &verification{shard: s, of: o, key: e.layout.Key(key), staleCount: staleCount, ended: func() {
			delete(f.checks, string(key))
			if left--; left == 0 {
				done(len(keys))
			}
		}}
		v.Cached, v.writes = v.digestIn(s.space), *s.loader.writes.of(v.key.Hash)
		f.checks[string(key)] = &v.Verification
		v.load()
	}
}

// verifiable reports whether this node is responsible for one of o's keys, and the cached value should match the
// origin's.
func (s *Shard) verifiable(o *originActor, key []byte) bool {
	ld, k, now := s.loader, s.engine.layout.Key(key), s.engine.now()
	if !s.leads(&k) || ld.table.Line(key) != o.id || !s.space.IsLoaded(&k) || ld.maintenance[o.id].isEdited(&k) {
		return false
	}
	unsent := ld.table.Changing(key) || s.engine.backlogOf(key).Newest(key) != nil || ld.postponed[string(key)]
	return !unsent && !ld.pending.has(&k) && ld.cachedUntil(&k, now) > now+expiresSoon
}

// load reads the key from the origin, and then calls judge.
func (v *verification) load() {
	v.of.port.Load(v.shard.loader.table.Key(v.of.id, v.key.Bytes), func(found origin.Found, err error) {
		v.continueOrEnd(err, func() { v.judge(&found) })
	})
}

// continueOrEnd runs next while holding the shard actor, or ends the check if err is not nil.
func (v *verification) continueOrEnd(err error, next func()) {
	if err != nil {
		next = v.ended
	}
	v.shard.port.Hold(next)
}

// judge compares a loaded value with the cached one. After a first mismatch, it waits for any notices in flight and
// loads the key again. If the mismatch is confirmed, it reports the key and deletes it.
func (v *verification) judge(found *origin.Found) {
	s, e, stats := v.shard, v.shard.engine, &v.of.fresh
	v.key = e.layout.Key(v.key.Bytes) // its shard may have split
	replaced := *s.loader.writes.of(v.key.Hash) != v.writes || v.of.stale.Load() != v.staleCount
	arbitrary := found.Warning != "" // the value may come from any one of several rows
	v.Void = v.Void || replaced || arbitrary || !s.verifiable(v.of, v.key.Bytes)

	switch v.Judge(v.digestOf(found), v.digestIn(s.space)) {
	case origin.VerdictUndecided:
		v.ended()
	case origin.VerdictRight:
		stats.verified.Add(1)
		v.ended()
	case origin.VerdictDoubtful:
		w := &syncWait{engine: e, origins: []*originActor{v.of}, key: v.key.Bytes}
		w.done = func(err error) { v.continueOrEnd(err, v.load) }
		if e.clustered {
			w.shards = []int{int(v.key.Shard)}
		}
		w.start(verifyTimeout)
	case origin.VerdictWrong:
		stats.verified.Add(1)
		stats.wrong.Add(1)
		stats.lastWrong.Store(&wrongKey{fmt.Sprintf("%.100q", v.key.Bytes), s.engine.sys.Elapsed()})
		s.unload(v.key.Bytes, e.now(), v.ended)
		s.port.Complete()
	}
}

// digestOf returns the digest that a loaded value would have in the cache.
func (v *verification) digestOf(found *origin.Found) (sum origin.Digest) {
	if !found.Exists {
		return sum
	}
	f, e := &v.shard.loader.following, v.shard.engine
	if f.scratch == nil {
		f.scratch = cache.NewDraft(*e.layout)
	}
	load := loadCommand(v.key.Bytes, 0, foundValue(found)...)
	f.scratch.WithLoaded(&v.key, load, e.now(), func(s *cache.Space) { sum = v.digestIn(s) })
	return sum
}

// digestIn returns the digest of the key's value in s. It ignores any order that the query leaves unspecified.
func (v *verification) digestIn(s *cache.Space) origin.Digest {
	now := v.shard.engine.now()
	if unordered := v.of.fresh.unordered; unordered != (origin.Unordered{}) {
		if text, elements, ok := s.Contents(&v.key, now); ok {
			return unordered.Digest(text, elements)
		}
	}
	return s.Fingerprint(&v.key, now)
}

// wrongKey records a key whose cached value differed from the origin's.
type wrongKey struct {
	quoted string
	at     time.Duration
}

// recentWrongKey returns the origin's last wrong key, quoted, or "" if there was none recently.
func (a *originActor) recentWrongKey(now time.Duration) string {
	if last := a.fresh.lastWrong.Load(); last != nil && now-last.at < wrongShownFor {
		return last.quoted
	}
	return ""
}

// A client may edit the cached copy of a followed row, for example with HINCRBY, even though the origin is read-only.
// The value still contains the row's other columns, so it remains a copy and is invalidated like any other. The only
// difference is that verify must skip it.

// Edits implements cache.OriginEdits.
func (ld *loader) Edits(key []byte) (staysCopy bool) {
	m := ld.maintenanceOf(key)
	return m != nil && m.edit(key)
}

// edit records that a client may have changed a cached copy, and reports whether the value remains a copy.
func (m *maintenance) edit(key []byte) (staysCopy bool) {
	cfg := m.origin.cfg
	staysCopy = cfg.Follow && cfg.Counts() && !cfg.Writes()
	if staysCopy && cfg.Verify > 0 && !m.edited.Has(key) && !m.edited.Add(origin.DueKey{Key: string(key)}) {
		m.editsLost = true
	}
	return staysCopy
}

// isEdited reports whether a client may have changed the copy of a key since its load.
func (m *maintenance) isEdited(k *cache.Key) bool {
	deadline, _ := m.shard.space.Deadline(k, m.engine.now())
	return m.edited.Has(k.Bytes) || m.editsLost && looksEdited(deadline, m.shard.space.IsFirm(k))
}

// looksEdited reports whether a copy's expiration is what an edit leaves behind: a hard TTL (a firm deadline), or no
// TTL at all.
func looksEdited(deadline cache.Millis, firm bool) bool { return firm || deadline == 0 }
