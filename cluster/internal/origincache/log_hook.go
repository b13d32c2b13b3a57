package origincache

import (
	"bytes"
	"maps"
	"slices"

	"duva/cache"
	"duva/cluster/internal/commit"
	"duva/cluster/internal/commit/entry"
	"duva/cluster/origin"
)

// logHook makes sure that the commands of an entry find their keys. Replicas apply an entry without asking an origin,
// so a key that is missing then would count as absent, and an INCR would begin at 0. The leader therefore loads the
// keys of a batch before it writes the batch to the log. A loaded value is itself a command in the log, like the writes
// of clients:
//
//	client   GET k ---------------> Missing --wantedKey--> originActor
//	client   ... waits              loaded  <--loadedKey-- originActor
//	                                | `load k ..`: pipeline, entry, log
//	client   GET k <--- value ----- updatesEnded, after the command has been applied
//
// The leader has to know which keys exist when the next entry is applied: those that exist now, unless an entry in
// flight may delete them. So the hook has the entries in flight, with the keys of origins that they write. While such
// an entry is in flight, its keys are not loaded, and clients that miss one wait for the entry.
//
// It implements commit.Hook, and belongs to the actor of its log.
type logHook struct {
	engine  *Engine
	log     *Log
	owners  []int           // of the keys in the log
	entries []*pendingEntry // the oldest first
	next    *pendingEntry   // the entry that is being closed; nil: it writes no key of an origin yet

	announcing bool // a record of announceCleanups is in flight
	holding    bool // the request of this turn waits for the default of a column
}

// pendingEntry is an entry in flight that concerns keys of origins.
type pendingEntry struct {
	seed  uint64
	keys  []pendingKey
	loads []pendingKey // the keys whose loaded values it stores
	whole bool         // it deletes all keys

	closed bool // it takes no further calls
	ended  bool
}

// pendingKey is a key in a pendingEntry.
type pendingKey struct {
	owner int
	hash  uint64
	sent  bool // the origin receives the new value
}

// pendingWrites has the keys of one shard actor that entries in flight write. They are known by their hashes: two keys
// with the same one are as unlikely as a damaged memory.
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

// pendingWrite describes the writes of one key in the entries in flight.
type pendingWrite struct {
	by    *pendingEntry // the last one
	until cache.Millis  // after it, the key exists for certain before this time

	creator *pendingEntry // the last one that may create the row; nil: none does
}

// startHooks prepares the logs. The origins are known.
func (e *Engine) startHooks() {
	if !e.hasLog() {
		return
	}
	for _, s := range e.shards {
		ld := s.loader
		ld.pending = pendingWrites{keys: map[uint64]pendingWrite{}, waiting: map[uint64][]origin.Waiter{}}
		ld.pending.loads = map[uint64]pendingLoad{}
		for _, number := range s.logNumbers() {
			ld.pending.updates = append(ld.pending.updates, &updateQueue{loader: ld, log: number})
		}
	}
	for _, l := range e.server.Logs() {
		l.attachHook()
	}
}

// attachHook gives the log its logHook.
func (l *Log) attachHook() {
	l.hook = &logHook{engine: l.engine, log: l, owners: l.owners}
	l.Hook = l.hook
}

// has reports whether an entry in flight writes a key.
func (w *pendingWrites) has(k *cache.Key) bool {
	_, ok := w.keys[k.Hash]
	return ok || w.emptied != nil
}

// lacks asks for the keys that a call needs and that may not exist when the next entry is applied.
func (h *logHook) lacks(c *cache.Call, now cache.Millis) (next cache.Absence, fault string) {
	if c.Marks&cache.Loaded != 0 || len(c.Keys) == 0 {
		return cache.Unknown, ""
	}
	h.engine.loaderOf(&c.Keys[0]).shard.space.Widen(c)
	timed := c.Retimes() || keepsTTL(c)
	for i := range c.Keys {
		k := &c.Keys[i]
		ld := h.engine.loaderOf(k)
		if !c.InZero(i) || !c.Needs(i) && !(timed && recordsDeadlines(h.engine.configOf(k))) {
			continue
		}
		if ld.table.Line(k.Bytes) < 0 {
			continue
		}
		if now < ld.existsUntil(k, now) {
			continue
		}
		n, s := ld.Missing(k, now)
		if n == cache.Awaited {
			ld.shard.space.Awaits(c, k)
		}
		if n == cache.Awaited || next == cache.Unknown {
			next, fault = n, s
		}
	}
	return next, fault
}

// writesThrough reports whether the new values of a call, or of a transaction that begins with it, have to be in an
// origin first.
func (h *logHook) writesThrough(first *cache.Call, whole bool) bool {
	for c := first; c != nil; c = c.Next {
		if len(c.Keys) > 0 && c.Marks&cache.Loaded == 0 && c.Cmd.Flags&cache.Write != 0 {
			ld := h.engine.loaderOf(&c.Keys[0])
			if ld.queues == nil {
				return false
			}
			ld.shard.space.Widen(c)
			if ld.newTxn(ld.shard.space, c, false).originID >= 0 {
				return true
			}
		}
		if !whole {
			break
		}
	}
	return false
}

// RefusesPop reports whether the log will refuse a blocking pop, because only its other key is written through. Its
// client must not wait for a value then.
func (l *Log) RefusesPop(c *cache.Call) bool {
	return l.hook != nil && !l.engine.loaderOf(&c.Keys[0]).Entire(&c.Keys[0]) && l.hook.writesThrough(c, false)
}

// store passes the new values of a batch's first call to their origin, and those of the next calls, so that a pipeline
// of writes does not wait for one after the other.
func (h *logHook) store(b *cache.Batch, now cache.Millis, judge commit.Judge) (next cache.Absence, fault string) {
	next, fault = h.storeTxn(b, b.First, now)
	for c := b.First.Next; next == cache.Awaited && b.First.Sent != nil && c != nil; c = c.Next {
		if c.Answered() {
			continue
		}
		if !h.writesThrough(c, false) || judge(c) != cache.Accepted || h.refusal(c, now) != "" {
			break
		}
		if next, _ := h.lacks(c, now); next != cache.Unknown {
			break
		}
		if next, _ := h.storeTxn(b, c, now); next != cache.Awaited || c.Sent == nil {
			break
		}
	}
	return next, fault
}

// storeTxn passes the new values of a call to their origin, or those of the transaction that is the batch.
func (h *logHook) storeTxn(b *cache.Batch, first *cache.Call, now cache.Millis) (next cache.Absence, fault string) {
	for c := first; c != nil; c = c.Next {
		if c.Now, c.Sent = now, nil; c.Reply == nil {
			c.Reply = &b.Reply
		}
		if !b.Whole {
			break
		}
		if len(c.Keys) == 0 && c.Cmd.Flags&(cache.Write|cache.PubSub) == cache.Write {
			return cache.Failed, "ORIGIN refused: a transaction that writes through cannot empty databases"
		}
	}
	for c := first; ; c = c.Next {
		if len(c.Keys) > 0 {
			ld := h.engine.loaderOf(&c.Keys[0])
			t := ld.newTxn(ld.shard.space, first, b.Whole)
			return h.engine.loaderOf(t.key).send(t)
		}
	}
}

// Admit ends the entry before a call that needs a key which has to be loaded first. If the key cannot be loaded, the
// call fails.
func (h *logHook) Admit(r *commit.Request, c *cache.Call, now cache.Millis) commit.Decision {
	if r.Pop || r.Batch.Borrows() {
		return commit.Proceed // see waiter.pop in package node, and Divert
	}
	if c.Sent = nil; c.Verdict == cache.Unloaded {
		c.Verdict = cache.Unjudged
	}
	next, fault := cache.Failed, ""
	if senderOf(r).FromClient() {
		fault = h.refusal(c, now)
		if fault == "" && h.engine.behind && r.Batch.Whole && c == r.Batch.First {
			fault = h.engine.dropRefusal(c, now)
		}
	}
	if fault == "" {
		next, fault = h.lacks(c, now)
	}
	if next == cache.Unknown {
		next, fault = h.lacksSorted(r.Batch, c, now)
	}
	if next == cache.Unknown && h.engine.behind {
		next, fault = h.lacksDefault(r, c, now)
	}
	switch {
	case next == cache.Unknown:
		return commit.Proceed
	case next == cache.Awaited && r.Batch.Waits < cache.MaxWaits:
		return commit.Wait
	}
	h.Forget()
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

// Divert ends the entry before a call or a transaction whose new values have to be in their origin first. The calls
// before it run before the origin receives the values.
func (h *logHook) Divert(r *commit.Request, c *cache.Call, now cache.Millis, judge commit.Judge) commit.Decision {
	b := r.Batch
	if c != b.First && b.Borrows() { // the first call runs as a read, because an entry cannot use a loan
		return commit.Wait
	}
	if c != b.First && h.Previews(c) {
		return commit.Wait
	}
	if !senderOf(r).FromClient() || !h.writesThrough(c, b.Whole) || !b.Whole && judge(c) != cache.Accepted {
		return commit.Proceed
	}
	next, fault, end := cache.Awaited, "", c.Next
	if b.Whole {
		next, fault = h.storeTxn(b, c, now)
		end = nil
	} else if c == b.First {
		next, fault = h.store(b, now, judge)
		if next == cache.Awaited && c.Sent == nil && b.Waits >= cache.MaxWaits {
			// It has waited too often for a key that it deletes, or for the next value.
			h.Forget()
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
func (h *logHook) Park(r *commit.Request) bool {
	if h.holding {
		h.holdForDefault(r)
		return true
	}
	return h.park(r)
}

// Forget forgets the keys that a call lacks, because its request does not wait for them yet.
func (h *logHook) Forget() {
	h.holding = false
	for _, o := range h.owners {
		h.engine.shards[o].loader.forgetAsked()
	}
}

// Accept notes that the next entry has a call. The loads of its keys are outdated.
func (h *logHook) Accept(c *cache.Call, now cache.Millis) {
	if c.Marks&cache.Loaded != 0 {
		if c.Cmd.Name == cache.Unload.Name { // the origin may have the key
			h.noteChange(&c.Keys[0], now, 0, false)
		} else if c.Cmd == entry.Load {
			k := &c.Keys[0]
			ld := h.engine.loaderOf(k)
			deadline, _ := cache.ParseInt(c.Args[2])
			ld.pending.loads[k.Hash] = pendingLoad{h.open(), slices.Clone(k.Bytes), deadline}
			h.next.loads = append(h.next.loads, pendingKey{owner: ld.shard.owner, hash: k.Hash})
		}
		return
	}
	if len(c.Keys) == 0 {
		for _, o := range h.owners {
			ld := h.engine.shards[o].loader
			ld.Emptied()
			ld.pending.emptied = h.open()
			if c.Cmd.Handler == nil { // a script cannot flush keys with write behind
				ld.pending.noteFlush()
			}
		}
		h.next.whole = true
		return
	}
	for i := range c.Keys {
		k := &c.Keys[i]
		ld := h.engine.loaderOf(k)
		if !c.InZero(i) || ld.table.Line(k.Bytes) < 0 {
			continue
		}
		alters, fate := c.Alters(i) || ld.retimes(c), c.Fate(i)
		if alters || c.Cmd.Handler != nil { // a script may change each of its keys
			release(ld.table.Written(k.Bytes))
		} else if fate == cache.Kept && !c.Retimes() {
			continue
		}
		until := ld.existsUntilAfter(c, i, now)
		if !alters && fate == cache.Kept && until >= ld.existsUntil(k, now) {
			continue // this EXPIRE does not shorten the life of a copy
		}
		h.noteChange(k, now, until, alters && c.Cmd.Name != cache.Unload.Name && h.engine.configOf(k).Behind)
	}
}

// noteChange notes that the next entry changes a key. For until see pendingWrite, and for sent pendingKey.
func (h *logHook) noteChange(k *cache.Key, now, until cache.Millis, sent bool) {
	ld := h.engine.loaderOf(k)
	creator := ld.pending.keys[k.Hash].creator
	if sent && ld.existsUntil(k, now) <= now {
		creator = h.open()
	}
	ld.pending.keys[k.Hash] = pendingWrite{h.open(), until, creator}
	h.next.keys = append(h.next.keys, pendingKey{ld.shard.owner, k.Hash, sent})
}

// open returns the entry that is being closed, and creates it if necessary.
func (h *logHook) open() *pendingEntry {
	if h.next == nil {
		h.next = new(pendingEntry)
	}
	return h.next
}

// Closed notes that the entry is complete.
func (h *logHook) Closed(seed uint64) {
	if h.next != nil {
		h.next.seed, h.next.closed = seed, true
		h.entries = append(h.entries, h.next)
		h.next = nil
	}
}

// Ended notes that an entry will never be applied, or that it has been. Then all earlier ones have ended, too.
func (h *logHook) Ended(seed uint64, applied bool) {
	switch i := slices.IndexFunc(h.entries, func(p *pendingEntry) bool { return p.seed == seed }); {
	case i < 0:
	case applied:
		h.end(0, i+1)
	default:
		h.end(i, i+1)
		h.rebuildPending()
	}
}

// leadMoved notes that the node has begun or ceased to lead a shard. Another leader knows nothing of the loads of this
// one, and may write their keys, so they are outdated.
func (h *logHook) leadMoved(shard int, leads bool) {
	if h == nil {
		return
	}
	h.end(0, len(h.entries))
	for _, o := range h.owners {
		ld := h.engine.shards[o].loader
		if leads {
			for _, m := range ld.maintenance {
				m.planScan()
			}
			ld.shard.cleanUp(shard)
			continue
		}
		release(ld.table.Forget(func(key string) bool { return h.engine.inLog(shard, []byte(key)) }))
	}
}

// end removes entries and wakes the clients that wait for them.
func (h *logHook) end(from, to int) {
	ended := slices.Clone(h.entries[from:to])
	h.entries = slices.Delete(h.entries, from, to)
	var waiting []origin.Waiter
	for _, p := range ended {
		p.ended = true
		for _, k := range p.loads {
			if loads := h.engine.shards[k.owner].loader.pending.loads; loads[k.hash].by == p {
				delete(loads, k.hash)
			}
		}
		for _, k := range p.keys {
			if k.sent {
				*h.engine.shards[k.owner].loader.writes.of(k.hash)++
			}
			w := &h.engine.shards[k.owner].loader.pending
			if w.keys[k.hash].by == p {
				delete(w.keys, k.hash)
			}
			waiting = append(waiting, w.waiting[k.hash]...)
			delete(w.waiting, k.hash)
		}
		for _, o := range h.owners {
			w := &h.engine.shards[o].loader.pending
			if !p.whole || w.emptied != p {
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

// Replayed notes the loaded values that entries store. If this node leads the shard later, it loads their keys again in
// time.
func (h *logHook) Replayed(c *cache.Call) {
	if c.Cmd != entry.Load {
		return
	}
	k := &c.Keys[0]
	ld := h.engine.loaderOf(k)
	deadline, _ := cache.ParseInt(c.Args[2])
	id := ld.table.Line(k.Bytes)
	if id < 0 {
		return
	}
	ld.maintenance[id].edited.Remove(string(k.Bytes))
	if bytes.HasPrefix(c.Args[3], []byte(cache.FirmPrefix)) {
		ld.maintenance[id].noteFirm(deadline)
	}
	o := ld.engine.origins[id]
	if o.noteCached(k.Bytes, deadline); !o.cfg.KeepsLifetimes() {
		ld.table.Keep(&origin.Load{Line: id, Key: origin.Key{Name: k.Bytes}}, c.Now, deadline)
	}
}

// existsUntil returns the time before which a key exists for certain when the entries in flight have been applied.
func (ld *loader) existsUntil(k *cache.Key, now cache.Millis) cache.Millis {
	switch w := ld.pending.keys[k.Hash]; {
	case !ld.pending.has(k):
		return ld.cachedUntil(k, now)
	case w.by != nil && w.by.closed: // the log may refuse that entry and accept the next one
		return min(w.until, ld.cachedUntil(k, now))
	default:
		return w.until
	}
}

// cachedUntil is existsUntil without the entries in flight.
func (ld *loader) cachedUntil(k *cache.Key, now cache.Millis) cache.Millis {
	deadline, exists := ld.shard.space.Deadline(k, now)
	if exists && deadline == 0 {
		return forever
	}
	if exists {
		return max(deadline, now+1)
	}
	return 0
}

// existsUntilAfter is existsUntil for the i-th key of a call that follows those entries.
func (ld *loader) existsUntilAfter(c *cache.Call, i int, now cache.Millis) cache.Millis {
	k, fate := &c.Keys[i], c.Fate(i)
	switch {
	case fate == cache.Unclear:
		return 0
	case fate == cache.Created && !c.Needs(i):
		return forever
	}
	before, named := ld.existsUntil(k, now), namedDeadline(c, now)
	switch {
	case before <= now && fate == cache.Kept:
		return 0
	case before <= now && ld.pending.has(k): // an earlier call of the transaction may have set any deadline
		return now + 1
	case before <= now:
		return forever
	case named != forever && (!c.Retimes() || len(c.Args) == 3): // it has no condition
		return named
	}
	return min(before, named)
}

// rebuildPending notes the keys of the entries in flight again, after a later entry that had taken their place was
// refused.
func (h *logHook) rebuildPending() {
	for _, p := range h.entries {
		for _, k := range p.keys {
			h.engine.shards[k.owner].loader.pending.keys[k.hash] = pendingWrite{by: p}
		}
		for i := 0; p.whole && i < len(h.owners); i++ {
			h.engine.shards[h.owners[i]].loader.pending.emptied = p
		}
	}
}

// noteFlush notes that a flush follows the writes in flight.
func (w *pendingWrites) noteFlush() {
	for hash, k := range w.keys {
		w.keys[hash] = pendingWrite{by: k.by}
	}
}
