package cache

import (
	"duva/cache/compress/dictcodec"
	"duva/resp"
)

// decoding holds the values and leaves that the current call has decoded.
type decoding struct {
	begun bool
	arena []byte
	last  [4]decodedCell // recently decoded cells; several, because a field lookup alternates between leaves
	count int            // number of cells added to that ring buffer

	leafDictionary *dictcodec.Dictionary // dictionary of the last leaf decoded, or nil
}

type decodedCell struct {
	cell  cellID
	value []byte
}

// arenaBytes is the size of a decoding arena. A call that fills an arena allocates a new one and leaves the old one to
// the garbage collector. That way decoded bytes stay valid, but a long MGET does not pin all of them.
const arenaBytes = 32 << 10

// compressedCell refers to a compressed record or leaf.
type compressedCell struct {
	in    *store // the store whose slabs hold the cell
	cells *compressedCells
	id    cellID
	vlen  uint32
	name  uint32 // identifies the value in access counts; see warmValues.countUse
}

func (st *store) compressedRecord(s *place, vlen uint32) compressedCell {
	return compressedCell{st, &st.compression.compressedCells, cellID(s.ref), vlen, s.hash}
}

func (c *compressedCell) length() int { return int(c.vlen & rawLengthMask) }

// decodeInto decodes the cell into buffer, which must have room for the value plus dictcodec.Slack.
func (c *compressedCell) decodeInto(buffer []byte) []byte {
	if c.slot().edited {
		v := c.value()
		return v.Decode(buffer, c.length())
	}
	compressed, _ := c.in.payload(ref(c.id), c.vlen)
	value, ok := c.slot().dictionary.Decode(buffer[:c.length()+dictcodec.Slack], compressed)
	if !ok { // the encoding was verified before it was stored
		panic("cache: a compressed value is damaged in memory")
	}
	return value
}

func (st *store) decodeRecord(s *place, vlen uint32) []byte {
	c := st.compressedRecord(s, vlen)
	return st.decode(&c)
}

// decode returns a cell's raw bytes, which are valid until the end of the call. As with blobs, a value of at least
// resp.OwnedBytes gets its own allocation.
func (st *store) decode(c *compressedCell) []byte {
	z, length := st.compression, c.length()
	if value := z.decoded(c.id); value != nil {
		return value
	}
	value := st.warmCopy(c)
	switch {
	case value != nil:
	case length >= resp.OwnedBytes:
		value = c.decodeInto(make([]byte, length+dictcodec.Slack))
		st.dropped += uint64(length)
	default:
		value = c.decodeInto(st.arenaRoom(length))
		z.arena = z.arena[:len(z.arena)+length]
	}
	z.last[z.count%len(z.last)] = decodedCell{c.id, value}
	z.count++
	z.begun = true
	return value
}

// decoded returns a cell's raw bytes if the current call decoded it recently, and nil otherwise.
func (d *decoding) decoded(cell cellID) []byte {
	for i := range min(d.count, len(d.last)) {
		if d.last[i].cell == cell {
			return d.last[i].value
		}
	}
	return nil
}

// arenaRoom returns free arena space that is large enough to decode a short value of the given length.
func (st *store) arenaRoom(length int) []byte {
	z := st.compression
	if cap(z.arena)-len(z.arena) < length+dictcodec.Slack {
		st.dropped += uint64(cap(z.arena))
		z.arena = make([]byte, 0, arenaBytes)
	}
	return z.arena[len(z.arena):]
}

// warmCopy records a read of a cell, unless its value is too short to be worth caching. A frequently read cell is warm,
// meaning that it keeps a decoded copy. warmCopy returns that copy if the cell is warm or has just become warm, and nil
// otherwise.
func (st *store) warmCopy(c *compressedCell) []byte {
	w, length := &st.compression.warm, c.length()
	if length < shortestCopy {
		return nil
	}
	if v := w.find(c.id); v != nil {
		w.use(v)
		return v.copy
	}
	if !st.shouldWarm(c.name, length) {
		return nil
	}
	value := c.decodeInto(make([]byte, length+dictcodec.Slack))
	st.keepWarm(&warmValue{cell: c.id, copy: value, reused: true, bytes: int32(length + warmOverhead)})
	return value
}

// appendCompressed appends a compressed string to a reply.
func (it item) appendCompressed(r *resp.Reply) {
	st := it.d.st
	c := st.compressedRecord(it.s, st.header(it.s))
	switch value := st.warmCopy(&c); {
	case len(value) >= resp.BlobBytes:
		r.Blob(value)
	case r.HasParts() && it.appendPacked(r):
	case value != nil:
		r.Bulk(value)
	default:
		it.borrow(r.Bulk)
	}
}

// borrow decodes a compressed item and passes the raw bytes to use, which must not retain them or decode other values.
// It normally creates no garbage, and does not count as an access.
func (it item) borrow(use func(value []byte)) {
	st := it.d.st
	c := st.compressedRecord(it.s, st.header(it.s))
	st.withBuffer(c.length(), func(buffer []byte) { use(c.decodeInto(buffer)) })
}

// withBuffer calls use with a temporary buffer for decoding a value of the given length. use must not decode any other
// value.
func (st *store) withBuffer(length int, use func(buffer []byte)) {
	switch {
	case length < resp.OwnedBytes:
		use(st.arenaRoom(length))
	case st.recycler == nil:
		use(make([]byte, length+dictcodec.Slack))
		st.dropped += uint64(length)
	default:
		buffer := st.recycler.Make(length + dictcodec.Slack)[:length+dictcodec.Slack]
		use(buffer)
		st.dropped += uint64(st.recycler.Free(buffer))
	}
}

// forgetDecoded must be called when a compressed cell is freed or moved, because another value may reuse the cell.
func (d *decoding) forgetDecoded() {
	if d.count > 0 {
		clear(d.last[:])
		d.count = 0
	}
}

// endDecoding resets the decoding arenas in the stores of the given keys, so that the next call can reuse them.
func (s *Space) endDecoding(keys []Key) {
	if len(s.stores) == 1 {
		s.stores[0].endDecoding()
		return
	}
	for i := range keys {
		s.store(&keys[i]).endDecoding()
	}
}

func (st *store) endDecoding() {
	z := st.compression
	if z != nil && z.begun && len(st.jobs) == 0 { // a paused command may still refer to decoded bytes
		z.dropDecoded()
	}
}

func (z *compression) dropDecoded() {
	if z.mode == CompressAll {
		clear(z.arena)
	}
	z.arena, z.leafDictionary, z.begun = z.arena[:0], nil, false
	z.forgetDecoded()
}
