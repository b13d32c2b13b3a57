package origins

import (
	"maps"
	"slices"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/origins/freshness"
	"duva/config"
)

// An origin with the option follow reports the keys that others change there. The shard actors delete them from the cache. Such
// a notice may be lost with the connection. So when the notices begin again, everything loaded before becomes a stale copy.

// follower implements freshness.Follower for a line of the settings.
type follower struct{ *originActor }

// followState is the part of fetches that keeps the promise of package freshness.
type followState struct {
	recordings freshness.Recordings
	cleanups   map[int]*cleanup // by the number of a log
	hasLag     bool             // some line has the option lag

	unloading map[string]int // deletions of unloadPostponed in flight, by key

	samples []freshness.Sample          // by line
	checks  map[string]*freshness.Check // in flight, by key
	scratch *cache.Draft                // nil: no check has needed it yet
}

func newFollowState(lines []config.Origin) followState {
	return followState{
		cleanups: map[int]*cleanup{}, unloading: map[string]int{},
		samples: make([]freshness.Sample, len(lines)), checks: map[string]*freshness.Check{},
		hasLag: slices.ContainsFunc(lines, func(l config.Origin) bool { return l.Lag > 0 }),
	}
}

// voidChecks ends the checks of the keys that fit without a result.
func (f *followState) voidChecks(fits func(key []byte) bool) {
	for key, c := range f.checks {
		c.Void = c.Void || fits([]byte(key))
	}
}

// notice has the keys of one shard actor that others have changed in the origin of a line.
type notice struct {
	originID int // -1: any
	keys     [][]byte
	all      bool   // all loaded keys of the line may have changed
	glob     []byte // only those that fit this pattern; nil: all
	found    int    // their number
	done     *actor.Join
}

// notify passes a notice to a shard actor, and reports whether its mailbox has room. It has for one notice of each line.
func (n *Engine) notify(owner int, m *notice) bool {
	return n.shards[owner].port.Tell(task(func() { n.shards[owner].noticed(m) }))
}

// followOrigins asks the origins for notices. The node is complete.
func (n *Engine) followOrigins() {
	for _, o := range n.followedOrigins() {
		lost := "they have not begun yet"
		o.unfollowed.Store(&lost)
		o.port.Follow(follower{o})
		if o.cfg.Lag > 0 {
			o.after(0, func() { o.watchLag(freshness.NewLag(o.cfg.Lag, n.sys.Elapsed())) })
		}
		if o.cfg.Verify > 0 {
			o.after(time.Second, (&verifier{originActor: o}).tick)
		}
	}
}

// followedOrigins returns the present origins with the option follow.
func (n *Engine) followedOrigins() []*originActor {
	return slices.DeleteFunc(n.presentOrigins(), func(o *originActor) bool { return !o.cfg.Follow })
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
	for _, a := range f.engine.shards {
		a.after(0, func() { a.noticed(&notice{originID: f.id, all: true, done: join}) })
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
		f.engine.logger.Warn("an origin does not report its changes; old values may stay until they expire", "pattern", f.cfg.Pattern, "url", f.cfg.Shown, "error", text)
	}
}

// noticed deletes keys from the cache, because others have changed them in their origin.
func (a *Shard) noticed(m *notice) {
	now, f := a.engine.now(), &a.loader.following
	left := 1 // effects under way, and this function
	ended := func() {
		if left--; left == 0 {
			m.done.Done()
		}
	}
	if m.all {
		f.recordings.ChangedAll(m.originID)
		f.voidChecks(func(key []byte) bool { return a.loader.table.Line(key) == m.originID })
		if m.originID >= 0 {
			a.postponeAllUnsent(a.engine.origins[m.originID])
		}
		left++
		m.found = a.makeStale(now, func(line int, key []byte) bool {
			return (line == m.originID || m.originID < 0) && (m.glob == nil || cache.Match(m.glob, key, false))
		}, ended)
	}
	for _, key := range m.keys {
		if a.loader.table.Line(key) == m.originID {
			f.recordings.Changed(m.originID, cache.Slot(key), key)
			a.touchMissing(key, now)
			left++
			a.unload(key, now, ended)
		}
	}
	a.port.Complete()
	ended()
}

// touchMissing aborts the transactions that watch a changed key, unless its deletion from the cache will do so.
func (a *Shard) touchMissing(key []byte, now cache.Millis) {
	if a.watched.Len() == 0 {
		return
	}
	if k := a.engine.layout.Key(key); !a.space.Exists(0, &k, now) {
		a.watched.Touch(0, &k)
	}
}

// unload deletes a key that others have changed in its origin.
func (a *Shard) unload(key []byte, now cache.Millis, ended func()) {
	k := a.engine.layout.Key(key)
	cached := a.space.Exists(0, &k, now) || a.space.HasStale(&k, now) || a.loader.pending.has(&k) || a.loader.table.Loading(key)
	cached = cached || a.loader.pending.loads[k.Hash].by != nil
	waiting := a.loader.table.Noticed(key)
	if line := a.loader.table.Line(key); line >= 0 && a.leadsSoon(key) {
		a.loader.noteMissed(line, key)
		if cached {
			a.loader.following.samples[line].Noticed(key)
		}
	}
	if c := a.loader.following.checks[string(key)]; c != nil {
		c.Void = true
	}
	switch {
	case !cached || !a.leadsSoon(key):
	case a.loader.postpone(key):
	case a.engine.hasLog():
		release(waiting)
		a.propose(&update{args: unloadCommand(key), ended: ended}, now)
		return
	default:
		a.store(now, 0, unloadCommand(key))
		a.announce() // clients with copies of the old value receive their invalidations first
	}
	release(waiting)
	ended()
}

// mostPostponed is the number of keys in fetches.postponed. If there are more, a change by others may stay hidden until the value in
// the cache expires.
const mostPostponed = 10_000

// postpone notes a notice for a key whose newest write is not in its origin yet, as far as the log knows. Clients read this write until
// then, also after the key was deleted from the cache. It returns false if there is no such write.
func (l *loader) postpone(key []byte) bool {
	if len(l.postponed) >= mostPostponed || l.shard.engine.backlogOf(key).Newest(key) == nil {
		return false
	}
	if l.postponed == nil {
		l.postponed = map[string]bool{}
	}
	l.postponed[string(key)] = true
	return true
}

// unloadPostponed deletes the keys from the cache whose writes have arrived. Others may have changed them in the origin after that.
func (a *Shard) unloadPostponed(now cache.Millis) {
	if len(a.loader.postponed) == 0 {
		return
	}
	for _, key := range slices.Sorted(maps.Keys(a.loader.postponed)) {
		if a.engine.backlogOf([]byte(key)).Newest([]byte(key)) == nil {
			delete(a.loader.postponed, key)
			unloading := a.loader.following.unloading
			unloading[key]++
			a.unload([]byte(key), now, func() {
				if unloading[key]--; unloading[key] == 0 {
					delete(unloading, key)
				}
			})
		}
	}
}

var _ freshness.Follower = follower{}
