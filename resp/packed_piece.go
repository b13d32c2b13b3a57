package resp

import "slices"

// A vital reply (see Reply.Vital) is not limited by Shared.Room, so it could outgrow the machine's memory, and its
// elements may be too short to compress individually. Such a reply therefore compresses whole buffers (pieces) as they
// fill up. Unlike a packed value, a packed piece may have a Mark pointing inside it. The Mark's offset refers to the
// uncompressed bytes.

// plainVitalPieces is the length, in pieces, at which a Vital reply starts to compress its pieces.
const plainVitalPieces = 16

// unpackedPiece caches the most recently decompressed piece, because many consecutive short replies read the same one.
type unpackedPiece struct {
	of    *packing
	bytes []byte // never reused for another piece, because other replies may still refer to it
}

// packLastPiece compresses the part that grow has just sealed, if the reply is a long Vital one with a codec, and the
// part owns its whole buffer.
func (r *Reply) packLastPiece() {
	p := &r.parts[len(r.parts)-1]
	if !r.Vital || !r.packs() || r.length < plainVitalPieces*r.Bounds.piece() || p.held != len(p.bytes) {
		return
	}
	r.withPacked(p.bytes, func(packed []byte) bool {
		r.held -= p.held - len(packed)
		*p = part{bytes: slices.Clone(packed), held: len(packed), piece: &packing{r.claim.codec, len(p.bytes)}}
		return true
	})
}

// partBytes returns the bytes of sealed part i that mark offsets refer to, decompressing a packed piece if necessary.
func (r *Reply) partBytes(i int) []byte {
	if p := &r.parts[i]; p.piece != nil {
		return r.claim.unpacked.read(p)
	}
	return r.parts[i].bytes
}

func (u *unpackedPiece) read(p *part) []byte {
	if u.of != p.piece {
		*u = unpackedPiece{p.piece, p.piece.codec.Unpack(nil, p.bytes, p.piece.length)}
	}
	return u.bytes
}

// unpackPiece decompresses part i in place if it is a packed piece.
func (r *Reply) unpackPiece(i int) {
	if p := &r.parts[i]; p.piece != nil {
		r.held += p.piece.length - p.held
		*p = part{bytes: r.partBytes(i), held: p.piece.length}
	}
}
