package array

import (
	"encoding/binary"

	"duva/cache/types"
	"duva/resp"
)

// splice is a change to one element of a chunk that leaves the encoding of the others as it is.
type splice struct {
	slots  slots // after the change
	added  bool  // the slot was empty
	length patch // the element's length byte, which only a chunk of texts has
	value  patch

	text []byte  // the new value if it is a short text
	room [8]byte // the new value if it is an integer, and otherwise the new length byte
}

// patch replaces the bytes from at up to end with n others.
type patch struct{ at, end, n int }

func (p patch) growth() int { return p.n - (p.end - p.at) }

func (s *splice) newLength() []byte { return s.room[:s.length.n] }

func (s *splice) newValue() []byte {
	if s.text != nil {
		return s.text
	}
	return s.room[:s.value.n]
}

// emptyFor returns a chunk without elements, in the encoding that a text would have by itself.
func emptyFor(text []byte, room *[chunkHeader]byte) chunk {
	if number, ok := resp.ParseInt(text); ok {
		room[0] = byte(widthOf(number))
	}
	return room[:]
}

// locate makes s a splice that removes whatever a slot holds. It returns the number of elements before the slot.
func (s *splice) locate(c chunk, slot int) (i int) {
	all := c.slots()
	i, s.slots, s.added = all.before(slot), all&^(1<<slot), !all.has(slot)
	if width := c.width(); width > 0 {
		s.length.at, s.value.at = chunkHeader, chunkHeader+width*i
	} else {
		s.length.at, s.value.at = chunkHeader+i, c.textAt(i)
	}
	switch s.length.end, s.value.end = s.length.at, s.value.at; {
	case s.added:
	case c.width() > 0:
		s.value.end += c.width()
	default:
		s.length.end, s.value.end = s.length.end+1, s.value.end+shortLength(c[s.length.at])
	}
	return i
}

// wasLong reports whether the slot holds a long element before the change.
func (s *splice) wasLong(c chunk) bool {
	return s.length.end > s.length.at && c[s.length.at] == longMark
}

// set makes a zero splice one that sets a slot to a text. It returns false if the chunk has to be encoded again.
func (s *splice) set(c chunk, slot int, text []byte) bool {
	i := s.locate(c, slot)
	s.slots |= 1 << slot
	number, isInteger := resp.ParseInt(text)
	if width := c.width(); width > 0 {
		binary.LittleEndian.PutUint64(s.room[:], uint64(number))
		s.value.n = width
		needed := widthOf(number)
		return isInteger && (needed == width || needed < width && (s.added || c.needsWidthWithout(i)))
	}
	if s.room[0], s.length.n = longMark, 1; len(text) <= maxShort {
		s.room[0], s.value.n, s.text = byte(len(text)), len(text), text
	}
	return s.added || !isInteger || c.needsTextsWithout(i)
}

// remove makes a zero splice one that empties a slot. It returns false if the slot is empty already, or if the chunk
// has to be encoded again or deleted.
func (s *splice) remove(c chunk, slot int) bool {
	i := s.locate(c, slot)
	if s.added || s.slots == 0 {
		return false
	}
	return c.width() > 0 && c.needsWidthWithout(i) || c.width() == 0 && c.needsTextsWithout(i)
}

// needsWidthWithout reports whether the integers other than element i need the chunk's width.
func (c chunk) needsWidthWithout(i int) bool {
	for other := range c.slots().count() {
		if other != i && widthOf(c.integer(other)) == c.width() {
			return true
		}
	}
	return c.width() == 1
}

// needsTextsWithout reports whether a chunk of texts has an element other than i that is not an integer.
func (c chunk) needsTextsWithout(i int) bool {
	at := c.textAt(0)
	for other, length := range c.lengths() {
		e := c.text(at, length)
		if _, isInteger := e.asInteger(); other != i && !isInteger {
			return true
		}
		at += len(e.text)
	}
	return false
}

// growth returns the change in the chunk's length.
func (s *splice) growth() int { return s.length.growth() + s.value.growth() }

// apply appends the changed chunk.
func (s *splice) apply(dst []byte, c chunk) chunk {
	dst = binary.LittleEndian.AppendUint32(append(dst, c[0]), uint32(s.slots))
	dst = append(append(dst, c[chunkHeader:s.length.at]...), s.newLength()...)
	dst = append(append(dst, c[s.length.end:s.value.at]...), s.newValue()...)
	return append(dst, c[s.value.end:]...)
}

// applyAt changes a stored chunk, whose spot must allow the growth.
func (s *splice) applyAt(spot *types.Spot) {
	spot.Replace(s.value.at, s.value.end, s.newValue())
	spot.Replace(s.length.at, s.length.end, s.newLength())
	binary.LittleEndian.PutUint32(spot.Value()[1:], uint32(s.slots))
}
