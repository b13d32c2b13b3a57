package longdouble

import (
	"cmp"
	"math"
	"math/big"
	"math/bits"
)

// Number is a long double that needs no allocation, for computations with many operands. The zero value is 0.
type Number struct {
	mantissa uint64 // its top bit is set, unless it is 0
	exponent int32  // the magnitude is mantissa * 2^exponent
	negative bool
}

// These exponents mark the numbers that are not finite.
const (
	infinite   = math.MaxInt32 - 1
	notANumber = math.MaxInt32
)

// rounded returns the Number nearest to (high + low / 2^64) * 2^exponent. Ties go to the even one.
func rounded(negative bool, high, low uint64, exponent int) Number {
	if high == 0 {
		high, low, exponent = low, 0, exponent-64
	}
	if high == 0 {
		return Number{negative: negative}
	}
	shift := bits.LeadingZeros64(high)
	high, low, exponent = high<<shift|low>>(64-shift), low<<shift, exponent-shift
	if low > 1<<63 || low == 1<<63 && high%2 == 1 {
		if high++; high == 0 {
			high, exponent = 1<<63, exponent+1
		}
	}
	if exponent+longDoubleBits > longDoubleMaxExp {
		high, exponent = 1<<63, infinite
	}
	return Number{high, int32(exponent), negative}
}

// FromInt converts n exactly.
func FromInt(n int64) Number { return rounded(n < 0, uint64(max(n, -n)), 0, 0) }

// FromFloat converts a finite f exactly.
func FromFloat(f float64) Number {
	fraction, exponent := math.Frexp(math.Abs(f))
	return rounded(math.Signbit(f), uint64(fraction*(1<<53)), 0, exponent-53)
}

// FromBig converts a result of Parse.
func FromBig(f *big.Float) Number {
	if f.IsInf() {
		return Number{1 << 63, infinite, f.Signbit()}
	}
	var m big.Float
	exponent := f.MantExp(&m)
	mantissa, _ := m.Abs(m.SetMantExp(&m, longDoubleBits)).Uint64()
	return rounded(f.Signbit(), mantissa, 0, exponent-longDoubleBits)
}

// Decimal is a number in plain notation. Its magnitude is Digits / 10^Places.
type Decimal struct {
	Negative bool
	Digits   uint64
	Places   int
}

// ParseDecimal reads an optional minus sign and up to 19 digits with an optional point. Use Parse for any other text.
func ParseDecimal(b []byte) (d Decimal, ok bool) {
	if d.Negative = len(b) > 0 && b[0] == '-'; d.Negative {
		b = b[1:]
	}
	digits := len(b)
	if digits > wordDigits+1 {
		return d, false
	}
	for i, c := range b {
		switch {
		case c-'0' <= 9:
			d.Digits = 10*d.Digits + uint64(c-'0')
		case c == '.' && digits == len(b):
			digits, d.Places = digits-1, len(b)-1-i
		default:
			return d, false
		}
	}
	return d, 0 < digits && digits <= wordDigits
}

// Number returns the nearest Number.
func (d Decimal) Number() Number {
	if d.Digits == 0 {
		return Number{negative: d.Negative}
	}
	power := uint64(1)
	for range d.Places {
		power *= 10
	}
	// Scale the operands so that the quotient has 63 or 64 bits, and then compute 64 more.
	up, down := bits.LeadingZeros64(d.Digits), bits.LeadingZeros64(power)
	dividend, divisor := d.Digits<<up, power<<down
	high, rest := bits.Div64(dividend>>1, dividend<<63, divisor)
	low, rest := bits.Div64(rest, 0, divisor)
	return rounded(d.Negative, high, low|min(rest, 1), down-up-63)
}

// compareMagnitudes compares the absolute values of two numbers.
func compareMagnitudes(x, y Number) int {
	if x.mantissa != 0 && y.mantissa != 0 && x.exponent != y.exponent {
		return cmp.Compare(x.exponent, y.exponent)
	}
	return cmp.Compare(x.mantissa, y.mantissa)
}

// Less reports whether x < y. Neither may be the NaN that Add can return.
func (x Number) Less(y Number) bool {
	switch {
	case x.negative != y.negative:
		return x.negative && x.mantissa|y.mantissa != 0
	case x.negative:
		return compareMagnitudes(x, y) > 0
	}
	return compareMagnitudes(x, y) < 0
}

// Add returns x + y.
func (x Number) Add(y Number) Number {
	if compareMagnitudes(x, y) < 0 {
		x, y = y, x
	}
	subtracts := x.negative != y.negative
	switch {
	case y.exponent == infinite && subtracts:
		return Number{mantissa: 1 << 63, exponent: notANumber}
	case x.mantissa == 0:
		return Number{negative: x.negative && y.negative}
	case y.mantissa == 0 || x.exponent >= infinite || x.exponent-y.exponent > longDoubleBits+1:
		return x
	}
	// Align y with x. The lowest bit stands for all those that are lost.
	high, low := uint64(0), y.mantissa>>1|y.mantissa&1
	if shift := int(x.exponent - y.exponent); shift <= 64 {
		high, low = y.mantissa>>shift, y.mantissa<<(64-shift)
	}
	if subtracts {
		low, borrow := bits.Sub64(0, low, 0)
		high, _ = bits.Sub64(x.mantissa, high, borrow)
		return rounded(x.negative && high|low != 0, high, low, int(x.exponent))
	}
	high, carry := bits.Add64(x.mantissa, high, 0)
	if carry == 0 {
		return rounded(x.negative, high, low, int(x.exponent))
	}
	return rounded(x.negative, 1<<63|high>>1, high<<63|low>>1|low&1, int(x.exponent)+1)
}

// Int truncates x toward zero, and reports whether x is within the range of an int64.
func (x Number) Int() (n int64, ok bool) {
	if x.Less(FromInt(math.MinInt64)) || FromInt(math.MaxInt64).Less(x) {
		return 0, false
	}
	if n = int64(x.mantissa >> -x.exponent); x.negative {
		n = -n
	}
	return n, true
}

// String formats x like C's %.17Lg.
func (x Number) String() string {
	switch {
	case x.exponent == notANumber:
		return "nan"
	case x.exponent == infinite && x.negative:
		return "-inf"
	case x.exponent == infinite:
		return "inf"
	}
	f := New().SetUint64(x.mantissa)
	if f.SetMantExp(f, int(x.exponent)); x.negative {
		f.Neg(f)
	}
	return f.Text('g', 17)
}
