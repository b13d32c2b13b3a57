package cache

import (
	"bytes"
	"encoding/binary"

	"duva/cache/compress/dictcodec"
	"duva/cache/internal/slab"
	"duva/resp"
)

// Commands can read and modify a few bytes of a long compressed string without decoding all of it:
//
//   - A read finds its place in the compressed bytes with a seek index (dictcodec.Index), which the first such read
//     builds. Reads don't modify the record, and seek indexes don't count toward maxmemory.
//   - An edit is appended to an edit log after the compressed bytes; see dictcodec.Edited and slotUse. The string
//     doesn't have to be decoded until the record has no room for more edits, so all of them share that cost. The space
//     that the log adds to a record doesn't count toward maxmemory either, or it would make a full server reject
//     writes.
const (
	shortestInParts = 2 << 10 // a shorter string can be recompressed in a few microseconds

	// A record grows to hold its edit log only while the log is under 1/editsPart of the compressed size.
	editsPart = 32

	// A value with fewer than cachedIndexThreshold compressed bytes builds a temporary seek index on each read. This
	// keeps cached indexes, including their overhead, within about 1/32 of the compressed size.
	cachedIndexThreshold = 4 << 10
	indexOverhead        = 64

	// Seek indexes and edit logs share an allowance on top of the warm pool, which holds decompressed values (see
	// compress_warm.go). The allowance is 1/allowancePart of the pool's size. Once it is used up, new seek indexes are
	// not cached. Edit logs may use only half of it, computed from the pool's initial size. After that, an edit must
	// fit in its record's slack.
	//
	// The node allows the pool to overshoot by 3/5, which is 1/ownPart + 1/hotPart + 1/allowancePart.
	allowancePart = 10
	minAllowance  = 512 << 10 // bytes, for all owners together

	// Each store counts how often item.extend recompresses a string's tail, across all strings. After maxExtensions
	// times, extend declines one edit, and the edited string is decompressed instead. This lets a frequently edited
	// string become warm even if the pool is full.
	maxExtensions = 15
)

// inParts returns a string's record, and reports whether it is compressed and long enough for partial reads and edits.
func (it item) inParts() (c compressedCell, ok bool) {
	st := it.d.st
	if !st.compressed(it.s) {
		return c, false
	}
	c = st.compressedRecord(it.s, st.header(it.s))
	return c, c.length() >= shortestInParts || st.compression.mode == CompressAll
}

func (c *compressedCell) slot() *dictionarySlot { return c.cells.slotOf(c.vlen) }

// memory returns the compressed bytes, including any slack after them.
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

// fewBytes returns bytes [from, to) of a string that supports partial reads. The result is valid until the end of the
// call. It returns nil for other strings, or if the range is too long.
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

// readPart implements item.read for a string that supports partial reads.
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
	var short [cachedIndexThreshold/dictcodec.IndexedBytes + 1]uint32
	v, index := c.value(), dictcodec.Index(nil)
	switch {
	case at >= v.Length: // past the compressed part, so only edits have written there
	case len(v.Compressed) < cachedIndexThreshold:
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

// countPartialRead records a partial read, and gives a frequently read string a decoded copy. In a full cache, that
// takes more reads (hotUses). If the pool is full, a string with an edit log gets no copy, because the next edit would
// drop it.
func (st *store) countPartialRead(c *compressedCell) {
	uses := hotUses
	// If the pool has more room than its initial size, it has borrowed free memory, so the cache is not full.
	if st.poolHolds(st.initialWarmPool() + c.length()) {
		uses = warmUses
	}
	if st.compression.warm.countUse(c.name) >= uses && (!c.slot().edited || st.poolHolds(c.length())) {
		st.warmCopy(c)
	}
}

// poolHolds reports whether the pool has room for a raw string of the given length, plus 25% for growth.
func (st *store) poolHolds(length int) bool { return length+length/4+warmOverhead <= st.warmRoom() }

// seekIndex returns a seek index that covers at least the bytes before end. It caches a new index if there is room.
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

// partsAllowance returns how many bytes the store's seek indexes and edit logs may use on top of a pool of the given
// size.
func (st *store) partsAllowance(pool int) int {
	return max(pool/allowancePart, minAllowance) / st.layout.Owners
}

// seekIndexRoom returns how many bytes are left for more seek indexes. The result may be negative.
func (st *store) seekIndexRoom() int {
	w := &st.compression.warm
	return st.partsAllowance(st.warmPool()) - w.editLogBytes - w.indexBytes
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
	if len(w.seekIndexes) == 0 { // Go maps never shrink
		w.seekIndexes = nil
	}
}

// editPart applies e to a string while keeping it compressed. If it returns false, the caller must edit the raw string
// instead. The caller must have called dict.touchItem.
func (it item) editPart(e dictcodec.Edit) (ok bool) {
	c, ok := it.inParts()
	if !ok {
		return false
	}
	st, z, length := c.in, c.in.compression, max(c.length(), e.End())
	if !z.covers(length) || it.becomesHyperLogLog(e) {
		return false
	}
	if z.warm.find(c.id) != nil && st.warmRoom() >= 0 { // the raw string can take the decoded copy's place in the pool
		return false
	}
	if it.logEditInPlace(&c, e, length) {
		return true
	}
	z.begun = true
	return it.logEditInCopy(&c, e, length) || it.extend(&c, e, length)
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

// logEditInPlace appends e to the record's existing edit log. It returns false if there is no log or no room.
func (it item) logEditInPlace(c *compressedCell, e dictcodec.Edit, length int) bool {
	if !c.slot().edited || !dictcodec.Edited(c.memory()).Add(e) {
		return false
	}
	st, vlen := c.in, c.vlen&^rawLengthMask|uint32(length)
	binary.LittleEndian.PutUint32(st.slabs.At(it.s.ref)[4:], vlen)
	st.countCompressed(it.s.ref, vlen, 1) // add before subtracting, so that the slot keeps its dictionary
	st.countCompressed(it.s.ref, c.vlen, -1)
	st.compression.forgetDecoded()
	st.forgetWarm(c.id)
	return true
}

// grownForNotes returns how much less memory a compressed record would use without its edit log. The result depends
// only on the record, so it is the same after a restart.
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
		memory = 0 // already included in the cell's size
	}
	return max(st.slabs.Size(r)+memory-slab.CellFor(recordHeader+key+compressed), 0)
}

// heapBytes returns how much memory Go allocates for a value of the given length, which must be at least
// resp.OwnedBytes.
func heapBytes(length int) int {
	for _, class := range [...]int{24576, 27264, 28672} {
		if length <= class {
			return class
		}
	}
	const page = 8 << 10
	return (length + page - 1) / page * page
}

// countEditLog adds a record's grownForNotes to the totals, or subtracts it if sign is -1.
func (st *store) countEditLog(r ref, vlen uint32, sign int) {
	w, grown := &st.compression.warm, sign*st.grownForNotes(r, vlen)
	w.editLogBytes += grown
	w.spared += grown
}

// logEditInCopy replaces the record with a new one whose edit log includes e. It returns false if the log would use too
// much memory.
func (it item) logEditInCopy(c *compressedCell, e dictcodec.Edit, length int) bool {
	st, z, v := c.in, c.in.compression, c.value()
	use, maxLog := slotUse{v.Dictionary, true}, len(v.Compressed)/editsPart
	if z.mode == CompressAll {
		maxLog += shortestCompressed
	}
	// Edit logs can't be released when the cache fills up, so their allowance ignores any free memory that the pool has
	// borrowed.
	mayGrow := z.warm.editLogBytes < st.partsAllowance(st.initialWarmPool())/2
	// The log has to fit in the record's slack. Slack is zeroed, so counting the trailing zeros rules out most edits
	// that wouldn't fit, without copying the value first.
	if !mayGrow {
		maxLog = len(v.Compressed) - len(bytes.TrimRight(v.Compressed, "\x00"))
	}
	if len(v.Edits)+e.Size() > maxLog || !z.hasSlotForUse(use) {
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

// extend recompresses the tail of a string, with e and all logged edits applied. It returns false if that fails or if
// making the string raw is better: the pool has room for it, most of it would have to be recompressed anyway, or
// maxExtensions has been reached.
func (it item) extend(c *compressedCell, e dictcodec.Edit, length int) (ok bool) {
	st, z, v := c.in, c.in.compression, c.value()
	unchanged := min(v.Unchanged(), e.At)
	if unchanged < length/2 || st.poolHolds(length) {
		return false
	}
	if z.edit.extensions == maxExtensions {
		z.edit.extensions = 0
		return false
	}
	z.edit.extensions++
	var compressed []byte
	st.withBuffer(length, func(buffer []byte) {
		value := v.Decode(buffer, length)
		e.Apply(value, 0)
		compressed, ok = z.needEncoder(st.recycler).EncodeRest(&v, unchanged, value, z.maxCompressedLen(length))
	})
	st.dropped += uint64(cap(compressed))
	z.learning.written += max(len(compressed)-len(v.Compressed), 0)
	return ok && it.storeCompressed(v.Dictionary, compressed, length)
}
