package dictcodec

import (
	"encoding/binary"
	"math"
	"slices"
)

// Edited is a compressed value followed by a log of later edits. Any bytes may follow it. Numbers are little-endian:
//
//	edited   | raw length before the edits (3) | compressed bytes (3) | bytes of edits (2) | compressed | edit | ...
//	edit     | position (3) | length (2) | bytes |
//
// Each edit overwrites bytes, and may lengthen the value. Any gap before an edit is filled with zeros.
type Edited []byte

const (
	editedHeader = 8
	editHeader   = 5
)

// Edit overwrites a value's bytes starting at position At.
type Edit struct {
	At    int
	Bytes []byte
}

// Size returns the space that the edit takes up in an Edited.
func (e Edit) Size() int { return editHeader + len(e.Bytes) }

// End returns the position just past the edit.
func (e Edit) End() int { return e.At + len(e.Bytes) }

// Apply applies the edit to part, a range of the value's bytes. The argument at is the position where that range
// starts.
func (e Edit) Apply(part []byte, at int) {
	if e.At < at+len(part) && e.End() > at {
		copy(part[max(e.At-at, 0):], e.Bytes[max(at-e.At, 0):])
	}
}

func nextEdit(edits []byte) (e Edit, rest []byte) {
	end := editHeader + int(binary.LittleEndian.Uint16(edits[3:]))
	return Edit{uint24(edits), edits[editHeader:end]}, edits[end:]
}

func uint24(b []byte) int { return int(b[0]) | int(b[1])<<8 | int(b[2])<<16 }

func appendUint24(b []byte, n int) []byte { return append(b, byte(n), byte(n>>8), byte(n>>16)) }

func (b Edited) editBytes() int { return int(binary.LittleEndian.Uint16(b[6:])) }

// Size returns the number of bytes in use.
func (b Edited) Size() int { return editedHeader + uint24(b[3:]) + b.editBytes() }

// Add appends e to the edit log using b's unused bytes, and reports whether it fit.
func (b Edited) Add(e Edit) bool {
	edits := b.editBytes() + e.Size()
	if b.Size()+e.Size() > len(b) || edits > math.MaxUint16 {
		return false
	}
	head := binary.LittleEndian.AppendUint16(appendUint24(b[:b.Size()], e.At), uint16(len(e.Bytes)))
	copy(b[len(head):], e.Bytes)
	binary.LittleEndian.PutUint16(b[6:], uint16(edits))
	return true
}

// Value refers to the components of a compressed value, which may have edits. The components must already have been
// validated.
type Value struct {
	Dictionary *Dictionary
	Compressed []byte // any bytes may follow if there are no edits
	Length     int    // raw length before the edits
	Edits      []byte
}

// Value splits b into its components.
func (b Edited) Value(d *Dictionary) Value {
	end := editedHeader + uint24(b[3:])
	return Value{d, b[editedHeader:end], uint24(b), b[end:b.Size()]}
}

// With returns a copy of the value with e added to its edit log. It returns false if the log would be too long.
func (v *Value) With(e Edit) (_ Edited, ok bool) {
	compressed := v.Compressed
	if len(v.Edits) == 0 {
		_, end := v.Dictionary.symbolAt(compressed, v.Dictionary.seek(compressed, cursor{}, v.Length-1))
		compressed = compressed[:(end.bit+7)/8]
	}
	b := make(Edited, 0, editedHeader+len(compressed)+len(v.Edits)+e.Size())
	b = appendUint24(appendUint24(b, v.Length), len(compressed))
	b = binary.LittleEndian.AppendUint16(b, uint16(len(v.Edits)))
	b = append(append(b, compressed...), v.Edits...)[:cap(b)]
	return b, b.Add(e)
}

// Unchanged returns the length of the prefix that no edit has touched.
func (v *Value) Unchanged() int {
	n := v.Length
	for rest := v.Edits; len(rest) > 0; {
		var e Edit
		e, rest = nextEdit(rest)
		n = min(n, e.At)
	}
	return n
}

// applyEdits applies all edits to part, a range of the value's original bytes. The argument at is the position where
// that range starts.
func (v *Value) applyEdits(part []byte, at int) {
	clear(part[min(max(v.Length-at, 0), len(part)):])
	for rest := v.Edits; len(rest) > 0; {
		var e Edit
		e, rest = nextEdit(rest)
		e.Apply(part, at)
	}
}

// Decode decodes the value and applies its edits. length is the edited length, which is at least v.Length. The buffer
// must have room for Slack more bytes.
func (v *Value) Decode(buffer []byte, length int) []byte {
	v.Dictionary.Unpack(buffer[:0], v.Compressed, v.Length)
	v.applyEdits(buffer[:length], 0)
	return buffer[:length:length]
}

// WithEdits wraps a dictionary so that Unpack and Check operate on an Edited.
type WithEdits struct{ *Dictionary }

// Unpack implements resp.Codec.
func (d WithEdits) Unpack(dst, packed []byte, length int) []byte {
	dst = slices.Grow(dst, length+Slack)
	v := Edited(packed).Value(d.Dictionary)
	v.Decode(dst[len(dst):], length)
	return dst[:len(dst)+length]
}

// Check reports whether src starts with a valid Edited of the given raw length, and returns that Edited.
func (d WithEdits) Check(src []byte, rawLength int) (edited []byte, ok bool) {
	b := Edited(src)
	if len(b) < editedHeader || b.Size() > len(b) {
		return nil, false
	}
	v := b.Value(d.Dictionary)
	length := v.Length
	for rest := v.Edits; len(rest) > 0; {
		if len(rest) < editHeader || int(binary.LittleEndian.Uint16(rest[3:])) > len(rest)-editHeader {
			return nil, false
		}
		var e Edit
		e, rest = nextEdit(rest)
		length = max(length, e.End())
	}
	if v.Length == 0 || length != rawLength {
		return nil, false
	}
	compressed, ok := d.Dictionary.Check(v.Compressed, v.Length)
	return src[:b.Size()], ok && len(compressed) == len(v.Compressed)
}

// EncodeRest is like Encode, but for a value that shares a prefix with old, whose symbols it reuses. The argument
// unchanged is the length of that prefix. The result is newly allocated.
func (e *Encoder) EncodeRest(old *Value, unchanged int, value []byte, maxLen int) (compressed []byte, ok bool) {
	// Re-encode the last few symbols, because a longer match may now start there.
	d, kept := old.Dictionary, max(unchanged-shortMatch, 0)
	c := d.seek(old.Compressed, cursor{}, max(kept-math.MaxUint16, 0))
	for {
		_, next := d.symbolAt(old.Compressed, c)
		if next.at > kept {
			break
		}
		// Record the position, so that the rest of the value can refer back to these bytes.
		e.recent[hash(load(value, c.at)<<32)>>(64-recentBits)] = uint16(c.at)
		c = next
	}
	w := bitWriter{bytes: int(c.bit / 8), held: c.bit % 8}
	w.word = uint64(old.Compressed[w.bytes]&^(0xff>>w.held)) << 56
	// No symbol takes more than 12 bits per input byte.
	out := make([]byte, w.length()+2*(len(value)-c.at)+8)
	copy(out, old.Compressed[:w.bytes])
	compressed = out[:e.write(d, value, c.at, out, w).length()]
	return compressed, len(compressed) <= maxLen && e.verify(d, compressed, value)
}
