package origincache

import (
	"maps"
	"slices"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/origincache/freshness"
	"duva/config"
)

// follower receives the notices of one origin with the option follow. Without them, a row that another application
// changes would stay old in the cache until its TTL ends. The follower passes each changed key to its shard actor,
// which deletes it. Notices may be lost with the connection. So when they begin again, everything loaded before becomes
// a stale copy.
//
// It implements freshness.Follower, and the goroutines of the driver call it.
type follower struct{ *originActor }

// followState is the part of a loader that keeps the promise of package freshness.
type followState struct {
	recordings freshness.Recordings
	cleanups   map[int]*cleanup // by the number of a log
	hasLag     bool             // some origin has the option lag

	unloading map[string]int // deletions of unloadPostponed in flight, by key

	samples []freshness.Sample          // by origin
	checks  map[string]*freshness.Check // in flight, by key
	scratch *cache.Draft                // nil: no check has needed it yet
}

func newFollowState(cfgs []config.Origin) followState {
	return followState{
		cleanups: map[int]*cleanup{}, unloading: map[string]int{},
		samples: make([]freshness.Sample, len(cfgs)), checks: map[string]*freshness.Check{},
		hasLag: slices.ContainsFunc(cfgs, func(cfg config.Origin) bool { return cfg.Lag > 0 }),
	}
}

// voidChecks ends the checks of the keys that fit without a result.
func (f *followState) voidChecks(fits func(key []byte) bool) {
	for key, c := range f.checks {
		c.Void = c.Void || fits([]byte(key))
	}
}

// notice has the keys of one shard actor that others have changed in an origin.
type notice struct {
	originID int // or allOrigins
	keys     [][]byte
	all      bool   // all loaded keys of the origin may have changed
	glob     []byte // only those that fit this pattern; nil: all
	found    int    // their number
	done     *actor.Join
}

// notify passes a notice to a shard actor, and reports whether its mailbox has room. It has for one notice of each
// origin.
func (e *Engine) notify(owner int, m *notice) bool {
	return e.shards[owner].port.Tell(func() { e.shards[owner].noticed(m) })
}

// Follow asks the origins with the option follow for notices. The node calls it once, when it is complete.
func (e *Engine) Follow() {
	for _, o := range e.followedOrigins() {
		lost := "they have not begun yet"
		o.unfollowed.Store(&lost)
		o.port.Follow(follower{o})
		if o.cfg.Lag > 0 {
			o.after(0, func() { o.watchLag(freshness.NewLag(o.cfg.Lag, e.sys.Elapsed())) })
		}
		if o.cfg.Verify > 0 {
			o.after(time.Second, (&verifier{originActor: o}).tick)
		}
	}
}

// followedOrigins returns the present origins with the option follow.
func (e *Engine) followedOrigins() []*originActor {
	return slices.DeleteFunc(e.presentOrigins(), func(o *originActor) bool { return !o.cfg.Follow })
}

// Began implements origin.Follower.
func (f follower) Began(done func()) {
	f.after(0, f.reconnected)
	f.ChangedAll(freshness.Connect, func() {
		f.unfollowed.Store(nil)
		f.engine.logger.Info("an origin reports its changes", "pattern", f.cfg.Pattern, "url", f.cfg.Shown)
		done()
	})
}

// ChangedAll implements freshness.Follower. The option lag calls it too, so it cannot count on the room of notify.
func (f follower) ChangedAll(why freshness.Reason, done func()) {
	f.invalidated(why)
	if f.cfg.KeepsLifetimes() { // the server may have further keys by now
		f.gaps.Add(1)
	}
	join := new(actor.Join)
	join.Add(1 + len(f.engine.shards))
	for _, s := range f.engine.shards {
		s.port.After(0, func() { s.noticed(&notice{originID: f.id, all: true, done: join}) })
	}
	join.OnZero(func() {
		if why != freshness.Late { // otherwise the notices will name the new rows, or begin again
			f.after(0, f.relist)
		}
		done()
	})
	join.Done()
}

// Changed implements origin.Follower.
func (f follower) Changed(keys [][]byte, done func()) {
	join := new(actor.Join)
	join.Add(1)
	parts := make([]*notice, len(f.engine.shards))
	for _, key := range keys {
		k := f.engine.layout.Key(key)
		owner := f.engine.layout.Owner(int(k.Shard))
		if parts[owner] == nil {
			parts[owner] = &notice{originID: f.id, done: join}
			join.Add(1)
		}
		parts[owner].keys = append(parts[owner].keys, key)
	}
	for owner, p := range parts {
		if p != nil {
			f.certain(f.engine.notify(owner, p))
		}
	}
	f.notices.Add(int64(len(keys)))
	join.OnZero(done)
	join.Done()
}

// Lost implements origin.Follower.
func (f follower) Lost(err error) {
	text := err.Error()
	if before := f.unfollowed.Swap(&text); before == nil || *before != text {
		f.engine.logger.Warn("an origin is not reporting its changes; stale values may be served until they expire",
			"pattern", f.cfg.Pattern, "url", f.cfg.Shown, "error", text)
	}
}

// noticed deletes keys from the cache, because others have changed them in their origin.
func (s *Shard) noticed(m *notice) {
	now, f := s.engine.now(), &s.loader.following
	left := 1 // updates in flight, and this function
	ended := func() {
		if left--; left == 0 {
			m.done.Done()
		}
	}
	if m.all {
		f.recordings.ChangedAll(m.originID)
		f.voidChecks(func(key []byte) bool { return s.loader.table.Line(key) == m.originID })
		if m.originID != allOrigins {
			s.postponeAllUnsent(s.engine.origins[m.originID])
		}
		left++
		m.found = s.makeStale(now, func(id int, key []byte) bool {
			return (id == m.originID || m.originID == allOrigins) &&
				(m.glob == nil || cache.Match(m.glob, key, false))
		}, ended)
	}
	for _, key := range m.keys {
		if s.loader.table.Line(key) == m.originID {
			f.recordings.Changed(m.originID, s.engine.layout.Slot(key), key)
			s.touchMissing(key, now)
			left++
			s.unload(key, now, ended)
		}
	}
	s.port.Complete()
	ended()
}

// touchMissing aborts the transactions that watch a changed key, unless its deletion from the cache will do so.
func (s *Shard) touchMissing(key []byte, now cache.Millis) {
	if s.watched.Len() == 0 {
		return
	}
	if k := s.engine.layout.Key(key); !s.space.Exists(0, &k, now) {
		s.watched.Touch(0, &k)
	}
}

// unload deletes a key that others have changed in its origin.
func (s *Shard) unload(key []byte, now cache.Millis, ended func()) {
	k := s.engine.layout.Key(key)
	cached := s.space.Exists(0, &k, now) || s.space.HasStale(&k, now) || s.loader.pending.has(&k)
	cached = cached || s.loader.table.Loading(key) || s.loader.pending.loads[k.Hash].by != nil
	waiting := s.loader.table.Noticed(key)
	if id := s.loader.table.Line(key); id >= 0 && s.leadsSoon(key) {
		s.loader.noteMissed(id, key)
		if cached {
			s.loader.following.samples[id].Noticed(key)
		}
	}
	if c := s.loader.following.checks[string(key)]; c != nil {
		c.Void = true
	}
	switch {
	case !cached || !s.leadsSoon(key):
	case s.loader.postpone(key):
	case s.engine.hasLog():
		release(waiting)
		s.propose(&update{args: unloadCommand(key), ended: ended}, now)
		return
	default:
		s.store(now, 0, unloadCommand(key))
		s.port.Announce() // clients with copies of the old value receive their invalidations first
	}
	release(waiting)
	ended()
}

// mostPostponed is the number of keys in loader.postponed. If there are more, a change by others may stay hidden until
// the value in the cache expires.
const mostPostponed = 10_000

// postpone notes a notice for a key whose newest write is not in its origin yet, as far as the log knows. Clients read
// this write until then, also after the key was deleted from the cache. It returns false if there is no such write.
func (ld *loader) postpone(key []byte) bool {
	if len(ld.postponed) >= mostPostponed || ld.engine.backlogOf(key).Newest(key) == nil {
		return false
	}
	if ld.postponed == nil {
		ld.postponed = map[string]bool{}
	}
	ld.postponed[string(key)] = true
	return true
}

// unloadPostponed deletes the keys from the cache whose writes have arrived. Others may have changed them in the origin
// after that.
func (s *Shard) unloadPostponed(now cache.Millis) {
	if len(s.loader.postponed) == 0 {
		return
	}
	for _, key := range slices.Sorted(maps.Keys(s.loader.postponed)) {
		if s.engine.backlogOf([]byte(key)).Newest([]byte(key)) == nil {
			delete(s.loader.postponed, key)
			unloading := s.loader.following.unloading
			unloading[key]++
			s.unload([]byte(key), now, func() {
				if unloading[key]--; unloading[key] == 0 {
					delete(unloading, key)
				}
			})
		}
	}
}

var _ freshness.Follower = follower{}
