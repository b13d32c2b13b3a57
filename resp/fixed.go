package resp

import (
	"bytes"
	"math"
	"math/bits"
	"strconv"
)

// Fixed appends f with a number of digits after the point, as a bulk string.
func (r *Reply) Fixed(f float64, digits int) {
	var tmp [64]byte
	r.Bulk(appendFixed(tmp[:0], f, digits))
}

// Exact appends f with all digits that it has among the first 17 after the point: as a bulk string, in RESP3 as `,f`.
func (r *Reply) Exact(f float64) {
	var tmp [64]byte
	text := bytes.TrimRight(appendFixed(tmp[:0], f, 17), "0")
	text = bytes.TrimSuffix(text, []byte("."))
	if string(text) == "-0" {
		text = text[1:]
	}
	r.Decimal(text)
}

// Decimal appends a floating point number that is given as text: as a bulk string, in RESP3 as `,text`.
func (r *Reply) Decimal(text []byte) {
	if r.Proto != 3 {
		r.Bulk(text)
		return
	}
	r.need(len(text) + headBytes)
	r.Buf = append(append(append(r.Buf, ','), text...), '\r', '\n')
}

// powers has the powers of ten that appendFixed needs.
var powers = [...]uint64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17}

// appendFixed appends a number like strconv.AppendFloat with the format 'f', and 1 to 17 digits after the point. It is some times faster
// for numbers below 180.
func appendFixed(dst []byte, f float64, digits int) []byte {
	size := math.Abs(f)
	if !(size < 180 || size*float64(powers[digits]) < 1<<60) {
		return strconv.AppendFloat(dst, f, 'f', digits, 64)
	}
	// The number is mantissa / 2^shift. Multiplied by the power of ten it has up to 110 bits before the division.
	b := math.Float64bits(size)
	mantissa, shift := b&(1<<52-1)|1<<52, 1075-int(b>>52)
	if shift <= 0 || shift >= 127 {
		return strconv.AppendFloat(dst, f, 'f', digits, 64)
	}
	high, low := bits.Mul64(mantissa, powers[digits])
	const half = 1 << 63
	var n, rest uint64 // rest and half are compared to round; beyond 64 bits the lower ones count only if the upper ones are equal
	if shift <= 64 {
		n, rest = high<<(64-shift)|low>>shift, low<<(64-shift)
	} else {
		n, rest = high>>(shift-64), high<<(128-shift)
		if low != 0 {
			rest |= 1
		}
	}
	if rest > half || rest == half && n&1 == 1 {
		n++
	}
	if math.Signbit(f) {
		dst = append(dst, '-')
	}
	dst = strconv.AppendUint(dst, n/powers[digits], 10)
	dst = append(dst, '.')
	from := len(dst)
	dst = strconv.AppendUint(dst, n%powers[digits]+powers[digits], 10) // with a 1 before the digits
	copy(dst[from:], dst[from+1:])
	return dst[:len(dst)-1]
}
