package timeseries

import (
	"bytes"
	"math"
	"strconv"

	"duva/cache/module"
	"duva/cache/timeseries/block"
	"duva/resp"
)

// parseNatural parses an integer that is not negative.
func parseNatural(arg []byte) (int64, bool) {
	n, ok := resp.ParseInt(arg)
	return n, ok && n >= 0
}

// parseLimit parses a decimal number or an infinity.
func parseLimit(arg []byte) (float64, bool) {
	v, ok := module.ParseFloat(arg)
	hexadecimal := len(arg) > 2 && (module.Lower(arg[1]) == 'x' || module.Lower(arg[2]) == 'x')
	return v, ok && !hexadecimal
}

// parseValue parses the value of a sample: a finite decimal number, or NaN.
func parseValue(arg []byte) (float64, bool) {
	if v, ok := parseLimit(arg); ok {
		return v, finite(v)
	}
	return block.NaN, module.Is(arg, "nan") || module.Is(arg, "-nan") || module.Is(arg, "+nan")
}

// appendValueReply appends a value with its type byte and line end.
func appendValueReply(dst []byte, v float64, proto int8) []byte {
	kind := byte('+')
	if proto == 3 {
		kind = ','
	}
	dst, ok := appendShort(append(dst, kind), v)
	switch {
	case ok:
	case proto != 3:
		dst = appendValue(dst, v)
	default:
		dst = resp.AppendDouble(dst, v)
	}
	return append(dst, '\r', '\n')
}

// appendShort appends a number from 1 to 10^11 that has at most three decimal places, or returns false. Both protocols
// write such numbers without an exponent, and this is several times faster than strconv.
func appendShort(dst []byte, v float64) ([]byte, bool) {
	size := math.Abs(v)
	if !(1 <= size && size < 1e11) {
		return dst, false
	}
	thousandths := int64(float64(size*1000) + 0.5)
	if float64(thousandths)/1000 != size {
		return dst, false
	}
	if v < 0 {
		dst = append(dst, '-')
	}
	dst = strconv.AppendInt(dst, thousandths/1000, 10)
	if f := uint(thousandths % 1000); f != 0 {
		for dst = append(dst, '.', byte('0'+f/100), byte('0'+f/10%10), byte('0'+f%10)); dst[len(dst)-1] == '0'; {
			dst = dst[:len(dst)-1]
		}
	}
	return dst, true
}

// appendValue appends the shortest text that reads back as v, in the notation that Redis uses in RESP2:
//
//	12.5  100  5E-1  1.25E-3  1E22  0  -0  NaN  Infinity
func appendValue(dst []byte, v float64) []byte {
	switch size := math.Abs(v); {
	case math.IsInf(v, 1):
		return append(dst, "Infinity"...)
	case math.IsInf(v, -1):
		return append(dst, "-Infinity"...)
	case v != v || v == 0 || 1 <= size && size <= 1<<52:
		return strconv.AppendFloat(dst, v, 'f', -1, 64)
	}
	start := len(dst)
	dst = strconv.AppendFloat(dst, v, 'E', -1, 64)
	mantissa, tail, _ := bytes.Cut(dst[start:], []byte("E"))
	exponent, _ := strconv.Atoi(string(tail))
	if _, fraction, _ := bytes.Cut(mantissa, []byte(".")); len(fraction) == exponent {
		return strconv.AppendFloat(dst[:start], v, 'f', -1, 64) // it needs no trailing zeros
	}
	return strconv.AppendInt(dst[:start+len(mantissa)+1], int64(exponent), 10)
}
