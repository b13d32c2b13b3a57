package dictcodec

import "slices"

// A few bytes of a value can be read without decoding the rest. An Index locates the symbols that produce them. Most of
// those symbols copy from the dictionary's text, and a repeat is resolved by seeking to its source in the same way.
//
// Compressing independent blocks would be simpler, but would lose the repeats between blocks. With 4 KB blocks, long
// web pages take a third more memory.

// Index has one element for every IndexedBytes bytes of a compressed value. Each element locates the first symbol that
// starts in that range. The field widths are in bits:
//
//	| position in the raw value (26) | bit offset of the symbol in the range (6) |
type Index []uint32

// IndexedBytes is the number of compressed bytes per Index element.
const IndexedBytes = 256

const (
	indexBits = 8 * IndexedBytes
	skewBits  = 6

	searchWork     = 16 // an index search takes as long as reading this many symbols
	minBitsPerByte = 24 // Seek usually reads at least this many bits per result byte
)

// cursor is the position of a symbol.
type cursor struct {
	at  int // position in the raw value
	bit uint
}

// symbolAt returns the copy that the symbol at c describes, and the position of the next symbol.
func (d *Dictionary) symbolAt(src []byte, c cursor) (match, cursor) {
	word := peek(src, c.bit)
	s := &d.steps[word>>(64-codeBits)]
	length, bits := s.extent(word)
	m := match{c.at, length, int(s.field(word))}
	if s.bits >= repeats {
		m.from = -m.from
	}
	return m, cursor{c.at + length, c.bit + bits}
}

// extent returns the decoded length and the encoded width of the symbol at the start of word.
func (s *step) extent(word uint64) (length int, bits uint) {
	length, bits = int(s.length), uint(s.bits&63)
	if length < mediumLength {
		return length, bits
	}
	width := uint(mediumBits + (length-mediumLength)*(longBits-mediumBits))
	return shortestMatch + int(word<<bits>>(-width&63)), bits + width
}

// skip advances c to the symbol that produces the byte at to.at, or to the first symbol at or after to.bit if that
// comes sooner.
func (d *Dictionary) skip(src []byte, c, to cursor) cursor {
	for word := peek(src, c.bit); c.bit < to.bit; {
		// The rest of the previous word contains the next code, so this lookup need not wait for the load below.
		s := &d.steps[word>>(64-codeBits)]
		if c.bit>>3+8 <= uint(len(src)) {
			word = wordAt(src, c.bit)
		} else {
			word = peek(src, c.bit)
		}
		length, bits := s.extent(word)
		if c.at+length > to.at {
			break
		}
		c = cursor{c.at + length, c.bit + bits}
		word <<= bits & 63
	}
	return c
}

// seek advances c to the symbol that produces the byte at position at.
func (d *Dictionary) seek(src []byte, c cursor, at int) cursor {
	return d.skip(src, c, cursor{at, ^uint(0)})
}

// AppendIndex appends an index that covers the value's bytes before end.
func (v *Value) AppendIndex(x Index, end int) Index {
	var c cursor
	for bit := uint(0); ; bit += indexBits {
		c = v.Dictionary.skip(v.Compressed, c, cursor{min(end, v.Length) - 1, bit})
		if c.bit < bit {
			return x
		}
		x = append(x, uint32(c.at)<<skewBits|uint32(c.bit-bit))
	}
}

// before returns the last indexed symbol whose position in the raw value does not exceed the given one.
func (x Index) before(at int) cursor {
	i, _ := slices.BinarySearch(x, uint32(at+1)<<skewBits)
	i--
	return cursor{int(x[i] >> skewBits), uint(i)*indexBits + uint(x[i]&(1<<skewBits-1))}
}

// Seek fills dst with the value's bytes, starting at the given position. It returns false if Scan would be faster,
// because dst is long or its bytes depend on many repeats.
func (v *Value) Seek(dst []byte, at int, x Index) (ok bool) {
	if end := min(at+len(dst), v.Length); at < end {
		s := seeker{v, x, int(x.before(end-1).bit)/2 + 2*indexBits}
		if (end-at)*minBitsPerByte > s.bits || !s.read(dst[:end-at], at) {
			return false
		}
	}
	v.applyEdits(dst, at)
	return true
}

// Scan is the fallback for when Seek fails. It decodes all symbols up to the last byte that it needs. The buffer must
// have room for v.Length + Slack bytes.
func (v *Value) Scan(dst []byte, at int, x Index, buffer []byte) {
	d, last := v.Dictionary, min(at+len(dst), v.Length)-1
	_, end := d.symbolAt(v.Compressed, d.seek(v.Compressed, x.before(last), last))
	copy(dst, d.Unpack(buffer[:0], v.Compressed, end.at)[at:])
	v.applyEdits(dst, at)
}

// seeker reads parts of a value, ignoring its edits.
type seeker struct {
	*Value
	index Index
	bits  int // remaining budget of bits to read, which also limits the recursion depth
}

// read fills dst with the bytes starting at position start. It returns false if it runs out of budget.
func (s *seeker) read(dst []byte, start int) (ok bool) {
	first := s.index.before(start)
	c := s.Dictionary.seek(s.Compressed, first, start)
	s.bits -= int(c.bit-first.bit) + searchWork*codeBits
	for done := 0; done < len(dst); {
		s.bits -= codeBits
		if s.bits < 0 {
			return false
		}
		m, next := s.Dictionary.symbolAt(s.Compressed, c)
		skipped := start + done - m.at
		part := dst[done:min(next.at-start, len(dst))]
		switch {
		case m.from >= 0:
			copy(part, s.Dictionary.text[m.from+skipped:])
		case done+m.from >= 0:
			repeat(dst[done+m.from:done+len(part)], -m.from)
		case !s.readRepeat(part, m, skipped):
			return false
		}
		c, done = next, done+len(part)
	}
	return true
}

// readRepeat reads part of a single repeat. If the repeat overlaps itself, its bytes recur with a period equal to its
// distance.
func (s *seeker) readRepeat(dst []byte, m match, skipped int) (ok bool) {
	distance, source := -m.from, m.at+m.from
	phase := skipped % distance
	head, period := min(distance-phase, len(dst)), min(distance, len(dst))
	if !s.read(dst[:head], source+phase) || head < period && !s.read(dst[head:period], source) {
		return false
	}
	repeat(dst, period)
	return true
}

// repeat fills b with copies of its first n bytes.
func repeat(b []byte, n int) {
	for n < len(b) {
		n += copy(b[n:], b[:n])
	}
}
