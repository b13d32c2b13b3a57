package types

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"strconv"
)

// A small hash stores the fields and values that are integers as numbers: in as few bytes as their two's complement
// needs, the lowest first. Its entries are packed:
//
//	| numberField, numberValue, length of the field | field | value |
//	| numberValue, longField                        | pair          |
//
// Commands can observe when a hash becomes large, because its order changes. So that replicas of all releases agree,
// the size that the entries would have as pairs decides. Container.saved is the difference. Unless it is 0, it follows
// the leaf in two bytes.
const (
	numberField = 0x80
	numberValue = 0x40
	longField   = 0x3f
)

// digits has room for the text of two integers.
type digits [2][20]byte

// ReuseDigits saves an allocation for each integer that is read from a small hash. Such a field or value is then valid
// only until the next one is read from any hash of the store.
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

// hasField reports whether a packed entry is that of a field.
func hasField(e, field []byte) bool {
	stored, _ := packedParts(e)
	if e[0]&numberField == 0 {
		return bytes.Equal(stored, field)
	}
	n, ok := integer(field)
	return ok && n == readNumber(stored)
}

// unpack returns the field and the value of a packed entry. Those that are integers lie in d, or if d is nil, in
// new memory.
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

// savedBy returns the part of Container.saved that is due to a packed entry.
func savedBy(e []byte) int16 {
	if e[0] < longField {
		return 0
	}
	var d digits
	return int16(pairCost(d.unpack(e)) - cost(1, len(e)))
}
