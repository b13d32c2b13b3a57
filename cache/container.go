package cache

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"duva/cache/module"
	"duva/cache/types"
	"duva/persist/rdb"
)

// Containers are values with elements: lists and others. Commands get them from openRead or openWrite, and closeWrite
// stores the changes. These check the type, record the access, hand old content to cuts, delete a container without
// elements, and notify the watcher. So no command has to.

// openRead returns the container of a key for a reading command. If the key does not exist, the container is empty. If the
// key holds another type, openRead appends the error to the reply and returns false.
func (s *Space) openRead(c *Call, k *Key, kind Kind) (v types.Container, ok bool) {
	it, found := s.lookupRead(c, k)
	m := s.store(k).containers
	switch {
	case !found:
		m.OpenIn(&v, m.none[:0])
	case it.kind() != kind && it.kind().named() != kind:
		c.Reply.Error(errWrongType)
		return v, false
	default:
		m.OpenIn(&v, it.d.st.value(it.s))
		if it.kind() == kindExpiringHash {
			v.AsExpiringHash()
		}
		if c.Job != nil {
			v.Detach()
		}
	}
	return v, true
}

// lengthOf returns a command that replies with the number of elements of a container.
func lengthOf(kind Kind) func(*Space, *Call) {
	return func(s *Space, c *Call) {
		if v, ok := s.openRead(c, &c.Keys[0], kind); ok {
			c.Reply.Int(int64(v.Len()))
		}
	}
}

// removalFrom returns a command that removes the elements in its arguments, and replies with the number of those that were there.
func removalFrom(kind Kind) func(*Space, *Call) {
	return func(s *Space, c *Call) {
		k, n := &c.Keys[0], 0
		var o opened
		if !s.openMany(c, k, kind, &o) {
			return
		}
		switch kind {
		case KindHash:
			if s.needsEditor(k, &o) {
				s.deleteFields(c, &o)
				return
			}
			n = o.AsHash().DeleteAll(c.Args[2:])
		case KindSet:
			n = o.AsSet().DeleteAll(c.Args[2:])
		case KindSortedSet:
			n = o.AsSortedSet().DeleteAll(c.Args[2:])
		}
		s.closeMany(c, k, &o, n)
		c.Reply.Int(int64(n))
	}
}

// container returns the item's container for reading. It is valid until the next change.
func (it item) container() types.Container { return it.d.st.containers.Open(it.d.st.value(it.s)) }

// large reports whether the item has elements in blocks of their own.
func (it item) large() bool {
	if !it.hasElements() || it.d.st.compressed(it.s) {
		return false
	}
	v := it.container()
	return v.Large()
}

// opened is a container that a command may change. Only one can be open at a time, and no other key may change meanwhile.
type opened struct {
	types.Container
	kind Kind
	it   item // zero: the key does not exist

	// event is the name of the event that the command causes, or noEvent; "": that of the command.
	event string

	// quiet: see Space.changedQuietly.
	quiet bool

	// grown makes OBJECT ENCODING return the name for a large container, until the key is deleted.
	grown bool
}

const noEvent = module.NoEvent

// exists reports whether the key existed before the command.
func (o *opened) exists() bool { return o.it.ok() }

// openWrite is openRead for a writing command, which provides the memory. The command must call closeWrite if it has changed
// the container.
func (s *Space) openWrite(c *Call, k *Key, kind Kind, o *opened) (ok bool) {
	it, ok := s.findWrite(c, k, kind)
	if ok {
		s.open(o, k, it, kind)
	}
	return ok
}

// findWrite is openWrite without opening the container. If the key does not exist, it returns the zero item.
func (s *Space) findWrite(c *Call, k *Key, kind Kind) (it item, ok bool) {
	it, found := s.find(c, k)
	if !found {
		return it, true
	}
	if it.kind() != kind && it.kind().named() != kind.named() {
		c.Reply.Error(errWrongType)
		return it, false
	}
	it.d.touchItem(it.pn, it.i)
	it.use(c)
	return it, true
}

// open opens the container of an item from findWrite.
func (s *Space) open(o *opened, k *Key, it item, kind Kind) {
	o.kind, o.it, o.event, o.grown, o.quiet = kind, it, "", false, false
	st, stored := s.store(k), []byte(nil)
	if it.ok() {
		o.grown = it.s.meta&metaRaw != 0
		stored = st.value(it.s)
	}
	st.containers.beginIn(&o.Container, stored)
	if it.ok() && it.kind() == kindExpiringHash {
		o.kind = kindExpiringHash
		o.AsExpiringHash()
	}
}

// closeWrite stores a container after n of its elements have changed. If it has no elements any more, closeWrite deletes the key.
func (s *Space) closeWrite(c *Call, k *Key, o *opened, n int) {
	st, v := s.store(k), &o.Container
	changed := value{b: st.containers.end(v), flags: uint32(o.kind)}
	if o.grown {
		changed.flags |= metaRaw
	}
	switch {
	case !o.exists() && v.Len() == 0:
		return
	case !o.exists():
		s.put(c, c.DB, k, changed, 0)
		n-- // put counts one
	case v.Len() == 0:
		o.it.disown() // its elements are gone already
		s.remove(c, k)
		n--
	default:
		edits := st.compression != nil && (o.kind == KindHash || o.it.kind() == KindHash)
		if edits {
			o.it.beginEdit()
		}
		o.it.disown() // if the record is replaced, the old one has no elements to free
		o.it.d.setValue(o.it.pn, o.it.i, k.Bytes, changed)
		if o.kind != kindMap { // see mapValue.Close
			o.it.adopt()
		}
		if edits {
			o.it.endFieldEdit(v)
		} else if st.compression != nil && o.kind == KindList {
			o.it.compressChanges(v)
		}
		if o.quiet {
			s.changedQuietly(s.store(k), c.DB, k)
		} else {
			s.changed(c, k)
		}
	}
	st.changes += uint64(n)
	if st.notify != 0 && o.event != noEvent {
		s.event(c, k, kinds[o.kind].events, cmp.Or(o.event, eventOf(c)))
		if v.Len() == 0 {
			s.event(c, k, EventGeneric, "del")
		}
	}
}

// replace replaces the value and deadline of a key by a new container. If the container has no elements, replace deletes the
// key.
func (s *Space) replace(c *Call, k *Key, kind Kind, v *types.Container, grown bool) {
	m := s.store(k).containers
	m.ready(v)
	result := value{b: m.end(v), flags: uint32(kind)}
	if grown {
		result.flags |= metaRaw
	}
	if v.Len() > 0 {
		s.overwrite(c, k, result, 0)
		s.event(c, k, kinds[kind].events, eventOf(c))
	} else if _, found := s.find(c, k); found {
		s.delete(c, k)
	}
}

// copyContainer returns a large container as a value for another key. The value is valid until the next change.
func (s *Space) copyContainer(it item, to *Key) value {
	old, m := it.container(), s.store(to).containers
	it.row().open(&old)
	flags := it.s.meta & (metaKind | metaInt | metaRaw) // the item may move during a pause
	v := m.begin(nil)
	v.CopyFrom(&old)
	m.ready(&v)
	return value{b: m.end(&v), flags: flags}
}

// containerPayload returns a container as DUMP does, without the fields that have expired at the time now. After each part it calls
// rest, which may take the bytes so far and return an empty buffer.
func containerPayload(kind Kind, v *types.Container, now Millis, enc *rdb.Encoder, rest func([]byte) []byte) []byte {
	row := &kinds[kind]
	n := row.len(v)
	form, living := row.form(v), n
	if kind == kindExpiringHash {
		form, living = formAt(v.AsExpiringHash(), now), countFields(v, now)
	}
	p := enc.AppendContainerPayload(nil, form, living)
	part := dumpedElements / max(1, row.heavy)
	for rank := 0; rank < n; rank += part {
		row.each(v, rank, min(part, n-rank), func(e *rdb.Element) bool {
			if lives(e.Deadline, now) {
				p = enc.AppendElement(p, e)
			}
			return true
		})
		if rank+part < n {
			p = rest(p)
		}
		if p == nil { // rest has given up
			return nil
		}
	}
	return p
}

const dumpedElements = 256 // in a part of a payload, unless they are heavy

// errElement is the error for an element that cannot be in its container.
var errElement = errors.New("an element is there twice, or its score is not a number")

// parse converts the payload of a container to a value, which is valid until the next begin.
func (m *containers) parse(c *Call, payload []byte) (value, error) {
	options := rdb.Options{Seed: m.st.layout.HashKey[0], Rest: m.restRead}
	if !c.Below(mapsLevel) {
		options.Maps = MapLoader
	}
	r, err := rdb.NewPayloadReader(payload, c.longestUnpacked(), options)
	if err != nil {
		return value{}, err
	}
	defer r.Close()
	item, err := r.Next()
	if err != nil {
		return value{}, err
	}
	kind, ok := kindOf(item.Type)
	if !ok {
		return value{}, &rdb.Error{Err: fmt.Errorf("%v: %w", item.Type, rdb.ErrType)}
	}
	v, row, grown, n := m.begin(nil), &kinds[kind], false, 0
	if kind == KindSet {
		prepareSet(c, &v)
	}
	for err == nil {
		var e rdb.Element
		e, err = r.Element()
		if e.Score == 0 && c.Below(signedZeroLevel) {
			e.Score = 0 // not -0
		}
		if err == nil && !c.takes(0, storedBytes(kind.named(), &e)) {
			err = rdb.ErrTooLong
		}
		if err == nil && (e.Twice || !row.add(&v, compact(item.Type), &e)) {
			err = errElement
		}
		n++
		grown = grown || err == nil && row.grown != nil && row.grown(&m.st.encodings, item.Type, n, &e)
		v.Rest(1)
		if kind == kindMap {
			v.Rest(len(e.Value) / exportedBytes)
		}
	}
	if err == io.EOF {
		_, err = r.Next() // the end
	}
	if err == nil && (v.Len() == 0 || v.Twice()) {
		err = errElement // Redis refuses an empty container, too
	}
	if err == nil && kind == kindMap {
		if err = checkMap(v.AsMap(), v.Rest); err != nil {
			err = &rdb.Error{Err: fmt.Errorf("%w: %w", rdb.ErrModule, err)}
		}
	}
	if err != nil {
		v.Clear()
		return value{}, err
	}
	m.ready(&v)
	loaded := value{b: m.end(&v), flags: uint32(kind)}
	if grown {
		loaded.flags |= metaRaw
	}
	return loaded, nil
}

// restRead lets other calls run after a command has read 64 KiB of its arguments.
func (m *containers) restRead() {
	if m.job != nil {
		m.job.did(jobWork / 4)
	}
}

// compact returns the type under which RESTORE adds the elements of a payload. As in Redis, a hash or set that has few
// elements then gets the order of a small one.
func compact(t rdb.Type) rdb.Type {
	switch t {
	case rdb.TypeHash:
		return rdb.TypeHashListpack
	case rdb.TypeSet:
		return rdb.TypeSetIntset
	}
	return t
}
