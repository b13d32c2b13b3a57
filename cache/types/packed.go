package types

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"strconv"
)

// A small hash stores integer fields and values in binary: as little-endian two's complement, in as few bytes as
// possible. Its entries are packed in one of two ways:
//
//	| numberField, numberValue, length of the field | field | value |
//	| numberValue, longField                        | pair          |
//
// Commands can observe when a hash becomes large, because its order changes. So that replicas on all releases agree on
// when that happens, it depends on the size that the entries would have as unpacked pairs. Container.saved is the
// difference between the two sizes. Unless it is 0, it is stored in two bytes after the leaf.
const (
	numberField = 0x80
	numberValue = 0x40
	longField   = 0x3f
)

// digits is a buffer for formatting two integers.
type digits [2][20]byte

// ReuseDigits avoids an allocation for each integer read from a small hash. Such a field or value is then only valid
// until the next one is read from any hash in the store.
func (s *Store) ReuseDigits() { s.digits = new(digits) }

// packedEntry returns the packed entry for a field and a value. It is valid until the next call.
func (s *Store) packedEntry(field, value []byte) []byte {
	e := append(s.buffer(), byte(min(len(field), longField)))
	switch n, ok := integer(field); {
	case ok:
		e = appendNumber(e, n)
		e[0] = numberField | byte(len(e)-1)
	case len(field) >= longField:
		e = appendPair(e, field, nil)
	default:
		e = append(e, field...)
	}
	if n, ok := integer(value); ok {
		e[0] |= numberValue
		s.scratch = appendNumber(e, n)
	} else {
		s.scratch = append(e, value...)
	}
	return s.scratch
}

func appendNumber(dst []byte, n int64) []byte {
	size := bits.Len64(uint64(max(n, ^n)))/8 + 1
	return binary.LittleEndian.AppendUint64(dst, uint64(n))[:len(dst)+size]
}

func readNumber(b []byte) int64 {
	n := int64(int8(b[len(b)-1]))
	for i := len(b) - 2; i >= 0; i-- {
		n = n<<8 | int64(b[i])
	}
	return n
}

// packedParts returns the parts of a packed entry as they are stored.
func packedParts(e []byte) (field, value []byte) {
	if n := e[0]&longField + 1; n <= longField {
		return e[1:n:n], e[n:]
	}
	return pair(e[1:])
}

// hasField reports whether packed entry e belongs to field.
func hasField(e, field []byte) bool {
	stored, _ := packedParts(e)
	if e[0]&numberField == 0 {
		return bytes.Equal(stored, field)
	}
	n, ok := integer(field)
	return ok && n == readNumber(stored)
}

// unpack returns a packed entry's field and value. Integers are formatted into d, or into new memory if d is nil.
func (d *digits) unpack(e []byte) (field, value []byte) {
	if n := int(e[0]) + 1; n <= longField {
		return e[1:n:n], e[n:]
	}
	field, value = packedParts(e)
	var forField, forValue []byte
	if d != nil {
		forField, forValue = d[0][:0], d[1][:0]
	}
	if e[0]&numberField != 0 {
		field = strconv.AppendInt(forField, readNumber(field), 10)
	}
	if e[0]&numberValue != 0 {
		value = strconv.AppendInt(forValue, readNumber(value), 10)
	}
	return field, value
}

// pairCost returns the bytes that a field and a value would add to a small hash as a pair.
func pairCost(field, value []byte) int {
	varint := (bits.Len(uint(len(field)|1)) + 6) / 7
	return cost(1, varint+len(field)+len(value))
}

// savedBy returns a packed entry's contribution to Container.saved.
func savedBy(e []byte) int16 {
	if e[0] < longField {
		return 0
	}
	var d digits
	return int16(pairCost(d.unpack(e)) - cost(1, len(e)))
}
