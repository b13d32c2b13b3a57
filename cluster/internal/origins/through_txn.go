package origins

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"

	"duva/cache"
	"duva/cluster/origin"
	"duva/config"
)

// Store implements cache.Origins. With a log, the hook calls send: see flights.store.
func (l *loader) Store(space *cache.Space, first *cache.Call, whole bool) (next cache.Absence, fault string) {
	if l.queues == nil || l.shard.engine.hasLog() {
		return cache.Unknown, ""
	}
	u := l.newTxn(space, first, whole)
	if u.originID < 0 {
		return cache.Unknown, ""
	}
	return l.shard.engine.loaderOf(u.key).send(u) // of a transaction, perhaps another actor's
}

// newTxn returns a call or a transaction. Its line is -1 if it does not write through.
func (l *loader) newTxn(space *cache.Space, first *cache.Call, whole bool) *writeTxn {
	u := &writeTxn{space: space, first: first, whole: whole, originID: -1}
	u.each(func(c *cache.Call) {
		if len(c.Keys) == 0 || !whole &&
			(c.Cmd.Flags&cache.Blocking != 0 || c.Cmd.Has(cache.MayRetime) && !l.retimes(c)) && !l.anyEntire(c) {
			return // the blocking ones find no value that another origin could have, and GETEX changes the lifetime of the copy
		}
		for i := range c.Keys {
			if n := l.table.Line(c.Keys[i].Bytes); n >= 0 && l.queues.byOrigin[n] != nil && c.InZero(i) && c.Alters(i) {
				u.originID, u.key = n, &c.Keys[i]
			}
		}
	})
	return u
}

// retimes reports whether a call changes only the deadline of a row.
func (l *loader) retimes(c *cache.Call) bool {
	return c.Retimes() && storesDeadlines(l.shard.engine.configOf(&c.Keys[0]))
}

// Entire implements cache.Origins. A server that receives all writes of another one has to behave like it.
func (l *loader) Entire(k *cache.Key) bool {
	if !l.entire {
		return false
	}
	line := l.table.Line(k.Bytes)
	return line >= 0 && isEntire(l.shard.engine.origins[line].cfg)
}

// Lasting implements cache.FieldGuard.
func (l *loader) Lasting(c *cache.Call) bool {
	n := l.table.Line(c.Keys[0].Bytes)
	if n < 0 {
		return false
	}
	line := l.shard.engine.origins[n].cfg
	return line.Writes() && line.Types() != config.AllTypes && (c.Cmd.Flags&cache.Module != 0 || origin.ExpiresFields(c.Cmd.Name, c.Args))
}

// anyEntire reports whether Entire is true for a key of a call: BLMOVE may name it second.
func (l *loader) anyEntire(c *cache.Call) bool {
	return l.entire && slices.ContainsFunc(c.Keys, func(k cache.Key) bool { return l.Entire(&k) })
}

func isEntire(line *config.Origin) bool { return line.Through && line.Types() == config.AllTypes }

// writeTxn is a call that changes keys of an origin, or a transaction with such a call.
type writeTxn struct {
	space *cache.Space
	first *cache.Call
	whole bool

	originID int        // of the origin
	key      *cache.Key // one of its keys
	keys     []txnKey
	places   map[string]int // in keys

	retimes  bool                  // a call concerns the deadline of a row
	ofCopies map[cache.Millis]bool // the deadlines before the calls that are not those of rows
}

type txnKey struct {
	*cache.Key
	deadline cache.Millis // before the calls
	existed  bool         // the same
	firm     bool         // the same
	created  bool         // the calls have made a new value, or deleted the last fields
	changed  bool
	replaced bool     // a call may have changed more than fields of a hash
	emptied  bool     // the last call that has changed it has deleted fields
	fields   [][]byte // that the other calls have set or deleted

	needed      bool             // it has to be loaded although no call reads it
	overwritten bool             // a call replaces it without reading it
	expects     *origin.Expected // nil: its new value does not depend on the old one
	retimed     bool             // a call has set or removed the deadline of its row
	lapsed      cache.DraftValue // its value before the last call that has changed it, if that has set a past deadline
}

func (u *writeTxn) each(f func(*cache.Call)) {
	for c := u.first; c != nil; c = c.Next {
		if f(c); !u.whole {
			return
		}
	}
}

// collect finds all keys of the unit. In a sharded cluster they must share a slot, because a split may part others.
// That does no harm to a separable call, which the session divides anew.
func (u *writeTxn) collect(table *origin.Table, line *config.Origin, sharded bool) (fault string) {
	name := line.Pattern
	u.places, u.ofCopies = map[string]int{}, map[cache.Millis]bool{}
	length, searched := 0, false
	oneSlot := sharded && (u.whole || !u.first.Cmd.Separable(u.first.Args))
	u.each(func(c *cache.Call) {
		searched = searched || c.Cmd.Group == "search"
		if searched && c.Cmd.Flags&cache.Write != 0 { // the search runs when the origin has all writes
			fault = "ORIGIN refused: a transaction that writes to " + name + " can search only after its last write"
		}
		deletes := c.Cmd.Has(cache.Deletes)
		for i := range c.Keys {
			k := &c.Keys[i]
			switch {
			case c.DB != 0:
				fault = "ORIGIN refused: a command or transaction that writes to " + name + " cannot use other databases"
			case table.Line(k.Bytes) != u.originID, c.PatternsOverlap("*"):
				fault = "ORIGIN refused: a command or transaction that writes to " + name + " cannot use other keys"
			case fault == "" && oneSlot && cache.Slot(k.Bytes) != cache.Slot(u.key.Bytes):
				fault = "CROSSSLOT the keys of a command or transaction that writes to " + name + " must share a {tag}"
			}
			at, known := u.places[string(k.Bytes)]
			if !known {
				at = len(u.keys)
				u.places[string(k.Bytes)] = at
				u.keys = append(u.keys, txnKey{Key: k})
				length += len(k.Bytes)
			}
			if line.Table != "" {
				u.keys[at].depend(c, i)
			}
			if deletes || keepsTTL(c) && (storesDeadlines(line) || isEntire(line)) {
				u.keys[at].needed = true // for the reply to DEL, or for its deadline
			}
			if deletes { // the origin may have it in any case
				u.keys[at].changed, u.keys[at].replaced = true, true
			}
		}
	})
	if length > mostKeyBytes {
		return "ORIGIN refused: the keys of a command or transaction that writes to " + name + " are too long"
	}
	return fault
}

// mostKeyBytes is the length of all keys in a unit, so that an entry of the log has room for them: see fetches.commandsOf.
const mostKeyBytes = cache.MaxReplicated / 2

// send computes the new values of a unit, and sends them to the origin.
func (l *loader) send(u *writeTxn) (next cache.Absence, fault string) {
	o, line, now := l.queues, l.shard.engine.origins[u.originID].cfg, u.first.Now
	out := o.of(u.originID, u.key)
	if fault = u.collect(l.table, line, l.shard.engine.isClustered() && !l.shard.engine.Replicated()); fault != "" {
		return cache.Failed, fault
	}
	if u.whole {
		fault = l.shard.engine.dropRefusal(u.first, now)
	}
	u.each(func(c *cache.Call) { fault = cmp.Or(fault, deletionRefusal(c, line, now)) })
	if fault != "" {
		return cache.Failed, fault
	}
	if l.shard.engine.origins[u.originID].leaving {
		o.hold(u.originID)
		return cache.Awaited, ""
	}
	if out.Full() {
		return cache.Failed, "ORIGIN " + line.Pattern + " is busy"
	}
	pending, spans := false, l.spans(u)
	if spans {
		u.space = l.shard.engine.all
	}
	for i := range u.keys {
		k := &u.keys[i]
		owner := l.shard.engine.loaderOf(k.Key)
		if owner != l && owner.table.Changing(k.Bytes) {
			owner.table.Close(k.Bytes)
		}
		if u.whole && line.Table != "" && owner.shard.watched.Has(0, k.Key) {
			k.needed, k.expects = true, &origin.Expected{Whole: true}
		}
		switch {
		case out.Has(k.Bytes) && out.Stuck():
			return cache.Failed, "ORIGIN " + line.Pattern + " is down: an earlier write has no answer yet"
		case owner.table.Changing(k.Bytes) && !owner.table.Closed(k.Bytes):
			pending = pending || out.Has(k.Bytes)
		case owner.table.Closed(k.Bytes), k.needed && !u.space.Exists(0, k.Key, now):
			if n, f := owner.Missing(k.Key, now); n == cache.Awaited || n == cache.Failed && next == cache.Unknown {
				next, fault = n, f
			}
		}
	}
	if next != cache.Unknown {
		return next, fault
	}
	if fault = l.presetRefusal(u, out); fault != "" {
		return cache.Failed, fault
	}
	c, writes, fault := o.compute(u, now)
	if fault == "" && len(writes) > out.Most() {
		fault = "ORIGIN refused: " + line.Pattern + " stores at most " + strconv.Itoa(out.Most()) + " keys at a time"
	}
	if fault != "" {
		o.restore(u, out)
		return cache.Failed, fault
	}
	if u.first.Empty && !u.whole { // BLPOP: if earlier changes have taken the last value, the client waits in the queue after their end
		u.first.Empty = false
		o.restore(u, out)
		for _, k := range u.keys {
			if l.table.Changing(k.Bytes) {
				l.asked, next = append(l.asked, k.Bytes), cache.Awaited
			}
		}
		return next, ""
	}
	nothing := len(writes) == 0 && !pending
	if nothing && !l.shard.engine.hasLog() {
		o.restore(u, out)
		if !u.retimes {
			return cache.Unknown, ""
		}
	}
	n := 0
	u.each(func(call *cache.Call) {
		call.Sent = c.sent[n]
		n++
	})
	if nothing && !l.shard.engine.hasLog() { // in the cache the calls would see the deadline of the copy
		c.answer(cache.Sent{Ended: true}, nil)
		return cache.Awaited, ""
	}
	all := &origin.Change{Writes: writes, Until: l.shard.engine.now() + line.Timeout.Milliseconds()}
	for _, k := range u.keys {
		all.Keys = append(all.Keys, string(k.Bytes))
	}
	o.changes[all], c.spans = c, spans
	if spans {
		o.spanning++
	}
	o.begun = append(o.begun, c)
	l.shard.engine.origins[u.originID].unsent.Add(1)
	for _, k := range u.keys {
		owner := l.shard.engine.loaderOf(k.Key)
		if !nothing {
			owner.shard.watched.Touch(0, k.Key)
			*owner.writes.of(k.Hash)++
		}
		owner.table.Sent(k.Bytes)
		if owner != l || k.created && line.Table != "" && line.As == "hash" { // a new row gets defaults: see takeRows
			owner.table.Close(k.Bytes)
		}
	}
	if nothing { // an entry shows that this node still leads the shard, so the reply is right
		all.Result = origin.Accepted
		out.accepted = append(out.accepted, all)
		l.install(out)
		return cache.Awaited, ""
	}
	out.Add(all)
	l.dispatch(out)
	return cache.Awaited, ""
}

// compute runs the calls of a unit in the draft, and returns their effects.
func (o *writeQueues) compute(u *writeTxn, now cache.Millis) (c *change, writes []origin.Effect, fault string) {
	line := o.shard.engine.origins[u.originID].cfg
	for i := range u.keys {
		k := &u.keys[i]
		if !o.shard.loader.table.Changing(k.Bytes) {
			o.draft.Take(u.space, k.Key, now)
		}
		k.deadline, k.existed = o.draft.Deadline(k.Key, now), o.draft.Has(k.Key, now)
		owner := o.shard.engine.loaderOf(k.Key)
		k.firm = o.draft.IsFirm(k.Key) || !o.shard.engine.marksFirm() && owner.isFirm(u.originID, k.Key, k.deadline)
		u.ofCopies[k.deadline] = !k.firm
		if x := k.expects; x != nil {
			old := o.draft.Value(k.Key, now)
			x.Exists, x.Value, x.Fields = old.Exists, old.Text, old.Fields
		}
	}
	c = &change{originID: u.originID, client: u.first.Client}
	u.each(func(call *cache.Call) {
		if len(call.Keys) == 0 { // the end of a transaction
			c.sent = append(c.sent, new(cache.Sent))
			return
		}
		fault = cmp.Or(o.computeCall(u, c, call, now), fault)
	})
	types := line.Types()
	for i := range u.keys {
		k := &u.keys[i]
		if !k.changed {
			continue
		}
		v := newValue{key: *k.Key, DraftValue: o.draft.Value(k.Key, now)}
		v.key.Bytes = bytes.Clone(k.Bytes)
		w := origin.Effect{Write: origin.Write{Key: o.shard.loader.table.Key(u.originID, v.key.Bytes), Delete: !v.Exists, Value: v.Text, Fields: v.Fields}}
		w.Expects = k.expects
		w.Differs = line.Get != "" && line.As == "hash" && v.Fields != nil // only a load shows what set has stored
		k.created = v.Exists && (k.replaced || !k.existed) || !v.Exists && k.emptied
		if k.retimed && !k.emptied {
			k.fields = append(k.fields, []byte(origin.DeadlineField))
		}
		if (v.Exists || k.emptied || k.lapsed.Exists) && !k.replaced {
			w.Partial, w.Changed = true, k.fields
		}
		v.Firm, v.partial = false, w.Partial
		switch {
		case k.lapsed.Exists && !line.Counts():
			fault = pastDeadlineFault(line)
		case k.lapsed.Text != nil || k.lapsed.Fields != nil: // the row stays
			w.Delete, w.Value, w.Fields, w.Deadline = false, k.lapsed.Text, k.lapsed.Fields, now
		case !v.Exists:
		case types == config.AllTypes:
			w.Dump, w.Deadline = v.Payload, v.Deadline
		case v.Text == nil && (v.Fields == nil || types == "strings"):
			fault = "ORIGIN refused: " + line.Pattern + " can have " + types + " only"
		case v.ExpiringFields:
			fault = cache.Lasting.Fault(u.first)
		case v.Deadline == 0, v.Deadline != k.deadline && !k.retimed && u.ofCopies[v.Deadline]: // after RENAME
			v.Deadline = new(origin.Found).Deadline(line, now, o.shard.engine.sys.Uint64())
		case v.Deadline == k.deadline && !k.retimed:
			w.Keep, v.same, v.Firm = true, true, k.firm // this may be the lifetime of the copy in the cache
		default:
			w.Deadline, v.Firm = v.Deadline, true
		}
		o.draft.Retime(k.Key, o.draft.Deadline(k.Key, now), v.Firm)
		c.values, writes = append(c.values, v), append(writes, w)
	}
	return c, writes, fault
}

// computeCall runs one call of a unit in the draft. It adds the reply to c, and notes how the keys have changed.
func (o *writeQueues) computeCall(u *writeTxn, c *change, call *cache.Call, now cache.Millis) (fault string) {
	line, first := o.shard.engine.origins[u.originID].cfg, &u.keys[u.places[string(call.Keys[0].Bytes)]]
	var before cache.DraftValue
	if call.Retimes() && !isEntire(line) {
		before = o.draft.Value(first.Key, now)
	}
	retimes := before.Exists && storesDeadlines(line)
	u.retimes = u.retimes || retimes
	if retimes && !first.retimed && u.ofCopies[before.Deadline] {
		o.draft.Retime(first.Key, 0, false) // the row has no deadline, and a condition such as NX must see that
	}
	reply, changed, events, ok := o.draft.Run(call, u.space)
	if retimes && len(changed) == 0 {
		o.draft.Retime(first.Key, before.Deadline, before.Firm)
	}
	fields, partial := origin.FieldsOf(call.Cmd.Name, call.Args)
	for _, k := range changed {
		at, known := u.places[string(k.Bytes)]
		if !known {
			continue
		}
		of := &u.keys[at]
		of.changed, of.replaced, of.fields = true, of.replaced || !partial, append(of.fields, fields...)
		if o.draft.Has(of.Key, now) {
			of.replaced, before = of.replaced || of.lapsed.Exists, cache.DraftValue{}
		}
		of.retimed, of.lapsed, of.emptied = of.retimed || retimes, before, origin.DeletesFields(call.Cmd.Name)
		fields = nil // a call may report its key several times
	}
	for i := 0; call.Cmd.Has(cache.Deletes) && i < len(call.Keys); i++ {
		u.keys[u.places[string(call.Keys[i].Bytes)]].lapsed = cache.DraftValue{}
	}
	c.sent, c.events = append(c.sent, &cache.Sent{Reply: reply}), append(c.events, events...)
	if !ok {
		return otherDatabaseFault(line)
	}
	return ""
}

// restore gives the keys of a unit the values in the draft that they had before.
func (o *writeQueues) restore(u *writeTxn, out *writeQueue) {
	for _, k := range u.keys {
		o.restoreKey(k.Key, out, u.first.Now)
	}
}

// restoreKey gives a key the value in the draft that its last change has.
func (o *writeQueues) restoreKey(k *cache.Key, out *writeQueue, now cache.Millis) {
	o.draft.Drop(k)
	if v := o.latest(out, k.Bytes); v != nil {
		o.draft.Put(k, v)
	} else if o.shard.loader.table.Changing(k.Bytes) { // the changes only read it
		o.draft.Take(o.shard.space, k, now)
	}
}

// The cached copy of a row may be outdated. So a write through whose result depends on the old value carries that
// value, and the table compares it. After a conflict the cache drops its copy, and the commands run again.

// depend notes how the i-th key of the next call in a unit depends on the value before the unit.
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
