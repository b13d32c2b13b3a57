package cache

import "duva/cache/compress/dictcodec"

// An edit to a compressible value normally leaves it raw and warm (tracked in the pool of decompressed values; see
// compress_warm.go). The value is compressed only when it cools, that is, leaves the pool, so that a hash with a busy
// counter is not recompressed on every HINCRBY. An edit that may replace the record is bracketed by beginEdit and
// endEdit, which carry the warmValue over to the new record. Most small edits to a long compressed string bypass all of
// this; see compress_parts.go.

// edit holds the state that a value had before the current edit, and some counters that span edits.
type edit struct {
	warmValue      // dictionary is nil unless the value was warm or compressed
	rawLength  int // -1 unless the value was raw and warm
	debt, hand int // bytes added to the pool since limitEdits last ran, and the clock hand for coolNext
	extensions int // see maxExtensions
}

// When a raw, cold value of at least longEdit bytes is edited, it becomes warm only if the pool has room for it.
// Otherwise it just stays raw, because a full pool would compress it after every edit. Large hashes are exempt from
// this limit.
const longEdit = 16 << 10

// rawWarm returns the item's warmValue if the item is raw and warm, and nil otherwise.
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

// beginEdit saves the item's state before a change that leaves the value raw. st.compression must not be nil.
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

// valueMemory returns the memory used by the item's cell and by its blob, if any.
func (it item) valueMemory() int {
	st := it.d.st
	if it.s.meta&metaBlob != 0 {
		return st.slabs.Size(it.s.ref) + st.valueBlob(it.s).memory()
	}
	return st.slabs.Size(it.s.ref) + max(it.externalBytes()-blobOverhead, 0)
}

// makeEditable calls beginEdit and decompresses the value, so that it can be modified in place.
func (it item) makeEditable() {
	it.beginEdit()
	it.expand()
}

// endEdit completes the edit that beginEdit started, and keeps the value warm if it qualifies. The value must not be a
// large container; see endFieldEdit.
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
	if e.dictionary == nil && !it.prepareWarm(length) {
		return
	}
	memory, spared := it.valueMemory(), 0
	// Only the growth caused by decompression is exempt from maxmemory. Bytes that commands have added count in full.
	if e.memory != 0 {
		spared = max(memory-int(e.memory)-max(length-int(e.length), 0), 0)
	}
	it.keepEdit(memory, spared)
}

// prepareWarm prepares a warmValue for an item that was raw and cold. It reports whether the item should become warm.
func (it item) prepareWarm(length int) bool {
	st := it.d.st
	form, ok := it.form()
	if !ok || it.builtByEdits() || length >= longEdit && length > st.warmRoom() {
		return false
	}
	d := st.compression.plan.For(form, it.key())
	st.compression.edit.warmValue = warmValue{dictionary: d}
	return d != nil
}

// forgetEdit removes the warmValue that the item had before the current edit.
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

// beginOverwrite is called before a value is replaced. If the key is frequently used, the overwrite is treated as an
// edit.
func (it item) beginOverwrite() (isEdit bool) {
	st := it.d.st
	z := st.compression
	if st.compressed(it.s) {
		isEdit = z.plan != nil && st.shouldWarm(it.s.hash, it.length())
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

// endOverwrite is called after the value is replaced, if beginOverwrite returned true.
func (it item) endOverwrite() {
	if _, ok := it.form(); ok && !it.large() {
		it.endEdit()
		return
	}
	it.d.st.forgetEdit()
	it.compress(it.length())
}

// maxSkipped limits how many recently used values a series of coolNext calls skips. After that, it cools those too.
const maxSkipped = 16

// limitEdits is called after a call has added edit.debt bytes to the warm pool. While the pool is over its size, it
// cools values that it picks with the CLOCK algorithm. It stops once it has freed that many bytes, or the store is down
// to its guaranteed share.
func (st *store) limitEdits() {
	w, e, pool := &st.compression.warm, &st.compression.edit, st.warmPool()
	limit := max(w.bytes-e.debt, st.ownWarmBytes())
	e.debt = 0
	if v := w.find(e.cell); v != nil && int(v.bytes) > pool { // too large to fit even if all other values cooled
		st.cool(v, item.compressWith)
	}
	for passed := 0; w.bytes > limit && st.warmRoom() < 0; {
		st.coolNext(&passed)
	}
}

// coolNext advances the clock hand and cools that warm value, or skips it if it was used recently. It returns the work
// done.
func (st *store) coolNext(passed *int) (work int) {
	w, e := &st.compression.warm, &st.compression.edit
	e.hand = (e.hand + 1) % len(w.all)
	v := &w.all[e.hand]
	if v.marked && *passed < maxSkipped {
		v.marked = false
		*passed++
		return 0
	}
	return st.cool(v, item.compressWith)
}

// cool drops a warm value's decoded copy, or compresses its raw record. It returns the work done.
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
	if !z.plan.Retires(d) { // try the old dictionary first, as the one for new values may fit this value badly
		compress(it, d)
	}
	if planned != d && z.long == long {
		compress(it, planned)
	}
	// If compression was deferred because the value is long, continueLong removes the warmValue instead.
	if z.long == long {
		st.forgetWarm(cell)
	}
	return work
}

// itemOf returns the item for record r, or the zero item if its database has been flushed.
func (st *store) itemOf(r ref) item {
	k := st.layout.Key(st.key(r))
	for d := range st.shards[st.layout.firstAncestor(int(k.Shard))].home(0, &k).whole.eachDict {
		if pn, i, ok := d.find(k.Hash, k.Bytes); ok && d.item(pn, i).s.ref == r {
			return d.item(pn, i)
		}
	}
	return item{}
}
