package rdb

import (
	"encoding/binary"
	"fmt"
	"io"
	"math"
)

// TypeMap is private to Duva. It holds the entries of a map exactly, for the values that Redis's formats can't hold
// without loss. Package module describes their meaning.
//
//	value  | format, always 1 (1 byte) | entry | entry | ... |
//	entry  | key, as a length | name, as a string | value, as a string |
//
// The entry with the key LastKey ends the value. As an Element, an entry has its key (8 bytes, big-endian) and name in
// Text.
const TypeMap Type = 60

// LastKey is the key of a map's last entry.
const LastKey = math.MaxUint64

const (
	mapFormat   = 1
	mapKeyBytes = 8
)

// The elements of these types are pieces of a value that is already encoded, and an empty piece ends it. They exist
// only for an Encoder, which writes them as TypeModule and TypeArray.
const (
	TypeModulePieces Type = 58
	TypeArrayPieces  Type = 59
)

// AppendMapText appends the Text of an entry.
func AppendMapText(dst []byte, k uint64, name []byte) []byte {
	return append(binary.BigEndian.AppendUint64(dst, k), name...)
}

// MapKey returns the key and name of an entry.
func (e *Element) MapKey() (k uint64, name []byte) {
	return binary.BigEndian.Uint64(e.Text), e.Text[mapKeyBytes:]
}

func (e *Encoder) appendEntry(dst []byte, el *Element) []byte {
	k, name := el.MapKey()
	return e.appendString(e.appendString(appendLength(dst, k), name), el.Value)
}

// mapItem begins to read a value of TypeMap.
func (r *Reader) mapItem(e *Event) error {
	r.keepKey()
	s, c := &r.src, &r.elements
	if format, err := s.byte(); err != nil {
		return err
	} else if format != mapFormat {
		return fmt.Errorf("a map in format %d, which a later release of Duva wrote: %w", format, ErrType)
	}
	var text []byte
	e.Items = -1
	c.supply(math.MaxInt64, func() (Element, error) {
		s.begin()
		k, err := s.length()
		if err != nil {
			return Element{}, err
		}
		name, value, err := c.field(s)
		if err != nil {
			return Element{}, err
		}
		if k == LastKey {
			c.left = 0
		}
		if len(text) >= OwnedBytes {
			text = nil // it belongs to the caller
		}
		text = AppendMapText(text[:0], k, s.bytes(name))
		return Element{Text: text, Value: s.bytes(value)}, nil
	})
	return nil
}

// endSupply is for a supplier that has no more elements.
func (c *container) endSupply() (Element, error) {
	c.open, c.supplier = false, nil
	return Element{}, io.EOF
}
