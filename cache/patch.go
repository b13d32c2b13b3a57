package cache

import "slices"

// While a dump or a reply refers to the memory of a large string, a command such as SETBIT must not change it. Copying 512 MB would stop
// all clients of the shard for a third of a second. So the command copies only the pieces that it changes: they are patches.
//
//	b        | piece 0 | piece 1 | piece 2 | ...     never changes
//	patches  | nil     | copy    | nil     | ...
//
// SETBIT, GETBIT, BITCOUNT, BITPOS, BITOP, SETRANGE, GETRANGE, GET and cuts use the pieces where they are. Any other command joins them
// to one slice again, which costs as much as the copy that was avoided. When each piece has a patch, b is dropped: a Bloom
// filter, whose writes go everywhere, would otherwise keep twice its memory.

const (
	patchedFrom = 1 << 20  // length of the strings that get patches
	pieceBytes  = 64 << 10 // all pieces but the last one have this length
)

// patches are the pieces of a blob that differ from its slice.
type patches struct {
	pieces [][]byte // by number; nil: there is no difference
	own    []bool   // nobody else refers to the piece, so it may change
	bytes  int      // in pieces
	length int      // of the blob
}

// patchable reports whether a part of the blob that is about to change belongs into patches.
func (b *blob) patchable(off, n int) bool {
	return b.patches != nil && off+n <= b.patches.length || b.shared && len(b.b) >= patchedFrom && n <= pieceBytes && off+n <= len(b.b)
}

// writable returns the bytes of a blob from an offset on, which the caller may change. They end with their piece if the blob has patches,
// or needs them because it is shared.
func (st *store) writable(b *blob, off int) []byte {
	before := b.memory()
	if !b.patchable(off, 1) {
		if b.shared {
			b.b, b.shared, b.recycled = enlarged(b.b, len(b.b)), false, nil
			st.dropped += uint64(before)
			st.blobBytes += b.memory() - before
		}
		return b.b[off:]
	}
	if b.patches == nil {
		n := (len(b.b) + pieceBytes - 1) / pieceBytes
		b.patches = &patches{pieces: make([][]byte, n), own: make([]bool, n), length: len(b.b)}
	}
	p, i := b.patches, off/pieceBytes
	if !p.own[i] {
		if p.pieces[i] == nil {
			p.bytes += pieceBytes
			st.blobBytes += pieceBytes
		} else {
			st.dropped += pieceBytes
		}
		p.pieces[i], p.own[i] = append(make([]byte, 0, pieceBytes), b.piece(i)...), true
		if p.bytes == len(p.pieces)*pieceBytes {
			st.blobBytes -= cap(b.b)
			st.dropped += uint64(cap(b.b))
			b.b, b.recycled = nil, nil
		}
	}
	return p.pieces[i][off%pieceBytes:]
}

// piece returns a piece of a blob with patches.
func (b *blob) piece(i int) []byte {
	if piece := b.patches.pieces[i]; piece != nil {
		return piece
	}
	return b.b[i*pieceBytes : min((i+1)*pieceBytes, len(b.b))]
}

// parts returns the content of a blob with patches. It never changes, so replies and cuts may keep it.
func (b *blob) parts() (all [][]byte) {
	clear(b.patches.own)
	from := 0 // the part of b.b that has not been added yet
	for i, piece := range b.patches.pieces {
		if piece == nil {
			continue
		}
		if at := i * pieceBytes; at > from {
			all = append(all, b.b[from:at])
		}
		all = append(all, piece)
		from = i*pieceBytes + len(piece)
	}
	if from < len(b.b) {
		all = append(all, b.b[from:])
	}
	return all
}

// len returns the length of the blob.
func (b *blob) len() int {
	if b.patches != nil {
		return b.patches.length
	}
	return len(b.b)
}

// memory returns the bytes that the blob takes.
func (b *blob) memory() int {
	if b.patches != nil {
		return cap(b.b) + b.patches.bytes
	}
	return cap(b.b)
}

// whole returns the content of a blob as one slice.
func (st *store) whole(b *blob) []byte {
	if b.patches != nil {
		before := b.memory()
		*b = blob{b: slices.Concat(b.parts()...)}
		st.dropped += uint64(before)
		st.blobBytes += b.memory() - before
	}
	return b.b
}

// patched returns the blob of an item if it has patches, else nil.
func (it item) patched() *blob {
	if it.s.meta&metaBlob == 0 {
		return nil
	}
	if b := it.d.st.valueBlob(it.s); b.patches != nil {
		return b
	}
	return nil
}

// part returns a part of the string that includes the byte at an offset, and the offset at which it begins. Usually it is the whole
// string. See item.bytes for tmp.
func (it item) part(tmp *[32]byte, at int) (part []byte, from int) {
	b := it.patched()
	switch {
	case b == nil:
		return it.bytes(tmp), 0
	case at >= b.patches.length:
		return nil, at
	}
	return b.piece(at / pieceBytes), at &^ (pieceBytes - 1)
}

// read copies a part of the string. Behind the end of the string, to stays as it is.
func (it item) read(to []byte, at int) {
	if c, ok := it.inParts(); ok {
		it.d.st.readPart(&c, to, at)
		return
	}
	var tmp [32]byte
	for len(to) > 0 {
		part, from := it.part(&tmp, at)
		if at-from >= len(part) {
			return
		}
		n := copy(to, part[at-from:])
		at, to = at+n, to[n:]
	}
}

// cutParts returns the bytes from..to of a string that consists of parts.
func cutParts(parts [][]byte, from, to int) (all [][]byte) {
	for _, part := range parts {
		if from < len(part) && to > 0 {
			all = append(all, part[max(0, from):min(to, len(part))])
		}
		from, to = from-len(part), to-len(part)
	}
	return all
}
