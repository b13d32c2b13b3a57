package resp

import "bytes"

// Mark is a position in a Reply, between two replies.
type Mark struct {
	part   int // index in Reply.parts; len(parts) stands for the last part, in Buf
	offset int // in this part
}

// Mark returns the position of the current end. It is valid until Reset, or until Truncate removes it.
func (r *Reply) Mark() Mark { return Mark{len(r.parts), len(r.Buf) - r.from} }

// bytes returns part i.
func (r *Reply) bytes(i int) []byte {
	if i < len(r.parts) {
		return r.partBytes(i)
	}
	return r.Buf[r.from:]
}

// next returns the bytes from m to the end of its part, but at most to the mark to. It moves m behind them. It returns
// no bytes when m has reached to. The bytes may be packed: see packedBefore.
func (r *Reply) next(m *Mark, to Mark) []byte {
	for m.part < to.part {
		b := r.partBytes(m.part)[m.offset:]
		*m = Mark{part: m.part + 1}
		if len(b) > 0 {
			return b
		}
	}
	b := r.bytes(to.part)[m.offset:to.offset]
	m.offset = to.offset
	return b
}

// Failed reports whether the reply between two marks is an error. An empty reply is not.
func (r *Reply) Failed(from, to Mark) bool {
	if r.long {
		return r.failedPart(from, to)
	}
	return r.MayHaveFailed(from, to)
}

// MayHaveFailed is Failed, but always true if the reply HasParts. The compiler inlines it, so it suits a hot loop.
func (r *Reply) MayHaveFailed(from, to Mark) bool {
	return r.long || from.offset < to.offset && r.Buf[from.offset] == '-'
}

func (r *Reply) failedPart(from, to Mark) bool {
	b := r.next(&from, to)
	return len(b) > 0 && b[0] == '-'
}

// Code returns the first word of the error that begins at m, for example "ERR" or "WRONGTYPE". It aliases the
// reply.
func (r *Reply) Code(m Mark) []byte {
	text := r.next(&m, r.Mark())[1:]
	return text[:max(0, bytes.IndexAny(text, " \r"))]
}

// Span returns the number of bytes between two marks.
func (r *Reply) Span(from, to Mark) (n int) {
	for i := from.part; i < to.part; i++ {
		n += r.parts[i].length()
	}
	return n - from.offset + to.offset
}

// Range calls f for the bytes between two marks, part by part. They alias the reply.
func (r *Reply) Range(from, to Mark, f func([]byte)) {
	for b := r.next(&from, to); len(b) > 0; b = r.next(&from, to) {
		if packed := r.packedBefore(from, b); packed != nil {
			b = packed.unpack(nil)
		}
		f(b)
	}
}

// Join appends the bytes of src between two marks, and stops when the reply has reached a length of full bytes. It
// returns the mark where the next call continues; this is to when nothing is left. Join copies parts of fewer than
// copyBelow bytes. It refers to larger ones, so src must not change until the reply is written.
func (r *Reply) Join(src *Reply, from, to Mark, copyBelow, full int) (rest Mark) {
	for from != to && r.Len() < full {
		b := src.next(&from, to)
		if packed := src.packedBefore(from, b); packed != nil {
			r.need(packed.length + unpackSlack)
			r.Buf = packed.unpack(r.Buf)
		} else if len(b) < copyBelow {
			r.need(len(b))
			r.Buf = append(r.Buf, b...)
		} else if len(b) > 0 {
			r.refer(b)
		}
	}
	return from
}

// Take appends the whole of src without a copy. Its memory then belongs to r, and src must not be used any more.
func (r *Reply) Take(src *Reply) {
	if src.from < len(src.Buf) {
		src.held += len(src.Buf)
		src.seal(len(src.Buf))
	}
	if r.from < len(r.Buf) {
		r.seal(0)
	}
	r.parts = append(r.parts, src.parts...)
	r.length += src.length
	r.held += src.held
	r.takeClaim(src)
	r.long = true
}

// Segments appends the parts of the whole reply to dst, for writev. They alias the reply.
func (r *Reply) Segments(dst [][]byte) [][]byte {
	r.Range(Mark{}, r.Mark(), func(b []byte) { dst = append(dst, b) })
	return dst
}

// AppendTo appends a copy of the whole reply to dst.
func (r *Reply) AppendTo(dst []byte) []byte { return r.AppendRange(dst, Mark{}, r.Mark()) }

// AppendRange appends a copy of the bytes between two marks to dst.
func (r *Reply) AppendRange(dst []byte, from, to Mark) []byte {
	if !r.long {
		return append(dst, r.Buf[from.offset:to.offset]...)
	}
	for b := r.next(&from, to); len(b) > 0; b = r.next(&from, to) {
		if packed := r.packedBefore(from, b); packed != nil {
			dst = packed.unpack(dst)
		} else {
			dst = append(dst, b...)
		}
	}
	return dst
}

// Bytes returns the whole reply, without a copy if it has no parts outside Buf.
func (r *Reply) Bytes() []byte {
	if r.HasParts() {
		return r.AppendTo(nil)
	}
	return r.Buf
}
