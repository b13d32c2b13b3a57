package array

import (
	"bytes"
	"math"
	"strconv"

	"duva/cache/internal/longdouble"
	"duva/resp"
)

// slowParseWork is the work of parsing a number that is not a plain decimal of up to 19 digits.
const slowParseWork = 100

// parseNumber returns the value that AROP gives an element, and the work that took.
//
// Redis computes with long doubles, but it stores some decimals as doubles, and then uses the double's value. That
// shows in the last digits of a result, so parseNumber does the same.
func parseNumber(text []byte) (x longdouble.Number, ok bool, work int) {
	d, isPlain := longdouble.ParseDecimal(text)
	if !isPlain {
		if !looksNumeric(text) {
			return x, false, 1
		}
		f, ok := longdouble.Parse(text)
		if ok {
			x = longdouble.FromBig(f)
		}
		return x, ok, slowParseWork
	}
	if f, ok := storedDouble(text, d); ok {
		return longdouble.FromFloat(f), true, 2
	}
	return d.Number(), true, 1
}

// looksNumeric rules out most texts without allocating.
func looksNumeric(text []byte) bool {
	return len(text) > 0 && bytes.IndexByte([]byte("0123456789+-.iI"), text[0]) >= 0 &&
		bytes.IndexByte([]byte("0123456789.abcdefABCDEFyY"), text[len(text)-1]) >= 0 && !bytes.ContainsAny(text, " :/,")
}

// storedDouble reports whether Redis stores a decimal as a double. It does if the double's two lowest bits are zero, and
// it prints as the same text. For a whole number that makes no difference.
func storedDouble(text []byte, d longdouble.Decimal) (f float64, ok bool) {
	if d.Places == 0 || text[len(text)-1] == '0' {
		return 0, false
	}
	if d.Digits < 1<<53 { // both operands are exact
		if f = float64(d.Digits) / math.Pow10(d.Places); d.Negative {
			f = -f
		}
	} else {
		f, _ = strconv.ParseFloat(string(text), 64)
	}
	var room [32]byte
	return f, math.Float64bits(f)&3 == 0 && bytes.Equal(resp.AppendDouble(room[:0], f), text)
}
