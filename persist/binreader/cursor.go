// Package binreader reads the fields of a binary message in sequence. After the first error, all results are zero, so a
// decoder can check [Cursor.Bad] once at the end instead of after each field.
package binreader

import (
	"bytes"
	"encoding/binary"
	"math"
)

// Cursor is a position in a message. The slices that it returns alias the message.
type Cursor struct {
	Rest []byte // the unread bytes
	Bad  bool   // a field was missing or invalid
}

// At returns a cursor at the start of a message.
func At(message []byte) Cursor { return Cursor{Rest: message} }

// Fail marks the message as invalid.
func (c *Cursor) Fail() { *c = Cursor{Bad: true} }

// Done reports whether the whole message was read without error.
func (c *Cursor) Done() bool { return !c.Bad && len(c.Rest) == 0 }

// Take reads n bytes.
func (c *Cursor) Take(n uint64) (b []byte) {
	if n > uint64(len(c.Rest)) {
		c.Fail()
		return nil
	}
	b, c.Rest = c.Rest[:n:n], c.Rest[n:]
	return b
}

// Terminated reads a NUL-terminated string.
func (c *Cursor) Terminated() []byte {
	text, rest, ok := bytes.Cut(c.Rest, []byte{0})
	if !ok {
		c.Fail()
		return nil
	}
	c.Rest = rest
	return text
}

// Uvarint reads a number written by binary.AppendUvarint.
func (c *Cursor) Uvarint() uint64 { return c.UpTo(math.MaxUint64) }

// UpTo is like Uvarint, but fails if the number exceeds limit.
func (c *Cursor) UpTo(limit uint64) uint64 {
	n, size := binary.Uvarint(c.Rest)
	if size <= 0 || n > limit {
		c.Fail()
		return 0
	}
	c.Rest = c.Rest[size:]
	return n
}

// Int is like UpTo, for a limit that is a nonnegative int.
func (c *Cursor) Int(limit int) int { return int(c.UpTo(uint64(limit))) }

// Prefixed reads a Uvarint, and then that many bytes.
func (c *Cursor) Prefixed() []byte { return c.Take(c.Uvarint()) }

// Packed reads a MySQL length-encoded integer. The first byte is either the value, or says that 2, 3 or 8 bytes follow.
func (c *Cursor) Packed() uint64 {
	first := c.Little(1)
	switch first {
	case 252, 253:
		return c.Little(first - 250)
	case 254:
		return c.Little(8)
	}
	return first
}

// Little reads a little-endian number of size bytes.
func (c *Cursor) Little(size uint64) uint64 { return LittleEndian(c.Take(size)) }

// Big reads a big-endian number of size bytes.
func (c *Cursor) Big(size uint64) uint64 { return BigEndian(c.Take(size)) }

// LittleEndian decodes a little-endian number of up to 8 bytes.
func LittleEndian(b []byte) (n uint64) {
	for i, c := range b {
		n |= uint64(c) << (8 * i)
	}
	return n
}

// BigEndian decodes a big-endian number of up to 8 bytes.
func BigEndian(b []byte) (n uint64) {
	for _, c := range b {
		n = n<<8 | uint64(c)
	}
	return n
}
