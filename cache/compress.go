package cache

import (
	"bytes"
	"encoding/binary"
	"slices"

	"duva/cache/internal/dense"
	"duva/cache/internal/dense/training"
	"duva/cache/internal/json"
	"duva/resp"
)

// Compression is a private layout of one node's records. store.value decodes a value, so commands, cuts and digests see
// the raw bytes, and replicas may differ in the setting. The vlen of a compressed record is:
//
//	| 0 | 1 | external 1 | dictionary 8 | raw length 21 |
//
// The compressed bytes follow the key. If they are too long for a cell, the value is external, and the number of their
// blob follows instead. Such an item lacks metaBlob, so nobody shares or patches these bytes.
const (
	isCompressed    = 1 << 30
	isExternal      = 1 << 29
	dictionaryShift = 21
	rawLengthMask   = 1<<dictionaryShift - 1
	dictionarySlots = 256 // of a store; beyond them, values stay raw

	shortestCompressed = 32
	longestCompressed  = 1 << 20
)

// Compression says which values a Space compresses.
type Compression uint8

const (
	CompressNone    Compression = iota // compressed values stay so, because they might not fit otherwise
	CompressLearned                    // those that shrink with a dictionary of the Trainer
	CompressAll                        // for tests: even those that grow, and decoded bytes are spoilt after each call
)

// compression is the state of a store that compresses values, or has done so.
type compression struct {
	mode    Compression
	plan    *training.Plan
	slots   []dictionarySlot // by the number in a record
	encoder *dense.Encoder   // nil: it was not needed yet

	values, external int // numbers of compressed values
	raw, stored      int // their bytes

	arena   []byte // has the values that the present call has decoded
	last    []byte // the last of these, or nil
	lastRef ref

	edits    edits
	sweep    compressionSweep
	long     *longValue // may be nil
	learning learning
}

// dictionarySlot keeps a dictionary for the records of one store.
type dictionarySlot struct {
	dictionary *dense.Dictionary // nil: the slot is free
	raw        int               // bytes of its values
}

// SetCompression sets which values are compressed. The caller holds all owners of the Space.
func (s *Space) SetCompression(mode Compression) {
	for _, st := range s.stores {
		if st.compression == nil && mode != CompressNone {
			st.compression = new(compression)
		}
		if z := st.compression; z != nil && z.mode != mode {
			z.begin(mode)
		}
	}
}

func (z *compression) begin(mode Compression) {
	z.mode, z.plan, z.sweep, z.learning.forget = mode, nil, compressionSweep{}, true
	if mode == CompressAll {
		z.plan = testPlan()
	}
}

// resetCompression follows the deletion of all records. Dictionaries have pieces of deleted values, so they are dropped
// too. The pointer stays, because the calls of other owners read it.
func (st *store) resetCompression() {
	if z := st.compression; z != nil {
		mode := z.mode
		*z = compression{}
		z.begin(mode)
	}
}

// CompressionStats describes the compressed values of a Space.
type CompressionStats struct {
	Values          int
	Raw, Stored     int // their bytes
	DictionaryBytes int
}

// Compressed returns the figures of compression.
func (s *Space) Compressed() (t CompressionStats) {
	for _, st := range s.stores {
		if z := st.compression; z != nil {
			t.add(CompressionStats{z.values, z.raw, z.stored, z.learning.bytes})
		}
	}
	return t
}

func (t *CompressionStats) add(o CompressionStats) {
	t.Values += o.Values
	t.Raw += o.Raw
	t.Stored += o.Stored
	t.DictionaryBytes += o.DictionaryBytes
}

// dictionaryBytes returns the store's part of the memory of the dictionaries. It differs between replicas.
func (st *store) dictionaryBytes() int {
	if st.compression == nil {
		return 0
	}
	return st.compression.learning.bytes
}

// hasExternal reports whether some item has a blob although it lacks metaBlob.
func (st *store) hasExternal() bool { return st.compression != nil && st.compression.external > 0 }

// compressed reports whether the value in a place is compressed.
func (st *store) compressed(s *place) bool { return st.compression != nil && st.header(s) != 0 }

// header returns the vlen of a compressed record, or else 0.
func (st *store) header(s *place) uint32 {
	if vlen := binary.LittleEndian.Uint32(st.slabs.At(s.ref)[4:]); vlen&isCompressed != 0 && s.meta&metaBlob == 0 {
		return vlen
	}
	return 0
}

// payload returns the compressed bytes of a record, which any bytes may follow, and their memory.
func (st *store) payload(r ref, vlen uint32) (b []byte, memory int) {
	b = st.slabs.At(r)
	at := recordHeader + int(binary.LittleEndian.Uint32(b))
	if vlen&isExternal == 0 {
		return b[at:], st.slabs.Size(r) - at
	}
	b = st.blobs.at(binary.LittleEndian.Uint32(b[at:])).b
	return b, cap(b)
}

func (z *compression) slotOf(vlen uint32) *dictionarySlot {
	return &z.slots[uint8(vlen>>dictionaryShift)]
}

// arenaBytes is the size of an arena. A call that decodes more takes a new one, and leaves this one to the garbage
// collector. So decoded bytes stay valid, but a long MGET does not keep them all.
const arenaBytes = 32 << 10

// decode returns the raw bytes of a compressed record. They are valid until the end of the call. Like those of a blob,
// resp.OwnedBytes or more have memory of their own.
func (st *store) decode(r ref, vlen uint32) []byte {
	z, length := st.compression, int(vlen&rawLengthMask)
	if z.last != nil && z.lastRef == r {
		return z.last
	}
	var buffer []byte
	if size := length + dense.Slack; length >= resp.OwnedBytes {
		buffer = make([]byte, size)
		st.dropped += uint64(size)
	} else {
		if cap(z.arena)-len(z.arena) < size {
			z.arena = make([]byte, 0, arenaBytes)
		}
		buffer, z.arena = z.arena[len(z.arena):][:size], z.arena[:len(z.arena)+length]
	}
	z.last, z.lastRef = st.decodeInto(buffer, r, vlen), r
	return z.last
}

func (st *store) decodeInto(buffer []byte, r ref, vlen uint32) []byte {
	compressed, _ := st.payload(r, vlen)
	value, ok := st.compression.slotOf(vlen).dictionary.Decode(buffer, compressed)
	if !ok { // it was decoded before it was stored
		panic("cache: a compressed value is damaged in memory")
	}
	return value
}

// borrow passes the raw bytes of a compressed item to a function that does not keep them. It leaves no garbage.
func (it item) borrow(use func(value []byte)) {
	st := it.d.st
	z, vlen := st.compression, st.header(it.s)
	if length := int(vlen & rawLengthMask); length >= resp.OwnedBytes && st.recycler != nil {
		buffer := st.recycler.Make(length + dense.Slack)[:length+dense.Slack]
		use(st.decodeInto(buffer, it.s.ref, vlen))
		st.dropped += uint64(st.recycler.Free(buffer))
		return
	}
	z.last = nil // an earlier result may still be in use
	value := st.decode(it.s.ref, vlen)
	use(value)
	if z.last = nil; len(value) < resp.OwnedBytes {
		z.arena = z.arena[:len(z.arena)-len(value)]
	}
}

// endDecoding lets the next call use the arenas of some keys again.
func (s *Space) endDecoding(keys []Key) {
	for i := range keys {
		s.store(&keys[i]).endDecoding()
	}
}

func (st *store) endDecoding() {
	z := st.compression
	if z == nil || len(st.jobs) > 0 { // a job may have paused with decoded bytes
		return
	}
	if z.mode == CompressAll {
		clear(z.arena)
	}
	z.arena, z.last = z.arena[:0], nil
}

// form returns the form of a value for its dictionary, and reports whether it may be compressed.
func (it item) form() (_ training.Form, ok bool) {
	if it.s.meta&metaInt != 0 || len(it.key()) > bigKey {
		return 0, false
	}
	switch it.kind() {
	case KindString:
		return training.String, true
	case KindHash:
		return training.Hash, !it.large()
	case kindModule:
		return training.Document, it.holds(json.Type)
	}
	return 0, false // commands change the others in place
}

// promising reports whether a raw value may be worth compressing.
func (it item) promising() bool {
	st := it.d.st
	all, length := st.compression.mode == CompressAll, it.length()
	if length == 0 || length > longestCompressed || length < shortestCompressed && !all {
		return false
	}
	// PFCOUNT writes into its HyperLogLog, although it is a read.
	value := st.value(it.s)
	return !bytes.HasPrefix(value, []byte("HYLL")) && (all || dense.Promising(value))
}

// patchwork reports whether commands like APPEND and SETBIT have built a raw string. More of them will follow.
func (it item) patchwork() bool {
	return it.s.meta&(metaKind|metaRaw) == uint32(KindString)|metaRaw && !it.d.st.compressed(it.s)
}

// compress compresses a value that has just been stored.
func (it item) compress() {
	z := it.d.st.compression
	z.learning.written += it.length()
	if z.plan == nil || it.patchwork() {
		return
	}
	if form, ok := it.form(); ok {
		it.compressWith(z.plan.For(form, it.key()))
	}
}

// dictionary returns the dictionary of a value, or the one that it had before an edit, or nil.
func (it item) dictionary() *dense.Dictionary {
	z := it.d.st.compression
	if z == nil {
		return nil
	}
	if vlen := it.d.st.header(it.s); vlen != 0 {
		return z.slotOf(vlen).dictionary
	}
	if e := z.edits.find(it); e != nil {
		return e.dictionary
	}
	if z.long != nil && z.long.is(it) {
		return z.long.Dictionary
	}
	return nil
}

// inherit offers the dictionary of its source to a value that was copied or renamed. The one for its new prefix may fit
// badly, or not exist, and no budget expects such a command to need memory.
func (s *Space) inherit(db int, k *Key, d *dense.Dictionary) {
	if d != nil {
		s.locate(db, k).compressWith(d)
	}
}

// compressWith compresses a value with a dictionary, which may be nil, unless it is smaller as it is. Like a move by
// the slabs, this is no change for cuts and watchers. The old record stays readable until the store settles.
func (it item) compressWith(d *dense.Dictionary) {
	if value, most := it.beginCompression(d); value != nil {
		if compressed, ok := it.d.st.compression.encoder.Encode(d, value, most); ok {
			it.storeCompressed(d, compressed, len(value))
		}
	}
}

// beginCompression returns the raw value and the longest result that would be a gain, or nil if none is likely.
func (it item) beginCompression(d *dense.Dictionary) (value []byte, most int) {
	st := it.d.st
	z, vlen := st.compression, st.header(it.s)
	if _, ok := it.form(); !ok || d == nil {
		return nil, 0
	}
	if vlen == 0 && !it.promising() || vlen != 0 && z.slotOf(vlen).dictionary == d {
		return nil, 0
	}
	value = st.value(it.s)
	most = training.Most(len(value))
	switch {
	case z.mode == CompressAll:
		most = 2 * len(value)
	case vlen != 0: // the cell has a margin, so an equally good dictionary wins, and the old one can be retired
		_, most = st.payload(it.s.ref, vlen)
	}
	if z.encoder == nil {
		z.encoder = new(dense.Encoder)
	}
	return value, most
}

func (it item) storeCompressed(d *dense.Dictionary, compressed []byte, length int) {
	st, key := it.d.st, it.key()
	number, ok := st.compression.numberOf(d)
	if !ok {
		return
	}
	vlen := uint32(isCompressed | number<<dictionaryShift | length)
	if !inCell(len(key), len(compressed)) {
		vlen |= isExternal
		compressed = binary.LittleEndian.AppendUint32(st.digits[:0], st.newBlob(blob{b: bytes.Clone(compressed)}))
	}
	// The cell is a regular one, because the slabs may move a record out of a fitted one, and so change its memory.
	r := st.slabs.Alloc(recordHeader + len(key) + len(compressed))
	cell := st.slabs.At(r)
	binary.LittleEndian.PutUint32(cell, uint32(len(key)))
	binary.LittleEndian.PutUint32(cell[4:], vlen)
	copy(cell[recordHeader+copy(cell[recordHeader:], key):], compressed)
	st.countCompressed(r, vlen, 1)

	old := *it.s
	it.s.ref, it.s.meta = r, old.meta&^metaBlob
	st.freeRecord(old.ref, old.meta)
}

// numberOf returns the slot of a dictionary, or gives it a free one.
func (z *compression) numberOf(d *dense.Dictionary) (number int, ok bool) {
	for _, wanted := range [...]*dense.Dictionary{d, nil} {
		if i := slices.IndexFunc(z.slots, func(s dictionarySlot) bool { return s.dictionary == wanted }); i >= 0 {
			z.slots[i].dictionary = d
			return i, true
		}
	}
	if len(z.slots) == dictionarySlots {
		return 0, false
	}
	z.slots = append(z.slots, dictionarySlot{dictionary: d})
	return len(z.slots) - 1, true
}

// countCompressed adds a record to the figures, or subtracts it if the sign is -1.
func (st *store) countCompressed(r ref, vlen uint32, sign int) {
	z, length := st.compression, sign*int(vlen&rawLengthMask)
	_, memory := st.payload(r, vlen)
	z.values, z.raw, z.stored = z.values+sign, z.raw+length, z.stored+sign*memory
	if vlen&isExternal != 0 {
		z.external += sign
	}
	slot := z.slotOf(vlen)
	if slot.raw += length; slot.raw == 0 {
		slot.dictionary, z.learning.changed = nil, true
	}
}

// freeCompressed is freeRecord for a compressed record.
func (st *store) freeCompressed(s *place) {
	vlen := st.header(s)
	st.countCompressed(s.ref, vlen, -1)
	if vlen&isExternal != 0 {
		st.freeBlob(binary.LittleEndian.Uint32(st.slabs.At(s.ref)[recordHeader+len(st.key(s.ref)):]))
	}
	st.compression.last = nil // another record may get this cell
	st.slabs.Release(s.ref)
}

// expand stores a compressed value raw.
func (it item) expand() {
	if st := it.d.st; st.compressed(it.s) {
		it.d.setValue(it.pn, it.i, it.key(), value{b: st.value(it.s), flags: it.s.meta & (metaKind | metaRaw)})
	}
}

// externalBytes returns the memory that a compressed value has outside its cell.
func (it item) externalBytes() int {
	vlen := it.d.st.header(it.s)
	if vlen&isExternal == 0 {
		return 0
	}
	_, memory := it.d.st.payload(it.s.ref, vlen)
	return memory + blobOverhead
}

// savedBytes returns how much more memory a value would take raw.
func (it item) savedBytes() int {
	if !it.d.st.compressed(it.s) {
		return 0
	}
	_, memory := it.d.st.payload(it.s.ref, it.d.st.header(it.s))
	return it.length() - memory
}
