// Package longdouble implements the arithmetic for INCRBYFLOAT and AROP, whose results must match Redis digit for digit.
package longdouble

import (
	"math/big"
	"math/bits"
	"strconv"

	"duva/cache/module"
)

// INCRBYFLOAT computes like redis-server does with the x86 long double, which has a 64-bit mantissa, exponents up to
// 16384, and round-to-nearest-even. A 64-bit big.Float behaves the same except for its range, which the functions below
// check. Results are printed with up to 17 digits after the point, so that 0.1 + 0.2 is 0.3.
const (
	longDoubleBits   = 64
	longDoubleMaxExp = 16384  // absolute values are below 2^16384
	longDoubleMinExp = -16445 // nonzero absolute values are at least 2^-16445

	// maxFloatBytes limits the length of a number. It is MAX_LONG_DOUBLE_CHARS in Redis's util.h.
	maxFloatBytes = 5 * 1024
	// maxExponent is far outside the range of a long double, whatever the digits before it are.
	maxExponent = 1 << 20
)

// The most positive and most negative finite numbers. They must not be modified.
var (
	Greatest = scaleBinary(new(big.Int).SetUint64(1<<longDoubleBits-1), longDoubleMaxExp-longDoubleBits)
	Least    = new(big.Float).Neg(Greatest)
)

// Parse accepts the same text as strtold, but no blanks and nothing after the number: 10, +.5, 1e-3, 0x1.8p3,
// -inf. It rejects NaN and numbers out of range.
func Parse(b []byte) (*big.Float, bool) {
	if len(b) == 0 || len(b) >= maxFloatBytes {
		return nil, false
	}
	negative := b[0] == '-'
	if negative || b[0] == '+' {
		b = b[1:]
	}
	var f *big.Float
	switch {
	case module.Is(b, "inf") || module.Is(b, "infinity"):
		return new(big.Float).SetInf(negative), true
	case len(b) > 2 && b[0] == '0' && module.Lower(b[1]) == 'x':
		f = parseDigits(b[2:], 16, 'p')
	default:
		f = parseDigits(b, 10, 'e')
	}
	if f == nil {
		return nil, false
	}
	if negative {
		f.Neg(f)
	}
	return f, true
}

// parseDigits parses digits with at most one point, optionally followed by mark and an exponent. The exponent is a
// power of 2 for hexadecimal digits, and of 10 otherwise. It returns nil if the input is invalid or out of range.
func parseDigits(b []byte, base int, mark byte) *big.Float {
	digits := make([]byte, 0, len(b))
	point := -1 // number of digits before the point, or -1 if there is no point yet
	for len(b) > 0 && module.Lower(b[0]) != mark {
		switch {
		case b[0] == '.' && point < 0:
			point = len(digits)
		case '0' <= b[0] && b[0] <= '9' || base == 16 && 'a' <= module.Lower(b[0]) && module.Lower(b[0]) <= 'f':
			digits = append(digits, b[0])
		default:
			return nil
		}
		b = b[1:]
	}
	if len(digits) == 0 {
		return nil
	}
	exponent := 0
	if len(b) > 0 {
		var ok bool
		if exponent, ok = parseExponent(b[1:]); !ok {
			return nil
		}
	}
	fraction := 0
	if point >= 0 {
		fraction = len(digits) - point
	}
	if base == 10 && exponent == 0 && len(digits) <= wordDigits {
		return divideDigits(digits, fraction)
	}
	mantissa, _ := new(big.Int).SetString(string(digits), base)
	if mantissa.Sign() == 0 {
		return New()
	}
	if base == 16 {
		return scaleBinary(mantissa, exponent-4*fraction)
	}
	return scaleDecimal(mantissa, exponent-fraction)
}

const wordDigits = 19 // decimal digits that always fit into 64 bits

// divideDigits is a fast path for scaleDecimal, for at most wordDigits digits. fraction is the number of digits after
// the point.
func divideDigits(digits []byte, fraction int) *big.Float {
	n, power := uint64(0), uint64(1)
	for _, d := range digits {
		n = 10*n + uint64(d-'0')
	}
	for range fraction {
		power *= 10
	}
	f := New().SetUint64(n)
	if power == 1 {
		return f
	}
	return f.Quo(f, new(big.Float).SetUint64(power))
}

// New returns 0 with the precision of a long double.
func New() *big.Float { return new(big.Float).SetPrec(longDoubleBits) }

// parseExponent parses an optionally signed integer, clamping its magnitude to maxExponent.
func parseExponent(b []byte) (int, bool) {
	negative := len(b) > 0 && b[0] == '-'
	if negative || len(b) > 0 && b[0] == '+' {
		b = b[1:]
	}
	n := 0
	for _, d := range b {
		if d < '0' || d > '9' {
			return 0, false
		}
		n = min(n*10+int(d-'0'), maxExponent)
	}
	if negative {
		n = -n
	}
	return n, len(b) > 0
}

// scaleBinary returns mantissa * 2^exponent, or nil if it is out of range.
func scaleBinary(mantissa *big.Int, exponent int) *big.Float {
	f := New().SetInt(mantissa)
	return inRange(f.SetMantExp(f, exponent))
}

// scaleDecimal returns mantissa * 10^exponent, rounded once, or nil if it is out of range.
func scaleDecimal(mantissa *big.Int, exponent int) *big.Float {
	// Estimate the number of digits first and reject numbers that are clearly out of range, so that 1e999999 costs
	// nothing.
	const digitsPerBit = 0.30103
	if size := int(float64(mantissa.BitLen())*digitsPerBit) + exponent; size > 5000 || size < -5000 {
		return nil
	}
	if exponent >= 0 {
		power := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(exponent)), nil)
		return inRange(New().SetInt(power.Mul(power, mantissa)))
	}
	power := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(-exponent)), nil)
	return inRange(New().Quo(new(big.Float).SetInt(mantissa), new(big.Float).SetInt(power)))
}

// inRange returns f, or nil if a long double cannot hold it.
func inRange(f *big.Float) *big.Float {
	if e := f.MantExp(nil); f.Sign() != 0 && (e > longDoubleMaxExp || e <= longDoubleMinExp) {
		return nil
	}
	return f
}

// Add returns the sum as a long double, or nil if it is not finite.
func Add(a, b *big.Float) *big.Float {
	if a.IsInf() || b.IsInf() {
		return nil
	}
	sum := New().Add(a, b)
	if sum.MantExp(nil) > longDoubleMaxExp {
		return nil
	}
	return sum
}

// Append appends f in the format of INCRBYFLOAT.
func Append(dst []byte, f *big.Float) []byte {
	start := len(dst)
	dst = appendPlaces(dst, f)
	for dst[len(dst)-1] == '0' {
		dst = dst[:len(dst)-1]
	}
	if dst[len(dst)-1] == '.' {
		dst = dst[:len(dst)-1]
	}
	if string(dst[start:]) == "-0" {
		dst = append(dst[:start], '0')
	}
	return dst
}

// appendPlaces appends f with 17 digits after the point. For typical magnitudes it is ten times as fast as
// Float.Append.
func appendPlaces(dst []byte, f *big.Float) []byte {
	const places, scale = 17, 1e17
	var m big.Float
	shift := longDoubleBits - f.MantExp(&m) // f is mantissa / 2^shift
	if f.IsInf() || shift < 1 || shift > 127 {
		return f.Append(dst, 'f', places)
	}
	mantissa, _ := m.Abs(m.SetMantExp(&m, longDoubleBits)).Uint64()
	whole := mantissa >> shift

	// The scaled fraction has up to 121 bits. The bits above shift are the digits, and the rest determine the rounding.
	high, low := bits.Mul64(mantissa-whole<<shift, scale)
	// rest holds the next 64 bits after the digits, so its top bit is worth half a unit in the last place. sticky holds
	// any bits after those.
	var digits, rest, sticky uint64
	if shift < 64 {
		digits, rest = high<<(64-shift)|low>>shift, low<<(64-shift)
	} else {
		digits, rest, sticky = high>>(shift-64), high<<(128-shift)|low>>(shift-64), low<<(128-shift)
	}
	if rest > 1<<63 || rest == 1<<63 && (sticky != 0 || digits%2 == 1) {
		digits++
	}
	if f.Signbit() {
		dst = append(dst, '-')
	}
	dst = strconv.AppendUint(dst, whole+digits/scale, 10)
	point := len(dst)
	dst = strconv.AppendUint(dst, scale+digits%scale, 10) // adding scale keeps leading zeros; the point replaces its 1
	dst[point] = '.'
	return dst
}
