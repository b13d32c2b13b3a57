package cache

import (
	"bytes"
	"encoding/binary"

	"duva/cache/internal/dictcodec"
	"duva/cache/internal/slab"
	"duva/resp"
)

// Commands read and change a few bytes of a long compressed string without decoding it:
//
//   - A read finds its symbols with a dictcodec.Index, which the first one builds. It changes no record, and an index does
//     not count towards maxmemory.
//   - An edit is noted behind the compressed bytes: see dictcodec.Edited and slotUse. Only when the record
//     has no room for more is the string decoded, and then all its edits share that cost. What a record grows
//     for its notes does not count towards maxmemory either, or a full server would refuse writes because of them.
const (
	shortestInParts = 2 << 10 // a shorter string is compressed again in a few microseconds

	// A record grows for its edits only while they take less than this part of it.
	editsPart = 32

	// With fewer compressed bytes, each read builds its own index. So the kept ones take at most a 32nd of these bytes.
	keptIndexFrom = 4 << 10
	indexOverhead = 64

	// Indexes and the growth for notes may add this part to the pool of warm values, and notes may take half of it.
	// With the other exceptions, that makes the three fifths that a node allows for. Beyond it, each read builds its
	// own index, and edits get only the unused bytes of their records.
	allowancePart  = 10
	leastAllowance = 512 << 10 // bytes for all owners

	// After so many calls of extend, a string becomes raw instead. So a busy one gets into a full pool.
	mostExtensions = 15
)

// inParts returns the record of a string, and reports whether it is compressed and long enough for this file.
func (it item) inParts() (c compressedCell, ok bool) {
	st := it.d.st
	if !st.compressed(it.s) {
		return c, false
	}
	c = st.compressedRecord(it.s, st.header(it.s))
	return c, c.length() >= shortestInParts || st.compression.mode == CompressAll
}

func (c *compressedCell) slot() *dictionarySlot { return c.cells.slotOf(c.vlen) }

// memory returns the compressed bytes, and the unused ones behind them.
func (c *compressedCell) memory() []byte {
	b, memory := c.in.payload(ref(c.id), c.vlen)
	return b[:memory]
}

func (c *compressedCell) value() dictcodec.Value {
	d := c.slot().dictionary
	if c.slot().edited {
		return dictcodec.Edited(c.memory()).Value(d)
	}
	return dictcodec.Value{Dictionary: d, Compressed: c.memory(), Length: c.length()}
}

// fewBytes returns the bytes from..to of a string that is read in parts. They are valid until the end of the call. It
// returns nil for other strings, and for many bytes.
func (it item) fewBytes(from, to int) []byte {
	c, ok := it.inParts()
	if !ok || to-from >= resp.OwnedBytes || to-from > max(c.length()/8, shortestCompressed) {
		return nil
	}
	st, z := c.in, c.in.compression
	if value := z.decoded(c.id); value != nil {
		return value[from:to]
	}
	b := st.arenaRoom(to - from)[:to-from]
	z.arena, z.begun = z.arena[:len(z.arena)+len(b)], true
	st.readPart(&c, b, from)
	return b
}

// readPart is item.read for a string that is read in parts.
func (st *store) readPart(c *compressedCell, to []byte, at int) {
	if at >= c.length() {
		return
	}
	to = to[:min(len(to), c.length()-at)]
	w := &st.compression.warm
	if warm := w.find(c.id); warm != nil {
		w.use(warm)
		copy(to, warm.copy[at:])
		return
	}
	st.compression.begun = true
	var short [keptIndexFrom/dictcodec.IndexedBytes + 1]uint32
	v, index := c.value(), dictcodec.Index(nil)
	switch {
	case at >= v.Length: // only edits have written there
	case len(v.Compressed) < keptIndexFrom:
		index = v.AppendIndex(short[:0], at+len(to))
	default:
		index = st.seekIndex(c.id, &v, at+len(to))
	}
	if v.Seek(to, at, index) {
		st.countPartialRead(c)
	} else if value := st.warmCopy(c); value != nil {
		copy(to, value[at:])
	} else {
		st.withBuffer(v.Length, func(buffer []byte) { v.Scan(to, at, index, buffer) })
	}
}

// countPartialRead gives a string in repeated use a decoded copy. In a full cache it has to be hot. In a full pool the
// next edit would drop the copy, so a string with edits gets none there.
func (st *store) countPartialRead(c *compressedCell) {
	uses := hotUses
	if st.poolHolds(st.firstWarmPool() + c.length()) { // the pool has borrowed free memory
		uses = warmUses
	}
	if st.compression.warm.countUse(c.name) >= uses && (!c.slot().edited || st.poolHolds(c.length())) {
		st.warmCopy(c)
	}
}

// poolHolds reports whether the pool has room for a raw string that grows.
func (st *store) poolHolds(length int) bool { return length+length/4+warmOverhead <= st.warmRoom() }

// seekIndex returns an index for at least the bytes before a position. It keeps a new one if there is room.
func (st *store) seekIndex(cell cellID, v *dictcodec.Value, end int) dictcodec.Index {
	w := &st.compression.warm
	if index := w.seekIndexes[cell]; index != nil {
		return index
	}
	index := make(dictcodec.Index, 0, len(v.Compressed)/dictcodec.IndexedBytes+1)
	if seekIndexBytes(index) > st.seekIndexRoom() {
		w.indexRefused = true
		st.dropped += uint64(seekIndexBytes(index))
		return v.AppendIndex(index, end)
	}
	if w.seekIndexes == nil {
		w.seekIndexes = map[cellID]dictcodec.Index{}
	}
	index = v.AppendIndex(index, v.Length)
	w.seekIndexes[cell] = index
	w.indexBytes += seekIndexBytes(index)
	w.outside += seekIndexBytes(index)
	return index
}

// partsAllowance returns the bytes that the indexes and notes of a store may take beside a pool of a size.
func (st *store) partsAllowance(pool int) int {
	return max(pool/allowancePart, leastAllowance) / st.layout.Owners
}

// seekIndexRoom returns the bytes that further indexes may take, which may be negative.
func (st *store) seekIndexRoom() int {
	w := &st.compression.warm
	return st.partsAllowance(st.warmPool()) - w.noteBytes - w.indexBytes
}

func (w *warmValues) dropSeekIndexes() {
	w.outside -= w.indexBytes
	w.seekIndexes, w.indexBytes, w.indexRefused = nil, 0, false
}

func seekIndexBytes(index dictcodec.Index) int { return 4*cap(index) + indexOverhead }

func (w *warmValues) moveSeekIndex(from, to cellID) {
	if index := w.seekIndexes[from]; index != nil {
		delete(w.seekIndexes, from)
		w.seekIndexes[to] = index
	}
}

func (w *warmValues) forgetSeekIndex(cell cellID) {
	if index := w.seekIndexes[cell]; index != nil {
		w.indexBytes -= seekIndexBytes(index)
		w.outside -= seekIndexBytes(index)
		delete(w.seekIndexes, cell)
	}
	if len(w.seekIndexes) == 0 { // a map never shrinks
		w.seekIndexes = nil
	}
}

// editPart changes a string that stays compressed. If it returns false, the caller has to edit the raw string. The
// caller must have called touch.
func (it item) editPart(e dictcodec.Edit) (ok bool) {
	c, ok := it.inParts()
	if !ok {
		return false
	}
	st, z, length := c.in, c.in.compression, max(c.length(), e.End())
	if !z.covers(length) || it.becomesHyperLogLog(e) {
		return false
	}
	if z.warm.find(c.id) != nil && st.warmRoom() >= 0 { // the raw string takes the place of its copy
		return false
	}
	if it.noteInPlace(&c, e, length) {
		return true
	}
	z.begun = true
	return it.noteInCopy(&c, e, length) || it.extend(&c, e, length)
}

func (it item) becomesHyperLogLog(e dictcodec.Edit) bool {
	var head [len(hyperLogLogMagic)]byte
	if e.At >= len(head) {
		return false
	}
	it.read(head[:], 0)
	e.Apply(head[:], 0)
	return string(head[:]) == hyperLogLogMagic
}

// noteInPlace adds an edit to the others, and reports whether their record has room for it.
func (it item) noteInPlace(c *compressedCell, e dictcodec.Edit, length int) bool {
	if !c.slot().edited || !dictcodec.Edited(c.memory()).Add(e) {
		return false
	}
	st, vlen := c.in, c.vlen&^rawLengthMask|uint32(length)
	binary.LittleEndian.PutUint32(st.slabs.At(it.s.ref)[4:], vlen)
	st.countCompressed(it.s.ref, vlen, 1) // first, so that the slot keeps its dictionary
	st.countCompressed(it.s.ref, c.vlen, -1)
	st.compression.forgetDecoded()
	st.forgetWarm(c.id)
	return true
}

// grownForNotes returns how much less memory a compressed record would take without its edits. It depends only on the
// record, so it is the same after a restart.
func (st *store) grownForNotes(r ref, vlen uint32) int {
	if !st.compression.slotOf(vlen).edited {
		return 0
	}
	b, memory := st.payload(r, vlen)
	key, compressed := len(st.key(r)), len(dictcodec.Edited(b).Value(nil).Compressed)
	if !inCell(key, compressed) {
		return max(memory-heapBytes(compressed), 0)
	}
	if vlen&isExternal == 0 {
		memory = 0 // it is part of the cell
	}
	return max(st.slabs.Size(r)+memory-slab.CellFor(recordHeader+key+compressed), 0)
}

// heapBytes returns the memory that Go allocates for a value of at least resp.OwnedBytes.
func heapBytes(length int) int {
	for _, class := range [...]int{24576, 27264, 28672} {
		if length <= class {
			return class
		}
	}
	const page = 8 << 10
	return (length + page - 1) / page * page
}

// countNotes adds the growth of a record for its notes to the sums, or subtracts it if the sign is -1.
func (st *store) countNotes(r ref, vlen uint32, sign int) {
	w, grown := &st.compression.warm, sign*st.grownForNotes(r, vlen)
	w.noteBytes += grown
	w.spared += grown
}

// noteInCopy writes a new record with a further edit. It returns false if the edits would take too much memory.
func (it item) noteInCopy(c *compressedCell, e dictcodec.Edit, length int) bool {
	st, z, v := c.in, c.in.compression, c.value()
	use, most := slotUse{v.Dictionary, true}, len(v.Compressed)/editsPart
	if z.mode == CompressAll {
		most += shortestCompressed
	}
	// Notes cannot give way when the cache fills, so they borrow no free memory.
	mayGrow := z.warm.noteBytes < st.partsAllowance(st.firstWarmPool())/2
	if !mayGrow { // unused bytes are zeros, so this estimate saves most copies that would not fit
		most = len(v.Compressed) - len(bytes.TrimRight(v.Compressed, "\x00"))
	}
	if len(v.Edits)+e.Size() > most || !z.takesUse(use) {
		return false
	}
	edited, ok := v.With(e)
	st.dropped += uint64(len(edited))
	if !ok || !mayGrow && len(edited) > len(c.memory()) {
		return false
	}
	old := *it.s
	it.s.ref, _ = st.newCompressed(it.key(), use, edited, length)
	z.warm.moveSeekIndex(c.id, cellID(it.s.ref))
	st.freeRecord(old.ref, old.meta)
	return true
}

// extend compresses the end of a string again, with all edits. It returns false if it is better to make the string raw:
// the pool has room for it, or most of it would have to be compressed anyway.
func (it item) extend(c *compressedCell, e dictcodec.Edit, length int) (ok bool) {
	st, z, v := c.in, c.in.compression, c.value()
	unchanged := min(v.Unchanged(), e.At)
	if unchanged < length/2 || st.poolHolds(length) {
		return false
	}
	if z.edit.extensions == mostExtensions {
		z.edit.extensions = 0
		return false
	}
	z.edit.extensions++
	var compressed []byte
	st.withBuffer(length, func(buffer []byte) {
		value := v.Decode(buffer, length)
		e.Apply(value, 0)
		compressed, ok = z.needEncoder(st.recycler).EncodeRest(&v, unchanged, value, z.most(length))
	})
	st.dropped += uint64(cap(compressed))
	z.learning.written += max(len(compressed)-len(v.Compressed), 0)
	return ok && it.storeCompressed(v.Dictionary, compressed, length)
}
