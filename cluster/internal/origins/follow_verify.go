package origins

import (
	"fmt"
	"time"

	"duva/cache"
	"duva/cluster/internal/origins/freshness"
	"duva/cluster/origin"
)

// verifier carries out the option verify for one line, and belongs to its originActor. It asks one shard actor after
// the other for a round of checks. Their loads bypass the cache and the figures of the origin.
type verifier struct {
	*originActor
	credit int  // keys that are left for this second
	idle   int  // rounds in a row that have found no key
	owner  int  // of the last round
	busy   bool // a round is in flight

	staleCount int64         // originActor.stale at the last look
	resumes    time.Duration // until then the cache may have values from before an outage
}

const (
	roundKeys      = 16               // checks of a line in flight; further ones wait
	sampledKeys    = 256              // among which a round chooses
	verifyTimeout  = 5 * time.Second  // for the barrier of a check, which then ends without a result
	staleServedFor = 20 * time.Second // see origin.Table.Extend
	wrongShownFor  = 10 * time.Minute // by the finding origin-differs
	expiresSoon    = 1000             // milliseconds; by the clock of the database, such a row may have expired
)

// tick repeats itself each second until the line is removed.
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
	n, revived := v.engine, v.stale.Load()
	if revived != v.staleCount {
		v.staleCount, v.resumes = revived, n.sys.Elapsed()+staleServedFor
	}
	troubled := v.failingSince.Load() != 0 || v.followFault() != "" || n.sys.Elapsed() < v.resumes
	if troubled || v.busy || v.credit <= 0 || v.idle >= len(n.shards) || v.cachedUntil.Load() < n.now() {
		return
	}
	v.busy, v.owner = true, (v.owner+1)%len(n.shards)
	a, most := n.shards[v.owner], min(v.credit, roundKeys)
	a.inTurn(func() {
		a.verify(v.originActor, most, revived, func(keys int) { v.after(0, func() { v.roundEnded(keys) }) })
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
	freshness.Check
	shard      *Shard
	of         *originActor
	key        cache.Key
	writes     uint32 // at its beginning: see writeCounts
	staleCount int64  // likewise originActor.stale
	ended      func()
}

// verify runs a round, and calls done with the number of its keys.
func (a *Shard) verify(o *originActor, most int, revived int64, done func(keys int)) {
	n, f := a.engine, &a.loader.following
	cached := a.space.SomeLoaded(sampledKeys, a.Random(), n.now())
	keys := f.samples[o.id].Choose(most, cached, a.Random(), func(key []byte) bool { return a.verifiable(o, key) })
	left := len(keys)
	if left == 0 {
		done(0)
	}
	for _, key := range keys {
		v := &verification{shard: a, of: o, key: n.layout.Key(key), staleCount: revived, ended: func() {
			delete(f.checks, string(key))
			if left--; left == 0 {
				done(len(keys))
			}
		}}
		v.Cached, v.writes = v.digestIn(a.space), *a.loader.writes.of(v.key.Hash)
		f.checks[string(key)] = &v.Check
		v.load()
	}
}

// verifiable reports whether this node answers for a key of a line, and the origin should have its cached value.
func (a *Shard) verifiable(o *originActor, key []byte) bool {
	l, k, now := a.loader, a.engine.layout.Key(key), a.engine.now()
	if !a.leads(&k) || l.table.Line(key) != o.id || !a.space.IsLoaded(&k) || l.maintenance[o.id].isEdited(&k) {
		return false
	}
	unsent := l.table.Changing(key) || a.engine.backlogOf(key).Newest(key) != nil || l.postponed[string(key)]
	return !unsent && !l.pending.has(&k) && l.cachedUntil(&k, now) > now+expiresSoon
}

func (v *verification) load() {
	v.of.port.Load(v.shard.loader.table.Key(v.of.id, v.key.Bytes), func(found origin.Found, err error) {
		v.unless(err, func() { v.judge(&found) })
	})
}

// unless takes the next step in a turn of the actor, or ends the check after an error.
func (v *verification) unless(err error, next func()) {
	if err != nil {
		next = v.ended
	}
	v.shard.inTurn(next)
}

func (v *verification) judge(found *origin.Found) {
	a, n, figures := v.shard, v.shard.engine, &v.of.fresh
	v.key = n.layout.Key(v.key.Bytes) // its shard may have split
	replaced := *a.loader.writes.of(v.key.Hash) != v.writes || v.of.stale.Load() != v.staleCount
	arbitrary := found.Warning != "" // the query has several rows
	v.Void = v.Void || replaced || arbitrary || !a.verifiable(v.of, v.key.Bytes)

	switch v.Judge(v.digestOf(found), v.digestIn(a.space)) {
	case freshness.Undecided:
		v.ended()
	case freshness.Right:
		figures.verified.Add(1)
		v.ended()
	case freshness.Doubtful:
		w := &syncWait{engine: n, origins: []*originActor{v.of}, key: v.key.Bytes}
		w.done = func(err error) { v.unless(err, v.load) }
		if n.isClustered() {
			w.shards = []int{int(v.key.Shard)}
		}
		w.start(verifyTimeout)
	case freshness.Wrong:
		figures.verified.Add(1)
		figures.wrong.Add(1)
		figures.lastWrong.Store(&wrongKey{fmt.Sprintf("%.100q", v.key.Bytes), a.Elapsed()})
		a.unload(v.key.Bytes, n.now(), v.ended)
		a.port.Complete()
	}
}

// digestOf returns the digest that a loaded value would have in the cache.
func (v *verification) digestOf(found *origin.Found) (sum freshness.Digest) {
	if !found.Exists {
		return sum
	}
	f, n := &v.shard.loader.following, v.shard.engine
	if f.scratch == nil {
		f.scratch = cache.NewDraft(*n.layout)
	}
	load := loadCommand(v.key.Bytes, 0, foundValue(found)...)
	f.scratch.WithLoaded(&v.key, load, n.now(), func(s *cache.Space) { sum = v.digestIn(s) })
	return sum
}

// digestIn returns the digest of the key's value. An order that the query leaves open does not count.
func (v *verification) digestIn(s *cache.Space) freshness.Digest {
	now := v.shard.engine.now()
	if disorder := v.of.fresh.unordered; disorder != (freshness.Unordered{}) {
		if text, elements, ok := s.Contents(&v.key, now); ok {
			return disorder.Digest(text, elements)
		}
	}
	return s.Fingerprint(&v.key, now)
}

// wrongKey is a key whose value has differed from its origin.
type wrongKey struct {
	quoted string
	at     time.Duration
}

// differs returns the last wrong key of the line in quotes, or "" if there was none lately.
func (a *originActor) differs(now time.Duration) string {
	if last := a.fresh.lastWrong.Load(); last != nil && now-last.at < wrongShownFor {
		return last.quoted
	}
	return ""
}

// A client may change the copy of a followed row although the line writes nothing, as with HINCRBY. The value still has
// the other columns, so it stays a copy, and leaves the cache with all others. Only verify must not compare it.

// Edits implements cache.OriginEdits.
func (l *loader) Edits(key []byte) (staysCopy bool) {
	u := l.maintenanceOf(key)
	return u != nil && u.edit(key)
}

// edit notes that a client may have changed a copy, and reports whether such values stay copies.
func (u *maintenance) edit(key []byte) (staysCopy bool) {
	line := u.origin.cfg
	staysCopy = line.Follow && line.Counts() && !line.Writes()
	if staysCopy && line.Verify > 0 && !u.edited.Has(key) && !u.edited.Add(freshness.DueKey{Key: string(key)}) {
		u.lacksEdits = true
	}
	return staysCopy
}

// isEdited reports whether a client may have changed the copy of a key since its load.
func (u *maintenance) isEdited(k *cache.Key) bool {
	deadline, _ := u.shard.space.Deadline(k, u.shard.engine.now())
	return u.edited.Has(k.Bytes) || u.lacksEdits && looksEdited(deadline, u.shard.space.IsFirm(k))
}

// looksEdited reports whether a copy has the kind of deadline that an edit leaves.
func looksEdited(deadline cache.Millis, firm bool) bool { return firm || deadline == 0 }

var _ cache.OriginEdits = (*loader)(nil)
