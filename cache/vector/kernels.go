package vector

import (
	"math"
	"unsafe"
)

// The hot loops are implemented here in Go, and again in assembly. All versions round after every operation and add in
// the same order, so their results are bit-identical. Throughout this package, a product that is not exact is converted
// explicitly, or computed by mul, before it is added. Otherwise the compiler would fuse the two operations on arm64.

// kernels holds the hot loops for one kind of CPU. Slices have the same number of components, which is a multiple of
// width. Except for products, squares, widen and blend, it is also a positive multiple of padding.
type kernels struct {
	// products returns a·b and b·b.
	products func(a, b []float32) (ab, bb float64)

	// squares returns |a-b|².
	squares func(a, b []float32) float64

	// dotBytes returns a·b, where a is within ±queryTop. It may prefetch as many bytes at next.
	dotBytes func(a []int16, b []int8, next *int8) int64

	// widen sets dst to scale·src.
	widen func(dst []float32, src []int8, scale float32)

	// narrow sets dst to scale·src, rounded to even.
	narrow func(dst []int16, src []float32, scale float32)

	// blend sets dst to keep·dst + add·src.
	blend func(dst, src []float32, keep, add float32)

	// magnitude returns the largest absolute value in v.
	magnitude func(v []float32) float32

	// hadamard negates the components of v whose bits are set in flips, multiplies all by scale, and applies the
	// Walsh-Hadamard transform. len(v) is a power of two.
	hadamard func(v []float32, flips []byte, scale float32)

	// mix replaces a and b with (a+b)/√2 and (a-b)/√2. Their length is a multiple of padding/2.
	mix func(a, b []float32)

	// encode computes the residual r = v - scale·center, and writes its sign bits to every lanes-th byte of signs. It
	// returns |r|², |r|₁ and scale·center·sign(r).
	encode func(signs []byte, v []float32, center []int8, scale float32) (squared, absolute, along float32)

	// encodeDetail computes r like encode, and writes the codes of a detail: gain·r + midLevel, limited to their range
	// and rounded to even. For the codeword u, it returns r·u, scale·center·u and u·u.
	encodeDetail func(words []uint16, v []float32, center []int8, scale, gain float32) (ru, cu, uu float32)

	// dotCodes returns the inner product of a, which is within ±queryTop, and as many codes of a detail. It may
	// prefetch those at next.
	dotCodes func(a []int16, codes, next *uint16) int32

	// tabulate writes 16 entries for every four components of q: bias + scale·(±q₀ ±q₁ ±q₂ ±q₃), rounded to even. Bit i
	// of an entry's position negates qᵢ.
	tabulate func(table []byte, q []float32, scale, bias float32)

	// scan sets e.bounds for the sketches in b, and returns a mask of those whose bounds are at most
	// e.limit. It may prefetch next.
	scan func(e *estimator, b, next *block) uint32
}

// width is the number of float32 in a SIMD register.
const width = 8

var portable = kernels{
	products, squares, dotBytes, widen, narrow, blend, magnitude, hadamard, mix, encode, encodeDetail, dotCodes,
	tabulate, scan,
}

// kernel holds the fastest loops that this CPU supports.
var kernel = fastest()

// total adds up partial sums in the order that is natural for SIMD registers.
func total[T float32 | float64](s *[width]T) T {
	return ((s[0] + s[4]) + (s[2] + s[6])) + ((s[1] + s[5]) + (s[3] + s[7]))
}

func products(a, b []float32) (ab, bb float64) {
	var mixed, own [width]float64
	for i := 0; i < len(a); i += width {
		x, y := (*[width]float32)(a[i:]), (*[width]float32)(b[i:])
		for j := range width {
			mixed[j] += float64(x[j]) * float64(y[j])
			own[j] += float64(y[j]) * float64(y[j])
		}
	}
	return total(&mixed), total(&own)
}

func squares(a, b []float32) float64 {
	var sums [width]float64
	for i := 0; i < len(a); i += width {
		x, y := (*[width]float32)(a[i:]), (*[width]float32)(b[i:])
		for j := range width {
			sums[j] += square(float64(x[j]) - float64(y[j]))
		}
	}
	return total(&sums)
}

func dotBytes(a []int16, b []int8, _ *int8) (sum int64) {
	for i := 0; i < len(a); i += 4 {
		x, y := (*[4]int16)(a[i:]), (*[4]int8)(b[i:])
		sum += int64(x[0])*int64(y[0]) + int64(x[1])*int64(y[1]) + int64(x[2])*int64(y[2]) + int64(x[3])*int64(y[3])
	}
	return sum
}

func widen(dst []float32, src []int8, scale float32) {
	for i, x := range src[:len(dst)] {
		dst[i] = scale * float32(x)
	}
}

func narrow(dst []int16, src []float32, scale float32) {
	for i, x := range src[:len(dst)] {
		dst[i] = int16(math.RoundToEven(float64(float32(scale * x))))
	}
}

func blend(dst, src []float32, keep, add float32) {
	for i, x := range src[:len(dst)] {
		dst[i] = float32(keep*dst[i]) + float32(add*x)
	}
}

const signBit = 1 << 31

func abs(x float32) float32 { return math.Float32frombits(math.Float32bits(x) &^ signBit) }

// flip negates x if bit is 1.
func flip(x float32, bit uint32) float32 { return math.Float32frombits(math.Float32bits(x) ^ bit<<31) }

func magnitude(v []float32) float32 {
	var largest uint32 // positive floats are ordered like their bits
	for _, x := range v {
		largest = max(largest, math.Float32bits(x)&^signBit)
	}
	return math.Float32frombits(largest)
}

func hadamard(v []float32, flips []byte, scale float32) {
	for i := 0; i < len(v); i += 4 {
		x, bits := (*[4]float32)(v[i:]), uint32(flips[i/8]>>(i&4))
		a, b := float32(scale*flip(x[0], bits&1)), float32(scale*flip(x[1], bits>>1&1))
		c, d := float32(scale*flip(x[2], bits>>2&1)), float32(scale*flip(x[3], bits>>3&1))
		x[0], x[1], x[2], x[3] = (a+b)+(c+d), (a-b)+(c-d), (a+b)-(c+d), (a-b)-(c-d)
	}
	for half := 4; half < len(v); half *= 2 {
		for i := 0; i < len(v); i += 2 * half {
			low, high := v[i:][:half], v[i+half:][:half]
			for j, x := range low {
				low[j], high[j] = x+high[j], x-high[j]
			}
		}
	}
}

func mix(a, b []float32) {
	for i, x := range a {
		a[i], b[i] = (x+b[i])*(1/math.Sqrt2), (x-b[i])*(1/math.Sqrt2)
	}
}

func encode(signs []byte, v []float32, center []int8, scale float32) (squared, absolute, along float32) {
	var sums [3][width]float32
	for i := 0; i < len(v); i += width {
		var bits uint32
		for j, x := range (*[width]float32)(v[i:]) {
			c := float32(scale * float32(center[i+j]))
			r := x - c
			negative := math.Float32bits(r) >> 31
			bits |= negative << j
			sums[0][j] += float32(r * r)
			sums[1][j] += abs(r)
			sums[2][j] += flip(c, negative)
		}
		signs[i/width*lanes] = byte(bits)
	}
	return total(&sums[0]), total(&sums[1]), total(&sums[2])
}

func encodeDetail(words []uint16, v []float32, center []int8, scale, gain float32) (ru, cu, uu float32) {
	const rounder = 1 << 23 // a float32 of this size has no fraction
	var sums [3][width]float32
	clear(words)
	for i, x := range v {
		c := float32(scale * float32(center[i]))
		r := x - c
		code := float32(min(max(float32(gain*r)+midLevel, 0), topCode)+rounder) - rounder
		words[i/64*16+i%16] |= uint16(code) << (i / 16 % codesPerWord * 4)
		u := code - midLevel
		sums[0][i%width] += float32(r * u)
		sums[1][i%width] += float32(c * u)
		sums[2][i%width] += float32(u * u)
	}
	return total(&sums[0]), total(&sums[1]), total(&sums[2])
}

func dotCodes(a []int16, codes, _ *uint16) (sum int32) {
	words := unsafe.Slice(codes, len(a)/codesPerWord)
	for i := 0; i < len(a); i += 64 {
		x := (*[64]int16)(a[i:])
		for j, word := range (*[16]uint16)(words[i/codesPerWord:]) {
			w := int32(word)
			sum += int32(x[j])*(w&15) + int32(x[16+j])*(w>>4&15) + int32(x[32+j])*(w>>8&15) + int32(x[48+j])*(w>>12)
		}
	}
	return sum
}

func tabulate(table []byte, q []float32, scale, bias float32) {
	for i := 0; i < len(q); i += 4 {
		x, entries := (*[4]float32)(q[i:]), (*[16]byte)(table[4*i:])
		for bits := range uint32(16) {
			sum := flip(x[0], bits&1) + flip(x[1], bits>>1&1) + flip(x[2], bits>>2&1) + flip(x[3], bits>>3)
			entries[bits] = byte(int32(math.RoundToEven(float64(float32(scale*sum) + bias))))
		}
	}
}

func scan(e *estimator, b, _ *block) uint32 {
	var sums [lanes]uint16
	signs := b.signs(len(e.table))
	for at := 0; at < len(signs); at += 2 * lanes {
		rows, t := (*[2 * lanes]byte)(signs[at:]), (*[2 * lanes]byte)(e.table[at:])
		for i := range lanes {
			x, y := rows[i], rows[lanes+i]
			sums[i] += uint16(t[x&15]+t[16+x>>4]) + uint16(t[32+y&15]+t[48+y>>4])
		}
	}
	return e.bound(b, &sums)
}

// bound is the second half of scan. sums holds the sum of the table entries for each column of b.
func (e *estimator) bound(b *block, sums *[lanes]uint16) (mask uint32) {
	for lane := range lanes {
		product := float32(float32(sums[column(lane)])*e.step) + e.base
		d := (b.offset[lane] + e.offset) - float32(b.factor[lane]*product) - float32(b.spread[lane]*e.margin)
		if e.bounds[lane] = d; d <= e.limit {
			mask |= 1 << lane
		}
	}
	return mask
}
