// Package binreader reads the fields of a binary message one after the other. A decoder need not check each field: after
// the first fault all results are zero, so it can look at [Cursor.Bad] in the end.
package binreader

import (
	"bytes"
	"encoding/binary"
)

// Cursor is a place in a message. The slices that it returns point into the message.
type Cursor struct {
	Rest []byte // not read yet
	Bad  bool   // a field was missing or invalid
}

// At returns a cursor at the start of a message.
func At(message []byte) Cursor { return Cursor{Rest: message} }

// Fail notes an invalid field.
func (c *Cursor) Fail() { *c = Cursor{Bad: true} }

// Done reports whether the whole message was read without a fault.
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

// Terminated reads a text and the zero byte that ends it.
func (c *Cursor) Terminated() []byte {
	text, rest, ok := bytes.Cut(c.Rest, []byte{0})
	if !ok {
		c.Fail()
		return nil
	}
	c.Rest = rest
	return text
}

// Uvarint reads a number that binary.AppendUvarint has written.
func (c *Cursor) Uvarint() uint64 {
	n, size := binary.Uvarint(c.Rest)
	if size <= 0 {
		c.Fail()
		return 0
	}
	c.Rest = c.Rest[size:]
	return n
}

// Packed reads a length-encoded integer of MySQL. Its first byte is its value, or says that 2, 3 or 8 bytes follow.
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

// Little reads a number of size bytes, the lowest first.
func (c *Cursor) Little(size uint64) uint64 { return LittleEndian(c.Take(size)) }

// Big reads a number of size bytes, the highest first.
func (c *Cursor) Big(size uint64) uint64 { return BigEndian(c.Take(size)) }

// LittleEndian returns the number in up to 8 bytes, the lowest first.
func LittleEndian(b []byte) (n uint64) {
	for i, c := range b {
		n |= uint64(c) << (8 * i)
	}
	return n
}

// BigEndian returns the number in up to 8 bytes, the highest first.
func BigEndian(b []byte) (n uint64) {
	for _, c := range b {
		n = n<<8 | uint64(c)
	}
	return n
}
