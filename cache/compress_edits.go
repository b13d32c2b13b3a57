package cache

import "duva/cache/internal/dictcodec"

// An edit leaves its value raw and warm, so that a busy counter in a hash is not compressed at each HINCRBY. Each edit
// lies between beginEdit and endEdit, which carry the warm value over to the new record. Most small edits of a long
// compressed string need none of this: see compress_parts.go.

// edit is the state of a value before the present edit.
type edit struct {
	warmValue      // its dictionary is nil unless the value was warm or compressed
	rawLength  int // -1 unless it was raw and warm
	debt, hand int // see limitEdits
	extensions int // see mostExtensions
}

// longEdit is the length from which a raw value is not compressed just because the pool has no room for its edits.
const longEdit = 16 << 10

// rawWarm returns the warm value of a raw item, or nil.
func (it item) rawWarm() *warmValue {
	z := it.d.st.compression
	if z == nil || z.warm.records == 0 {
		return nil
	}
	if v := z.warm.find(cellID(it.s.ref)); v != nil && v.copy == nil {
		return v
	}
	return nil
}

// beginEdit precedes a change that leaves a value raw. The store must compress.
func (it item) beginEdit() {
	st := it.d.st
	z, e := st.compression, &st.compression.edit
	e.dictionary, e.rawLength = nil, -1
	if st.compressed(it.s) {
		memory := it.valueMemory() - st.grownForNotes(it.s.ref, st.header(it.s))
		e.warmValue = warmValue{cell: cellID(it.s.ref), dictionary: z.slotOf(st.header(it.s)).dictionary,
			length: int32(it.length()), memory: int32(memory), spared: int32(max(it.savedBytes(), 0))}
	} else if v := it.rawWarm(); v != nil {
		z.warm.use(v)
		e.warmValue, e.rawLength = *v, it.length()
	}
}

// valueMemory returns the memory of the cell and of the value's blob.
func (it item) valueMemory() int {
	st := it.d.st
	if it.s.meta&metaBlob != 0 {
		return st.slabs.Size(it.s.ref) + st.valueBlob(it.s).memory()
	}
	return st.slabs.Size(it.s.ref) + max(it.externalBytes()-blobOverhead, 0)
}

// makeEditable is beginEdit for a change of a value in its own memory.
func (it item) makeEditable() {
	it.beginEdit()
	it.expand()
}

// endEdit follows the change of a value that is no large container.
func (it item) endEdit() {
	st := it.d.st
	z, e := st.compression, &st.compression.edit
	if e.dictionary == nil && z.plan == nil {
		return
	}
	length := it.length()
	if length == e.rawLength && e.cell == cellID(it.s.ref) {
		return
	}
	if !z.covers(length) {
		st.forgetEdit()
		return
	}
	if e.dictionary == nil && !it.beginWarmth(length) {
		return
	}
	memory, spared := it.valueMemory(), 0
	if e.memory != 0 { // what commands have added counts in full
		spared = max(memory-int(e.memory)-max(length-int(e.length), 0), 0)
	}
	it.keepEdit(memory, spared)
}

// beginWarmth prepares the warm value of an item that was raw and cold, and reports whether it needs one.
func (it item) beginWarmth(length int) bool {
	st := it.d.st
	form, ok := it.form()
	if !ok || it.patchwork() || length >= longEdit && length > st.warmRoom() {
		return false
	}
	d := st.compression.plan.For(form, it.key())
	st.compression.edit.warmValue = warmValue{dictionary: d}
	return d != nil
}

// forgetEdit removes the warm value that the edited item had.
func (st *store) forgetEdit() {
	if e := &st.compression.edit; e.rawLength >= 0 {
		st.forgetWarm(e.cell)
	}
}

func (it item) keepEdit(memory, spared int) {
	st, e := it.d.st, &it.d.st.compression.edit
	if e.cell != cellID(it.s.ref) {
		st.forgetEdit()
	}
	e.debt += max(memory+warmOverhead-int(e.bytes), 0)
	e.cell, e.bytes, e.spared, e.marked = cellID(it.s.ref), int32(memory+warmOverhead), int32(spared), true
	st.keepWarm(&e.warmValue)
}

// beginOverwrite precedes the replacement of a value. If the key is in repeated use, that is an edit.
func (it item) beginOverwrite() (isEdit bool) {
	st := it.d.st
	z := st.compression
	if st.compressed(it.s) {
		isEdit = z.plan != nil && st.warms(it.s.hash, it.length())
	} else if it.rawWarm() != nil {
		if isEdit = z.plan != nil && !it.large(); !isEdit {
			st.forgetWarm(cellID(it.s.ref))
		}
	}
	if isEdit {
		it.beginEdit()
	}
	return isEdit
}

// endOverwrite follows a beginOverwrite that has returned true.
func (it item) endOverwrite() {
	if _, ok := it.form(); ok && !it.large() {
		it.endEdit()
		return
	}
	it.d.st.forgetEdit()
	it.compress(it.length())
}

// mostPassed limits the values in use that limitEdits passes over. Beyond it, they cool too.
const mostPassed = 16

// limitEdits follows a call that has added bytes to the pool, which are its debt. If the pool is full, as many bytes
// of the store's values cool.
func (st *store) limitEdits() {
	w, e, pool := &st.compression.warm, &st.compression.edit, st.warmPool()
	most := max(w.bytes-e.debt, st.ownWarmBytes())
	e.debt = 0
	if v := w.find(e.cell); v != nil && int(v.bytes) > pool { // it would displace all others in vain
		st.cool(v, item.compressWith)
	}
	for passed := 0; w.bytes > most && st.warmRoom() < 0; {
		st.coolNext(&passed)
	}
}

// coolNext cools the next warm value and returns the work, or else passes over that value because it is in use.
func (st *store) coolNext(passed *int) (work int) {
	w, e := &st.compression.warm, &st.compression.edit
	e.hand = (e.hand + 1) % len(w.all)
	v := &w.all[e.hand]
	if v.marked && *passed < mostPassed {
		v.marked = false
		*passed++
		return 0
	}
	return st.cool(v, item.compressWith)
}

// cool drops the copy of a warm value, or compresses its record. It returns the work.
func (st *store) cool(v *warmValue, compress func(item, *dictcodec.Dictionary)) (work int) {
	z, cell, d := st.compression, v.cell, v.dictionary
	var it item
	if v.copy == nil {
		it = st.itemOf(ref(cell))
	}
	if !it.ok() {
		st.forgetWarm(cell)
		return visitWork
	}
	work = int(v.bytes)
	z.learning.written += work - int(v.spared)
	form, _ := it.form()
	planned, long := z.plan.For(form, it.key()), z.long
	if !z.plan.Retires(d) { // the dictionary for new values may not suit this one
		compress(it, d)
	}
	if planned != d && z.long == long {
		compress(it, planned)
	}
	if z.long == long { // otherwise continueLong ends its warmth
		st.forgetWarm(cell)
	}
	return work
}

// itemOf returns the item of a record, or the zero item if its database has been flushed.
func (st *store) itemOf(r ref) item {
	k := st.layout.Key(st.key(r))
	for d := range st.shards[st.layout.firstAncestor(int(k.Shard))].home(0, &k).whole.eachDict {
		if pn, i, ok := d.find(k.Hash, k.Bytes); ok && d.item(pn, i).s.ref == r {
			return d.item(pn, i)
		}
	}
	return item{}
}
