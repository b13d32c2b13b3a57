package filter

import (
	"bytes"
	"math"
	"slices"

	"duva/cache/internal/portablemath"
	"duva/cache/module"
)

type kind uint8

const (
	missing kind = iota
	null
	number
	text
	list
)

// value is an operand or a result.
type value struct {
	kind   kind
	number float64
	text   []byte
	items  []value
}

func boolean(b bool) value {
	if b {
		return value{kind: number, number: 1}
	}
	return value{kind: number}
}

// keyword returns the value of true, false or null, and a missing value for any other word.
func keyword(word []byte) value {
	switch string(word) {
	case "true", "false":
		return boolean(word[0] == 't')
	case "null":
		return value{kind: null}
	}
	return value{}
}

// numeral returns the value of a number, which is missing if the text is invalid.
func numeral(digits []byte) value {
	if f, ok := module.ParseFloat(digits); ok {
		return value{kind: number, number: f}
	}
	return value{}
}

func (v *value) isTrue() bool {
	return v.kind == list || v.number != 0 || len(v.text) > 0
}

// maxNumeral is the length of the longest string that has a numeric value, as in Redis.
const maxNumeral = 255

func (v *value) float() float64 {
	if v.kind == text && len(v.text) <= maxNumeral {
		return numeral(trimSpace(v.text)).number
	}
	return v.number
}

func (v *value) equals(w *value) bool {
	switch {
	case v.kind == text && w.kind == text:
		return bytes.Equal(v.text, w.text)
	case v.kind == null || w.kind == null:
		return v.kind == w.kind
	}
	return v.float() == w.float()
}

func (v *value) in(w *value) bool {
	if v.kind == text && w.kind == text {
		return bytes.Contains(w.text, v.text)
	}
	return slices.ContainsFunc(w.items, func(item value) bool { return v.equals(&item) })
}

// apply returns the result of a binary operator.
func apply(op opcode, a, b *value) value {
	switch op {
	case opEqual, opUnequal:
		return boolean(a.equals(b) == (op == opEqual))
	case opIn:
		return boolean(a.in(b))
	case opAnd:
		return boolean(a.isTrue() && b.isTrue())
	case opOr:
		return boolean(a.isTrue() || b.isTrue())
	}
	x, y := a.float(), b.float()
	switch op {
	case opLess:
		return boolean(x < y)
	case opAtMost:
		return boolean(x <= y)
	case opGreater:
		return boolean(x > y)
	case opAtLeast:
		return boolean(x >= y)
	case opPower:
		x = portablemath.Pow(x, y)
	case opTimes:
		x *= y
	case opDivide:
		x /= y
	case opRemainder:
		x = remainder(x, y)
	case opPlus:
		x += y
	case opMinus:
		x -= y
	}
	return value{kind: number, number: x}
}

// remainder is math.Mod with a fast path for positive integers.
func remainder(x, y float64) float64 {
	if x > 0 && y >= 1 && max(x, y) < 1<<53 && x == math.Trunc(x) && y == math.Trunc(y) {
		return float64(int64(x) % int64(y))
	}
	return math.Mod(x, y)
}
