package origincache

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/origin"
	"duva/resp"
)

// fill is a running ORIGIN FILL, which warms the cache. A table may have more keys than the node can load at once, so
// the node actor lists each origin's keys one page at a time. The shard actors load a page's keys, and the next page
// starts only when all of those loads have finished:
//
//	node actor --origin.Origin.List--> fillPage --> node actor --fillPart--> shard actors
//	    ^                                                                         |
//	    +---------------------------------- next <--------------------------------+
type fill struct {
	engine   *Engine
	glob     string
	pending  []int  // IDs of the remaining origins, starting with the current one
	after    []byte // cursor within the current origin
	lastPage bool   // the current origin has no more pages
	// outdatedAtStart is the value of originActor.outdated when the fill of the current origin began, or -1 if the fill
	// does not cover all of that origin's keys. It ends up in originActor.filled.
	outdatedAtStart int64
	// supported stays false only if some origins match the pattern and none of them is able to list its keys.
	supported bool
	err       error // an error from an origin or a key; the fill continues with the rest
	parts     []*fillPart
	left      int // keys to retry after the last round (an attempt to load a page)
	rounds    int // consecutive rounds that did not change the number of keys to retry
	n         int // keys loaded so far

	losses    int64       // the result of Engine.losses when the fill started
	originIDs []int       // the origins that losses covers
	done      func(error) // called while holding all actors
}

// newFill creates a fill and registers it as the running one. The caller holds all actors.
func (e *Engine) newFill(glob string, ids []int, done func(error)) *fill {
	e.fill = &fill{engine: e, glob: glob, pending: ids, originIDs: ids, losses: e.losses(ids), done: done}
	return e.fill
}

// losses returns a counter that increases whenever keys of the given origins may have left the cache while still
// existing in the origin. The caller holds all shard actors.
func (e *Engine) losses(ids []int) int64 {
	sum := int64(e.all.Counts().Evicted)
	for _, id := range ids {
		sum += e.origins[id].outdated.Load() + e.origins[id].gaps.Load()
	}
	return sum
}

var errKeysLost = errors.New("keys have left the cache meanwhile, because the memory is full, " +
	"a database was emptied, or they became stale")

// fillPage is one page of an origin's keys.
type fillPage struct {
	keys [][]byte
	next []byte
	err  error
}

// fillPart holds the keys of a page that belong to one shard actor. done is signaled once for each key.
type fillPart struct {
	keys [][]byte
	done *actor.Join

	n    int      // keys that were loaded
	left [][]byte // keys to retry, for example because too many loads were in flight
	err  error    // the error from the first key that could not be loaded
}

const (
	fillPause = 10 * time.Millisecond // delay before ORIGIN FILL retries keys
	maxRounds = 1000                  // rounds without progress before a page's keys are reported as an error
)

// originFill implements ORIGIN FILL pattern. Only one fill runs at a time. The caller holds all actors.
func originFill(e *Engine, c Caller, call *cache.Call) {
	if e.fill != nil {
		call.Reply.Error("ORIGIN another FILL is under way")
		return
	}
	if len(e.presentOrigins()) == 0 {
		call.Reply.Error("ORIGIN the settings have no origin")
		return
	}
	glob := string(call.Args[2])
	var ids []int
	for i, o := range e.origins {
		if !o.removed.Load() && overlap(o.cfg.Pattern, glob) {
			ids = append(ids, i)
		}
	}
	f := e.newFill(glob, ids, nil)
	f.supported, f.done = ids == nil, c.LaterOr("ORIGIN ", func(r *resp.Reply) { r.Int(int64(f.n)) })
	f.next()
}

// overlap reports whether some key might match both an origin's pattern and glob. It compares only their literal
// prefixes, up to the first wildcard.
func overlap(pattern, glob string) bool {
	pattern, _, _ = strings.Cut(pattern, "*")
	if at := strings.IndexAny(glob, `*?[\`); at >= 0 {
		glob = glob[:at]
	}
	return strings.HasPrefix(pattern, glob) || strings.HasPrefix(glob, pattern)
}

// wants reports whether a key matches the command's pattern.
func (f *fill) wants(key []byte) bool { return cache.Match([]byte(f.glob), key, false) }

// skip skips the rest of the current origin after an error.
func (f *fill) skip(err error) {
	f.noteSkipped(err)
	f.supported, f.lastPage = true, true
}

// noteSkipped records that a key of the current origin was not loaded.
func (f *fill) noteSkipped(err error) { f.err, f.outdatedAtStart = cmp.Or(f.err, err), -1 }

// next collects the results of the last round. It then retries the keys that are left, requests the next page (possibly
// from the next origin), or ends the command.
func (f *fill) next() {
	e := f.engine
	var left [][]byte
	for _, p := range f.parts {
		f.n += p.n
		left = append(left, p.left...)
		if p.err != nil {
			f.noteSkipped(p.err)
		}
	}
	if f.rounds++; len(left) != f.left {
		f.rounds = 0
	}
	if len(left) > 0 && f.rounds >= maxRounds {
		f.noteSkipped(fmt.Errorf("the cache does not keep the key %.100q, or it is written all the time", left[0]))
		left = nil
	}
	f.parts, f.left = nil, len(left)
	if f.lastPage && len(left) == 0 {
		if f.outdatedAtStart >= 0 {
			e.origins[f.pending[0]].filled = f.outdatedAtStart
		}
		f.pending, f.after, f.lastPage = f.pending[1:], nil, false
	}
	switch {
	case len(f.pending) == 0 && !f.supported:
		f.end(fmt.Errorf("%w, so FILL is not supported for %s; it needs Redis, or a line with table",
			origin.ErrNoList, e.origins[f.originIDs[0]].cfg.Pattern))
	case len(f.pending) == 0 && f.err != nil && f.n > 0:
		f.end(fmt.Errorf("%w; %d keys were loaded", f.err, f.n))
	case len(f.pending) == 0:
		f.end(f.err)
	case e.server.MemoryFull():
		f.end(fmt.Errorf("the memory is full after %d keys", f.n))
	case e.origins[f.pending[0]].down.Load() != nil:
		o := e.origins[f.pending[0]]
		// Report the outage, which explains any errors from earlier keys.
		f.err = fmt.Errorf("%s is %s", o.cfg.Pattern, o.state(e.sys.Elapsed()))
		f.skip(f.err)
		f.next()
	case len(left) > 0:
		page := &fillPage{keys: left, next: f.after}
		e.server.After(fillPause, func() { f.load(page) })
	default:
		if o := e.origins[f.pending[0]]; f.after == nil {
			f.outdatedAtStart = -1
			if f.glob == "*" || f.glob == o.cfg.Pattern {
				f.outdatedAtStart = o.outdated.Load()
				o.warmed.Store(true)
			}
		}
		e.origins[f.pending[0]].port.List(f.glob, f.after, func(keys [][]byte, next []byte, err error) {
			e.server.After(0, func() { f.load(&fillPage{keys, next, err}) })
		})
	}
}

// load passes a page to the shard actors.
func (f *fill) load(m *fillPage) {
	e := f.engine
	f.after, f.lastPage = m.next, m.next == nil
	switch unnamed, some := errors.AsType[origin.Unnamed](m.err); {
	case some:
		unnamed.Keys = slices.DeleteFunc(unnamed.Keys, func(key []byte) bool { return !f.wants(key) })
		if len(unnamed.Keys) > 0 {
			f.noteSkipped(unnamed)
		}
	case errors.Is(m.err, origin.ErrNoList):
		f.next()
		return
	case m.err != nil:
		f.skip(fmt.Errorf("%s: %w", e.origins[f.pending[0]].cfg.Pattern, m.err))
		f.next()
		return
	}
	f.supported = true
	f.parts = make([]*fillPart, len(e.shards))
	join := new(actor.Join)
	join.Add(1)
	for _, key := range m.keys {
		if !f.wants(key) {
			continue
		}
		k := e.layout.Key(key)
		owner := e.layout.Owner(int(k.Shard))
		if f.parts[owner] == nil {
			f.parts[owner] = &fillPart{done: join}
		}
		f.parts[owner].keys = append(f.parts[owner].keys, key)
		join.Add(1)
	}
	for owner, p := range f.parts {
		if p != nil && !e.shards[owner].port.Tell(func() { e.shards[owner].fill(p) }) {
			p.retry(p.keys)
		}
	}
	f.parts = slices.DeleteFunc(f.parts, func(p *fillPart) bool { return p == nil })
	join.OnZero(func() { e.server.After(0, f.next) })
	join.Done()
}

// retry marks keys to be retried in the next round.
func (p *fillPart) retry(keys [][]byte) {
	p.left = append(p.left, keys...)
	for range keys {
		p.done.Done()
	}
}

// end finishes the command. It fails if keys may have left the cache while others were being loaded.
func (f *fill) end(err error) {
	e := f.engine
	e.server.HoldAll(0, func() {
		e.fill = nil
		if err == nil && e.losses(f.originIDs) != f.losses {
			err = fmt.Errorf("%w; %d keys were loaded", errKeysLost, f.n)
		}
		f.done(err)
	})
}

// fill starts loading the keys of p that are not cached.
func (s *Shard) fill(p *fillPart) {
	now := s.engine.now()
	for i, key := range p.keys {
		k := s.space.Layout().Key(key)
		switch {
		case !s.leadsSoon(key) || s.space.Exists(0, &k, now):
			p.done.Done()
			continue
		case s.loader.pending.has(&k), !s.leads(&k):
			p.retry(p.keys[i : i+1])
			continue
		case s.loader.table.Busy():
			p.retry(p.keys[i:])
			return
		}
		state, load, errMsg := s.loader.table.Ask(key, now)
		if state == origin.Begins {
			s.loader.begin(load)
		}
		if !s.loader.table.Wait(key, &fillWaiter{s, p, k}) {
			p.completeMissing(key, errMsg)
		}
	}
}

// completeMissing completes a key that has no value, either because it does not exist or because of an error.
func (p *fillPart) completeMissing(key []byte, errMsg string) {
	switch {
	case strings.HasSuffix(errMsg, " is busy"):
		p.left = append(p.left, key)
	case errMsg != "" && p.err == nil:
		p.err = fmt.Errorf("the key %.100q was left out: %s", key, strings.TrimPrefix(errMsg, "ORIGIN "))
	}
	p.done.Done()
}

// fillWaiter waits for a key of a fillPart.
type fillWaiter struct {
	shard *Shard
	of    *fillPart
	key   cache.Key
}

// Done implements origin.Waiter. The caller holds the key's shard actor.
func (w *fillWaiter) Done() {
	switch errMsg, ended := w.shard.loader.table.Outcome(w.key.Bytes); {
	case w.shard.space.Exists(0, &w.key, w.shard.engine.now()):
		w.of.n++
		w.of.done.Done()
	case ended:
		w.of.completeMissing(w.key.Bytes, errMsg)
	default: // the load is outdated, or its value is not in the cache
		w.of.retry([][]byte{w.key.Bytes})
	}
}
