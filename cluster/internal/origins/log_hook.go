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
//	client   GET k <--- value ----- updatesEnded, after the command has been applied
//
// The leader asks for the keys of a batch before it writes the batch to the log, because replicas do not ask. So it has to know which
// keys exist when the entry is applied: those that exist now, unless an entry under way may delete them. While an entry that
// writes a key is under way, the key is not loaded, and clients that miss it wait for the entry. See flights.

// logHook has the entries of a log that are under way, with the keys of origins that they write. It implements commit.Hook.
type logHook struct {
	engine  *Engine
	log     *Log
	owners  []int           // of the keys in the log
	entries []*pendingEntry // the oldest first
	next    *pendingEntry   // the entry that is being closed; nil: it writes no key of an origin yet

	announcing bool // a record of announceCleanups is in flight
	holding    bool // the request of this turn waits for the default of a column
}

type pendingEntry struct {
	seed  uint64
	keys  []pendingKey
	loads []pendingKey // the keys whose loaded values it stores
	whole bool         // it deletes all keys

	closed bool // it takes no further calls
	ended  bool
}

type pendingKey struct {
	owner int
	hash  uint64
	sent  bool // the origin receives the new value
}

// pendingWrites has the keys of one shard actor that entries under way write. They are known by their hashes: two keys with the same
// one are as unlikely as a damaged memory.
type pendingWrites struct {
	keys    map[uint64]pendingWrite
	emptied *pendingEntry // deletes all keys; nil: there is none
	waiting map[uint64][]origin.Waiter
	updates []*updateQueue // of each log
	loads   map[uint64]pendingLoad
}

// pendingLoad is a loaded value in an entry in flight. The entry may be applied after its load has timed out, so a
// notice has to delete the key although neither the cache nor the table of loads has it.
type pendingLoad struct {
	by       *pendingEntry // the last one
	key      []byte
	deadline cache.Millis
}

type pendingWrite struct {
	by    *pendingEntry // the last one
	until cache.Millis  // after it, the key exists for certain before this time

	creator *pendingEntry // the last one that may create the row; nil: none does
}

// startHooks prepares the logs. The origins are known.
func (n *Engine) startHooks() {
	if !n.hasLog() {
		return
	}
	for _, a := range n.shards {
		l := a.loader
		l.pending = pendingWrites{keys: map[uint64]pendingWrite{}, waiting: map[uint64][]origin.Waiter{}}
		l.pending.loads = map[uint64]pendingLoad{}
		for _, number := range a.logNumbers() {
			l.pending.updates = append(l.pending.updates, &updateQueue{loader: l, log: number})
		}
	}
	for _, s := range n.server.Logs() {
		n.attachHook(s)
	}
}

func (n *Engine) attachHook(s *Log) {
	s.hook = &logHook{engine: n, log: s, owners: s.owners}
	s.Hook = s.hook
}

// has reports whether an entry under way writes a key.
func (w *pendingWrites) has(k *cache.Key) bool {
	_, ok := w.keys[k.Hash]
	return ok || w.emptied != nil
}

// lacks asks for the keys that a call needs and that may not exist when the next entry is applied.
func (f *logHook) lacks(c *cache.Call, now cache.Millis) (next cache.Absence, fault string) {
	if c.Marks&cache.Loaded != 0 || len(c.Keys) == 0 {
		return cache.Unknown, ""
	}
	f.engine.loaderOf(&c.Keys[0]).shard.space.Widen(c)
	timed := c.Retimes() || keepsTTL(c)
	for i := range c.Keys {
		k := &c.Keys[i]
		l := f.engine.loaderOf(k)
		if !c.InZero(i) || !c.Needs(i) && !(timed && recordsDeadlines(f.engine.configOf(k))) {
			continue
		}
		if l.table.Line(k.Bytes) < 0 {
			continue
		}
		if now < l.existsUntil(k, now) {
			continue
		}
		if n, s := l.Missing(k, now); n == cache.Awaited || next == cache.Unknown {
			next, fault = n, s
		}
	}
	return next, fault
}

// writesThrough reports whether the new values of a call, or of a transaction that begins with it, have to be in an origin first.
func (f *logHook) writesThrough(first *cache.Call, whole bool) bool {
	for c := first; c != nil; c = c.Next {
		if len(c.Keys) > 0 && c.Marks&cache.Loaded == 0 && c.Cmd.Flags&cache.Write != 0 {
			l := f.engine.loaderOf(&c.Keys[0])
			if l.queues == nil {
				return false
			}
			l.shard.space.Widen(c)
			if l.newTxn(l.shard.space, c, false).originID >= 0 {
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
func (f *logHook) store(b *cache.Batch, now cache.Millis, judge commit.Judge) (next cache.Absence, fault string) {
	next, fault = f.storeTxn(b, b.First, now)
	for c := b.First.Next; next == cache.Awaited && b.First.Sent != nil && c != nil; c = c.Next {
		if c.Answered() {
			continue
		}
		if !f.writesThrough(c, false) || judge(c) != cache.Accepted || f.refusal(c, now) != "" {
			break
		}
		if next, _ := f.lacks(c, now); next != cache.Unknown {
			break
		}
		if next, _ := f.storeTxn(b, c, now); next != cache.Awaited || c.Sent == nil {
			break
		}
	}
	return next, fault
}

// storeTxn passes the new values of a call to their origin, or those of the transaction that is the batch.
func (f *logHook) storeTxn(b *cache.Batch, first *cache.Call, now cache.Millis) (next cache.Absence, fault string) {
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
			l := f.engine.loaderOf(&c.Keys[0])
			u := l.newTxn(l.shard.space, first, b.Whole)
			return f.engine.loaderOf(u.key).send(u)
		}
	}
}

// Admit ends the entry before a call that needs a key which has to be loaded first. If the key cannot be loaded, the call fails.
func (f *logHook) Admit(r *commit.Request, c *cache.Call, now cache.Millis) commit.Decision {
	if r.Pop || r.Batch.Borrows() {
		return commit.Proceed // see waiter.pop and Divert
	}
	if c.Sent = nil; c.Verdict == cache.Unloaded {
		c.Verdict = cache.Unjudged
	}
	next, fault := cache.Failed, ""
	if requestOf(r).FromClient {
		fault = f.refusal(c, now)
		if fault == "" && f.engine.behind && r.Batch.Whole && c == r.Batch.First {
			fault = f.engine.dropRefusal(c, now)
		}
	}
	if fault == "" {
		next, fault = f.lacks(c, now)
	}
	if next == cache.Unknown {
		next, fault = f.lacksSorted(r.Batch, c, now)
	}
	if next == cache.Unknown && f.engine.behind {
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
func (f *logHook) Divert(r *commit.Request, c *cache.Call, now cache.Millis, judge commit.Judge) commit.Decision {
	b := r.Batch
	if c != b.First && b.Borrows() { // the first call runs as a read, because an entry cannot use a loan
		return commit.Wait
	}
	if c != b.First && f.Previews(c) {
		return commit.Wait
	}
	if requestOf(r).FromClient == false || !f.writesThrough(c, b.Whole) || !b.Whole && judge(c) != cache.Accepted {
		return commit.Proceed
	}
	next, fault, end := cache.Awaited, "", c.Next
	if b.Whole {
		next, fault = f.storeTxn(b, c, now)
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
func (f *logHook) Park(r *commit.Request) bool {
	if f.holding {
		f.holdForDefault(r)
		return true
	}
	return f.engine.park(requestOf(r), f.owners)
}

// Forget forgets the keys that a call lacks, because its request does not wait for them yet.
func (f *logHook) Forget() {
	f.holding = false
	for _, o := range f.owners {
		l := f.engine.shards[o].loader
		clear(l.asked)
		l.asked = l.asked[:0]
	}
}

// Accept notes that the next entry has a call. The loads of its keys are outdated.
func (f *logHook) Accept(c *cache.Call, now cache.Millis) {
	if c.Marks&cache.Loaded != 0 {
		if c.Cmd.Name == cache.Unload.Name { // the origin may have the key
			f.noteChange(&c.Keys[0], now, 0, false)
		} else if c.Cmd == entry.Load {
			k := &c.Keys[0]
			l := f.engine.loaderOf(k)
			deadline, _ := cache.ParseInt(c.Args[2])
			l.pending.loads[k.Hash] = pendingLoad{f.open(), slices.Clone(k.Bytes), deadline}
			f.next.loads = append(f.next.loads, pendingKey{owner: l.shard.owner, hash: k.Hash})
		}
		return
	}
	if len(c.Keys) == 0 {
		for _, o := range f.owners {
			l := f.engine.shards[o].loader
			l.Emptied()
			l.pending.emptied = f.open()
			if c.Cmd.Handler == nil { // a script cannot flush keys with write behind
				l.pending.noteFlush()
			}
		}
		f.next.whole = true
		return
	}
	for i := range c.Keys {
		k := &c.Keys[i]
		l := f.engine.loaderOf(k)
		if !c.InZero(i) || l.table.Line(k.Bytes) < 0 {
			continue
		}
		alters, fate := c.Alters(i) || l.retimes(c), c.Fate(i)
		if alters || c.Cmd.Handler != nil { // a script may change each of its keys
			release(l.table.Written(k.Bytes))
		} else if fate == cache.Kept && !c.Retimes() {
			continue
		}
		until := l.existsUntilAfter(c, i, now)
		if !alters && fate == cache.Kept && until >= l.existsUntil(k, now) {
			continue // this EXPIRE does not shorten the life of a copy
		}
		f.noteChange(k, now, until, alters && c.Cmd.Name != cache.Unload.Name && f.engine.configOf(k).Behind)
	}
}

// noteChange notes that the next entry changes a key. For until see pendingWrite, and for sent pendingKey.
func (f *logHook) noteChange(k *cache.Key, now, until cache.Millis, sent bool) {
	l := f.engine.loaderOf(k)
	creator := l.pending.keys[k.Hash].creator
	if sent && l.existsUntil(k, now) <= now {
		creator = f.open()
	}
	l.pending.keys[k.Hash] = pendingWrite{f.open(), until, creator}
	f.next.keys = append(f.next.keys, pendingKey{l.shard.owner, k.Hash, sent})
}

// open returns the flight of the entry that is being closed.
func (f *logHook) open() *pendingEntry {
	if f.next == nil {
		f.next = new(pendingEntry)
	}
	return f.next
}

// Closed notes that the entry is complete.
func (f *logHook) Closed(seed uint64) {
	if f.next != nil {
		f.next.seed, f.next.closed = seed, true
		f.entries = append(f.entries, f.next)
		f.next = nil
	}
}

// Ended notes that an entry will never be applied, or that it has been. Then all earlier ones have ended, too.
func (f *logHook) Ended(seed uint64, applied bool) {
	switch i := slices.IndexFunc(f.entries, func(e *pendingEntry) bool { return e.seed == seed }); {
	case i < 0:
	case applied:
		f.end(0, i+1)
	default:
		f.end(i, i+1)
		f.rebuildPending()
	}
}

// leadMoved notes that the node has begun or ceased to lead a shard. Another leader knows nothing of the loads of this one, and may
// write their keys, so they are outdated.
func (f *logHook) leadMoved(shard int, leads bool) {
	if f == nil {
		return
	}
	f.end(0, len(f.entries))
	for _, o := range f.owners {
		l := f.engine.shards[o].loader
		if leads {
			for _, u := range l.maintenance {
				u.planScan()
			}
			l.shard.cleanUp(shard)
			continue
		}
		release(l.table.Forget(func(key string) bool { return f.engine.inLog(shard, []byte(key)) }))
	}
}

// end removes flights and wakes the clients that wait for them.
func (f *logHook) end(from, to int) {
	ended := slices.Clone(f.entries[from:to])
	f.entries = slices.Delete(f.entries, from, to)
	var waiting []origin.Waiter
	for _, e := range ended {
		e.ended = true
		for _, k := range e.loads {
			if loads := f.engine.shards[k.owner].loader.pending.loads; loads[k.hash].by == e {
				delete(loads, k.hash)
			}
		}
		for _, k := range e.keys {
			if k.sent {
				*f.engine.shards[k.owner].loader.writes.of(k.hash)++
			}
			w := &f.engine.shards[k.owner].loader.pending
			if w.keys[k.hash].by == e {
				delete(w.keys, k.hash)
			}
			waiting = append(waiting, w.waiting[k.hash]...)
			delete(w.waiting, k.hash)
		}
		for _, o := range f.owners {
			w := &f.engine.shards[o].loader.pending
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
func (f *logHook) Replayed(c *cache.Call) {
	if c.Cmd != entry.Load {
		return
	}
	k := &c.Keys[0]
	l := f.engine.loaderOf(k)
	deadline, _ := cache.ParseInt(c.Args[2])
	line := l.table.Line(k.Bytes)
	if line < 0 {
		return
	}
	l.maintenance[line].edited.Remove(string(k.Bytes))
	if bytes.HasPrefix(c.Args[3], []byte(cache.FirmPrefix)) {
		l.maintenance[line].noteFirm(deadline)
	}
	o := l.shard.engine.origins[line]
	if o.noteCached(k.Bytes, deadline); !o.cfg.KeepsLifetimes() {
		l.table.Keep(&origin.Load{Line: line, Key: origin.Key{Name: k.Bytes}}, c.Now, deadline)
	}
}

// existsUntil returns the time before which a key exists for certain when the entries in flight have been applied.
func (l *loader) existsUntil(k *cache.Key, now cache.Millis) cache.Millis {
	switch w := l.pending.keys[k.Hash]; {
	case !l.pending.has(k):
		return l.cachedUntil(k, now)
	case w.by != nil && w.by.closed: // the log may refuse that entry and accept the next one
		return min(w.until, l.cachedUntil(k, now))
	default:
		return w.until
	}
}

// cachedUntil is lasts without the entries in flight.
func (l *loader) cachedUntil(k *cache.Key, now cache.Millis) cache.Millis {
	deadline, exists := l.shard.space.Deadline(k, now)
	if exists && deadline == 0 {
		return forever
	}
	if exists {
		return max(deadline, now+1)
	}
	return 0
}

// existsUntilAfter is lasts for the i-th key of a call that follows those entries.
func (l *loader) existsUntilAfter(c *cache.Call, i int, now cache.Millis) cache.Millis {
	k, fate := &c.Keys[i], c.Fate(i)
	switch {
	case fate == cache.Unclear:
		return 0
	case fate == cache.Created && !c.Needs(i):
		return forever
	}
	before, named := l.existsUntil(k, now), namedDeadline(c, now)
	switch {
	case before <= now && fate == cache.Kept:
		return 0
	case before <= now && l.pending.has(k): // an earlier call of the transaction may have set any deadline
		return now + 1
	case before <= now:
		return forever
	case named != forever && (!c.Retimes() || len(c.Args) == 3): // it has no condition
		return named
	}
	return min(before, named)
}

// rebuildPending notes the keys of the entries in flight again, after a later entry that had taken their place was refused.
func (f *logHook) rebuildPending() {
	for _, e := range f.entries {
		for _, k := range e.keys {
			f.engine.shards[k.owner].loader.pending.keys[k.hash] = pendingWrite{by: e}
		}
		for i := 0; e.whole && i < len(f.owners); i++ {
			f.engine.shards[f.owners[i]].loader.pending.emptied = e
		}
	}
}

// noteFlush notes that a flush follows the writes in flight.
func (w *pendingWrites) noteFlush() {
	for hash, k := range w.keys {
		w.keys[hash] = pendingWrite{by: k.by}
	}
}
