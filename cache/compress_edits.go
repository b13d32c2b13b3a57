package cache

import (
	"bytes"
	"cmp"

	"duva/cache/internal/dense"
	"duva/cache/internal/dense/training"
)

// edits lists the values of a store that commands have changed lately. They stay raw for the moment, so that a busy
// counter in a hash is not compressed at each HINCRBY. The list is short, so edits of all keys need little memory.
type edits struct {
	list  []edited // the least recently edited one first
	bytes int      // of their values
}

type edited struct {
	itemName
	fresh      bool // it was edited since the last sweep
	bytes      int
	dictionary *dense.Dictionary // that it had; may be nil
}

// itemName finds an item again, although it may have moved.
type itemName struct {
	hash uint32 // of its place
	dict *dict
	key  []byte
}

func (n *itemName) is(it item) bool {
	return n.hash == it.s.hash && n.dict == it.d && bytes.Equal(n.key, it.key())
}

// find returns the item, if its key still exists with a value that may be compressed.
func (n *itemName) find() (it item, form training.Form, ok bool) {
	d := n.dict
	if d.shard == nil || d.keys == 0 {
		return item{}, 0, false
	}
	if pn, i, found := d.find(d.st.layout.Key(n.key).Hash, n.key); found {
		it = d.item(pn, i)
		form, ok = it.form()
	}
	return it, form, ok
}

// Beyond these limits, the end of a call compresses the oldest values.
const (
	mostEdits     = 32
	mostEditBytes = 2 << 20
	editPart      = 64 // of the store's share of maxmemory
)

func (e *edits) index(it item) int {
	for i := len(e.list) - 1; i >= 0; i-- {
		if e.list[i].is(it) {
			return i
		}
	}
	return -1
}

func (e *edits) find(it item) *edited {
	if i := e.index(it); i >= 0 {
		return &e.list[i]
	}
	return nil
}

// remove removes an entry. It stays behind the end of the list, where the next one takes the memory of its key.
func (e *edits) remove(i int) edited {
	x, last := e.list[i], len(e.list)-1
	copy(e.list[i:], e.list[i+1:])
	e.list[last] = edited{itemName: itemName{key: x.key}}
	e.list, e.bytes = e.list[:last], e.bytes-x.bytes
	return x
}

// noteEdit precedes a change that leaves a value raw. The store must compress.
func (it item) noteEdit() {
	z := it.d.st.compression
	d, e := it.dictionary(), &z.edits
	if d == nil && (z.plan == nil || it.kind() == KindString) { // see patchwork
		return
	}
	if i := e.index(it); i >= 0 {
		e.remove(i)
	} else if len(e.list) >= 2*mostEdits { // one call edits many keys; the cells are freed when it ends
		z.compressEdit(item.compressWith)
	}
	x := edited{itemName: itemName{hash: it.s.hash, dict: it.d}, fresh: true, bytes: it.length(), dictionary: d}
	if n := len(e.list); n < cap(e.list) {
		x.key = e.list[:n+1][n].key[:0]
	}
	x.key = append(x.key, it.key()...)
	e.list, e.bytes = append(e.list, x), e.bytes+x.bytes
}

// makeEditable precedes a change of a value in its own memory.
func (it item) makeEditable() {
	it.noteEdit()
	it.expand()
}

// limitEdits follows a call that writes.
func (st *store) limitEdits() {
	z, most, entries := st.compression, mostEditBytes, mostEdits
	if limit := int(st.eviction.Limit); limit != 0 {
		most = min(most, limit/st.layout.Owners/editPart)
	}
	if z.mode == CompressAll {
		entries = 0
	}
	for n := len(z.edits.list); n > entries || z.edits.bytes > most; n-- {
		z.compressEdit(item.compressWith)
	}
}

// compressEdit compresses the oldest edited value, if its key still exists. It returns the length of that value.
func (z *compression) compressEdit(compress func(item, *dense.Dictionary)) (bytes int) {
	x := z.edits.remove(0)
	if it, form, ok := x.find(); ok && !it.d.st.compressed(it.s) {
		if z.plan.Retires(x.dictionary) {
			x.dictionary = nil
		}
		// The dictionary for new values may not suit this one.
		compress(it, cmp.Or(x.dictionary, z.plan.For(form, x.key)))
		z.learning.written += x.bytes
	}
	return x.bytes
}
