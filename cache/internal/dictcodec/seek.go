package dictcodec

import "slices"

// A few bytes of a value can be read without decoding the rest. An Index leads to the symbols that produce them. Most
// of these copy from the text of the dictionary, and a repeat is followed to its source in the same way.
//
// Blocks that are compressed one by one would be simpler, but they lose the repeats between them. With blocks of
// 4 KB, long web pages take a third more memory.

// Index has an element for each IndexedBytes of a compressed value. It describes the first symbol there:
//
//	| position in the value (26) | bits before the symbol (6) |
type Index []uint32

// IndexedBytes is the number of compressed bytes for each element of an Index.
const IndexedBytes = 256

const (
	indexBits = 8 * IndexedBytes
	skewBits  = 6

	searchWork       = 16 // a search in the index takes as long as reading so many symbols
	leastBitsPerByte = 24 // that Seek usually reads for a result
)

// cursor is the position of a symbol.
type cursor struct {
	at  int // in the value
	bit uint
}

// symbolAt returns the copy that a symbol stands for, and the position of the next one.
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

// extent returns the length and the bits of the symbol with which a word begins.
func (s *step) extent(word uint64) (length int, bits uint) {
	length, bits = int(s.length), uint(s.bits&63)
	if length < mediumLength {
		return length, bits
	}
	width := uint(mediumBits + (length-mediumLength)*(longBits-mediumBits))
	return shortestMatch + int(word<<bits>>(-width&63)), bits + width
}

// skip moves to the symbol that produces the byte at a position, or to the first one from a bit on if that is nearer.
func (d *Dictionary) skip(src []byte, c, to cursor) cursor {
	for word := peek(src, c.bit); c.bit < to.bit; {
		s := &d.steps[word>>(64-codeBits)] // see Check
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

// seek moves to the symbol that produces the byte at a position.
func (d *Dictionary) seek(src []byte, c cursor, at int) cursor {
	return d.skip(src, c, cursor{at, ^uint(0)})
}

// AppendIndex appends the index for the bytes before a position.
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

// before returns the last indexed symbol that does not begin behind a position.
func (x Index) before(at int) cursor {
	i, _ := slices.BinarySearch(x, uint32(at+1)<<skewBits)
	i--
	return cursor{int(x[i] >> skewBits), uint(i)*indexBits + uint(x[i]&(1<<skewBits-1))}
}

// Seek fills a slice with the bytes from a position on. It returns false if they depend on so many repeats that Scan is
// faster.
func (v *Value) Seek(to []byte, at int, x Index) (ok bool) {
	if end := min(at+len(to), v.Length); at < end {
		s := seeker{v, x, int(x.before(end-1).bit)/2 + 2*indexBits}
		if (end-at)*leastBitsPerByte > s.bits || !s.read(to[:end-at], at) {
			return false
		}
	}
	v.applyEdits(to, at)
	return true
}

// Scan takes over after Seek has failed. It decodes all symbols up to the last byte that it needs. The buffer must have
// room for v.Length and Slack.
func (v *Value) Scan(to []byte, at int, x Index, buffer []byte) {
	d, last := v.Dictionary, min(at+len(to), v.Length)-1
	_, end := d.symbolAt(v.Compressed, d.seek(v.Compressed, x.before(last), last))
	copy(to, d.Unpack(buffer[:0], v.Compressed, end.at)[at:])
	v.applyEdits(to, at)
}

// seeker reads parts of a value before its edits.
type seeker struct {
	*Value
	index Index
	bits  int // that it may still read; this also limits the depth of its recursion
}

// read fills a slice from a position on, unless it runs out of bits.
func (s *seeker) read(to []byte, start int) (ok bool) {
	first := s.index.before(start)
	c := s.Dictionary.seek(s.Compressed, first, start)
	s.bits -= int(c.bit-first.bit) + searchWork*codeBits
	for done := 0; done < len(to); {
		s.bits -= codeBits
		if s.bits < 0 {
			return false
		}
		m, next := s.Dictionary.symbolAt(s.Compressed, c)
		skipped := start + done - m.at
		part := to[done:min(next.at-start, len(to))]
		switch {
		case m.from >= 0:
			copy(part, s.Dictionary.text[m.from+skipped:])
		case done+m.from >= 0:
			repeat(to[done+m.from:done+len(part)], -m.from)
		case !s.readRepeat(part, m, skipped):
			return false
		}
		c, done = next, done+len(part)
	}
	return true
}

// readRepeat is read for a part of one repeat. If that overlaps itself, its bytes recur with its distance.
func (s *seeker) readRepeat(to []byte, m match, skipped int) (ok bool) {
	distance, source := -m.from, m.at+m.from
	phase := skipped % distance
	head, period := min(distance-phase, len(to)), min(distance, len(to))
	if !s.read(to[:head], source+phase) || head < period && !s.read(to[head:period], source) {
		return false
	}
	repeat(to, period)
	return true
}

// repeat fills a slice with copies of its first n bytes.
func repeat(b []byte, n int) {
	for n < len(b) {
		n += copy(b[n:], b[:n])
	}
}
