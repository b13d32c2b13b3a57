package node

import (
	"maps"
	"slices"

	"duva/cache"
	"duva/cluster/origin"
)

// If a node has a log, a loaded value is stored by a command in the log, like the writes of clients. The order of the log decides:
//
//	client   GET k ---------------> Missing --wantedKey--> originActor
//	client   ... waits              loaded  <--loadedKey-- originActor
//	                                | `load k ..`: front, entry, log
//	client   GET k <--- value ----- effectsEnded, after the command has been applied
//
// A front asks for the keys of a batch before it writes the batch to the log, because replicas do not ask. So it has to know which
// keys exist when the entry is applied: those that exist now, unless an entry under way may delete them. While an entry that
// writes a key is under way, the key is not loaded, and clients that miss it wait for the entry. See flights.

// flights has the entries of a front that are under way, with the keys of origins that they write.
type flights struct {
	node   *Node
	owners []int     // of the keys in the front
	all    []*flight // the oldest first
	next   *flight   // the entry that is being closed; nil: it writes no key of an origin yet
}

type flight struct {
	seed  uint64
	keys  []flightKey
	whole bool // it deletes all keys
}

type flightKey struct {
	owner int
	hash  uint64
}

// writing has the keys of one shard actor that entries under way write. They are known by their hashes: two keys with the same
// one are as unlikely as a damaged memory.
type writing struct {
	keys    map[uint64]writtenKey
	emptied *flight // deletes all keys; nil: there is none
	waiting map[uint64][]origin.Waiter
	effects []*effects // of each front
}

type writtenKey struct {
	by     *flight // the last one
	exists bool    // the key exists after it; false: perhaps
}

// startFlights prepares the fronts. The origins are known.
func (n *Node) startFlights() {
	if !n.HasLog() {
		return
	}
	for _, a := range n.shards {
		l := a.fetches
		l.writing = writing{keys: map[uint64]writtenKey{}, waiting: map[uint64][]origin.Waiter{}}
		if n.journal != nil {
			l.writing.effects = []*effects{{of: l, shard: Whole}}
		}
	}
	if n.journal != nil {
		n.journal.flights = &flights{node: n, owners: n.journal.owners}
	}
	for shard, s := range n.replicated {
		l := n.shards[n.layout.Owner(shard)].fetches
		l.writing.effects = append(l.writing.effects, &effects{of: l, shard: shard})
		s.flights = &flights{node: n, owners: []int{l.actor.owner}}
	}
}

func (n *Node) fetchesOf(k *cache.Key) *fetches {
	return n.shards[n.layout.Owner(int(k.Shard))].fetches
}

// has reports whether an entry under way writes a key.
func (w *writing) has(k *cache.Key) bool {
	_, ok := w.keys[k.Hash]
	return ok || w.emptied != nil
}

// lacks asks for the keys that a call needs and that may not exist when the next entry is applied.
func (f *flights) lacks(c *cache.Call, now cache.Millis) (next cache.Absence, fault string) {
	if c.Marks&cache.Loaded != 0 {
		return cache.Unknown, ""
	}
	for i := range c.Keys {
		k := &c.Keys[i]
		if !c.InZero(i) || !c.Needs(i) {
			continue
		}
		l := f.node.fetchesOf(k)
		if l.table.Line(k.Bytes) < 0 {
			continue
		}
		if w, ok := l.writing.keys[k.Hash]; ok && w.exists || !l.writing.has(k) && l.actor.space.Exists(0, k, now) {
			continue
		}
		if n, s := l.Missing(k, now); n == cache.Awaited || next == cache.Unknown {
			next, fault = n, s
		}
	}
	return next, fault
}

// through reports whether the new values of a call, or of a transaction that begins with it, have to be in an origin first.
func (f *flights) through(first *cache.Call, whole bool) bool {
	for c := first; c != nil; c = c.Next {
		if len(c.Keys) > 0 && c.Marks&cache.Loaded == 0 && c.Cmd.Flags&cache.Write != 0 {
			l := f.node.fetchesOf(&c.Keys[0])
			if l.outboxes == nil {
				return false
			}
			l.actor.space.Widen(c)
			if l.unit(l.actor.space, c, false).line >= 0 {
				return true
			}
		}
		if !whole {
			break
		}
	}
	return false
}

// store passes the new values of a batch's first call to their origin, and those of the next calls, so that a pipeline of writes does
// not wait for one after the other.
func (f *flights) store(b *cache.Batch, now cache.Millis, judge func(*cache.Call) cache.Verdict) (next cache.Absence, fault string) {
	next, fault = f.storeUnit(b, b.First, now)
	for c := b.First.Next; next == cache.Awaited && b.First.Sent != nil && c != nil; c = c.Next {
		if c.Answered() {
			continue
		}
		if !f.through(c, false) || judge(c) != cache.Accepted {
			break
		}
		if next, _ := f.lacks(c, now); next != cache.Unknown {
			break
		}
		if next, _ := f.storeUnit(b, c, now); next != cache.Awaited || c.Sent == nil {
			break
		}
	}
	return next, fault
}

// storeUnit passes the new values of a call to their origin, or those of the transaction that is the batch.
func (f *flights) storeUnit(b *cache.Batch, first *cache.Call, now cache.Millis) (next cache.Absence, fault string) {
	for c := first; c != nil; c = c.Next {
		if c.Now, c.Sent = now, nil; c.Reply == nil {
			c.Reply = &b.Reply
		}
		if !b.Whole {
			break
		}
		if len(c.Keys) == 0 && c.Cmd.Flags&cache.Write != 0 {
			return cache.Failed, "ORIGIN refused: a transaction that writes through cannot empty databases"
		}
	}
	for c := first; ; c = c.Next {
		if len(c.Keys) > 0 {
			l := f.node.fetchesOf(&c.Keys[0])
			u := l.unit(l.actor.space, first, b.Whole)
			return f.node.fetchesOf(u.key).send(u)
		}
	}
}

// lacking reports whether the entry ends before a call, because the call needs a key that has to be loaded first. If the key cannot
// be loaded, the call fails.
func (f *front) lacking(r *request, c *cache.Call) bool {
	if r.waiter != nil {
		return false // see waiter.pop
	}
	if c.Sent = nil; c.Verdict == cache.Unloaded {
		c.Verdict = cache.Unjudged
	}
	next, fault := f.flights.lacks(c, f.clock)
	if next == cache.Awaited && r.batch.Waits < cache.MaxWaits {
		r.lacks = true
		return true
	}
	if next != cache.Unknown {
		f.flights.forget()
		c.Verdict = cache.Unloaded
		if fault != "" {
			c.Sent = &cache.Sent{Fault: fault}
		}
	}
	return false
}

// storing reports whether the entry ends before a call, because its new values have to be in their origin first. The calls before it
// run before the origin receives the values.
func (f *front) storing(r *request, c *cache.Call, judge func(*cache.Call) cache.Verdict) bool {
	if r.client == nil || c.Verdict == cache.Unloaded || !f.flights.through(c, false) || judge(c) != cache.Accepted {
		return false
	}
	if c != r.batch.First {
		r.until, r.lacks = c, true
		return true
	}
	next, fault := f.flights.store(r.batch, f.clock, judge)
	if next == cache.Awaited && c.Sent == nil && r.batch.Waits >= cache.MaxWaits { // for a key that it deletes, or for the next value
		f.flights.forget()
		next, fault = cache.Failed, cache.Unloaded.Fault(c)
	}
	if next == cache.Failed {
		c.Verdict, c.Sent = cache.Unloaded, &cache.Sent{Fault: fault}
	}
	r.lacks = next == cache.Awaited
	return r.lacks
}

// await makes a request wait for the keys that its next call lacks. The client sends it again then.
func (f *flights) await(r *request) {
	r.batch.Waits++
	if !f.node.awaits(r, f.owners) {
		panic("node: a request waits for no key")
	}
}

// forget forgets the keys that a call lacks, because its request does not wait for them yet.
func (f *flights) forget() {
	for _, o := range f.owners {
		l := f.node.shards[o].fetches
		clear(l.asked)
		l.asked = l.asked[:0]
	}
}

// writes notes that the next entry has a call. The loads of its keys are outdated.
func (f *flights) writes(c *cache.Call, now cache.Millis) {
	if c.Marks&cache.Loaded != 0 {
		if c.Cmd.Name == cache.Unload.Name { // the origin may have the key
			f.changes(&c.Keys[0], false)
		}
		return
	}
	if len(c.Keys) == 0 {
		for _, o := range f.owners {
			l := f.node.shards[o].fetches
			l.Emptied()
			l.writing.emptied = f.open()
		}
		f.next.whole = true
		return
	}
	for i := range c.Keys {
		k := &c.Keys[i]
		l := f.node.fetchesOf(k)
		if !c.InZero(i) || l.table.Line(k.Bytes) < 0 {
			continue
		}
		alters, fate := c.Alters(i), c.Fate(i)
		if alters || c.Cmd.Handler != nil { // a script may change each of its keys
			release(l.table.Written(k.Bytes))
		} else if fate == cache.Kept {
			continue
		}
		before, pending := l.writing.keys[k.Hash]
		exists := fate == cache.Created
		if fate == cache.Kept {
			exists = pending && before.exists || !pending && l.writing.emptied == nil && l.actor.space.Exists(0, k, now)
		}
		f.changes(k, exists)
	}
}

// changes notes that the next entry changes a key. exists reports whether the key exists then for certain.
func (f *flights) changes(k *cache.Key, exists bool) {
	l := f.node.fetchesOf(k)
	l.writing.keys[k.Hash] = writtenKey{f.open(), exists}
	f.next.keys = append(f.next.keys, flightKey{l.actor.owner, k.Hash})
}

// open returns the flight of the entry that is being closed.
func (f *flights) open() *flight {
	if f.next == nil {
		f.next = new(flight)
	}
	return f.next
}

// closed notes that the entry is complete.
func (f *flights) closed(seed uint64) {
	if f.next != nil {
		f.next.seed = seed
		f.all = append(f.all, f.next)
		f.next = nil
	}
}

// applied notes that an entry has been applied. So all earlier ones have ended, too.
func (f *flights) applied(seed uint64) {
	if i := f.find(seed); i >= 0 {
		f.end(0, i+1)
	}
}

// dropped notes that an entry will never be applied.
func (f *flights) dropped(seed uint64) {
	if i := f.find(seed); i >= 0 {
		f.end(i, i+1)
	}
}

// leadMoved notes that the node has begun or ceased to lead a shard. Another leader knows nothing of the loads of this one, and may
// write their keys, so they are outdated.
func (f *flights) leadMoved(shard int, leads bool) {
	if f == nil {
		return
	}
	f.end(0, len(f.all))
	for _, o := range f.owners {
		l := f.node.shards[o].fetches
		if leads {
			l.actor.remember(shard)
			continue
		}
		release(l.table.Forget(func(key string) bool { return f.node.inLog(shard, []byte(key)) }))
	}
}

func (f *flights) find(seed uint64) int {
	return slices.IndexFunc(f.all, func(e *flight) bool { return e.seed == seed })
}

// end removes flights and wakes the clients that wait for them.
func (f *flights) end(from, to int) {
	ended := slices.Clone(f.all[from:to])
	f.all = slices.Delete(f.all, from, to)
	var waiting []origin.Waiter
	for _, e := range ended {
		for _, k := range e.keys {
			w := &f.node.shards[k.owner].fetches.writing
			if w.keys[k.hash].by == e {
				delete(w.keys, k.hash)
			}
			waiting = append(waiting, w.waiting[k.hash]...)
			delete(w.waiting, k.hash)
		}
		for _, o := range f.owners {
			w := &f.node.shards[o].fetches.writing
			if !e.whole || w.emptied != e {
				continue
			}
			w.emptied = nil
			for _, hash := range slices.Sorted(maps.Keys(w.waiting)) {
				waiting = append(waiting, w.waiting[hash]...)
			}
			clear(w.waiting)
		}
	}
	release(waiting)
}

// applies notes that an entry stores a loaded value. If this node leads the shard later, it loads the key again in time.
func (f *flights) applies(c *cache.Call) {
	k := &c.Keys[0]
	l := f.node.fetchesOf(k)
	deadline, _ := cache.ParseInt(c.Args[2])
	line := l.table.Line(k.Bytes)
	if line < 0 {
		return
	}
	o := l.actor.node.origins[line]
	if o.caches(k.Bytes, deadline); !o.line.KeepsLifetimes() {
		l.table.Keep(&origin.Load{Line: line, Key: origin.Key{Name: k.Bytes}}, c.Now, deadline)
	}
}
