package types

import (
	"bytes"
	"encoding/binary"
	"unsafe"
)

// These methods work on containers of any type. The caller knows the type, because the keyspace stores it with the value.

// Open reads a value of any type: see the package's documentation.
func (s *Store) Open(value []byte) (t Container) {
	s.OpenIn(&t, value)
	return t
}

// OpenIn is Open without a copy of the result.
func (s *Store) OpenIn(t *Container, value []byte) { t.read(s, value) }

// OpenMap is OpenIn followed by AsMap.
func (s *Store) OpenMap(m *Map, value []byte) {
	m.read(s, value)
	m.form, m.width = mapForm, mapWidth
}

// Large reports whether elements are in blocks of the store, not in the value.
func (t *Container) Large() bool { return t.root != 0 }

// Detach makes a container for reading independent of the value that was passed to Open.
func (t *Container) Detach() {
	if t.root == 0 {
		t.run = bytes.Clone(t.run)
	}
}

// In reports whether the container belongs to a store.
func (t *Container) In(s *Store) bool { return t.s == s }

const leafWork = 10 // copying a leaf takes as long as adding so many elements

// CopyFrom makes an empty container equal to another one, whose type is known (see AsList and the like). It may belong to
// another store with the same functions for hashes.
func (t *Container) CopyFrom(o *Container) {
	t.open(t.s, append(t.run[:0], o.run...), o.form)
	t.width, t.saved, t.outgrown = o.width, o.saved, o.outgrown
	if o.root == 0 {
		return
	}
	t.reset()
	t.form = o.form
	t.width, t.root = o.width, t.alloc(headBytes)
	if o.index.root != 0 {
		t.index.root = t.alloc(headBytes)
	}
	var p path
	o.seek(&p, 0)
	for more := true; more; more = o.nextLeaf(&p) {
		n, size := o.head(&p)
		leaf := o.s.copyCompressed(t.memory(), o.memory(), o.resolve(p[0].block))
		if leaf != 0 {
			t.gain(max(size, t.s.leaf))
		} else {
			leaf = t.alloc(size)
			copy(t.memory().At(leaf), o.at(p[0].block)[:size])
		}
		t.addLeaf(leaf, o.keyFor(&p), n)
		if o.index.root != 0 {
			t.unindexed = t.size
		}
		t.Rest(leafWork * max(1, size/leafBytes))
	}
	t.flush()
}

// The following methods return the same container as one of a type, not a copy. The types have the layout of a Container.

// AsList returns the container as a list.
func (t *Container) AsList() *List { return (*List)(unsafe.Pointer(t)) } // Open has assumed a list

// AsHash returns the container as a hash.
func (t *Container) AsHash() *Hash { return (*Hash)(unsafe.Pointer(t.as(&hashForm))) }

// AsSet returns the container as a set.
func (t *Container) AsSet() *Set { return (*Set)(unsafe.Pointer(t.as(&setForm))) }

// AsSortedSet returns the container as a sorted set.
func (t *Container) AsSortedSet() *SortedSet {
	return (*SortedSet)(unsafe.Pointer(t.as(&sortedSetForm)))
}

// AsMap returns the container as a map.
func (t *Container) AsMap() *Map { return (*Map)(unsafe.Pointer(t.as(&mapForm))) }

// AsExpiringHash returns the container as a hash whose fields may have deadlines.
func (t *Container) AsExpiringHash() *ExpiringHash {
	if !t.expiring {
		if t.root == 0 {
			t.run = t.run[:used(t.run)] // without the summary
		}
		t.summed = t.root != 0 && len(t.run) == largeBytes+summaryBytes
		t.as(&expiringForm)
	}
	return (*ExpiringHash)(unsafe.Pointer(t))
}

// Expiring reports whether the container was last used as an ExpiringHash.
func (t *Container) Expiring() bool { return t.expiring }

func (t *Container) as(f *form) *Container {
	if t.form == *f {
		return t
	}
	t.form, t.width = *f, int(f.small)
	switch {
	case t.root != 0:
		t.width = int(f.large)
	case f.packed && len(t.run) > used(t.run):
		end := used(t.run)
		t.run, t.saved = t.run[:end], int16(binary.LittleEndian.Uint16(t.run[end:]))
	case *f == setForm && count(t.run) != integers && len(t.run) > used(t.run):
		end := used(t.run)
		t.run, t.width, t.outgrown = t.run[:end], 0, t.run[end] == 1
	case f.small == fewBytes && len(t.run) > used(t.run):
		t.run, t.width = t.run[:len(t.run)-1], int(f.large)
	}
	return t
}
