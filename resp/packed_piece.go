package resp

import "slices"

// Short elements are too small to be packed one by one, and no error may replace a Vital reply that outgrows the
// machine. So such a reply packs its full buffers. Unlike a packed value, a packed piece may have marks inside, whose
// offsets count its plain bytes.

// plainVitalPieces is the length of a Vital reply, in pieces, from which it packs them.
const plainVitalPieces = 16

// unpackedPiece is the packed piece that was read last. Many short replies in a row need the same one.
type unpackedPiece struct {
	of    *packing
	bytes []byte // never used for another piece, because other replies may refer to them
}

// packLastPiece packs the part that grow has just sealed, if the reply needs that and the part has its whole buffer.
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

// partBytes returns the bytes of a sealed part to which its marks refer.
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

// unpackPiece makes a part plain again if it is a packed piece.
func (r *Reply) unpackPiece(i int) {
	if p := &r.parts[i]; p.piece != nil {
		r.held += p.piece.length - p.held
		*p = part{bytes: r.partBytes(i), held: p.piece.length}
	}
}
