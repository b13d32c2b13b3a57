package origincache

import (
	"bytes"
	"maps"
	"slices"

	"duva/cache"
	"duva/cluster/commit"
	"duva/cluster/commit/entry"
	"duva/cluster/origin"
)

// logHook makes sure that the keys an entry's commands need are cached when the entry is applied. Replicas apply
// entries without consulting the origin, so an uncached key would be treated as nonexistent, and INCR would start from
// zero. The leader therefore loads a batch's keys before it writes the batch to the log. A loaded value is itself a
// command in the log, just like a client's write:
//
//	client   GET k ---------------> Missing --wantedKey--> originActor
//	client   ... waits              loaded  <--loadedKey-- originActor
//	                                | `load k ..`: pipeline, entry, log
//	client   GET k <--- value ----- updatesEnded, after the command has been applied
//
// The leader must know which keys will exist when the next entry is applied. These are the keys that exist now, except
// for those that an entry in flight may delete. The hook therefore tracks the entries in flight and the origin keys
// that they write. While such an entry is in flight, its keys are normally not loaded, and clients that miss on one of
// them wait for the entry.
//
// It implements commit.Hook and belongs to its log's actor.
type logHook struct {
	engine  *Engine
	log     *Log
	owners  []int           // the shard actors that own the log's keys
	entries []*pendingEntry // the entries in flight, oldest first
	next    *pendingEntry   // the entry being built, or nil if it writes no origin key yet

	announcing    bool // a record from announceCleanups is in flight
	awaitsDefault bool // the current request is waiting for a column's default
}

// pendingEntry is an entry in flight that affects origin keys.
type pendingEntry struct {
	seed     uint64
	keys     []pendingKey
	loads    []pendingKey // the keys whose loaded values the entry stores
	mayFlush bool         // the entry has a write without keys, which may be a flush

	closed bool // the entry accepts no more calls
	ended  bool
}

// pendingKey is a key in a pendingEntry.
type pendingKey struct {
	owner int
	hash  uint64
	sent  bool // the new value will be sent to the origin
}

// pendingWrites tracks which of a shard actor's keys are written by entries in flight. Keys are identified by their
// hashes, since a collision is about as unlikely as memory corruption.
type pendingWrites struct {
	keys    map[uint64]pendingWrite
	emptied *pendingEntry // the last entry that may flush all keys, or nil
	waiting map[uint64][]origin.Waiter
	updates []*updateQueue // one queue per log
	loads   map[uint64]pendingLoad
}

// pendingLoad is a loaded value in an entry in flight. The entry may be applied after its load has timed out, so a
// notice must delete the key even if it is neither cached nor in the table of loads.
type pendingLoad struct {
	by       *pendingEntry // the last entry that stores a loaded value for the key
	key      []byte
	deadline cache.Millis
}

// pendingWrite describes the writes to one key in the entries in flight.
type pendingWrite struct {
	by    *pendingEntry // the last entry that writes the key
	until cache.Millis  // once that entry is applied, the key is certain to exist until this time

	creator *pendingEntry // the last entry that may create the row, or nil
}

// startHooks attaches a logHook to each log. The origins must already be set up.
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

// has reports whether an entry in flight may write or flush a key.
func (w *pendingWrites) has(k *cache.Key) bool {
	_, ok := w.keys[k.Hash]
	return ok || w.emptied != nil
}

// loadMissing requests the keys that a call needs and that may not exist when the next entry is applied. It returns
// cache.Unknown if the call can proceed, cache.Awaited if it must wait, and cache.Failed if it fails with errMsg.
func (h *logHook) loadMissing(b *cache.Batch, c *cache.Call, now cache.Millis) (next cache.Absence, errMsg string) {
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
		if now < ld.existsUntil(k, now) || b.Lent(c, k) {
			continue
		}
		n, s := ld.Missing(k, now)
		if n == cache.Awaited {
			ld.shard.space.Awaits(c, k)
		}
		if n == cache.Awaited || next == cache.Unknown {
			next, errMsg = n, s
		}
	}
	return next, errMsg
}

// writesThrough reports whether a call writes to a write-through origin. If whole is true, it checks the entire
// transaction that starts with that call.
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

// RefusesPop reports whether the log will refuse a blocking pop because its first key does not belong to a
// write-through Redis origin but another of its keys does. If so, the client must not block waiting for a value.
func (l *Log) RefusesPop(c *cache.Call) bool {
	return l.hook != nil && !l.engine.loaderOf(&c.Keys[0]).Entire(&c.Keys[0]) && l.hook.writesThrough(c, false)
}

// store sends the new values of a batch's first call to their origin. It also sends those of the following calls, so
// that pipelined writes do not each wait for the previous one.
func (h *logHook) store(b *cache.Batch, now cache.Millis, judge commit.Judge) (next cache.Absence, errMsg string) {
	next, errMsg = h.storeTxn(b, b.First, now)
	for c := b.First.Next; next == cache.Awaited && b.First.Sent != nil && c != nil; c = c.Next {
		if c.Answered() {
			continue
		}
		if !h.writesThrough(c, false) || judge(c) != cache.Accepted || h.refusal(c, now) != "" {
			break
		}
		if next, _ := h.loadMissing(b, c, now); next != cache.Unknown {
			break
		}
		if next, _ := h.storeTxn(b, c, now); next != cache.Awaited || c.Sent == nil {
			break
		}
	}
	return next, errMsg
}

// storeTxn sends a call's new values to their origin, or the whole batch's if it is a transaction.
func (h *logHook) storeTxn(b *cache.Batch, first *cache.Call, now cache.Millis) (next cache.Absence, errMsg string) {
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
			h.log.space.WithLoans(b, now, func() { next, errMsg = h.engine.loaderOf(t.key).send(t) })
			return next, errMsg
		}
	}
}

// Admit implements commit.Hook. It ends the entry before any call that needs a key to be loaded first. The call fails
// if the key cannot be loaded, or if it is a write that must be refused (see logHook.refusal).
func (h *logHook) Admit(r *commit.Request, c *cache.Call, now cache.Millis) commit.Decision {
	if r.Pop || r.Batch.Borrows() {
		// A blocked client's pop loads no keys (see waiter.pop in package node). A read that has borrowed a load's
		// result already has its value (see Divert).
		return commit.Proceed
	}
	if c.Sent = nil; c.Verdict == cache.Unloaded {
		c.Verdict = cache.Unjudged
	}
	if h.defersLoad(r.Batch, c, now) {
		return commit.Proceed // Divert stops the batch
	}
	next, errMsg := cache.Failed, ""
	if senderOf(r).FromClient() {
		errMsg = h.refusal(c, now)
		if errMsg == "" && h.engine.behind && r.Batch.Whole && c == r.Batch.First {
			errMsg = h.engine.dropRefusal(c, now)
		}
	}
	if errMsg == "" {
		next, errMsg = h.loadMissing(r.Batch, c, now)
	}
	if next == cache.Unknown {
		next, errMsg = h.loadSortKeys(r.Batch, c, now)
	}
	if next == cache.Unknown && h.engine.behind {
		next, errMsg = h.awaitDefault(r, c, now)
	}
	switch {
	case next == cache.Unknown:
		return commit.Proceed
	case next == cache.Awaited && r.Batch.Waits < cache.MaxWaits:
		return commit.Wait
	}
	h.Forget()
	if c.Verdict = cache.Unloaded; errMsg != "" {
		c.Sent = &cache.Sent{Fault: errMsg}
	}
	if r.Batch.Whole {
		for other := range r.Batch.Unit() {
			other.Sent = c.Sent
		}
	}
	return commit.Refuse
}

// Divert ends the entry before a call or transaction whose new values must reach their origin first. The preceding
// calls run before the origin receives the values.
func (h *logHook) Divert(r *commit.Request, c *cache.Call, now cache.Millis, judge commit.Judge) commit.Decision {
	b := r.Batch
	// The first call reads a borrowed value (a cache.Loan), which a log entry cannot use. So it must run as a plain
	// read, and the later calls wait.
	if c != b.First && b.Borrows() {
		return commit.Wait
	}
	if c != b.First && h.Previews(c) || h.defersLoad(b, c, now) {
		return commit.Wait
	}
	if !senderOf(r).FromClient() || !h.writesThrough(c, b.Whole) || !b.Whole && judge(c) != cache.Accepted {
		return commit.Proceed
	}
	next, errMsg, end := cache.Awaited, "", c.Next
	if b.Whole {
		next, errMsg = h.storeTxn(b, c, now)
		end = nil
	} else if c == b.First {
		next, errMsg = h.store(b, now, judge)
		if next == cache.Awaited && c.Sent == nil && b.Waits >= cache.MaxWaits {
			// loader.send has delayed the call too many times, either to load a key that the call deletes or to let
			// earlier changes finish.
			h.Forget()
			next, errMsg = cache.Failed, cache.Unloaded.Fault(c)
		}
	}
	switch next {
	case cache.Unknown:
		return commit.Proceed
	case cache.Awaited:
		return commit.Wait
	}
	for ; c != end; c = c.Next {
		c.Verdict, c.Sent = cache.Unloaded, &cache.Sent{Fault: errMsg}
	}
	return commit.Refuse
}

// Park makes a request wait for the keys that stopped its batch. The client then resubmits it.
func (h *logHook) Park(r *commit.Request) bool {
	if h.awaitsDefault {
		h.holdForDefault(r)
		return true
	}
	return h.park(r)
}

// Forget discards the list of keys that a call is missing, because its request is not going to wait for them yet.
func (h *logHook) Forget() {
	h.awaitsDefault = false
	for _, o := range h.owners {
		h.engine.shards[o].loader.forgetAsked()
	}
}

// Accept records that a call is part of the next entry. Loads of the keys that it writes become outdated.
func (h *logHook) Accept(c *cache.Call, now cache.Millis) {
	if c.Marks&cache.Loaded != 0 {
		// An unloaded key may still exist in the origin, so later calls must load it again.
		if c.Cmd.Name == cache.Unload.Name {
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
			// A script (a command with a Handler) cannot flush write-behind keys, so it leaves the writes in flight
			// intact.
			if c.Cmd.Handler == nil {
				ld.pending.noteFlush()
			}
		}
		h.next.mayFlush = true
		return
	}
	for i := range c.Keys {
		k := &c.Keys[i]
		ld := h.engine.loaderOf(k)
		if !c.InZero(i) || ld.table.Line(k.Bytes) < 0 {
			continue
		}
		alters, fate := c.Alters(i) || ld.retimes(c), c.Fate(i)
		if alters || c.Cmd.Handler != nil { // a script may change any of its keys
			release(ld.table.Written(k.Bytes))
		} else if fate == cache.Kept && !c.Retimes() {
			continue
		}
		until := ld.existsUntilAfter(c, i, now)
		if !alters && fate == cache.Kept && until >= ld.existsUntil(k, now) {
			continue // this EXPIRE does not shorten the cached copy's TTL
		}
		h.noteChange(k, now, until, alters && c.Cmd.Name != cache.Unload.Name && h.engine.configOf(k).Behind)
	}
}

// noteChange records that the next entry changes a key. See pendingWrite.until and pendingKey.sent for the parameters.
func (h *logHook) noteChange(k *cache.Key, now, until cache.Millis, sent bool) {
	ld := h.engine.loaderOf(k)
	creator := ld.pending.keys[k.Hash].creator
	if sent && ld.existsUntil(k, now) <= now {
		creator = h.open()
	}
	ld.pending.keys[k.Hash] = pendingWrite{h.open(), until, creator}
	h.next.keys = append(h.next.keys, pendingKey{ld.shard.owner, k.Hash, sent})
}

// open returns the entry being built, creating it if necessary.
func (h *logHook) open() *pendingEntry {
	if h.next == nil {
		h.next = new(pendingEntry)
	}
	return h.next
}

// Closed records that the entry being built is complete.
func (h *logHook) Closed(seed uint64) {
	if h.next != nil {
		h.next.seed, h.next.closed = seed, true
		h.entries = append(h.entries, h.next)
		h.next = nil
	}
}

// Ended records that an entry has been applied, or never will be. If it was applied, all earlier entries have ended
// too.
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

// leadMoved handles this node gaining or losing leadership of a shard. On a loss, the loads in flight become outdated,
// because the next leader does not know about them and may write their keys.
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
			if !p.mayFlush || w.emptied != p {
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

// Replayed records the loaded values that log entries store, so that this node refreshes them in time if it later
// becomes the shard's leader.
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

// existsUntil returns the time until which a key is certain to exist once the entries in flight have been applied.
func (ld *loader) existsUntil(k *cache.Key, now cache.Millis) cache.Millis {
	switch w := ld.pending.keys[k.Hash]; {
	case !ld.pending.has(k):
		return ld.cachedUntil(k, now)
	// The log may refuse the entry that writes the key and still accept the next one, so assume the worse of the two
	// outcomes.
	case w.by != nil && w.by.closed:
		return min(w.until, ld.cachedUntil(k, now))
	default:
		return w.until
	}
}

// cachedUntil is like existsUntil, but ignores the entries in flight.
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

// existsUntilAfter returns the time until which c's i-th key is certain to exist once the entries in flight and then c
// have been applied.
func (ld *loader) existsUntilAfter(c *cache.Call, i int, now cache.Millis) cache.Millis {
	k, fate := &c.Keys[i], c.Fate(i)
	switch {
	case fate == cache.Unclear:
		return 0
	case fate == cache.Created && !c.Needs(i):
		return forever
	}
	before, named := ld.existsUntil(k, now), deadlineInArgs(c, now)
	switch {
	case before <= now && fate == cache.Kept:
		return 0
	case before <= now && ld.pending.has(k): // an earlier call in the transaction may have set any deadline
		return now + 1
	case before <= now:
		return forever
	case named != forever && (!c.Retimes() || len(c.Args) == 3): // the deadline is set unconditionally
		return named
	}
	return min(before, named)
}

// rebuildPending records the keys of the entries in flight again. It is needed when a later entry that had replaced
// their records is refused.
func (h *logHook) rebuildPending() {
	for _, p := range h.entries {
		for _, k := range p.keys {
			h.engine.shards[k.owner].loader.pending.keys[k.hash] = pendingWrite{by: p}
		}
		for i := 0; p.mayFlush && i < len(h.owners); i++ {
			h.engine.shards[h.owners[i]].loader.pending.emptied = p
		}
	}
}

// noteFlush records that a flush follows the writes in flight, so their keys are no longer certain to exist.
func (w *pendingWrites) noteFlush() {
	for hash, k := range w.keys {
		w.keys[hash] = pendingWrite{by: k.by}
	}
}
