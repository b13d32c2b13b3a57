package resp

import "sync"

// A cache with compression holds many times its memory in values. So a long reply keeps them compressed, too, as packed
// parts. These are values of a Shared, and Join unpacks one at a time while the client reads. A packed part lies inside
// a bulk string, so no reply begins or ends with one.

// Codec compresses values. It must be comparable, and safe for concurrent use.
type Codec interface {
	// Pack appends the packed form of a value to that value. It appends nothing if the value shrinks too little.
	// Equal values give equal bytes.
	Pack(value []byte) []byte
	// Unpack appends the value of this length to dst.
	Unpack(dst, packed []byte, length int) []byte
}

const (
	// plainPieces is the length of a reply, in pieces, from which it may have packed parts. Plain ones are faster.
	plainPieces = 4
	// longestPacked limits the time of one call of Codec.Pack. Longer values stay plain.
	longestPacked = 1 << 20
	// unpackSlack is spare room behind an unpacked value, with which a codec need not move the buffer.
	unpackSlack = 64
)

// packing says how the bytes of a shared value are packed. It is zero if they are plain.
type packing struct {
	codec  Codec
	length int // unpacked
}

// PackWith names a codec that suits the following values. It holds until Reset.
func (r *Reply) PackWith(codec Codec) {
	if r.long && r.canShare() {
		r.claimed().codec = codec
	}
}

// Packed appends a bulk string of some length, and keeps a copy of its packed form. It appends nothing and returns
// false if the reply needs the plain bytes, as a short one does.
func (r *Reply) Packed(codec Codec, packed []byte, length int) bool {
	if !r.long || length < sharedFrom || !r.mayPack() || !r.canShare() {
		return r.over // such a reply needs no bytes at all
	}
	return r.appendPacked(packed, packing{codec, length}, true)
}

// BulkPiece is Raw for bytes inside a bulk string. Unlike Raw, it may pack them.
func (r *Reply) BulkPiece(b []byte) {
	if len(b) < sharedFrom || !r.packs() || r.claim.copies(len(b)) || !r.pack(b, false) {
		r.Raw(b)
	}
}

func (r *Reply) mayPack() bool { return r.length >= plainPieces*r.Bounds.piece() }

// packs reports whether the reply tries to pack the values that it shares.
func (r *Reply) packs() bool { return r.claim != nil && r.claim.codec != nil && !r.over && r.mayPack() }

var packBuffers = sync.Pool{New: func() any { return new([]byte) }}

// pack is appendPacked for plain bytes.
func (r *Reply) pack(b []byte, whole bool) bool {
	p := packing{r.claim.codec, len(b)}
	return r.withPacked(b, func(packed []byte) bool { return r.appendPacked(packed, p, whole) })
}

// withPacked lends the packed form of b to use, and returns its result, or false if b has no such form. The codec gets
// a copy, because otherwise all arguments of Bulk would escape to the heap.
func (r *Reply) withPacked(b []byte, use func(packed []byte) bool) bool {
	if len(b) > longestPacked {
		return false
	}
	buffer := packBuffers.Get().(*[]byte)
	defer packBuffers.Put(buffer)
	*buffer = r.claim.codec.Pack(append((*buffer)[:0], b...))
	packed := (*buffer)[len(b):]
	return len(packed) > 0 && use(packed)
}

// appendPacked appends a packed part, and makes it a whole bulk string if whole is set. It reports whether the reply
// has dealt with the value.
func (r *Reply) appendPacked(packed []byte, p packing, whole bool) bool {
	r.need(headBytes)
	if r.over || r.tooLong(len(r.Buf)+len(packed)) {
		r.overflow()
		return true
	}
	v := r.claimed().of.acquire(packed, nil, p)
	if v == nil {
		return false
	}
	if whole {
		r.Buf = appendNumber(r.Buf, '$', int64(p.length))
	}
	r.referShared(v)
	r.length += p.length - len(packed)
	if whole {
		r.Buf = append(r.Buf, '\r', '\n')
	}
	return true
}

// packed returns the value of a packed part, or else nil.
func (p *part) packed() *sharedValue {
	if p.shared != nil && p.shared.codec != nil {
		return p.shared
	}
	return nil
}

// packedBefore returns the value of the bytes behind which next has moved a mark, or nil if they are not packed.
func (r *Reply) packedBefore(m Mark, b []byte) *sharedValue {
	if m.offset != 0 || len(b) == 0 {
		return nil
	}
	return r.parts[m.part-1].packed()
}

// length returns the number of bytes that the client gets for a part.
func (p *part) length() int {
	if v := p.packed(); v != nil {
		return v.length
	}
	if p.piece != nil {
		return p.piece.length
	}
	return len(p.bytes)
}

func (v *sharedValue) unpack(dst []byte) []byte { return v.codec.Unpack(dst, v.bulk, v.length) }
