package cache

import (
	"bytes"

	"duva/cache/replicacmd"
	"duva/persist/rdb"
)

// writeEffects writes the commands that reproduce a completed call on a Redis replica. See package replicacmd.
func (s *Space) writeEffects(c *Call, e *collector, began replicacmd.Mark) {
	form := c.Cmd.form
	if form == replicacmd.Databases && !c.Reply.Failed(c.From, c.To) {
		e.writeFlush(c)
	}
	first := 0
	for first < len(e.changes) && e.changes[first].retimed {
		first++
	}
	if first == len(e.changes) {
		return
	}
	switch {
	case e.revived:
		e.Truncate(began)
		form = replicacmd.Values
	case form == replicacmd.Described, e.Mark() != began:
		form = replicacmd.Described
	// A call that changed keys despite its error did only part of its work, or its reply was too long.
	case c.Reply.Failed(c.From, c.To), s.copiesModule(c, e, &e.changes[first]):
		form = replicacmd.Values
	}
	written := s.writeAs(form, c, e, &e.changes[first].Key)
	for i := range e.changes {
		k := &e.changes[i]
		e.DB = k.db
		switch {
		case k.retimed:
			e.writeDeadline(k.Bytes, s.locate(k.db, &k.Key))
		case !written:
			e.writeValue(k.Bytes, s.locate(k.db, &k.Key))
		case k.db != c.DB:
			e.Sink.UseDatabase(k.db)
		}
	}
}

// writeAs writes the call in the given form. k is the first key that the call changed. It returns false if the keys'
// values must be sent instead.
func (s *Space) writeAs(form replicacmd.Form, c *Call, e *collector, k *Key) bool {
	switch form {
	case replicacmd.Values:
		return c.Cmd.Has(TakesPayload) && e.passOnGraph(k.Bytes, s.locate(c.DB, k), c.Args[3])
	case replicacmd.Set:
		if len(c.Args) > 3 {
			return false
		}
		e.Command(c.Args)
	case replicacmd.Itself:
		if c.Cmd.dataType != nil {
			return s.writeOfType(c, e)
		}
		e.Command(c.Args)
	case replicacmd.Deadline:
		e.writeDeadline(k.Bytes, s.locate(c.DB, k))
	case replicacmd.Pop:
		e.Pop(c.Cmd.Name, c.Args, k.Bytes)
	case replicacmd.Members:
		// The removed members are taken from the reply. If the key is gone, part of a long reply may not have been
		// encoded yet, so fall back to deleting the key.
		if !s.locate(c.DB, k).ok() {
			return false
		}
		e.RemoveMembers(k.Bytes, c.Reply.AppendRange(e.reply[:0], c.From, c.To))
	case replicacmd.Fields, replicacmd.FieldExpiry:
		it := s.locate(c.DB, k)
		if !it.ok() {
			return false
		}
		e.writeFields(c, it, form == replicacmd.Fields)
	}
	return true
}

// writeFlush writes FLUSHALL, FLUSHDB or SWAPDB.
func (e *collector) writeFlush(c *Call) {
	for _, arg := range c.Args[1:] {
		db, _ := ParseInt(arg)
		e.Sink.UseDatabase(int(db))
	}
	e.Command(c.Args)
	if c.Cmd.Has(AllDatabases) {
		e.Emptied()
	}
}

// mirrored reports whether the item should exist on a Redis replica. Stale copies of values from an origin, which have
// negative deadlines, are left out because the replica would serve them.
func (it item) mirrored() bool { return it.ok() && it.deadline() >= 0 }

// writeDeadline writes a command that sets the key's expiration time, or deletes the key if it is not mirrored.
func (e *collector) writeDeadline(key []byte, it item) {
	if it.mirrored() {
		e.Expire(key, it.deadline())
	} else {
		e.Begin("DEL", 1).Bytes(key)
	}
}

// writeValue writes commands that set the key's value and expiration time. They delete the key instead if it is not
// mirrored, or if it is an extended stream that the sink does not accept.
func (e *collector) writeValue(key []byte, it item) {
	var digits [32]byte
	switch {
	case !it.mirrored():
		e.Begin("DEL", 1).Bytes(key)
	case it.kind() == KindString && it.deadline() == 0:
		e.Begin("SET", 2).Bytes(key, it.bytes(&digits))
	case it.kind() == KindString:
		e.Begin("SET", 4).Bytes(key, it.bytes(&digits)).Word("PXAT").Int(it.deadline())
	case it.kind() == kindExpiringHash:
		e.writeExpiringHash(key, it)
	case it.needsGraph() && e.sendsGraph(it):
		e.writePayload(key, it, it.mapPayload(new(rdb.Encoder)))
	default:
		e.writePayload(key, it, it.payload(new(rdb.Encoder)))
	}
}

func (e *collector) writePayload(key []byte, it item, payload []byte) {
	switch {
	case typeOfPayload(payload) != nil:
		e.Sink.UseModules()
	case rdb.PayloadVersion(payload) == rdb.VersionExtended && !e.Sink.UseExtendedStreams():
		e.Begin("DEL", 1).Bytes(key)
		return
	}
	e.Begin("RESTORE", 5).Bytes(key).Int(it.deadline()).Bytes(payload).Word("REPLACE").Word("ABSTTL")
}

func (e *collector) writeExpiringHash(key []byte, it item) {
	e.Begin("DEL", 1).Bytes(key)
	v := it.container()
	h := v.AsExpiringHash()
	h.Each(0, h.Fields(), func(field, value []byte, deadline Millis) bool {
		e.SetField(key, field, value, deadline)
		return true
	})
	if it.deadline() != 0 {
		e.Expire(key, it.deadline())
	}
}

// writeFields writes the current state of the hash fields in a call's arguments. Deletions come last, because a replica
// would delete a hash that is momentarily empty.
func (e *collector) writeFields(c *Call, it item, withValues bool) {
	fields, step := replicacmd.NamedFields(c.Cmd.Name, c.Args)
	key, v := c.Keys[0].Bytes, it.hash()
	deleted := make([][]byte, 0, 8)
	for i := 0; i < len(fields); i += step {
		switch value, deadline, stored := getField(&v, fields[i], 0); {
		case !stored:
			deleted = append(deleted, fields[i])
		// Remove a TTL by setting the field again, because Redis ignores HPERSIST if the field has expired by its own
		// clock.
		case withValues || deadline == 0:
			e.SetField(key, fields[i], value, deadline)
		default:
			e.ExpireField(key, fields[i], deadline)
		}
	}
	if len(deleted) > 0 {
		e.Begin("HDEL", 1+len(deleted)).Bytes(key).Bytes(deleted...)
	}
}

// sendExpiredField sends the deletion of an expired hash field.
func (s *Space) sendExpiredField(k *Key, field []byte) {
	w := s.store(k).effects()
	if w != nil {
		w.Begin("HDEL", 2).Bytes(k.Bytes, field)
	}
}

// sendRemovedRanks sends the removal of n sorted set members, starting at rank. It uses ranks because a lexicographic
// range could select different members in Redis if the scores differ.
func (s *Space) sendRemovedRanks(k *Key, rank, n int) {
	w := s.store(k).effects()
	if w != nil {
		w.Begin("ZREMRANGEBYRANK", 3).Bytes(k.Bytes).Int(int64(rank)).Int(int64(rank + n - 1))
	}
}

// The rest of this file collects the changes that calls make while a Redis replica is attached. The code above turns
// them into commands.

// SendEffects passes the effects of all later writes to a sink, before the owners (shard actors) of their keys are
// released. A nil sink turns this off. The Space must include all shards. Items created by Space.Load or deleted by
// Space.Clear are not sent.
func (s *Space) SendEffects(to replicacmd.Sink) {
	for _, st := range s.stores {
		st.tap = nil
		if to != nil {
			st.tap = &tap{own: collector{Writer: replicacmd.Writer{Sink: to}}}
		}
	}
}

// SendsEffects reports whether SendEffects has set a sink. The caller must hold at least one owner.
func (s *Space) SendsEffects() bool { return s.tapped() }

// tapped reports whether effects are being sent. This only changes while all owners are held, so it is safe to call
// while holding any one of them.
func (s *Space) tapped() bool { return s.stores[0].tap != nil }

// tap connects a store to a collector. The collector can't live in a Space, because goroutines share Spaces. A
// goroutine that holds several stores lends the first store's collector to the others.
type tap struct {
	lent *collector // the collector that is held for this store, or nil
	own  collector
}

// collector gathers the effects of the calls that one goroutine runs while it holds a set of stores.
type collector struct {
	replicacmd.Writer
	taps  []*tap // the taps that this collector is lent to
	holds int    // reference count; the last release flushes the Writer
	whole bool   // all calls belong to one transaction
	depth int    // call nesting: 0 outside a call, 2 inside a script

	// The remaining fields describe the running call.
	changes []change
	revived bool      // the call replaced an expired item, which a replica would have modified instead
	created bool      // see Space.createsValue
	reply   [256]byte // scratch memory
}

// change is a key that the running call has changed.
type change struct {
	Key
	db      int
	retimed bool // Space.retime changed only the expiration time, as a side effect of the command
}

// keptChanges limits the capacity of the changes slice that a collector reuses between calls. A larger one is dropped.
const keptChanges = 1024

// hold returns the store's current collector. The caller must release it.
func (t *tap) hold() *collector {
	if t.lent == nil {
		t.own.lend(t)
	}
	t.lent.holds++
	return t.lent
}

func (e *collector) lend(t *tap) {
	if t.lent == nil {
		t.lent, e.taps = e, append(e.taps, t)
	}
}

// release drops a reference taken by hold. It does nothing if e is nil.
func (e *collector) release() {
	if e == nil {
		return
	}
	e.holds--
	if e.holds > 0 {
		return
	}
	e.Flush()
	for _, t := range e.taps {
		t.lent = nil
	}
	e.taps, e.whole = e.taps[:0], false
}

// HoldEffects buffers effects until ReleaseEffects, so that a transaction from a log stays in one piece even if it
// takes several calls to Run. The caller must hold all of the Space's owners until then.
func (s *Space) HoldEffects() {
	if s.tapped() {
		e := s.stores[0].tap.hold()
		for _, st := range s.stores {
			e.lend(st.tap)
		}
	}
}

// ReleaseEffects sends the effects that were buffered since HoldEffects.
func (s *Space) ReleaseEffects() {
	if s.tapped() {
		s.stores[0].tap.lent.release()
	}
}

func (c *Call) mayChange() bool { return c.Cmd.Flags&(Write|MayReplicate) != 0 }

// collectBatch holds a single collector for all writes in a batch. It returns nil if the batch has no writes.
func (s *Space) collectBatch(b *Batch) (e *collector) {
	for c := b.First; c != nil; c = c.Next {
		if !c.mayChange() {
			continue
		}
		if e == nil {
			e = s.storeOf(c).tap.hold()
			e.whole = b.Whole && !b.Known // in a log, the calls of a transaction are marked Joined instead
		}
		if len(e.taps) == len(s.stores) {
			break
		}
		s.lendTo(c, e)
	}
	return e
}

// lendTo lends a collector to all stores that a call may change.
func (s *Space) lendTo(c *Call, e *collector) {
	e.lend(s.storeOf(c).tap)
	s.eachStore(c, func(st *store) { e.lend(st.tap) })
}

// runCollected wraps Space.run for a call that may change keys, and writes its effects when it completes. A job (a long
// call that runs in slices) changes keys only in its last slice, so its earlier slices have nothing to write.
func (s *Space) runCollected(c *Call) {
	e := s.storeOf(c).tap.hold()
	if len(e.taps) < len(s.stores) {
		s.lendTo(c, e)
	}
	if e.depth == 0 && !e.whole && c.Marks&Joined == 0 {
		e.EndUnit()
	}
	e.depth++
	e.DB = c.DB
	began := e.Mark()
	e.created, c.collected = s.createsValue(c), true
	s.run(c)
	c.collected = false
	if c.Job == nil {
		s.writeEffects(c, e, began)
	}
	clear(e.changes)
	e.changes, e.revived = e.changes[:0], false
	if cap(e.changes) > keptChanges {
		e.changes = nil
	}
	e.depth--
	e.release()
}

// collecting returns the collector for the write that is running on the store, or nil.
func (st *store) collecting() *collector {
	if st.tap == nil || st.tap.lent == nil || st.tap.lent.depth == 0 {
		return nil
	}
	return st.tap.lent
}

// effects returns the Writer with which a command describes its own effects, or nil if effects are not being sent.
func (st *store) effects() *replicacmd.Writer {
	e := st.collecting()
	if e == nil {
		return nil
	}
	return &e.Writer
}

// noteChange records that the running call changed a key. It ignores changes made outside a call, such as the temporary
// ones for a Loan.
func (st *store) noteChange(db int, k *Key, retimed bool) {
	e := st.collecting()
	if e == nil {
		return
	}
	if len(e.changes) > 0 {
		last := &e.changes[len(e.changes)-1]
		if last.db == db && last.retimed == retimed && bytes.Equal(last.Bytes, k.Bytes) {
			return
		}
	}
	e.changes = append(e.changes, change{})
	added := &e.changes[len(e.changes)-1] // a composite literal would be copied twice
	added.Key, added.db, added.retimed = *k, db, retimed
}

// noteRevived records that the running call is replacing an expired item.
func (st *store) noteRevived() {
	e := st.collecting()
	if e != nil {
		e.revived = true
	}
}

// sendDeadline sends an expiration time that was set because of an origin, or DEL if the item is now a stale copy. It
// may be called outside a call.
func (it item) sendDeadline() {
	t := it.d.st.tap
	if t == nil {
		return
	}
	e := t.hold()
	if e.depth == 0 && !e.whole {
		e.EndUnit()
	}
	e.DB = it.d.db
	e.writeDeadline(it.key(), it)
	e.release()
}
