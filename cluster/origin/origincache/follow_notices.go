package origincache

import (
	"maps"
	"slices"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/origin"
	"duva/config"
)

// follower receives the change notifications (notices) of one origin with the follow option. Without notices, a row
// that another application changes would stay outdated in the cache until its TTL expires. The follower passes each
// changed key to its shard actor, which deletes it. Notices can be lost when the connection drops, so when they resume,
// everything that was loaded earlier becomes a stale copy, which clients see only while the origin is down.
//
// It implements origin.Follower and is called from the driver's goroutines.
type follower struct{ *originActor }

// followState is a loader's state for the guarantees described in package origin.
type followState struct {
	recordings origin.Recordings
	cleanups   map[int]*cleanup // by log number
	hasLag     bool             // at least one origin has the lag option

	unloading map[string]int // number of deletions in flight from unloadPostponed, by key

	samples []origin.VerifySample           // by origin
	checks  map[string]*origin.Verification // verify checks in flight, by key
	scratch *cache.Draft                    // created when a check first needs it
}

func newFollowState(cfgs []config.Origin) followState {
	return followState{
		cleanups: map[int]*cleanup{}, unloading: map[string]int{},
		samples: make([]origin.VerifySample, len(cfgs)), checks: map[string]*origin.Verification{},
		hasLag: slices.ContainsFunc(cfgs, func(cfg config.Origin) bool { return cfg.Lag > 0 }),
	}
}

// voidChecks cancels the verify checks of the keys for which fits returns true.
func (f *followState) voidChecks(fits func(key []byte) bool) {
	for key, c := range f.checks {
		c.Void = c.Void || fits([]byte(key))
	}
}

// notice tells one shard actor which of its keys have changed in an origin.
type notice struct {
	originID int // or allOrigins
	keys     [][]byte
	all      bool   // any key loaded from the origin may have changed
	glob     []byte // if all is set, an optional pattern that restricts the keys
	found    int    // if all is set, receives the number of keys that became stale
	done     *actor.Join
}

// notify sends a notice to a shard actor. It returns false if the mailbox is full. The mailbox has room for one notice
// per origin.
func (e *Engine) notify(owner int, m *notice) bool {
	return e.shards[owner].port.Tell(func() { e.shards[owner].noticed(m) })
}

// Follow subscribes to the notices of all origins with the follow option. The node calls it once, when it is fully
// initialized.
func (e *Engine) Follow() {
	for _, o := range e.followedOrigins() {
		lost := "they have not begun yet"
		o.unfollowed.Store(&lost)
		o.port.Follow(follower{o})
		if o.cfg.Lag > 0 {
			o.after(0, func() { o.watchLag(origin.NewLag(o.cfg.Lag, e.sys.Elapsed())) })
		}
		if o.cfg.Verify > 0 {
			o.after(time.Second, (&verifier{originActor: o}).tick)
		}
	}
}

// followedOrigins returns the origins that have the follow option and have not been removed.
func (e *Engine) followedOrigins() []*originActor {
	return slices.DeleteFunc(e.presentOrigins(), func(o *originActor) bool { return !o.cfg.Follow })
}

// Began implements origin.Follower.
func (f follower) Began(done func()) {
	f.after(0, f.reconnected)
	f.ChangedAll(origin.ReasonConnect, func() {
		f.unfollowed.Store(nil)
		f.engine.logger.Info("an origin reports its changes", "pattern", f.cfg.Pattern, "url", f.cfg.Shown)
		done()
	})
}

// ChangedAll implements origin.Follower. watchLag may call it while another notice is in flight, and notify can
// count on only one mailbox slot per origin. So it uses Mailbox.After, which works even if the mailbox is full.
func (f follower) ChangedAll(why origin.Reason, done func()) {
	f.invalidated(why)
	// The Redis server may have gained keys that a running fill has missed; see Engine.losses.
	if f.cfg.KeepsLifetimes() {
		f.gaps.Add(1)
	}
	join := new(actor.Join)
	join.Add(1 + len(f.engine.shards))
	for _, s := range f.engine.shards {
		s.port.After(0, func() { s.noticed(&notice{originID: f.id, all: true, done: join}) })
	}
	join.OnZero(func() {
		// Look for new rows, unless the notices are merely late. In that case they will still report those rows, or the
		// stream will restart and cause another call.
		if why != origin.ReasonLate {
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
			f.mustSend(f.engine.notify(owner, p))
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

// noticed invalidates the keys that a notice covers. It deletes the listed keys or, if m.all is set, makes the selected
// keys stale.
func (s *Shard) noticed(m *notice) {
	now, f := s.engine.now(), &s.loader.following
	left := 1 // counts the updates in flight, plus one for this function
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

// touchMissing aborts the transactions that watch a changed key that is not cached. For a cached key, the deletion
// aborts them.
func (s *Shard) touchMissing(key []byte, now cache.Millis) {
	if s.watched.Len() == 0 {
		return
	}
	if k := s.engine.layout.Key(key); !s.space.Exists(0, &k, now) {
		s.watched.Touch(0, &k)
	}
}

// unload deletes a key that has changed in its origin. It calls ended once the deletion is done, has been postponed, or
// turns out to be unnecessary.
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
		s.port.Announce() // send tracking invalidations before releasing the waiting clients
	}
	release(waiting)
	ended()
}

// maxPostponed limits the number of keys in loader.postponed. Beyond the limit, a change in the origin may stay hidden
// until the cached value expires.
const maxPostponed = 10_000

// postpone defers a notice for a key whose newest write, according to the log, has not reached the origin yet. Until it
// does, clients would read that write even if the key were deleted from the cache. postpone returns false if there is
// no such write, or if maxPostponed is reached.
func (ld *loader) postpone(key []byte) bool {
	if len(ld.postponed) >= maxPostponed || ld.engine.backlogOf(key).Newest(key) == nil {
		return false
	}
	if ld.postponed == nil {
		ld.postponed = map[string]bool{}
	}
	ld.postponed[string(key)] = true
	return true
}

// unloadPostponed deletes the postponed keys whose writes have reached the origin, because another program may have
// changed them there afterwards.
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

var _ origin.Follower = follower{}
