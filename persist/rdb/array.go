package rdb

import (
	"fmt"
	"math"
	"strconv"
)

// TypeArray is the array of Redis 8.8. All its numbers are lengths:
//
//	value    | number of elements | 0, or 1 and the cursor | element | element | ...
//	element  | index | tag | a string, or 8 bytes for an integer or a double |
//
// To a MapLoader, it looks like the value of a module named ArrayName: each number but the tag is a ModuleUint, and
// each element's text is a ModuleString.
const TypeArray Type = typeArray

// ArrayName is the name of the array type.
const ArrayName = "array"

// The tags of an array's elements.
const (
	arrayString = iota
	arrayInteger
	arrayDouble
	arrayShortString
)

// AppendArrayField is like AppendModuleField for an array.
func (e *Encoder) AppendArrayField(dst []byte, f ModuleField) []byte {
	if f.Form == ModuleString {
		return e.appendString(append(dst, arrayString), f.Bytes)
	}
	return appendLength(dst, f.Number)
}

// arrayFields reads an array.
type arrayFields struct {
	r       *Reader
	read    int    // fields so far
	head    int    // fields before the first element, once that is known
	left    uint64 // elements
	numeral []byte
}

func (a *arrayFields) next() (f ModuleField, err error) {
	s := &a.r.src
	s.begin()
	at := a.read
	a.read++
	if at >= 2 && at >= a.head {
		if a.left == 0 {
			return f, nil
		}
		if (at-a.head)%2 == 1 {
			a.left--
			text, err := a.text()
			return ModuleField{Form: ModuleString, Bytes: text}, err
		}
	}
	f.Form = ModuleUint
	f.Number, err = s.length()
	switch at {
	case 0:
		a.left = f.Number
	case 1:
		a.head = 2 + int(min(f.Number, 1))
	}
	return f, err
}

func (a *arrayFields) text() ([]byte, error) {
	s := &a.r.src
	tag, err := s.length()
	switch {
	case err != nil:
		return nil, err
	case tag == arrayString || tag == arrayShortString:
		t, err := s.value(&a.r.valueSpace)
		return s.bytes(t), err
	case tag != arrayInteger && tag != arrayDouble:
		return nil, fmt.Errorf("%w array: an element has the unknown form %d", ErrPacked, tag)
	}
	bits, err := s.fixed(8)
	if tag == arrayInteger {
		a.numeral = strconv.AppendInt(a.numeral[:0], int64(bits), 10)
		return a.numeral, err
	}
	a.numeral = appendArrayDouble(a.numeral[:0], math.Float64frombits(bits))
	return a.numeral, err
}

// appendArrayDouble appends the text that a double stands for. Redis only stores texts with a point and no exponent in
// this way. It prints all digits of a whole number up to 2^62, and otherwise the fewest that identify the double.
func appendArrayDouble(dst []byte, f float64) []byte {
	isWhole := f == math.Trunc(f) && !math.IsInf(f, 0)
	if isWhole && math.Abs(f) <= 1<<62 {
		return strconv.AppendFloat(dst, f, 'f', 1, 64)
	}
	if dst = strconv.AppendFloat(dst, f, 'f', -1, 64); isWhole {
		dst = append(dst, ".0"...)
	}
	return dst
}
