package origincache

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"

	"duva/cache"
	"duva/cluster/origin"
	"duva/config"
	"duva/resp"
)

// Store implements cache.Origins. With a log it does nothing, because logHook.store calls send instead.
func (ld *loader) Store(space *cache.Space, first *cache.Call, whole bool) (next cache.Absence, errMsg string) {
	if ld.queues == nil || ld.engine.hasLog() {
		return cache.Unknown, ""
	}
	t := ld.newTxn(space, first, whole)
	if t.originID < 0 {
		return cache.Unknown, ""
	}
	return ld.engine.loaderOf(t.key).send(t) // in a transaction, the key may belong to another actor
}

// newTxn returns a writeTxn for a single call or, if whole is true, for the transaction that starts with that call. Its
// originID is -1 if it does not write through.
func (ld *loader) newTxn(space *cache.Space, first *cache.Call, whole bool) *writeTxn {
	t := &writeTxn{space: space, first: first, whole: whole, originID: -1}
	t.each(func(c *cache.Call) {
		if len(c.Keys) == 0 || !whole &&
			(c.Cmd.Flags&cache.Blocking != 0 || c.Cmd.Has(cache.MayRetime) && !ld.retimes(c)) && !ld.anyEntire(c) {
			// Outside a transaction, two kinds of calls write through only to a Redis origin: blocking commands, whose
			// types no other origin supports, and a GETEX that changes only the cached copy's TTL.
			return
		}
		for i := range c.Keys {
			id := ld.table.Line(c.Keys[i].Bytes)
			if id >= 0 && ld.queues.byOrigin[id] != nil && c.InZero(i) && c.Alters(i) {
				t.originID, t.key = id, &c.Keys[i]
			}
		}
	})
	return t
}

// retimes reports whether a call changes only a key's deadline (its expiration time), and the key's origin stores that
// deadline in the row.
func (ld *loader) retimes(c *cache.Call) bool {
	return c.Retimes() && storesDeadlines(ld.engine.configOf(&c.Keys[0]))
}

// Entire implements cache.Origins. It reports whether a key belongs to a Redis origin with `write through`. That server
// receives every write, so the cache must behave exactly like it.
func (ld *loader) Entire(k *cache.Key) bool {
	if !ld.entire {
		return false
	}
	id := ld.table.Line(k.Bytes)
	return id >= 0 && isEntire(ld.engine.origins[id].cfg)
}

// Entire reports whether a key in database 0 belongs to a Redis origin with `write through`. If so, even a pop on
// behalf of a blocked client must reach that server first. The caller holds the key's shard actor.
func (e *Engine) Entire(k *cache.Key) bool { return e.origins != nil && e.loaderOf(k).Entire(k) }

// Lasting implements cache.Origins.
func (ld *loader) Lasting(c *cache.Call) bool {
	id := ld.table.Line(c.Keys[0].Bytes)
	if id < 0 {
		return false
	}
	cfg := ld.engine.origins[id].cfg
	return cfg.Writes() && cfg.Types() != config.AllTypes &&
		(c.Cmd.TypeNoun() != "" || origin.ExpiresFields(c.Cmd.Name, c.Args))
}

// anyEntire reports whether Entire is true for any of a call's keys, such as BLMOVE's destination.
func (ld *loader) anyEntire(c *cache.Call) bool {
	return ld.entire && slices.ContainsFunc(c.Keys, func(k cache.Key) bool { return ld.Entire(&k) })
}

// isEntire reports whether an origin is a Redis server with `write through`, which the cache mirrors in full. Such an
// origin stores all types and TTLs, so the cache must show all of its keys, not only those that clients have read.
func isEntire(cfg *config.Origin) bool { return cfg.Through && cfg.Types() == config.AllTypes }

// writeTxn is a call that writes keys of a write-through origin, or a transaction that contains such a call. Redis runs
// both atomically, so the origin must store all of it or nothing. All its new values therefore become one change, which
// the origin stores in a single transaction. A writeTxn is refused if that is impossible, for example because it also
// uses keys of another origin.
type writeTxn struct {
	space *cache.Space
	first *cache.Call
	whole bool

	originID int
	key      *cache.Key // any one of its keys
	keys     []txnKey
	places   map[string]int // each key's index in keys

	retimes  bool                  // some call sets or removes a row's deadline
	copyTTLs map[cache.Millis]bool // true for each initial deadline that is a cached copy's, not a row's
}

// txnKey is one of a writeTxn's keys, along with the effects that the calls have on it.
type txnKey struct {
	*cache.Key
	deadline cache.Millis // the key's deadline before the calls
	existed  bool         // the key existed before the calls
	firm     bool         // the deadline was firm before the calls
	created  bool         // the calls created a new value, or deleted the last fields
	changed  bool
	replaced bool     // a call may have changed more than a hash's fields
	emptied  bool     // the last call that changed the key deleted fields
	fields   [][]byte // the hash fields that the calls set or deleted

	needed      bool             // the key must be loaded even if no call reads it
	overwritten bool             // a call replaces the value without reading it
	expects     *origin.Expected // the old value that the database must still have, or nil; see depend
	retimed     bool             // a call set or removed the row's deadline
	lapsed      cache.DraftValue // the previous value, if the last change set a deadline in the past
}

// each calls f for each of the writeTxn's calls.
func (t *writeTxn) each(f func(*cache.Call)) {
	for c := t.first; c != nil; c = c.Next {
		if f(c); !t.whole {
			return
		}
	}
}

// collect gathers all of the writeTxn's keys. In a sharded cluster they must share a slot, because a shard split could
// otherwise separate them. A call that treats each key independently is exempt, because after a split the session can
// divide it among the shards.
func (t *writeTxn) collect(
	table *origin.Table, cfg *config.Origin, layout *cache.Layout, sharded bool,
) (errMsg string) {
	name := cfg.Pattern
	t.places, t.copyTTLs = map[string]int{}, map[cache.Millis]bool{}
	length, messages, searched := 0, 0, false
	oneSlot := sharded && (t.whole || !t.first.Cmd.Separable(t.first.Args))
	t.each(func(c *cache.Call) {
		searched = searched || c.Cmd.Group == "search" || c.Cmd.Has(cache.QueriesLabels)
		if searched && c.Cmd.Flags&(cache.Write|cache.PubSub) == cache.Write { // the search runs after all writes
			errMsg = "ORIGIN refused: a transaction that writes to " + name + " can search only after its last write"
		}
		if c.Cmd.Flags&cache.PubSub != 0 {
			messages += resp.CommandLen(c.Args)
		}
		deletes := c.Cmd.Has(cache.Deletes)
		for i := range c.Keys {
			k := &c.Keys[i]
			switch {
			case c.DB != 0:
				errMsg = "ORIGIN refused: a command or transaction that writes to " + name +
					" cannot use other databases"
			case table.Line(k.Bytes) != t.originID, c.PatternsOverlap("*"):
				errMsg = "ORIGIN refused: a command or transaction that writes to " + name + " cannot use other keys"
			case errMsg == "" && oneSlot && layout.Slot(k.Bytes) != layout.Slot(t.key.Bytes):
				errMsg = "CROSSSLOT the keys of a command or transaction that writes to " + name + " must share a {tag}"
			}
			at, known := t.places[string(k.Bytes)]
			if !known {
				at = len(t.keys)
				t.places[string(k.Bytes)] = at
				t.keys = append(t.keys, txnKey{Key: k})
				length += len(k.Bytes)
			}
			if cfg.Table != "" {
				t.keys[at].depend(c, i)
			}
			if deletes || keepsTTL(c) && (storesDeadlines(cfg) || isEntire(cfg)) {
				t.keys[at].needed = true // for DEL's reply, or to keep the deadline
			}
			if deletes { // the key may exist in the origin even if it is not cached
				t.keys[at].changed, t.keys[at].replaced = true, true
			}
		}
	})
	if length > maxKeyBytes {
		return "ORIGIN refused: the keys of a command or transaction that writes to " + name + " are too long"
	}
	if length+messages > maxKeyBytes {
		return "ORIGIN refused: the messages of a transaction that writes to " + name + " are too long"
	}
	return errMsg
}

// maxKeyBytes limits the total length of a writeTxn's keys and messages, so that they fit in a log entry. See
// loader.commandsOf.
const maxKeyBytes = cache.MaxReplicated / 2

// send computes the new values of a writeTxn, and sends them to the origin.
func (ld *loader) send(t *writeTxn) (next cache.Absence, errMsg string) {
	qs, cfg, now := ld.queues, ld.engine.origins[t.originID].cfg, t.first.Now
	q := qs.of(t.originID, t.key)
	if errMsg = t.collect(ld.table, cfg, ld.engine.layout, ld.engine.sharded()); errMsg != "" {
		return cache.Failed, errMsg
	}
	if t.whole {
		errMsg = ld.engine.dropRefusal(t.first, now)
	}
	t.each(func(c *cache.Call) { errMsg = cmp.Or(errMsg, deletionRefusal(c, cfg, now)) })
	if errMsg != "" {
		return cache.Failed, errMsg
	}
	if ld.engine.origins[t.originID].leaving {
		qs.hold(t.originID)
		return cache.Awaited, ""
	}
	if q.Full() {
		return cache.Failed, "ORIGIN " + cfg.Pattern + " is busy"
	}
	pending, spans := false, ld.spans(t)
	if spans {
		t.space = ld.engine.all
	}
	for i := range t.keys {
		k := &t.keys[i]
		owner := ld.engine.loaderOf(k.Key)
		if owner != ld && owner.table.Changing(k.Bytes) {
			owner.table.Close(k.Bytes)
		}
		if t.whole && cfg.Table != "" && owner.shard.watched.Has(0, k.Key) {
			k.needed, k.expects = true, &origin.Expected{Whole: true}
		}
		switch {
		case q.Has(k.Bytes) && q.Stuck():
			return cache.Failed, "ORIGIN " + cfg.Pattern + " is down: an earlier write has no answer yet"
		case owner.table.Changing(k.Bytes) && !owner.table.Closed(k.Bytes):
			pending = pending || q.Has(k.Bytes)
		case owner.table.Closed(k.Bytes), k.needed && !t.space.Exists(0, k.Key, now):
			if n, f := owner.Missing(k.Key, now); n == cache.Awaited || n == cache.Failed && next == cache.Unknown {
				next, errMsg = n, f
			}
		}
	}
	if next != cache.Unknown {
		return next, errMsg
	}
	if errMsg = ld.presetRefusal(t, q); errMsg != "" {
		return cache.Failed, errMsg
	}
	c, writes, errMsg := qs.compute(t, now)
	if errMsg == "" && len(writes) > q.Most() {
		errMsg = "ORIGIN refused: " + cfg.Pattern + " stores at most " + strconv.Itoa(q.Most()) + " keys at a time"
	}
	if errMsg != "" {
		qs.restore(t, q)
		return cache.Failed, errMsg
	}
	// If earlier changes took the last value that a BLPOP could pop, its client blocks only after they finish.
	if t.first.Empty && !t.whole {
		t.first.Empty = false
		qs.restore(t, q)
		for _, k := range t.keys {
			if ld.table.Changing(k.Bytes) {
				ld.asked, next = append(ld.asked, k.Bytes), cache.Awaited
			}
		}
		return next, ""
	}
	nothing := len(writes) == 0 && !pending
	if nothing && !ld.engine.hasLog() {
		qs.restore(t, q)
		if !t.retimes {
			return cache.Unknown, ""
		}
	}
	n := 0
	t.each(func(call *cache.Call) {
		call.Sent = c.sent[n]
		n++
	})
	// Reply with the draft's results. If the calls ran on the cache, they would see the cached copy's deadline instead
	// of the row's.
	if nothing && !ld.engine.hasLog() {
		c.answer(cache.Sent{Ended: true}, nil)
		return cache.Awaited, ""
	}
	all := &origin.Change{Writes: writes, Until: ld.engine.now() + cfg.Timeout.Milliseconds()}
	for _, k := range t.keys {
		all.Keys = append(all.Keys, string(k.Bytes))
	}
	qs.changes[all], c.spans = c, spans
	if spans {
		qs.spanning++
	}
	qs.begun = append(qs.begun, c)
	ld.engine.origins[t.originID].unsent.Add(1)
	for _, k := range t.keys {
		owner := ld.engine.loaderOf(k.Key)
		if !nothing {
			owner.shard.watched.Touch(0, k.Key)
			*owner.writes.of(k.Hash)++
		}
		owner.table.Sent(k.Bytes)
		// Block further changes to the key until this one ends, if another actor owns the key or if the database will
		// add column defaults to its new row (see takeRows).
		if owner != ld || k.created && cfg.Table != "" && cfg.As == "hash" {
			owner.table.Close(k.Bytes)
		}
	}
	if nothing { // the reply is valid only once an entry proves that this node still leads the shard
		all.Result = origin.Accepted
		q.accepted = append(q.accepted, all)
		ld.install(q)
		return cache.Awaited, ""
	}
	q.Add(all)
	ld.dispatch(q)
	return cache.Awaited, ""
}

// compute runs the calls of a writeTxn in the draft, a private copy of their keys, and returns their effects.
func (qs *writeQueues) compute(t *writeTxn, now cache.Millis) (c *change, writes []origin.Effect, errMsg string) {
	cfg := qs.engine.origins[t.originID].cfg
	for i := range t.keys {
		k := &t.keys[i]
		if !qs.shard.loader.table.Changing(k.Bytes) {
			qs.draft.Take(t.space, k.Key, now)
		}
		k.deadline, k.existed = qs.draft.Deadline(k.Key, now), qs.draft.Has(k.Key, now)
		k.firm = qs.draft.IsFirm(k.Key)
		t.copyTTLs[k.deadline] = !k.firm
		if x := k.expects; x != nil {
			old := qs.draft.Value(k.Key, now)
			x.Exists, x.Value, x.Fields = old.Exists, old.Text, old.Fields
		}
	}
	c = &change{originID: t.originID, client: t.first.Client}
	t.each(func(call *cache.Call) {
		if len(call.Keys) == 0 { // for example, a message or the end of a transaction
			sent := new(cache.Sent)
			if c.sent = append(c.sent, sent); call.Cmd.Flags&cache.PubSub != 0 && len(call.Args) == 3 {
				args := [][]byte{bytes.Clone(call.Args[0]), bytes.Clone(call.Args[1]), bytes.Clone(call.Args[2])}
				c.messages = append(c.messages, message{call.Cmd, args, sent})
			}
			return
		}
		errMsg = cmp.Or(qs.computeCall(t, c, call, now), errMsg)
	})
	types := cfg.Types()
	for i := range t.keys {
		k := &t.keys[i]
		if !k.changed {
			continue
		}
		v := newValue{key: *k.Key, DraftValue: qs.draft.Value(k.Key, now)}
		v.key.Bytes = bytes.Clone(k.Bytes)
		key := qs.shard.loader.table.Key(t.originID, v.key.Bytes)
		w := origin.Effect{Key: key, Delete: !v.Exists, Value: v.Text, Fields: v.Fields}
		w.Expects = k.expects
		// With custom SQL in the get and set options, only a load shows what was really stored.
		w.Differs = cfg.Get != "" && cfg.As == "hash" && v.Fields != nil
		k.created = v.Exists && (k.replaced || !k.existed) || !v.Exists && k.emptied
		if k.retimed && !k.emptied {
			k.fields = append(k.fields, []byte(origin.DeadlineField))
		}
		if (v.Exists || k.emptied || k.lapsed.Exists) && !k.replaced {
			w.Partial, w.Changed = true, k.fields
		}
		v.Firm, v.partial = false, w.Partial
		switch {
		case k.lapsed.Exists && !cfg.Counts():
			errMsg = pastDeadlineError(cfg)
		case k.lapsed.Text != nil || k.lapsed.Fields != nil: // expire the row instead of deleting it
			w.Delete, w.Value, w.Fields, w.Deadline = false, k.lapsed.Text, k.lapsed.Fields, now
		case !v.Exists:
		case types == config.AllTypes:
			w.Dump, w.Deadline = v.Payload, v.Deadline
		case v.Text == nil && (v.Fields == nil || types == "strings"):
			errMsg = "ORIGIN refused: " + cfg.Pattern + " can have " + types + " only"
		case v.ExpiringFields:
			errMsg = cache.Lasting.Fault(t.first)
		// The row has no deadline: either none is set, or RENAME has carried over the TTL of another key's cached copy.
		case v.Deadline == 0, v.Deadline != k.deadline && !k.retimed && t.copyTTLs[v.Deadline]:
			v.Deadline = new(origin.Found).Deadline(cfg, now, qs.engine.sys.Uint64())
		case v.Deadline == k.deadline && !k.retimed:
			w.Keep, v.same, v.Firm = true, true, k.firm // an unchanged TTL may belong only to the cached copy
		default:
			w.Deadline, v.Firm = v.Deadline, true
		}
		qs.draft.Retime(k.Key, qs.draft.Deadline(k.Key, now), v.Firm)
		c.values, writes = append(c.values, v), append(writes, w)
	}
	return c, writes, errMsg
}

// computeCall runs one call of a writeTxn in the draft. It adds the reply to c, and notes how the keys have changed.
func (qs *writeQueues) computeCall(t *writeTxn, c *change, call *cache.Call, now cache.Millis) (errMsg string) {
	cfg, first := qs.engine.origins[t.originID].cfg, &t.keys[t.places[string(call.Keys[0].Bytes)]]
	var before cache.DraftValue
	if call.Retimes() && !isEntire(cfg) {
		before = qs.draft.Value(first.Key, now)
	}
	retimes := before.Exists && storesDeadlines(cfg)
	t.retimes = t.retimes || retimes
	if retimes && !first.retimed && t.copyTTLs[before.Deadline] {
		qs.draft.Retime(first.Key, 0, false) // the row has no deadline, and a condition such as NX must see that
	}
	reply, changed, events, ok := qs.draft.Run(call, t.space)
	if retimes && len(changed) == 0 {
		qs.draft.Retime(first.Key, before.Deadline, before.Firm)
	}
	fields, partial := origin.FieldsOf(call.Cmd.Name, call.Args)
	for _, k := range changed {
		at, known := t.places[string(k.Bytes)]
		if !known {
			continue
		}
		of := &t.keys[at]
		of.changed, of.replaced, of.fields = true, of.replaced || !partial, append(of.fields, fields...)
		if qs.draft.Has(of.Key, now) {
			of.replaced, before = of.replaced || of.lapsed.Exists, cache.DraftValue{}
		}
		of.retimed, of.lapsed, of.emptied = of.retimed || retimes, before, origin.DeletesFields(call.Cmd.Name)
		fields = nil // a call may report its key several times
	}
	for i := 0; call.Cmd.Has(cache.Deletes) && i < len(call.Keys); i++ {
		t.keys[t.places[string(call.Keys[i].Bytes)]].lapsed = cache.DraftValue{}
	}
	c.sent, c.events = append(c.sent, &cache.Sent{Reply: reply}), append(c.events, events...)
	if !ok {
		return otherDatabaseError(cfg)
	}
	return ""
}

// restore rolls back a writeTxn's changes to the draft.
func (qs *writeQueues) restore(t *writeTxn, q *writeQueue) {
	for _, k := range t.keys {
		qs.restoreKey(k.Key, q, t.first.Now)
	}
}

// restoreKey resets a key in the draft to the value from its last pending change.
func (qs *writeQueues) restoreKey(k *cache.Key, q *writeQueue, now cache.Millis) {
	qs.draft.Drop(k)
	if v := qs.latest(q, k.Bytes); v != nil {
		qs.draft.Put(k, v)
	} else if qs.shard.loader.table.Changing(k.Bytes) { // the pending changes only read the key
		qs.draft.Take(qs.shard.space, k, now)
	}
}

// A row's cached copy may be outdated. So a write-through whose result depends on the old value sends that value along,
// and the database compares it with the row. After a conflict, the cached copy is deleted and the commands run again.

// depend records how c's effect on its i-th key depends on the value that the key had before the writeTxn.
func (k *txnKey) depend(c *cache.Call, i int) {
	if k.overwritten || !c.Alters(i) {
		return
	}
	if !c.Needs(i) {
		k.overwritten = true
		return
	}
	fields, partial := origin.FieldsOf(c.Cmd.Name, c.Args)
	if partial && !c.Retimes() && !origin.ReadsFields(c.Cmd.Name, c.Args) {
		return
	}
	if k.expects == nil {
		k.expects = new(origin.Expected)
	}
	k.expects.Whole, k.expects.Used = k.expects.Whole || !partial, append(k.expects.Used, fields...)
}
