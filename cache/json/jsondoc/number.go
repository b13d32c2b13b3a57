package jsondoc

import (
	"bytes"
	"cmp"
	"errors"
	"math"
	"math/big"
	"strconv"

	"duva/cache/internal/portablemath"
)

// These errors occur when the result of Add, Multiply or Power cannot be stored.
var (
	ErrOverflow   = errors.New("numeric overflow: the result does not fit an integer of 64 bits; write the operand with a fraction, such as 2.0, to compute with floating point")
	ErrNotANumber = errors.New("result is not a number: it is beyond the range of floating point")
)

// Float returns the float64 that is nearest to a number.
func (v Value) Float() float64 {
	f, _ := strconv.ParseFloat(string(v), 64)
	return f
}

// Int returns v as an int64, and reports whether v is an integer that fits.
func (v Value) Int() (int64, bool) {
	if len(v) > len("-9223372036854775808") || !v.isInteger() {
		return 0, false
	}
	n, err := strconv.ParseInt(string(v), 10, 64)
	return n, err == nil
}

// isInteger reports whether v is a number with neither a fraction nor an exponent.
func (v Value) isInteger() bool {
	for _, b := range v {
		if !isDigit(b) && b != '-' {
			return false
		}
	}
	return true
}

func (v Value) fits64Bits() bool {
	return v.isInteger() &&
		compareIntegers(v, Value("-9223372036854775808")) >= 0 &&
		compareIntegers(v, Value("18446744073709551615")) <= 0
}

// compareNumbers compares two integers exactly, and other numbers as float64.
func compareNumbers(a, b Value) int {
	if a.isInteger() && b.isInteger() {
		return compareIntegers(a, b)
	}
	return cmp.Compare(a.Float(), b.Float())
}

func compareIntegers(a, b Value) int {
	signA, digitsA := splitSign(a)
	signB, digitsB := splitSign(b)
	return cmp.Or(cmp.Compare(signA, signB),
		signA*cmp.Compare(len(digitsA), len(digitsB)),
		signA*bytes.Compare(digitsA, digitsB))
}

func splitSign(v Value) (sign int, digits []byte) {
	digits, negative := bytes.CutPrefix(v, []byte("-"))
	switch {
	case digits[0] == '0':
		return 0, digits
	case negative:
		return -1, digits
	}
	return 1, digits
}

// Add appends the sum of two numbers. The sum of two integers is either exact or an error. Any other sum is a single
// IEEE 754 operation, which gives the same result on all CPUs.
func Add(dst []byte, a, b Value) ([]byte, error) {
	if !a.isInteger() || !b.isInteger() {
		return appendFloat(dst, a.Float()+b.Float())
	}
	x, okX := a.Int()
	y, okY := b.Int()
	if sum := x + y; okX && okY && (sum > x) == (y > 0) {
		return strconv.AppendInt(dst, sum, 10), nil
	}
	return appendBig(dst, new(big.Int).Add(a.big(), b.big()))
}

// Multiply appends the product of two numbers, following the same rules as Add.
func Multiply(dst []byte, a, b Value) ([]byte, error) {
	if !a.isInteger() || !b.isInteger() {
		return appendFloat(dst, a.Float()*b.Float())
	}
	x, okX := a.Int()
	y, okY := b.Int()
	if product := x * y; okX && okY && (x == 0 || x != -1 && product/x == y) {
		return strconv.AppendInt(dst, product, 10), nil
	}
	return appendBig(dst, new(big.Int).Mul(a.big(), b.big()))
}

// Power appends a to the power of b. If both are integers and b is not negative, the result is either exact or an
// error. Otherwise it comes from portablemath.Pow, which gives the same result on all CPUs.
func Power(dst []byte, a, b Value) ([]byte, error) {
	rough := portablemath.Pow(a.Float(), b.Float())
	switch {
	case !a.isInteger() || !b.isInteger() || b.Float() < 0:
		return appendFloat(dst, rough)
	case math.Abs(rough) < 0x1p53 && b.Float() < 64: // the float64 result is exact in this range
		return strconv.AppendInt(dst, int64(rough), 10), nil
	case math.Abs(rough) > 0x1p65: // the exact result could take very long to compute
		return dst, ErrOverflow
	}
	return appendBig(dst, new(big.Int).Exp(a.big(), b.big(), nil))
}

func (v Value) big() *big.Int {
	n, _ := new(big.Int).SetString(string(v), 10)
	return n
}

func appendBig(dst []byte, n *big.Int) ([]byte, error) {
	if !n.IsInt64() && !n.IsUint64() {
		return dst, ErrOverflow
	}
	return append(dst, n.String()...), nil
}

// appendFloat appends the shortest representation that round-trips to f, in RedisJSON's notation: 7.0, 0.00001, 1e-6,
// 1e16.
func appendFloat(dst []byte, f float64) ([]byte, error) {
	if math.IsInf(f, 0) || math.IsNaN(f) {
		return dst, ErrNotANumber
	}
	if size := math.Abs(f); size == 0 || 1e-5 <= size && size < 1e16 {
		dst = strconv.AppendFloat(dst, f, 'f', -1, 64)
		if f == math.Trunc(f) {
			dst = append(dst, ".0"...)
		}
		return dst, nil
	}
	dst = strconv.AppendFloat(dst, f, 'e', -1, 64)
	e := bytes.LastIndexByte(dst, 'e') + 1
	exponent, _ := strconv.Atoi(string(dst[e:]))
	return strconv.AppendInt(dst[:e], int64(exponent), 10), nil
}

func isDigit(b byte) bool { return '0' <= b && b <= '9' }

// scanNumber returns the length of the number at the start of text. If there is no valid number, it returns 0 and a
// description of the problem.
func scanNumber(text []byte) (n int, problem string) {
	text = text[:min(len(text), maxNumberBytes+3)]
	if len(text) > 0 && text[0] == '-' {
		n++
	}
	end := skipDigits(text, n)
	switch {
	case end == n:
		return 0, "expected a digit"
	case text[n] == '0' && end > n+1:
		return 0, "a number must not have a leading zero"
	}
	if n = end; n < len(text) && text[n] == '.' {
		if n = skipDigits(text, n+1); n == end+1 {
			return 0, "expected a digit after the decimal point"
		}
	}
	mayOverflow := n > 200
	if n < len(text) && text[n]|0x20 == 'e' {
		if n++; n < len(text) && (text[n] == '+' || text[n] == '-') {
			n++
		}
		digits := skipDigits(text, n) - n
		if digits == 0 {
			return 0, "expected a digit in the exponent"
		}
		mayOverflow = mayOverflow || digits > 2 && text[n-1] != '-'
		n += digits
	}
	switch {
	case n > maxNumberBytes:
		return 0, "a number has more than 2048 characters"
	case mayOverflow && math.IsInf(Value(text[:n]).Float(), 0):
		return 0, "number out of range"
	}
	return n, ""
}

func skipDigits(text []byte, at int) int {
	for at < len(text) && isDigit(text[at]) {
		at++
	}
	return at
}
