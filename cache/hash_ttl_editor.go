package cache

// fieldEditor modifies individual fields in either kind of hash (plain or expiring; see hash_ttl.go), and records them
// for keyspace events. It is slower than the methods of types.Hash, so commands such as HSET use it only if needsEditor
// returns true.
//
//	var e fieldEditor
//	if !s.openFields(c, &e) { return }
//	if no field will get a deadline || e.allowDeadlines() {
//		e.set(...), e.setDeadline(...), e.delete(...), e.note(...)
//	}
//	e.close()
type fieldEditor struct {
	opened
	s *Space
	c *Call

	changes int
	expired fieldEvent // expired fields that the call overwrote or deleted
	written fieldEvent // fields that got new values
	last    fieldEvent // fields that were deleted or whose deadlines changed
}

// fieldEvent is a keyspace event for some fields of a hash.
type fieldEvent struct {
	name   string
	count  int
	fields []byte // encoded like Event.Fields; empty unless the store collects EventFields
}

// noteField adds a field to an event.
func (st *store) noteField(to *fieldEvent, name string, field []byte) {
	to.name = name
	to.count++
	if st.notify&EventFields != 0 {
		to.fields = appendEventField(to.fields, field)
	}
}

// needsEditor reports whether a command must use a fieldEditor to modify an open hash.
func (s *Space) needsEditor(k *Key, o *opened) bool {
	return o.kind == kindExpiringHash || s.store(k).notify&EventFields != 0
}

// editor returns an editor for a hash that was opened by openWrite or openMany. The caller must use it instead of o.
func (s *Space) editor(c *Call, o *opened) fieldEditor { return fieldEditor{opened: *o, s: s, c: c} }

// openFields opens the call's hash for editing with openMany.
func (s *Space) openFields(c *Call, e *fieldEditor) bool {
	e.s, e.c = s, c
	return s.openMany(c, &c.Keys[0], KindHash, &e.opened)
}

func (e *fieldEditor) store() *store { return e.s.store(&e.c.Keys[0]) }

// note adds a field to one of the editor's events.
func (e *fieldEditor) note(to *fieldEvent, name string, field []byte) {
	e.store().noteField(to, name, field)
}

// get returns a live field's value and deadline. If the call is a job (it runs in slices), it may pause first.
func (e *fieldEditor) get(field []byte) (value []byte, deadline Millis, ok bool) {
	e.Rest(findWork)
	return getField(&e.Container, field, e.c.Now)
}

// deadlineOf is like get, but skips the value, which might have to be decompressed.
func (e *fieldEditor) deadlineOf(field []byte) (deadline Millis, ok bool) {
	e.Rest(findWork)
	_, deadline, ok = measureField(&e.Container, field, e.c.Now)
	return deadline, ok
}

// allowDeadlines converts a plain hash to an expiring one. The command must not have changed a field or replied yet,
// and must set a deadline afterwards. If the result is false, the command must only close the editor and return,
// because it has either been rejected for lack of memory or will be rerun as a job.
func (e *fieldEditor) allowDeadlines() bool {
	if e.c.bounded() && e.lacksDeadlines() && !e.claimConversion() {
		return false
	}
	if e.kind == kindExpiringHash {
		return true
	}
	s, c, st := e.s, e.c, e.store()
	if s.takesLong(c, e.Len()*fillWork) {
		return false
	}
	e.kind = kindExpiringHash
	it, found := s.find(c, &c.Keys[0]) // the item may have moved while a job was paused
	if !found {
		e.AsExpiringHash()
		return true
	}
	const part = 256 // fields copied between pauses
	plain := s.source(c, it)
	st.containers.beginIn(&e.Container, nil)
	h := e.AsExpiringHash()
	for rank, n := 0, plain.Len(); rank < n; rank += part {
		plain.AsHash().Each(rank, min(part, n-rank), func(field, value []byte) bool {
			h.Append(field, value)
			return true
		})
		h.Rest(fillWork * part)
	}
	h.Fields() // flushes the pending fields into the tree

	if c.Job == nil { // for a job, closeMany discards the old value
		it, _ = s.find(c, &c.Keys[0])
		st.containers.discard(st.value(it.s))
	}
	return true
}

// lacksDeadlines reports whether the hash is plain. If the call has a memory limit, an expiring hash with no deadlines
// left also counts. Such a hash is plain on a replica that loaded it from a snapshot, and all replicas must claim the
// same memory.
func (e *fieldEditor) lacksDeadlines() bool {
	if e.kind == KindHash || !e.c.bounded() {
		return e.kind == KindHash
	}
	it, found := e.s.find(e.c, &e.c.Keys[0])
	if !found {
		return true
	}
	first, _ := it.fieldDeadlines()
	return first == 0
}

// claimConversion claims the memory needed to convert the hash, and reports whether the claim fits. It only samples the
// fields in order to stay cheap, because it runs again each time that a hash regains its only deadline.
func (e *fieldEditor) claimConversion() bool {
	it, found := e.s.find(e.c, &e.c.Keys[0])
	if !found {
		return true
	}
	// samples is large enough for estimate to read all of a small hash. A partial sample would depend on the order of
	// the fields, and so on the hash's kind, which may differ between replicas.
	const samples = 512
	x, _ := it.estimate(samples)
	return e.c.needs(x.bytes+x.elements*elementBytes[KindHash], x.elements*deadlineBytes)
}

// set sets a field's value and deadline, and reports whether the field is new.
func (e *fieldEditor) set(field, value []byte, deadline Millis) (added bool) {
	e.Rest(findWork)
	if e.kind == KindHash {
		added = e.AsHash().Set(field, value)
	} else if old, isNew := e.AsExpiringHash().Set(field, value, deadline); isNew {
		added = true
	} else if added = !lives(old, e.c.Now); added {
		e.note(&e.expired, "hexpired", field)
	}
	e.grown = e.grown || hashGrown(&e.store().encodings, 0, field, value)
	e.changes++
	return added
}

// setDeadline changes the deadline of a live field in an expiring hash. A deadline of 0 removes the TTL.
func (e *fieldEditor) setDeadline(field []byte, deadline Millis) {
	e.AsExpiringHash().SetDeadline(field, deadline)
	e.changes++
	if deadline == 0 {
		e.note(&e.last, "hpersist", field)
	} else {
		e.note(&e.last, "hexpire", field)
	}
}

// expire sets a live field's deadline, or deletes the field if the deadline has passed.
func (e *fieldEditor) expire(field []byte, deadline Millis) {
	if deadline > e.c.Now {
		e.setDeadline(field, deadline)
	} else {
		e.delete(field)
	}
}

// delete deletes a live field.
func (e *fieldEditor) delete(field []byte) {
	if e.kind == KindHash {
		e.AsHash().Delete(field)
	} else {
		e.AsExpiringHash().Delete(field)
	}
	e.changes++
	e.note(&e.last, "hdel", field)
}

// close stores the changes and publishes their events. A command must call it even if nothing changed.
func (e *fieldEditor) close() {
	s, c, k, st := e.s, e.c, &e.c.Keys[0], e.store()
	if e.written.count > 0 && !e.grown && e.Len() > st.encodings.HashFields {
		e.grown = countFields(&e.Container, 0) > st.encodings.HashFields
	}
	e.event = noEvent
	empty := e.Len() == 0
	s.closeMany(c, k, &e.opened, e.changes)
	st.expiredFields += uint64(e.expired.count)
	if st.notify == 0 || e.changes == 0 {
		return
	}
	for _, event := range [...]*fieldEvent{&e.expired, &e.written, &e.last} {
		s.fieldEvent(c, c.DB, k, event)
	}
	if empty {
		s.event(c, k, EventGeneric, "del")
	}
}

// setAll implements HSET. It sets the given field-value pairs, and returns how many fields are new.
func (e *fieldEditor) setAll(pairs [][]byte) (added int) {
	event := eventOf(e.c)
	for i := 0; i < len(pairs); i += 2 {
		if e.set(pairs[i], pairs[i+1], 0) {
			added++
		}
		e.note(&e.written, event, pairs[i])
	}
	return added
}

// deleteAll implements HDEL. It deletes the given fields, and returns how many existed.
func (e *fieldEditor) deleteAll(fields [][]byte) (deleted int) {
	for _, field := range fields {
		if _, ok := e.deadlineOf(field); ok {
			e.delete(field)
			deleted++
		}
	}
	return deleted
}

// anyField reports whether any of the fields exists. It looks at every step-th element of fields.
func (e *fieldEditor) anyField(fields [][]byte, step int) bool {
	for i := 0; i < len(fields); i += step {
		if _, ok := e.deadlineOf(fields[i]); ok {
			return true
		}
	}
	return false
}

// allFields reports whether all of the fields exist. It looks at every step-th element of fields.
func (e *fieldEditor) allFields(fields [][]byte, step int) bool {
	for i := 0; i < len(fields); i += step {
		if _, ok := e.deadlineOf(fields[i]); !ok {
			return false
		}
	}
	return true
}
