package origins

import (
	"bytes"
	"maps"
	"slices"

	"duva/cache"
	"duva/cluster/internal/commit"
	"duva/cluster/internal/commit/entry"
	"duva/cluster/origin"
)

// If a node has a log, a loaded value is stored by a command in the log, like the writes of clients. The order of the log decides:
//
//	client   GET k ---------------> Missing --wantedKey--> originActor
//	client   ... waits              loaded  <--loadedKey-- originActor
//	                                | `load k ..`: pipeline, entry, log
//	client   GET k <--- value ----- effectsEnded, after the command has been applied
//
// The leader asks for the keys of a batch before it writes the batch to the log, because replicas do not ask. So it has to know which
// keys exist when the entry is applied: those that exist now, unless an entry under way may delete them. While an entry that
// writes a key is under way, the key is not loaded, and clients that miss it wait for the entry. See flights.

// flights has the entries of a log that are under way, with the keys of origins that they write. It implements commit.Hook.
type flights struct {
	node   *Engine
	log    *Log
	owners []int     // of the keys in the log
	all    []*flight // the oldest first
	next   *flight   // the entry that is being closed; nil: it writes no key of an origin yet

	announcing bool // a record of announceCleanups is in flight
	holding    bool // the request of this turn waits for the default of a column
}

type flight struct {
	seed  uint64
	keys  []flightKey
	loads []flightKey // the keys whose loaded values it stores
	whole bool        // it deletes all keys

	closed bool // it takes no further calls
	ended  bool
}

type flightKey struct {
	owner int
	hash  uint64
	sent  bool // the origin receives the new value
}

// writing has the keys of one shard actor that entries under way write. They are known by their hashes: two keys with the same
// one are as unlikely as a damaged memory.
type writing struct {
	keys    map[uint64]writtenKey
	emptied *flight // deletes all keys; nil: there is none
	waiting map[uint64][]origin.Waiter
	effects []*effects // of each log
	loads   map[uint64]storedLoad
}

// storedLoad is a loaded value in an entry in flight. The entry may be applied after its load has timed out, so a
// notice has to delete the key although neither the cache nor the table of loads has it.
type storedLoad struct {
	by       *flight // the last one
	key      []byte
	deadline cache.Millis
}

type writtenKey struct {
	by    *flight      // the last one
	until cache.Millis // after it, the key exists for certain before this time

	creator *flight // the last one that may create the row; nil: none does
}

// startFlights prepares the logs. The origins are known.
func (n *Engine) startFlights() {
	if !n.HasLog() {
		return
	}
	for _, a := range n.shards {
		l := a.fetches
		l.writing = writing{keys: map[uint64]writtenKey{}, waiting: map[uint64][]origin.Waiter{}}
		l.writing.loads = map[uint64]storedLoad{}
		for _, number := range a.logNumbers() {
			l.writing.effects = append(l.writing.effects, &effects{of: l, shard: number})
		}
	}
	for _, s := range n.server.Logs() {
		n.hookFlights(s)
	}
}

func (n *Engine) hookFlights(s *Log) {
	s.flights = &flights{node: n, log: s, owners: s.owners}
	s.Hook = s.flights
}

// has reports whether an entry under way writes a key.
func (w *writing) has(k *cache.Key) bool {
	_, ok := w.keys[k.Hash]
	return ok || w.emptied != nil
}

// lacks asks for the keys that a call needs and that may not exist when the next entry is applied.
func (f *flights) lacks(c *cache.Call, now cache.Millis) (next cache.Absence, fault string) {
	if c.Marks&cache.Loaded != 0 || len(c.Keys) == 0 {
		return cache.Unknown, ""
	}
	f.node.fetchesOf(&c.Keys[0]).actor.space.Widen(c)
	timed := c.Retimes() || keepsTTL(c)
	for i := range c.Keys {
		k := &c.Keys[i]
		l := f.node.fetchesOf(k)
		if !c.InZero(i) || !c.Needs(i) && !(timed && recordsDeadlines(f.node.lineOf(k))) {
			continue
		}
		if l.table.Line(k.Bytes) < 0 {
			continue
		}
		if now < l.lasts(k, now) {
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
func (f *flights) store(b *cache.Batch, now cache.Millis, judge commit.Judge) (next cache.Absence, fault string) {
	next, fault = f.storeUnit(b, b.First, now)
	for c := b.First.Next; next == cache.Awaited && b.First.Sent != nil && c != nil; c = c.Next {
		if c.Answered() {
			continue
		}
		if !f.through(c, false) || judge(c) != cache.Accepted || f.refusal(c, now) != "" {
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

// Admit ends the entry before a call that needs a key which has to be loaded first. If the key cannot be loaded, the call fails.
func (f *flights) Admit(r *commit.Request, c *cache.Call, now cache.Millis) commit.Decision {
	if r.Pop || r.Batch.Borrows() {
		return commit.Proceed // see waiter.pop and Divert
	}
	if c.Sent = nil; c.Verdict == cache.Unloaded {
		c.Verdict = cache.Unjudged
	}
	next, fault := cache.Failed, ""
	if requestOf(r).FromClient {
		fault = f.refusal(c, now)
		if fault == "" && f.node.behind && r.Batch.Whole && c == r.Batch.First {
			fault = f.node.dropRefusal(c, now)
		}
	}
	if fault == "" {
		next, fault = f.lacks(c, now)
	}
	if next == cache.Unknown {
		next, fault = f.lacksSorted(r.Batch, c, now)
	}
	if next == cache.Unknown && f.node.behind {
		next, fault = f.lacksDefault(requestOf(r), c, now)
	}
	switch {
	case next == cache.Unknown:
		return commit.Proceed
	case next == cache.Awaited && r.Batch.Waits < cache.MaxWaits:
		return commit.Wait
	}
	f.Forget()
	if c.Verdict = cache.Unloaded; fault != "" {
		c.Sent = &cache.Sent{Fault: fault}
	}
	if r.Batch.Whole {
		for other := range r.Batch.Unit() {
			other.Sent = c.Sent
		}
	}
	return commit.Refuse
}

// Divert ends the entry before a call or a transaction whose new values have to be in their origin first. The calls before it run before the
// origin receives the values.
func (f *flights) Divert(r *commit.Request, c *cache.Call, now cache.Millis, judge commit.Judge) commit.Decision {
	b := r.Batch
	if c != b.First && b.Borrows() { // the first call runs as a read, because an entry cannot use a loan
		return commit.Wait
	}
	if c != b.First && f.Previews(c) {
		return commit.Wait
	}
	if requestOf(r).FromClient == false || !f.through(c, b.Whole) || !b.Whole && judge(c) != cache.Accepted {
		return commit.Proceed
	}
	next, fault, end := cache.Awaited, "", c.Next
	if b.Whole {
		next, fault = f.storeUnit(b, c, now)
		end = nil
	} else if c == b.First {
		next, fault = f.store(b, now, judge)
		if next == cache.Awaited && c.Sent == nil && b.Waits >= cache.MaxWaits { // for a key that it deletes, or for the next value
			f.Forget()
			next, fault = cache.Failed, cache.Unloaded.Fault(c)
		}
	}
	switch next {
	case cache.Unknown:
		return commit.Proceed
	case cache.Awaited:
		return commit.Wait
	}
	for ; c != end; c = c.Next {
		c.Verdict, c.Sent = cache.Unloaded, &cache.Sent{Fault: fault}
	}
	return commit.Refuse
}

// Park makes a request wait for the keys at which its batch has stopped. The client sends it again then.
func (f *flights) Park(r *commit.Request) bool {
	if f.holding {
		f.holdForDefault(r)
		return true
	}
	return f.node.awaits(requestOf(r), f.owners)
}

// Forget forgets the keys that a call lacks, because its request does not wait for them yet.
func (f *flights) Forget() {
	f.holding = false
	for _, o := range f.owners {
		l := f.node.shards[o].fetches
		clear(l.asked)
		l.asked = l.asked[:0]
	}
}

// Accept notes that the next entry has a call. The loads of its keys are outdated.
func (f *flights) Accept(c *cache.Call, now cache.Millis) {
	if c.Marks&cache.Loaded != 0 {
		if c.Cmd.Name == cache.Unload.Name { // the origin may have the key
			f.changes(&c.Keys[0], now, 0, false)
		} else if c.Cmd == entry.Load {
			k := &c.Keys[0]
			l := f.node.fetchesOf(k)
			deadline, _ := cache.ParseInt(c.Args[2])
			l.writing.loads[k.Hash] = storedLoad{f.open(), slices.Clone(k.Bytes), deadline}
			f.next.loads = append(f.next.loads, flightKey{owner: l.actor.owner, hash: k.Hash})
		}
		return
	}
	if len(c.Keys) == 0 {
		for _, o := range f.owners {
			l := f.node.shards[o].fetches
			l.Emptied()
			l.writing.emptied = f.open()
			if c.Cmd.Handler == nil { // a script cannot flush keys with write behind
				l.writing.doubt()
			}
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
		alters, fate := c.Alters(i) || l.retimes(c), c.Fate(i)
		if alters || c.Cmd.Handler != nil { // a script may change each of its keys
			release(l.table.Written(k.Bytes))
		} else if fate == cache.Kept && !c.Retimes() {
			continue
		}
		until := l.lastsAfter(c, i, now)
		if !alters && fate == cache.Kept && until >= l.lasts(k, now) {
			continue // this EXPIRE does not shorten the life of a copy
		}
		f.changes(k, now, until, alters && c.Cmd.Name != cache.Unload.Name && f.node.lineOf(k).Behind)
	}
}

// changes notes that the next entry changes a key. For until see writtenKey, and for sent flightKey.
func (f *flights) changes(k *cache.Key, now, until cache.Millis, sent bool) {
	l := f.node.fetchesOf(k)
	creator := l.writing.keys[k.Hash].creator
	if sent && l.lasts(k, now) <= now {
		creator = f.open()
	}
	l.writing.keys[k.Hash] = writtenKey{f.open(), until, creator}
	f.next.keys = append(f.next.keys, flightKey{l.actor.owner, k.Hash, sent})
}

// open returns the flight of the entry that is being closed.
func (f *flights) open() *flight {
	if f.next == nil {
		f.next = new(flight)
	}
	return f.next
}

// Closed notes that the entry is complete.
func (f *flights) Closed(seed uint64) {
	if f.next != nil {
		f.next.seed, f.next.closed = seed, true
		f.all = append(f.all, f.next)
		f.next = nil
	}
}

// Ended notes that an entry will never be applied, or that it has been. Then all earlier ones have ended, too.
func (f *flights) Ended(seed uint64, applied bool) {
	switch i := slices.IndexFunc(f.all, func(e *flight) bool { return e.seed == seed }); {
	case i < 0:
	case applied:
		f.end(0, i+1)
	default:
		f.end(i, i+1)
		f.recall()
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
			for _, u := range l.upkeeps {
				u.planScan()
			}
			l.actor.cleanUp(shard)
			continue
		}
		release(l.table.Forget(func(key string) bool { return f.node.inLog(shard, []byte(key)) }))
	}
}

// end removes flights and wakes the clients that wait for them.
func (f *flights) end(from, to int) {
	ended := slices.Clone(f.all[from:to])
	f.all = slices.Delete(f.all, from, to)
	var waiting []origin.Waiter
	for _, e := range ended {
		e.ended = true
		for _, k := range e.loads {
			if loads := f.node.shards[k.owner].fetches.writing.loads; loads[k.hash].by == e {
				delete(loads, k.hash)
			}
		}
		for _, k := range e.keys {
			if k.sent {
				*f.node.shards[k.owner].fetches.writes.of(k.hash)++
			}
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

// Replayed notes the loaded values that entries store. If this node leads the shard later, it loads their keys again in time.
func (f *flights) Replayed(c *cache.Call) {
	if c.Cmd != entry.Load {
		return
	}
	k := &c.Keys[0]
	l := f.node.fetchesOf(k)
	deadline, _ := cache.ParseInt(c.Args[2])
	line := l.table.Line(k.Bytes)
	if line < 0 {
		return
	}
	l.upkeeps[line].edited.Remove(string(k.Bytes))
	if bytes.HasPrefix(c.Args[3], []byte(cache.FirmPrefix)) {
		l.upkeeps[line].inherits(deadline)
	}
	o := l.actor.node.origins[line]
	if o.caches(k.Bytes, deadline); !o.line.KeepsLifetimes() {
		l.table.Keep(&origin.Load{Line: line, Key: origin.Key{Name: k.Bytes}}, c.Now, deadline)
	}
}

// lasts returns the time before which a key exists for certain when the entries in flight have been applied.
func (l *fetches) lasts(k *cache.Key, now cache.Millis) cache.Millis {
	switch w := l.writing.keys[k.Hash]; {
	case !l.writing.has(k):
		return l.cachedUntil(k, now)
	case w.by != nil && w.by.closed: // the log may refuse that entry and accept the next one
		return min(w.until, l.cachedUntil(k, now))
	default:
		return w.until
	}
}

// cachedUntil is lasts without the entries in flight.
func (l *fetches) cachedUntil(k *cache.Key, now cache.Millis) cache.Millis {
	deadline, exists := l.actor.space.Deadline(k, now)
	if exists && deadline == 0 {
		return forever
	}
	if exists {
		return max(deadline, now+1)
	}
	return 0
}

// lastsAfter is lasts for the i-th key of a call that follows those entries.
func (l *fetches) lastsAfter(c *cache.Call, i int, now cache.Millis) cache.Millis {
	k, fate := &c.Keys[i], c.Fate(i)
	switch {
	case fate == cache.Unclear:
		return 0
	case fate == cache.Created && !c.Needs(i):
		return forever
	}
	before, named := l.lasts(k, now), namedDeadline(c, now)
	switch {
	case before <= now && fate == cache.Kept:
		return 0
	case before <= now && l.writing.has(k): // an earlier call of the transaction may have set any deadline
		return now + 1
	case before <= now:
		return forever
	case named != forever && (!c.Retimes() || len(c.Args) == 3): // it has no condition
		return named
	}
	return min(before, named)
}

// recall notes the keys of the entries in flight again, after a later entry that had taken their place was refused.
func (f *flights) recall() {
	for _, e := range f.all {
		for _, k := range e.keys {
			f.node.shards[k.owner].fetches.writing.keys[k.hash] = writtenKey{by: e}
		}
		for i := 0; e.whole && i < len(f.owners); i++ {
			f.node.shards[f.owners[i]].fetches.writing.emptied = e
		}
	}
}

// doubt notes that a flush follows the writes in flight.
func (w *writing) doubt() {
	for hash, k := range w.keys {
		w.keys[hash] = writtenKey{by: k.by}
	}
}
