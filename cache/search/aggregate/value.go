package aggregate

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"strconv"
	"unsafe"
)

// Value is one cell of a row. The zero value is Missing. Its bytes are immutable.
type Value struct {
	Kind   Kind
	Number float64 // the value of a Number, or the length of a List

	// Text holds the bytes of a Text, the textual form of a Number if it has one, or the elements of a List, each
	// prefixed by its length as a varint.
	Text []byte
}

// Kind is the type of a Value.
type Kind uint8

// The kinds of values.
const (
	Missing Kind = iota // omitted from replies
	Null
	Number
	Text
	List
)

const valueBytes = int(unsafe.Sizeof(Value{}))

// NumberOf returns a Number.
func NumberOf(f float64) Value { return Value{Kind: Number, Number: f} }

// TextOf returns a Text.
func TextOf(text []byte) Value { return Value{Kind: Text, Text: text} }

func truth(b bool) Value {
	if b {
		return NumberOf(1)
	}
	return NumberOf(0)
}

func (v Value) exists() bool { return v.Kind > Null }

// orNull returns v, with Missing converted to Null.
func (v Value) orNull() Value {
	v.Kind = max(v.Kind, Null)
	return v
}

func (v Value) isTrue() bool { return v.Number != 0 || v.Kind == Text && len(v.Text) > 0 }

// number returns v as a number, parsing it if it is a Text, and reports whether that succeeded.
func (v Value) number() (float64, bool) {
	if v.Kind != Text {
		return v.Number, v.Kind == Number
	}
	f, err := strconv.ParseFloat(string(v.Text), 64)
	return f, err == nil && !math.IsNaN(f)
}

// asText returns v as a string. As in Redis, non-integers are formatted with 12 significant digits.
func (v Value) asText() []byte {
	switch f := v.Number; {
	case v.Kind != Number || v.Text != nil:
		return v.Text
	case math.IsNaN(f):
		return []byte("nan")
	case math.IsInf(f, 1):
		return []byte("inf")
	case math.IsInf(f, -1):
		return []byte("-inf")
	case f == math.Trunc(f) && math.Abs(f) < 1<<63:
		return strconv.AppendInt(nil, int64(f), 10)
	}
	return strconv.AppendFloat(nil, v.Number, 'g', 12, 64)
}

// canonical returns the canonical representation of v, which is the same for all equal values.
func (v Value) canonical() Value {
	switch {
	case v.Kind != Number:
		return v.orNull()
	case v.Number == 0: // includes -0
		return NumberOf(0)
	case math.IsNaN(v.Number):
		return NumberOf(math.NaN())
	}
	return NumberOf(v.Number)
}

// appendIdentity appends an encoding of v that is the same for two values only if they are equal.
func (v *Value) appendIdentity(dst []byte) []byte {
	dst = append(dst, byte(max(v.Kind, Null)))
	if v.Kind == Number {
		return binary.LittleEndian.AppendUint64(dst, math.Float64bits(v.canonical().Number))
	}
	return appendText(dst, v.Text)
}

func appendText(dst, text []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(text))), text...)
}

// cutText decodes a string written by appendText. It tolerates malformed input, because a List may come from another
// node.
func cutText(list []byte) (text, rest []byte) {
	n, head := binary.Uvarint(list)
	if head <= 0 || n > uint64(len(list)-head) {
		return nil, nil
	}
	return list[head:][:n], list[head:][n:]
}

// compareLists compares two encoded Lists lexicographically by element.
func compareLists(a, b []byte) (order int) {
	for order == 0 && len(a) > 0 && len(b) > 0 {
		x, restA := cutText(a)
		y, restB := cutText(b)
		order, a, b = bytes.Compare(x, y), restA, restB
	}
	return cmp.Or(order, cmp.Compare(len(a), len(b)))
}

// compare orders values by kind, and then by content.
func compare(a, b Value) int {
	switch {
	case a.Kind != b.Kind:
		return cmp.Compare(a.orNull().Kind, b.orNull().Kind)
	case a.Kind == Number:
		return cmp.Compare(a.Number, b.Number)
	case a.Kind == List:
		return compareLists(a.Text, b.Text)
	}
	return bytes.Compare(a.Text, b.Text)
}
