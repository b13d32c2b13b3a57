package cache

import (
	"duva/cache/internal/dictcodec"
	"duva/resp"
)

// decoding has the values and leaves that the present call has decoded.
type decoding struct {
	begun bool
	arena []byte
	last  [4]decodedCell // the search for a field goes back and forth between leaves
	count int            // of the cells that have been added to last

	leafDictionary *dictcodec.Dictionary // of the last leaf; nil: there was none
}

type decodedCell struct {
	cell  cellID
	value []byte
}

// arenaBytes is the size of an arena. A call that decodes more takes a new one, and leaves this one to the garbage
// collector. So decoded bytes stay valid, but a long MGET does not keep them all.
const arenaBytes = 32 << 10

// compressedCell refers to a compressed record or leaf.
type compressedCell struct {
	in    *store // whose slabs have it
	cells *compressedCells
	id    cellID
	vlen  uint32
	name  uint32 // see warmValues.countUse
}

func (st *store) compressedRecord(s *place, vlen uint32) compressedCell {
	return compressedCell{st, &st.compression.compressedCells, cellID(s.ref), vlen, s.hash}
}

func (c *compressedCell) length() int { return int(c.vlen & rawLengthMask) }

// decodeInto needs a buffer with room for the value and dictcodec.Slack.
func (c *compressedCell) decodeInto(buffer []byte) []byte {
	if c.slot().edited {
		v := c.value()
		return v.Decode(buffer, c.length())
	}
	compressed, _ := c.in.payload(ref(c.id), c.vlen)
	value, ok := c.slot().dictionary.Decode(buffer[:c.length()+dictcodec.Slack], compressed)
	if !ok { // it was decoded before it was stored
		panic("cache: a compressed value is damaged in memory")
	}
	return value
}

func (st *store) decodeRecord(s *place, vlen uint32) []byte {
	c := st.compressedRecord(s, vlen)
	return st.decode(&c)
}

// decode returns the raw bytes of a cell. They are valid until the end of the call. Like those of a blob,
// resp.OwnedBytes or more have memory of their own.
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

// decoded returns the raw bytes of a cell if the call has just decoded it, or else nil.
func (d *decoding) decoded(cell cellID) []byte {
	for i := range min(d.count, len(d.last)) {
		if d.last[i].cell == cell {
			return d.last[i].value
		}
	}
	return nil
}

// arenaRoom returns the free part of an arena, which suffices to decode a short value.
func (st *store) arenaRoom(length int) []byte {
	z := st.compression
	if cap(z.arena)-len(z.arena) < length+dictcodec.Slack {
		st.dropped += uint64(cap(z.arena))
		z.arena = make([]byte, 0, arenaBytes)
	}
	return z.arena[len(z.arena):]
}

// warmCopy counts a read of a cell. It returns the raw bytes if the cell is warm or becomes so, and otherwise nil.
func (st *store) warmCopy(c *compressedCell) []byte {
	w, length := &st.compression.warm, c.length()
	if length < shortestCopy {
		return nil
	}
	if v := w.find(c.id); v != nil {
		w.use(v)
		return v.copy
	}
	if !st.warms(c.name, length) {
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

// borrow passes the raw bytes of a compressed item to a function that neither keeps them nor decodes others. It leaves
// no garbage, and does not count as a use.
func (it item) borrow(use func(value []byte)) {
	st := it.d.st
	c := st.compressedRecord(it.s, st.header(it.s))
	st.withBuffer(c.length(), func(buffer []byte) { use(c.decodeInto(buffer)) })
}

// withBuffer lends the room to decode a value to a function that decodes no other.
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

// forgetDecoded must be called when a compressed cell is freed or moved, because another one may take its place.
func (d *decoding) forgetDecoded() {
	if d.count > 0 {
		clear(d.last[:])
		d.count = 0
	}
}

// endDecoding lets the next call use the arenas of some keys again.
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
	if z != nil && z.begun && len(st.jobs) == 0 { // a job may have paused with decoded bytes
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
