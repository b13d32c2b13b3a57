package origins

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

// fill is the ORIGIN FILL under way. The node actor asks one origin after another for its keys, page by page. The shard actors
// load the keys of a page, and all of these loads have ended before the next page begins:
//
//	nodeActor --origin.Origin.List--> fillPage --> nodeActor --fillPart--> shard actors
//	    ^                                                                       |
//	    +------------------------------ fillNext <------------------------------+
type fill struct {
	glob    string
	pending []int  // origins that are left, the present one first
	after   []byte // position in the present one
	last    bool   // it has no further page
	began   int64  // the value of originActor.outdated before its first page; -1: it has failed, or the command does not load all of its keys
	able    bool   // an origin can list its keys
	fault   error  // of the first origin or key that has failed; the others go on
	parts   []*fillPart
	left    int // keys of the page that the last round has not completed
	rounds  int // in a row that have completed no key
	n       int // keys loaded so far

	losses    int64       // the result of Node.losses at the beginning
	originIDs []int       // the lines to which that refers
	done      func(error) // is called while all actors are held
}

// newFill makes a fill the one under way. The caller holds all actors.
func (a *operator) newFill(glob string, lines []int, done func(error)) *fill {
	a.fill = &fill{glob: glob, pending: lines, originIDs: lines, losses: a.engine.losses(lines), done: done}
	return a.fill
}

// losses returns a number that grows whenever keys of some lines may have left the cache although their origins have them. The caller
// holds all shard actors.
func (n *Engine) losses(lines []int) int64 {
	sum := int64(n.all.Counts().Evicted)
	for _, line := range lines {
		sum += n.origins[line].outdated.Load() + n.origins[line].gaps.Load()
	}
	return sum
}

var errKeysLost = errors.New("keys have left the cache meanwhile, because the memory is full, a database was emptied, or they became stale")

// fillPage has some keys of an origin.
type fillPage struct {
	keys [][]byte
	next []byte
	err  error
}

// fillPart has the keys of a page that belong to one shard actor. Each completes a part of done when it is loaded.
type fillPart struct {
	keys [][]byte
	done *actor.Join

	n     int      // keys that were loaded
	left  [][]byte // keys that have to be tried again: there were too many loads, or a client has changed them
	fault error    // of the first key that cannot be loaded
}

const (
	fillPause  = 10 * time.Millisecond // after which ORIGIN FILL tries keys again
	mostRounds = 1000                  // in a row that complete no key; then the command fails
)

// originFill: ORIGIN FILL pattern. There is one at a time. It begins while all actors are held.
func originFill(a *operator, c Caller, call *cache.Call) {
	if a.fill != nil {
		call.Reply.Error("ORIGIN another FILL is under way")
		return
	}
	if len(a.engine.presentOrigins()) == 0 {
		call.Reply.Error("ORIGIN the settings have no origin")
		return
	}
	glob := string(call.Args[2])
	var lines []int
	for i, o := range a.engine.origins {
		if !o.removed.Load() && overlap(o.cfg.Pattern, glob) {
			lines = append(lines, i)
		}
	}
	f := a.newFill(glob, lines, nil)
	f.able, f.done = lines == nil, laterOr(c, "ORIGIN ", func(r *resp.Reply) { r.Int(int64(f.n)) })
	a.fillNext()
}

// overlap reports whether a key may fit the pattern of a line and a glob pattern: one begins with the plain text before the first
// wildcard of the other.
func overlap(line, glob string) bool {
	line, _, _ = strings.Cut(line, "*")
	if at := strings.IndexAny(glob, `*?[\`); at >= 0 {
		glob = glob[:at]
	}
	return strings.HasPrefix(line, glob) || strings.HasPrefix(glob, line)
}

// skip leaves out the rest of the present origin, because it does not work.
func (f *fill) skip(fault error) {
	f.lacks(fault)
	f.able, f.last = true, true
}

// lacks notes that a key of the present origin is left out.
func (f *fill) lacks(fault error) { f.fault, f.began = cmp.Or(f.fault, fault), -1 }

// fillNext begins the next step, or ends the command.
func (a *operator) fillNext() {
	f := a.fill
	var left [][]byte
	for _, p := range f.parts {
		f.n += p.n
		left = append(left, p.left...)
		if p.fault != nil {
			f.lacks(p.fault)
		}
	}
	if f.rounds++; len(left) != f.left {
		f.rounds = 0
	}
	if len(left) > 0 && f.rounds >= mostRounds {
		f.lacks(fmt.Errorf("the cache does not keep the key %.100q, or it is written all the time", left[0]))
		left = nil
	}
	f.parts, f.left = nil, len(left)
	if f.last && len(left) == 0 {
		if f.began >= 0 {
			a.engine.origins[f.pending[0]].filled = f.began
		}
		f.pending, f.after, f.last = f.pending[1:], nil, false
	}
	switch {
	case len(f.pending) == 0 && !f.able:
		a.endFill(fmt.Errorf("%w, so FILL is not supported for %s; it needs Redis, or a line with table", origin.ErrNoList, a.engine.origins[f.originIDs[0]].cfg.Pattern))
	case len(f.pending) == 0 && f.fault != nil && f.n > 0:
		a.endFill(fmt.Errorf("%w; %d keys were loaded", f.fault, f.n))
	case len(f.pending) == 0:
		a.endFill(f.fault)
	case a.engine.server.MemoryFull():
		a.endFill(fmt.Errorf("the memory is full after %d keys", f.n))
	case a.engine.origins[f.pending[0]].shown.Load() != nil:
		o := a.engine.origins[f.pending[0]]
		f.fault = fmt.Errorf("%s is %s", o.cfg.Pattern, o.state(a.engine.sys.Elapsed())) // it explains the failures of keys before
		f.skip(f.fault)
		a.fillNext()
	case len(left) > 0:
		page := &fillPage{keys: left, next: f.after}
		a.engine.server.Later(fillPause, func() { a.filled(page) })
	default:
		if o := a.engine.origins[f.pending[0]]; f.after == nil {
			f.began = -1
			if f.glob == "*" || f.glob == o.cfg.Pattern {
				f.began = o.outdated.Load()
				o.warmed.Store(true)
			}
		}
		a.engine.origins[f.pending[0]].port.List(f.glob, f.after, func(keys [][]byte, next []byte, err error) {
			a.engine.server.Later(0, func() { a.filled(&fillPage{keys, next, err}) })
		})
	}
}

// filled passes a page to the shard actors.
func (a *operator) filled(m *fillPage) {
	f := a.fill
	f.after, f.last = m.next, m.next == nil
	switch unnamed, some := errors.AsType[origin.Unnamed](m.err); {
	case some:
		unnamed.Keys = slices.DeleteFunc(unnamed.Keys, func(key []byte) bool { return !cache.Match([]byte(f.glob), key, false) })
		if len(unnamed.Keys) > 0 {
			f.lacks(unnamed)
		}
	case errors.Is(m.err, origin.ErrNoList):
		a.fillNext()
		return
	case m.err != nil:
		f.skip(fmt.Errorf("%s: %w", a.engine.origins[f.pending[0]].cfg.Pattern, m.err))
		a.fillNext()
		return
	}
	f.able = true
	f.parts = make([]*fillPart, len(a.engine.shards))
	join := new(actor.Join)
	join.Add(1)
	for _, key := range m.keys {
		if !cache.Match([]byte(f.glob), key, false) {
			continue
		}
		k := a.engine.layout.Key(key)
		owner := a.engine.layout.Owner(int(k.Shard))
		if f.parts[owner] == nil {
			f.parts[owner] = &fillPart{done: join}
		}
		f.parts[owner].keys = append(f.parts[owner].keys, key)
		join.Add(1)
	}
	for owner, p := range f.parts {
		if p != nil && !a.engine.shards[owner].port.Tell(task(func() { a.engine.shards[owner].fill(p) })) {
			p.refuse(p.keys)
		}
	}
	f.parts = slices.DeleteFunc(f.parts, func(p *fillPart) bool { return p == nil })
	join.OnZero(func() { a.engine.server.Later(0, a.fillNext) })
	join.Done()
}

// refuse returns keys that have to be tried again.
func (p *fillPart) refuse(keys [][]byte) {
	p.left = append(p.left, keys...)
	for range keys {
		p.done.Done()
	}
}

// endFill ends the command. It has not succeeded if keys may have left the cache while others were loaded.
func (a *operator) endFill(err error) {
	new(actor.Hold).StartAfter(a.engine.sys, 0, func() {
		f := a.fill
		if a.fill = nil; err == nil && a.engine.losses(f.originIDs) != f.losses {
			err = fmt.Errorf("%w; %d keys were loaded", errKeysLost, f.n)
		}
		f.done(err)
	}, a.engine.allTokens()...)
}

// fill begins to load those keys that the cache does not have.
func (a *Shard) fill(p *fillPart) {
	now := a.engine.now()
	for i, key := range p.keys {
		k := a.space.Layout().Key(key)
		switch {
		case !a.leadsSoon(key) || a.space.Exists(0, &k, now):
			p.done.Done()
			continue
		case a.loader.pending.has(&k), !a.leads(&k):
			p.refuse(p.keys[i : i+1])
			continue
		case a.loader.table.Busy():
			p.refuse(p.keys[i:])
			return
		}
		state, load, fault := a.loader.table.Ask(key, now)
		if state == origin.Begins {
			a.loader.begin(load)
		}
		if !a.loader.table.Wait(key, &fillWaiter{a, p, k}) {
			p.without(key, fault)
		}
	}
}

// without completes a key that has no value, because it does not exist or because of a fault.
func (p *fillPart) without(key []byte, fault string) {
	switch {
	case strings.HasSuffix(fault, " is busy"):
		p.left = append(p.left, key)
	case fault != "" && p.fault == nil:
		p.fault = fmt.Errorf("the key %.100q was left out: %s", key, strings.TrimPrefix(fault, "ORIGIN "))
	}
	p.done.Done()
}

// fillWaiter waits for a key of a fillPart.
type fillWaiter struct {
	shard *Shard
	of    *fillPart
	key   cache.Key
}

// Done implements origin.Waiter. The caller holds the owner of the key.
func (f *fillWaiter) Done() {
	switch fault, ended := f.shard.loader.table.Outcome(f.key.Bytes); {
	case f.shard.space.Exists(0, &f.key, f.shard.engine.now()):
		f.of.n++
		f.of.done.Done()
	case ended:
		f.of.without(f.key.Bytes, fault)
	default: // the load is outdated
		f.of.refuse([][]byte{f.key.Bytes})
	}
}
