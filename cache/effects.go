package cache

import (
	"duva/cache/internal/effect"
	"duva/persist/rdb"
)

// writeEffects writes the commands that repeat a complete call: see package effect.
func (s *Space) writeEffects(c *Call, e *collector, began effect.Mark) {
	form := c.Cmd.form
	if form == effect.Databases && !c.Reply.Failed(c.From, c.To) {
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
		form = effect.Values
	case form == effect.Described, e.Mark() != began:
		form = effect.Described
	case c.Reply.Failed(c.From, c.To): // the call has done a part of its work, or its reply was too long
		form = effect.Values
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

// writeAs writes a call whose first changed key is k. It returns false if the values have to be sent instead.
func (s *Space) writeAs(form effect.Form, c *Call, e *collector, k *Key) bool {
	switch form {
	case effect.Values:
		return false
	case effect.Set:
		if len(c.Args) > 3 {
			return false
		}
		e.Command(c.Args)
	case effect.Itself:
		if c.Cmd.Flags&Module != 0 {
			e.Sink.UseModules()
		}
		e.Command(c.Args)
	case effect.Deadline:
		e.writeDeadline(k.Bytes, s.locate(c.DB, k))
	case effect.Pop:
		e.Pop(c.Cmd.Name, c.Args, k.Bytes)
	case effect.Members:
		if !s.locate(c.DB, k).ok() { // then the reply may have a Remainder
			return false
		}
		e.RemoveMembers(k.Bytes, c.Reply.AppendRange(e.reply[:0], c.From, c.To))
	case effect.Fields, effect.FieldExpiry:
		it := s.locate(c.DB, k)
		if !it.ok() {
			return false
		}
		e.writeFields(c, it, form == effect.Fields)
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

// mirrored reports whether a replica has the item. It has no stale copies, because it would show them.
func (it item) mirrored() bool { return it.ok() && it.deadline() >= 0 }

// writeDeadline writes the deadline of a key, or its deletion.
func (e *collector) writeDeadline(key []byte, it item) {
	if it.mirrored() {
		e.Expire(key, it.deadline())
	} else {
		e.Begin("DEL", 1).Bytes(key)
	}
}

// writeValue writes the value and the deadline of a key, or its deletion.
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
	default:
		e.writePayload(key, it)
	}
}

func (e *collector) writePayload(key []byte, it item) {
	payload := it.payload(new(rdb.Encoder))
	switch {
	case holdsModule(payload):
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

// writeFields writes the state of the fields that a call names. Deletions come last, because a replica would delete
// a hash that is empty for a moment.
func (e *collector) writeFields(c *Call, it item, withValues bool) {
	fields, step := effect.NamedFields(c.Cmd.Name, c.Args)
	key, v := c.Keys[0].Bytes, it.hash()
	deleted := make([][]byte, 0, 8)
	for i := 0; i < len(fields); i += step {
		switch value, deadline, stored := getField(&v, fields[i], 0); {
		case !stored:
			deleted = append(deleted, fields[i])
		case withValues || deadline == 0: // Redis ignores HPERSIST if the field has expired by its own clock
			e.SetField(key, fields[i], value, deadline)
		default:
			e.ExpireField(key, fields[i], deadline)
		}
	}
	if len(deleted) > 0 {
		e.Begin("HDEL", 1+len(deleted)).Bytes(key).Bytes(deleted...)
	}
}

// sendExpiredField describes the deletion of an expired field.
func (s *Space) sendExpiredField(k *Key, field []byte) {
	w := s.store(k).effects()
	if w != nil {
		w.Begin("HDEL", 2).Bytes(k.Bytes, field)
	}
}

// sendRemovedRanks describes the removal of members of a sorted set by their ranks. A range of names would select
// other members in Redis if the scores differ.
func (s *Space) sendRemovedRanks(k *Key, rank, n int) {
	w := s.store(k).effects()
	if w != nil {
		w.Begin("ZREMRANGEBYRANK", 3).Bytes(k.Bytes).Int(int64(rank)).Int(int64(rank + n - 1))
	}
}
