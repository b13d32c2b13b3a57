package resp

import (
	"bytes"
	"math"
	"strconv"
)

// The functions in this file append to dst and return the extended slice, as those of strconv do.

// AppendBulk appends `$len` and the bytes.
func AppendBulk(dst, b []byte) []byte {
	dst = appendNumber(dst, '$', int64(len(b)))
	dst = append(dst, b...)
	return append(dst, '\r', '\n')
}

// AppendBulkString appends `$len` and the bytes of s.
func AppendBulkString(dst []byte, s string) []byte {
	dst = appendNumber(dst, '$', int64(len(s)))
	dst = append(dst, s...)
	return append(dst, '\r', '\n')
}

// AppendArray appends the header `*n` of an array. The caller appends its n elements.
func AppendArray(dst []byte, n int) []byte { return appendNumber(dst, '*', int64(n)) }

// AppendSimple appends `+s`. It replaces line ends within s by blanks.
func AppendSimple(dst []byte, s string) []byte { return appendLine(append(dst, '+'), s) }

// AppendError appends `-s`. s begins with an error code: "ERR no such key". Line ends within s are replaced by
// blanks.
func AppendError(dst []byte, s string) []byte { return appendLine(append(dst, '-'), s) }

// AppendCommand appends a command in the form that clients send.
func AppendCommand(dst []byte, args ...[]byte) []byte {
	dst = AppendArray(dst, len(args))
	for _, a := range args {
		switch n := uint(len(a)); { // the first cases are AppendBulk without its calls
		case n < 10:
			dst = append(dst, '$', '0'+byte(n), '\r', '\n')
			dst = append(append(dst, a...), '\r', '\n')
		case n < 100:
			dst = append(dst, '$', '0'+byte(n/10), '0'+byte(n%10), '\r', '\n')
			dst = append(append(dst, a...), '\r', '\n')
		case n > stepBytes:
			dst = appendLongBulk(dst, a)
		default:
			dst = AppendBulk(dst, a)
		}
	}
	return dst
}

// AppendCommandString is AppendCommand for strings.
func AppendCommandString(dst []byte, args ...string) []byte {
	dst = AppendArray(dst, len(args))
	for _, a := range args {
		dst = AppendBulkString(dst, a)
	}
	return dst
}

// appendNumber appends a line with a type byte and a number. It is fast for numbers with one digit, which are the
// most frequent.
func appendNumber(dst []byte, kind byte, n int64) []byte {
	if uint64(n) < 10 {
		return append(dst, kind, '0'+byte(n), '\r', '\n')
	}
	return appendLongNumber(dst, kind, n)
}

func appendLongNumber(dst []byte, kind byte, n int64) []byte {
	if uint64(n) < 100 {
		return append(dst, kind, '0'+byte(n/10), '0'+byte(n%10), '\r', '\n')
	}
	dst = append(dst, kind)
	dst = strconv.AppendInt(dst, n, 10)
	return append(dst, '\r', '\n')
}

// appendLine appends s and a line end. It replaces line ends within s by blanks.
func appendLine(dst []byte, s string) []byte {
	k := len(dst)
	dst = append(dst, s...)
	for i, c := range dst[k:] {
		if c == '\r' || c == '\n' {
			dst[k+i] = ' '
		}
	}
	return append(dst, '\r', '\n')
}

// AppendDouble appends f in the format of Redis 8.8. A whole number up to 2^62 has all of its digits. Any other number
// has the shortest digits that read back as f, with an exponent only if it would be long without one. It appends no
// type byte and no line end.
//
//	3  0.1  100000000000000000  1e+19  1.5e-9  -0  inf  -inf  nan
//
// Source: src/util.c (d2string, double2ll), deps/fpconv/fpconv_dtoa.c (emit_digits).
func AppendDouble(dst []byte, f float64) []byte { return appendDouble(dst, f, 1<<62) }

// AppendDouble is like the function AppendDouble, but respects ShortDoubles.
func (r *Reply) AppendDouble(dst []byte, f float64) []byte {
	if r.ShortDoubles {
		return appendDouble(dst, f, 1<<52-1)
	}
	return AppendDouble(dst, f)
}

// appendDouble implements AppendDouble. exact is the largest whole number that has all of its digits.
func appendDouble(dst []byte, f, exact float64) []byte {
	switch {
	case f != f:
		return append(dst, "nan"...)
	case math.IsInf(f, 1):
		return append(dst, "inf"...)
	case math.IsInf(f, -1):
		return append(dst, "-inf"...)
	case f == 0 && math.Signbit(f):
		return append(dst, "-0"...)
	case math.Abs(f) <= exact && f == float64(int64(f)):
		return strconv.AppendInt(dst, int64(f), 10)
	case math.Abs(f) >= 1e-3 && math.Abs(f) < 1e4: // these never have an exponent
		return strconv.AppendFloat(dst, f, 'f', -1, 64)
	}
	var tmp [32]byte
	e := strconv.AppendFloat(tmp[:0], math.Abs(f), 'e', -1, 64) // d.ddde-07
	point := bytes.IndexByte(e, 'e')
	exp, _ := strconv.Atoi(string(e[point+1:]))
	digits := e[:1]
	if point > 1 {
		digits = append(digits, e[2:point]...)
	}
	if f < 0 {
		dst = append(dst, '-')
	}
	return appendDigits(dst, digits, exp)
}

// appendDigits appends d.ddd x 10^exp.
func appendDigits(dst, digits []byte, exp int) []byte {
	n := len(digits)
	trailing := exp - n + 1 // number of zeros after the digits; negative: number of digits after the point
	size := max(exp, -exp)
	switch {
	case trailing >= 0 && size < n+7:
		dst = append(dst, digits...)
		for range trailing {
			dst = append(dst, '0')
		}
		return dst
	case trailing < 0 && (trailing > -7 || size < 4) && exp < 0:
		dst = append(dst, "0."...)
		for range -exp - 1 {
			dst = append(dst, '0')
		}
		return append(dst, digits...)
	case trailing < 0 && (trailing > -7 || size < 4):
		dst = append(dst, digits[:exp+1]...)
		dst = append(dst, '.')
		return append(dst, digits[exp+1:]...)
	}
	dst = append(dst, digits[0])
	if n > 1 {
		dst = append(dst, '.')
		dst = append(dst, digits[1:]...)
	}
	dst = append(dst, 'e')
	if exp >= 0 {
		dst = append(dst, '+')
	}
	return strconv.AppendInt(dst, int64(exp), 10)
}
