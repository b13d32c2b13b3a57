package node

import (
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
	glob  string
	lines []int  // origins that are left, the present one first
	after []byte // position in the present one
	last  bool   // it has no further page
	began int64  // the value of originActor.outdated before its first page; -1: it has failed, or the command does not load all of its keys
	able  bool   // an origin can list its keys
	fault error  // of the first origin that has failed; the others go on
	parts []*fillPart
	n     int // keys loaded so far
	done  func(error)
}

// fillPage has some keys of an origin.
type fillPage struct {
	keys [][]byte
	next []byte
	err  error
}

// fillNext asks the node actor to continue when all loads have ended.
type fillNext struct{}

func (*fillPage) toNode() {}
func (fillNext) toNode()  {}

// fillPart has the keys of a page that belong to one shard actor. Each completes a part of done when it is loaded.
type fillPart struct {
	keys [][]byte
	done *actor.Join

	n    int      // keys that were loaded
	left [][]byte // keys for which there were too many loads
}

func (*fillPart) toShard() {}

// fillPause is the time after which ORIGIN FILL tries again if there are too many loads.
const fillPause = 10 * time.Millisecond

// originFill: ORIGIN FILL pattern. There is one at a time.
func originFill(a *nodeActor, c *Client, call *cache.Call) {
	if a.fill != nil {
		call.Reply.Error("ORIGIN another FILL is under way")
		return
	}
	if len(a.node.presentOrigins()) == 0 {
		call.Reply.Error("ORIGIN the settings have no origin")
		return
	}
	f := &fill{glob: string(call.Args[2])}
	for i, o := range a.node.origins {
		switch {
		case o.removed.Load():
		case overlap(o.line.Pattern, f.glob):
			f.lines = append(f.lines, i)
		default:
			f.able = true // it has no such keys
		}
	}
	f.done = c.laterOr("ORIGIN ", func(r *resp.Reply) { r.Int(int64(f.n)) })
	a.fill = f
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
	if f.fault == nil {
		f.fault = fault
	}
	f.able, f.last, f.began = true, true, -1
}

// fillNext begins the next step, or ends the command.
func (a *nodeActor) fillNext() {
	f := a.fill
	var left [][]byte
	for _, p := range f.parts {
		f.n += p.n
		left = append(left, p.left...)
	}
	f.parts = nil
	if f.last && len(left) == 0 {
		if f.began >= 0 {
			a.node.origins[f.lines[0]].filled = f.began
		}
		f.lines, f.after, f.last = f.lines[1:], nil, false
	}
	limit := a.node.Config().MaxMemory
	switch {
	case len(f.lines) == 0 && !f.able:
		a.endFill(origin.ErrNoList)
	case len(f.lines) == 0 && f.fault != nil && f.n > 0:
		a.endFill(fmt.Errorf("%w; %d keys were loaded", f.fault, f.n))
	case len(f.lines) == 0:
		a.endFill(f.fault)
	case limit != 0 && a.node.memory.counted(limit) >= limit:
		a.endFill(fmt.Errorf("the memory is full after %d keys", f.n))
	case a.node.origins[f.lines[0]].shown.Load() != nil:
		o := a.node.origins[f.lines[0]]
		f.skip(fmt.Errorf("%s is %s", o.line.Pattern, o.state(a.node.sys.Elapsed())))
		a.fillNext()
	case len(left) > 0:
		actor.After(a.node.sys, fillPause, a.node.nodeRef, nodeMessage(&fillPage{keys: left, next: f.after}))
	default:
		if o := a.node.origins[f.lines[0]]; f.after == nil {
			f.began = -1
			if f.glob == "*" || f.glob == o.line.Pattern {
				f.began = o.outdated.Load()
			}
		}
		a.node.origins[f.lines[0]].port.List(f.glob, f.after, func(keys [][]byte, next []byte, err error) {
			a.node.certainly(&fillPage{keys, next, err})
		})
	}
}

// filled passes a page to the shard actors.
func (a *nodeActor) filled(m *fillPage) {
	f := a.fill
	f.after, f.last = m.next, m.next == nil
	switch {
	case errors.Is(m.err, origin.ErrNoList):
		a.fillNext()
		return
	case m.err != nil:
		f.skip(fmt.Errorf("%s: %w", a.node.origins[f.lines[0]].line.Pattern, m.err))
		a.fillNext()
		return
	}
	f.able = true
	f.parts = make([]*fillPart, len(a.node.shards))
	join := new(actor.Join)
	join.Add(1)
	for _, key := range m.keys {
		if !cache.Match([]byte(f.glob), key, false) {
			continue
		}
		k := a.node.layout.Key(key)
		owner := a.node.layout.Owner(int(k.Shard))
		if f.parts[owner] == nil {
			f.parts[owner] = &fillPart{done: join}
		}
		f.parts[owner].keys = append(f.parts[owner].keys, key)
		join.Add(1)
	}
	for owner, p := range f.parts {
		if p != nil && !a.node.shardRefs[owner].Tell(p) {
			p.refuse(p.keys)
		}
	}
	f.parts = slices.DeleteFunc(f.parts, func(p *fillPart) bool { return p == nil })
	join.OnZero(func() { a.node.certainly(fillNext{}) })
	join.Done()
}

// refuse returns keys that have to be tried again.
func (p *fillPart) refuse(keys [][]byte) {
	p.left = append(p.left, keys...)
	for range keys {
		p.done.Done()
	}
}

func (a *nodeActor) endFill(err error) {
	a.fill.done(err)
	a.fill = nil
}

// fill begins to load those keys that the cache does not have.
func (a *shardActor) fill(p *fillPart) {
	now := a.node.now()
	for i, key := range p.keys {
		k := a.space.Layout().Key(key)
		if !a.leads(&k) || a.space.Exists(0, &k, now) || a.fetches.writing.has(&k) {
			p.done.Done()
			continue
		}
		if a.fetches.table.Busy() {
			p.refuse(p.keys[i:])
			return
		}
		state, load, _ := a.fetches.table.Ask(key, now)
		if state == origin.Begins {
			a.fetches.begin(load)
		}
		if !a.fetches.table.Wait(key, &filling{a, p, k}) {
			p.done.Done()
		}
	}
}

// filling waits for a key of a fillPart.
type filling struct {
	actor *shardActor
	of    *fillPart
	key   cache.Key
}

// Done implements origin.Waiter. The caller holds the owner of the key.
func (f *filling) Done() {
	if f.actor.space.Exists(0, &f.key, f.actor.node.now()) {
		f.of.n++
	}
	f.of.done.Done()
}
