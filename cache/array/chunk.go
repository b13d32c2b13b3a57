package array

import (
	"encoding/binary"
	"math/bits"
	"strconv"

	"duva/resp"
)

const (
	slotBits   = 5
	chunkSlots = 1 << slotBits

	chunkHeader = 5
	maxShort    = 64  // bytes of the longest text that a chunk holds itself
	longMark    = 255 // the length byte of any longer text

	longKeys = 1 << (64 - slotBits) // the lowest key of a long element, above those of all chunks
)

// chunk is an encoded chunk. It is nil if none of its indexes is set.
type chunk []byte

// slots is a set of a chunk's indexes.
type slots uint32

func chunkKey(index uint64) uint64 { return index >> slotBits }
func slotOf(index uint64) int      { return int(index % chunkSlots) }

var parities = [...]byte{0, 1}

// longKey returns the key and name of a long element's entry.
func longKey(index uint64) (k uint64, name []byte) { return longKeys + index/2, parities[index%2:][:1] }

func (s slots) has(slot int) bool   { return s>>slot&1 != 0 }
func (s slots) count() int          { return bits.OnesCount32(uint32(s)) }
func (s slots) lowest() int         { return bits.TrailingZeros32(uint32(s)) }
func (s slots) highest() int        { return bits.Len32(uint32(s)) - 1 }
func (s slots) before(slot int) int { return (s & (1<<slot - 1)).count() }

// first returns the first slot in the given direction.
func (s slots) first(back bool) int {
	if back {
		return s.highest()
	}
	return s.lowest()
}

// slotsBetween returns the slots from low to high, inclusive.
func slotsBetween(low, high int) slots { return slots(uint64(2)<<high - 1<<low) }

// width returns the bytes per integer, or 0 if the chunk holds texts.
func (c chunk) width() int { return int(c[0]) }

func (c chunk) slots() slots {
	if c == nil {
		return 0
	}
	return slots(binary.LittleEndian.Uint32(c[1:]))
}

// integer returns element i of a chunk of integers.
func (c chunk) integer(i int) int64 {
	width := c.width()
	end := chunkHeader + width*(i+1)
	if end >= 8 { // read the word that ends with the integer
		return int64(binary.LittleEndian.Uint64(c[end-8:])) >> ((64 - 8*width) & 63)
	}
	return int64(int32(binary.LittleEndian.Uint32(c[end-4:])) >> (32 - 8*width))
}

// lengths returns the length bytes of a chunk of texts.
func (c chunk) lengths() []byte { return c[chunkHeader:][:c.slots().count()] }

// shortLength returns the bytes of text that a length byte stands for in the chunk.
func shortLength(length byte) int {
	if length == longMark {
		return 0
	}
	return int(length)
}

// textAt returns the position of the text of element i, in a chunk of texts.
func (c chunk) textAt(i int) int {
	lengths := c.lengths()
	at := chunkHeader + len(lengths)
	for _, length := range lengths[:i] {
		at += shortLength(length)
	}
	return at
}

// element is the value at one index.
type element struct {
	form   form
	number int64
	text   []byte // of a long element in a chunk, nil
}

type form uint8

const (
	hole form = iota
	integer
	short // a text, which may spell an integer
	long
)

// elementOf converts a client's string, which the element aliases.
func elementOf(text []byte) element {
	if len(text) > maxShort {
		return element{form: long, text: text}
	}
	return element{form: short, text: text}
}

// asInteger returns the element's value if it is an integer in its usual notation.
func (e *element) asInteger() (n int64, ok bool) {
	if e.form == short {
		return resp.ParseInt(e.text)
	}
	return e.number, e.form == integer
}

// numeral has room for the text of an integer.
type numeral [20]byte

// bytes returns the text of an element, which may alias room. A long element must have its text.
func (e *element) bytes(room *numeral) []byte {
	if e.form == integer {
		return strconv.AppendInt(room[:0], e.number, 10)
	}
	return e.text
}

// get returns the element in a slot.
func (c chunk) get(slot int) element {
	all := c.slots()
	if !all.has(slot) {
		return element{}
	}
	i := all.before(slot)
	if c.width() > 0 {
		return element{form: integer, number: c.integer(i)}
	}
	return c.text(c.textAt(i), c[chunkHeader+i])
}

func (c chunk) text(at int, length byte) element {
	if length == longMark {
		return element{form: long}
	}
	return element{form: short, text: c[at:][:length:length]}
}

// decoded is a chunk whose elements can be changed. Only those in its slots are valid.
type decoded struct {
	slots    slots
	elements [chunkSlots]element
}

// decode makes d alias c.
func (d *decoded) decode(c chunk) {
	if d.slots = c.slots(); d.slots == 0 {
		return
	}
	at := chunkHeader + d.slots.count()
	for rest, i := d.slots, 0; rest != 0; rest, i = rest&(rest-1), i+1 {
		e := &d.elements[rest.lowest()%chunkSlots]
		if c.width() > 0 {
			e.form, e.number = integer, c.integer(i)
		} else {
			*e = c.text(at, c[chunkHeader+i])
			at += len(e.text)
		}
	}
}

func (d *decoded) set(slot int, e element) {
	d.slots |= 1 << slot
	d.elements[slot] = e
}

// encode appends the chunk, which must not be empty.
func (d *decoded) encode(dst []byte) chunk {
	var numbers [chunkSlots]int64
	width, n := 1, 0
	for rest := d.slots; rest != 0; rest &= rest - 1 {
		number, ok := d.elements[rest.lowest()].asInteger()
		if !ok {
			return d.encodeTexts(dst)
		}
		numbers[n], width, n = number, max(width, widthOf(number)), n+1
	}
	dst = binary.LittleEndian.AppendUint32(append(dst, byte(width)), uint32(d.slots))
	for _, number := range numbers[:n] {
		dst = appendInteger(dst, number, width)
	}
	return dst
}

func (d *decoded) encodeTexts(dst []byte) chunk {
	dst = binary.LittleEndian.AppendUint32(append(dst, 0), uint32(d.slots))
	length := len(dst)
	dst = append(dst, make([]byte, d.slots.count())...)
	var room numeral
	for rest := d.slots; rest != 0; rest, length = rest&(rest-1), length+1 {
		if e := &d.elements[rest.lowest()]; e.form == long {
			dst[length] = longMark
		} else {
			text := e.bytes(&room)
			dst[length] = byte(len(text))
			dst = append(dst, text...)
		}
	}
	return dst
}

// widthOf returns the bytes that n needs in two's complement.
func widthOf(n int64) int { return bits.Len64(uint64(n^n>>63))/8 + 1 }

func appendInteger(dst []byte, n int64, width int) []byte {
	return binary.LittleEndian.AppendUint64(dst, uint64(n))[:len(dst)+width]
}

// sum adds the integers from element i up to end. The sum may overflow if they have 8 bytes.
func (c chunk) sum(i, end int) (total int64) {
	width := c.width()
	for ; i < end && chunkHeader+width*(i+1) < 8; i++ {
		total += c.integer(i)
	}
	shift := (64 - 8*width) & 63
	for at, last := chunkHeader+width*(i+1), chunkHeader+width*end; at <= last; at += width {
		total += int64(binary.LittleEndian.Uint64(c[at-8:at])) >> shift
	}
	return total
}
