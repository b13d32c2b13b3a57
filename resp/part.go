package resp

import (
	"slices"
	"strconv"
	"sync/atomic"
)

// PieceBytes is the default size of the buffers of a long reply.
const PieceBytes = 256 << 10

const (
	headBytes   = 24   // room for a type byte, any number and two line ends
	leastBuffer = 64   // size of the first buffer
	keptParts   = 1024 // Reset keeps the memory of a table with up to this many parts
)

// Bounds limits the memory of replies. Many replies may share one.
type Bounds struct {
	Piece int // size of a buffer in bytes; 0: PieceBytes

	// Most is the largest number of bytes in the buffers of a Reply, rounded up to whole buffers; 0 means no limit.
	// Values that are not copied do not count. See Reply.End for what happens at the limit.
	Most atomic.Int64

	Shared *Shared // nil: each reply copies all its values
}

func (b *Bounds) piece() int {
	if b == nil || b.Piece == 0 {
		return PieceBytes
	}
	return b.Piece
}

// part is a sequence of bytes in a reply.
type part struct {
	bytes  []byte
	held   int          // if this is the last part in its buffer: the number of bytes in the buffer; otherwise 0
	shared *sharedValue // its buffer, if that is a value of Bounds.Shared
	piece  *packing     // nil unless the bytes are a packed piece: see packLastPiece
}

// need makes room in Buf for n more bytes.
func (r *Reply) need(n int) {
	if cap(r.Buf)-len(r.Buf) < n {
		r.grow(n)
	}
}

// grow makes room for n more bytes when Buf has none. Buf doubles up to the size of a piece. Then the reply continues in
// a new buffer. So a long reply is never copied as a whole, and its beginning can be freed while its end is written.
//
// The places where a reply is divided depend only on its bytes, not on the memory that Buf had before. So simulations
// repeat themselves.
func (r *Reply) grow(n int) {
	piece := r.Bounds.piece()
	switch whole := len(r.Buf) + n; {
	case whole <= piece:
		r.Buf = append(make([]byte, 0, min(piece, max(2*cap(r.Buf), whole, leastBuffer))), r.Buf...)
	case r.over && n <= cap(r.Buf):
		r.Buf = r.Buf[:0] // discards its bytes
	default:
		if len(r.Buf) > 0 && !r.over {
			r.held += len(r.Buf)
			r.seal(len(r.Buf))
			r.packLastPiece()
			r.over = r.Bounds != nil && r.tooLong(n)
			r.suspect = r.suspect || r.over
		}
		r.Buf, r.from = make([]byte, 0, max(piece, n)), 0
	}
}

// tooLong reports whether n more bytes would exceed Bounds.Most or Shared.Room. It notes the latter.
func (r *Reply) tooLong(n int) bool {
	long := r.held+len(r.parts)*referenceBytes/2 >= crowdedFrom // parts with tiny packed values add up, too
	if long && !r.Vital && !r.Bounds.Shared.Fits(int64(r.held-r.Shared()+n)) {
		r.crowded = true
		return true
	}
	most := r.Bounds.Most.Load()
	return most != 0 && int64(r.held+n) > most
}

// seal moves the last part from Buf to parts. held is the field of the part.
func (r *Reply) seal(held int) {
	end := len(r.Buf)
	r.parts = append(r.parts, part{bytes: r.Buf[r.from:end:end], held: held})
	r.length += end - r.from
	r.from, r.long = end, true
}

// refer appends b without a copy.
func (r *Reply) refer(b []byte) {
	if r.over {
		return
	}
	if r.from < len(r.Buf) {
		r.seal(0)
	}
	r.parts = append(r.parts, part{bytes: b})
	r.length += len(b)
	r.long = true
}

func (r *Reply) resetParts() {
	r.endClaim()
	clear(r.parts)
	r.parts = r.parts[:0]
	if cap(r.parts) > keptParts {
		r.parts = nil
	}
	r.from, r.length, r.held, r.long, r.over = 0, 0, 0, false, false
	r.crowded = false
}

// Recycle prepares the reply for another use: it is Reset, but keeps at most the memory of one piece.
func (r *Reply) Recycle() {
	r.Reset()
	if cap(r.Buf) > r.Bounds.piece() {
		r.Buf = nil
	}
}

// Expect announces that the current reply will copy at least n more bytes. If these exceed Bounds.Most, the reply is Over at once, before
// memory is spent on it.
func (r *Reply) Expect(n int64) {
	if r.Bounds == nil || r.over || r.packs() { // packed bytes take less than n
		return
	}
	piece := r.Bounds.piece()
	if most := r.Bounds.Most.Load(); most == 0 || n <= most+int64(piece-r.Held()) {
		return
	}
	r.overflow()
}

// overflow makes the reply Over.
func (r *Reply) overflow() {
	if r.over {
		return
	}
	if len(r.Buf) > 0 {
		r.held += len(r.Buf)
		r.seal(len(r.Buf))
	}
	r.Buf, r.from, r.over = make([]byte, 0, r.Bounds.piece()), 0, true
	r.suspect = true
}

// Over reports whether the current reply is longer than Bounds.Most. Everything that is appended to it is discarded.
func (r *Reply) Over() bool { return r.over }

// End completes the reply to one command, which began at the mark from, and returns the mark of its end. If the reply
// was longer than Bounds.Most, End replaces it by an error.
func (r *Reply) End(from Mark) Mark {
	if r.suspect {
		r.refuse(from)
	}
	return r.Mark()
}

const errCrowded = "ERR the command was executed, but its reply needs more memory than the machine has left: " +
	"read fewer values at once"

// refuse replaces the current reply by an error if it is too long.
func (r *Reply) refuse(from Mark) {
	if r.crowded && !r.Vital {
		// The remaining commands of a transaction still run, and their replies must not fill the memory either.
		if r.over || r.Span(from, r.Mark()) > len(errCrowded) {
			r.Truncate(from)
			r.Error(errCrowded)
			r.over = false // the error is complete even if it has begun a new buffer
		}
		return
	}
	r.suspect = r.crowded
	if !r.over {
		return
	}
	r.Truncate(from)
	r.Error("ERR the command was executed, but its reply needs more than " + strconv.FormatInt(r.Bounds.Most.Load(), 10) +
		" bytes of memory: see client-output-buffer-limit")
}

// InsertArray inserts the header of an array of n elements at m: see Insert.
func (r *Reply) InsertArray(m Mark, n int) { r.insertHeader(m, '*', n) }

// InsertSet inserts the header of a set of n elements at m: see Set and Insert.
func (r *Reply) InsertSet(m Mark, n int) {
	if r.Proto == 3 {
		r.insertHeader(m, '~', n)
	} else {
		r.InsertArray(m, n)
	}
}

func (r *Reply) insertHeader(m Mark, kind byte, n int) {
	var head [headBytes]byte
	r.Insert(m, appendNumber(head[:0], kind, int64(n)))
}

// Truncate removes everything after m. With it, a command that fails halfway removes its partial reply.
func (r *Reply) Truncate(m Mark) {
	r.over = false
	if m.part == len(r.parts) {
		r.Buf = r.Buf[:r.from+m.offset]
		return
	}
	r.Buf = r.Buf[:r.from]
	left := slices.Clone(r.partBytes(m.part)[:m.offset]) // so that it does not keep its whole buffer
	for _, p := range r.parts[m.part:] {
		r.length -= p.length()
		r.held -= p.held
	}
	r.crowded = r.crowded && r.held >= crowdedFrom/2
	r.unshare(nil, r.parts[m.part:])
	clear(r.parts[m.part:])
	r.parts = r.parts[:m.part]
	if len(left) > 0 {
		r.parts = append(r.parts, part{bytes: left})
		r.length += len(left)
	} else if len(r.parts) == 0 {
		r.Buf, r.from, r.long = r.Buf[:0], 0, false
	}
}

// Free releases the memory of the parts before m, which have been written. Marks before m become invalid.
func (r *Reply) Free(m Mark) {
	i := m.part - 1
	for ; i >= 0 && r.parts[i].bytes != nil; i-- {
		r.length -= r.parts[i].length()
		r.held -= r.parts[i].held
	}
	r.unshare(r.parts[i+1:m.part], nil)
	clear(r.parts[i+1 : m.part])
}

// VerbatimFrom makes a text block of everything after m, like Verbatim. Marks after m become invalid.
func (r *Reply) VerbatimFrom(m Mark, format string) {
	n := r.Span(m, r.Mark())
	var header [2 * headBytes]byte
	if r.Proto == 3 {
		r.Insert(m, append(append(appendNumber(header[:0], '=', int64(len(format)+1+n)), format...), ':'))
	} else {
		r.Insert(m, appendNumber(header[:0], '$', int64(n)))
	}
	r.Raw([]byte("\r\n"))
}

// Insert inserts a copy of head at m, before everything that was appended after m. It is for the headers of arrays whose
// length is not known in advance. Marks after m become invalid.
func (r *Reply) Insert(m Mark, head []byte) {
	if r.over {
		return
	}
	r.need(len(head))
	if m.part < len(r.parts) {
		r.unpackPiece(m.part)
		p := r.parts[m.part]
		r.parts = slices.Replace(r.parts, m.part, m.part+1,
			part{bytes: p.bytes[:m.offset]}, part{bytes: slices.Clone(head)},
			part{bytes: p.bytes[m.offset:], held: p.held, shared: p.shared})
		r.length += len(head)
		return
	}
	at, end := r.from+m.offset, len(r.Buf)
	r.Buf = append(r.Buf, head...)
	copy(r.Buf[at+len(head):], r.Buf[at:end])
	copy(r.Buf[at:], head)
}
