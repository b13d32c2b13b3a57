package module

import (
	"bytes"
	"math"
	"strconv"
)

// ParseFloat reads a number as Redis does: 10, +.5, 1e3, 0x1f, -inf. It rejects NaN, numbers out of range, and any
// other text around the number.
func ParseFloat(b []byte) (f float64, ok bool) {
	if f, ok = parseDecimal(b); ok {
		return f, true
	}
	f, err := ReadFloat(b)
	if err != nil || f == 0 && !isZero(b) {
		return 0, false
	}
	return f, true
}

var powersOfTen = [...]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14}

// parseDecimal reads a short number without an exponent. Its digits and their power of ten are both exact in a float64,
// so their quotient is correctly rounded.
func parseDecimal(b []byte) (f float64, ok bool) {
	sign := 1.0
	if len(b) > 0 && b[0] == '-' {
		sign, b = -1, b[1:]
	}
	if len(b) == 0 || len(b) > len(powersOfTen) {
		return 0, false
	}
	digits, places := int64(0), 0
	for i, d := range b {
		switch {
		case d-'0' <= 9:
			digits = digits*10 + int64(d-'0')
		case d == '.' && places == 0 && i < len(b)-1:
			places = len(b) - 1 - i
		default:
			return 0, false
		}
	}
	return sign * float64(digits) / powersOfTen[places], true
}

// ReadFloat returns an error like that of strconv.ParseFloat. It accepts the same text as strtod in C, except for
// NaN.
func ReadFloat(b []byte) (float64, error) {
	if bytes.IndexByte(b, '_') >= 0 { // strconv allows 0x_1p0
		return 0, strconv.ErrSyntax
	}
	hex := len(b) > 1 && Lower(b[1]) == 'x' || len(b) > 2 && Lower(b[2]) == 'x'
	if hex && !bytes.ContainsAny(b, "pP") { // C allows hexadecimal digits without an exponent
		b = append(bytes.Clone(b), 'p', '0')
	}
	f, err := strconv.ParseFloat(string(b), 64)
	if math.IsNaN(f) {
		return 0, strconv.ErrSyntax
	}
	return f, err
}

// isZero reports whether the text of a number has no digit but 0 before its exponent. Other numbers become 0 if
// they are out of range.
func isZero(b []byte) bool {
	for i, d := range b {
		switch d = Lower(d); {
		case d == 'e' && !bytes.ContainsAny(b[:i], "xX"), d == 'p':
			return true
		case '1' <= d && d <= '9', 'a' <= d && d <= 'f':
			return false
		}
	}
	return true
}
