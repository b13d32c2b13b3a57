package resp

import "sync"

// With compression, a cache holds values whose total size is many times its memory. A long reply therefore keeps its
// values compressed as well, as "packed" parts. Packed parts are stored in a Shared, and Join unpacks them one at a
// time as the client reads. A packed part is always inside a bulk string, so it is never the start or end of a reply.

// Codec compresses values. It must be comparable, and safe for concurrent use.
type Codec interface {
	// Pack appends the compressed form of value to value itself. It appends nothing if compression saves too little.
	// Equal values must produce equal bytes.
	Pack(value []byte) []byte
	// Unpack decompresses packed and appends the result to dst. length is the uncompressed length.
	Unpack(dst, packed []byte, length int) []byte
}

const (
	// plainPieces is the length that a reply must reach before it uses packed parts, in units of a piece (one reply
	// buffer; see Bounds.Piece). Uncompressed parts are faster.
	plainPieces = 4
	// maxPackedBytes bounds the duration of one call to Codec.Pack. Longer values are left uncompressed.
	maxPackedBytes = 1 << 20
	// unpackSlack is spare capacity after an unpacked value, so that the codec does not have to reallocate the buffer.
	unpackSlack = 64
)

// packing describes how a shared value is compressed. The zero value means uncompressed.
type packing struct {
	codec  Codec
	length int // uncompressed length
}

// PackWith sets the codec to use for the values that follow, until Reset. It has no effect unless the reply already has
// several parts and can use a Shared.
func (r *Reply) PackWith(codec Codec) {
	if r.long && r.canShare() {
		r.claimed().codec = codec
	}
}

// Packed appends a bulk string of the given uncompressed length by keeping a copy of its compressed form. It appends
// nothing and returns false if the reply needs the uncompressed bytes, for example because the reply is short.
func (r *Reply) Packed(codec Codec, packed []byte, length int) bool {
	if !r.long || length < minSharedBytes || !r.mayPack() || !r.canShare() {
		return r.over // a reply that has overflowed discards the value anyway
	}
	return r.appendPacked(packed, packing{codec, length}, true)
}

// BulkPiece appends bytes that are inside a bulk string. It is like Raw, but may compress them.
func (r *Reply) BulkPiece(b []byte) {
	if len(b) < minSharedBytes || !r.packs() || r.claim.tryReserve(len(b)) || !r.pack(b, false) {
		r.Raw(b)
	}
}

func (r *Reply) mayPack() bool { return r.length >= plainPieces*r.Bounds.piece() }

// packs reports whether the reply should try to compress the values that it shares.
func (r *Reply) packs() bool { return r.claim != nil && r.claim.codec != nil && !r.over && r.mayPack() }

var packBuffers = sync.Pool{New: func() any { return new([]byte) }}

// pack compresses b and appends it with appendPacked. It returns false if the caller must append b itself.
func (r *Reply) pack(b []byte, whole bool) bool {
	p := packing{r.claim.codec, len(b)}
	return r.withPacked(b, func(packed []byte) bool { return r.appendPacked(packed, p, whole) })
}

// withPacked compresses b into a temporary buffer, calls use with it, and returns the result. It returns false if b is
// too long or does not compress well. The codec is given a copy of b, because otherwise every argument of Bulk would
// escape to the heap.
func (r *Reply) withPacked(b []byte, use func(packed []byte) bool) bool {
	if len(b) > maxPackedBytes {
		return false
	}
	buffer := packBuffers.Get().(*[]byte)
	defer packBuffers.Put(buffer)
	*buffer = r.claim.codec.Pack(append((*buffer)[:0], b...))
	packed := (*buffer)[len(b):]
	return len(packed) > 0 && use(packed)
}

// appendPacked appends a packed part. If whole is set, it adds the framing for a complete bulk string. It returns false
// if the caller must append the value in some other way.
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

// packed returns the part's shared value if it is compressed, and nil otherwise.
func (p *part) packed() *sharedValue {
	if p.shared != nil && p.shared.codec != nil {
		return p.shared
	}
	return nil
}

// packedBefore returns the compressed value that b belongs to, or nil if b is not compressed. b must be the result of
// the call to Reply.next that advanced m.
func (r *Reply) packedBefore(m Mark, b []byte) *sharedValue {
	if m.offset != 0 || len(b) == 0 {
		return nil
	}
	return r.parts[m.part-1].packed()
}

// length returns the number of bytes that the client will receive for the part.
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
