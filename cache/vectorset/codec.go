package vectorset

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
	"unsafe"

	"duva/cache/vector"
)

// quantization says how components are stored. Its numbers are those in Redis's files.
type quantization uint8

const (
	unquantized quantization = iota // float32
	eightBits                       // multiples of the range divided by 127
	oneBit                          // set if the component is positive; padded to 64 bits
)

var quantizationNames = [...]string{unquantized: "f32", eightBits: "int8", oneBit: "bin"}

// record is a stored vector: its norm, its range, and the components of the vector divided by that norm. The range is
// the largest magnitude among those components, or 0 unless they have eight bits.
type record []byte

const recordHead = 8

func (r record) norm() float32      { return math.Float32frombits(binary.LittleEndian.Uint32(r)) }
func (r record) largest() float32   { return math.Float32frombits(binary.LittleEndian.Uint32(r[4:])) }
func (r record) components() []byte { return r[recordHead:] }

// scales returns the norm and the range as one number, as they are in Redis's files.
func (r record) scales() uint64 { return binary.LittleEndian.Uint64(r) }

func (r record) setScales(norm, largest float32) {
	binary.LittleEndian.PutUint32(r, math.Float32bits(norm))
	binary.LittleEndian.PutUint32(r[4:], math.Float32bits(largest))
}

// floats and signed reinterpret memory. All supported CPUs are little-endian, and can read unaligned numbers.

func floats(b []byte) []float32 {
	return unsafe.Slice((*float32)(unsafe.Pointer(unsafe.SliceData(b))), len(b)/4)
}

func signed(b []byte) []int8 {
	return unsafe.Slice((*int8)(unsafe.Pointer(unsafe.SliceData(b))), len(b))
}

// codec converts between vectors and records. Its results are stored, so they must be the same on all CPUs: an explicit
// conversion of each product prevents a fused multiply-add.
type codec struct {
	dim          int
	quantization quantization
}

func (c codec) recordBytes() int {
	switch c.quantization {
	case eightBits:
		return recordHead + c.dim
	case oneBit:
		return recordHead + (c.dim+63)/64*8
	}
	return recordHead + 4*c.dim
}

// encode fills r, with the same rounding as Redis. It overwrites v, and returns false if v's norm is not a finite
// float32.
func (c codec) encode(r record, v []float32) bool {
	norm, largest := normalize(v), float32(0)
	if !isFinite(norm) {
		return false
	}
	switch dst := r.components(); c.quantization {
	case unquantized:
		copy(floats(dst), v)
	case eightBits:
		largest = quantize(signed(dst), v)
	case oneBit:
		clear(dst)
		for i, x := range v {
			if x > 0 {
				dst[i/8] |= 1 << (i % 8)
			}
		}
	}
	r.setScales(norm, largest)
	return true
}

// normalize scales v to unit length, and returns its former length. A zero vector stays zero, and has the norm 1.
func normalize(v []float32) float32 {
	sum, rest := float32(0), v
	for ; len(rest) >= 4; rest = rest[4:] {
		sum += float32(rest[0]*rest[0]) + float32(rest[1]*rest[1]) + float32(rest[2]*rest[2]) + float32(rest[3]*rest[3])
	}
	for _, x := range rest {
		sum += float32(x * x)
	}
	squared := float64(sum)
	if !(1e-30 < sum && sum <= math.MaxFloat32) { // the squares may not have fit in a float32
		squared = 0
		for _, x := range v {
			squared += float64(float64(x) * float64(x))
		}
	}
	if squared == 0 {
		return 1
	}
	norm := float32(math.Sqrt(squared))
	for i := range v {
		v[i] /= norm
	}
	return norm
}

// quantize maps the largest magnitude in v, which it returns, to 127. It rounds halves away from zero.
func quantize(dst []int8, v []float32) (largest float32) {
	var most uint32
	for _, x := range v {
		most = max(most, math.Float32bits(x)&^(1<<31))
	}
	if most == 0 {
		clear(dst)
		return 0
	}
	largest = math.Float32frombits(most)
	scale := 127 / largest
	for i, x := range v {
		scaled := float64(float32(x * scale))
		dst[i] = int8(scaled + math.Copysign(0.5, scaled))
	}
	return largest
}

func isFinite(x float32) bool { return x-x == 0 }

// decode fills dst with the vector as VEMB shows it.
func (c codec) decode(dst []float32, r record) {
	switch norm, largest := r.norm(), r.largest(); c.quantization {
	case unquantized:
		for i, x := range floats(r.components()) {
			dst[i] = x * norm
		}
	case eightBits:
		for i, x := range signed(r.components()) {
			dst[i] = float32(x) * largest / 127 * norm
		}
	case oneBit:
		expandBits(dst, r.components(), 1)
	}
}

// direction fills dst with a vector of about unit length, such that a distance is 1 minus the dot product of two.
func (c codec) direction(dst []float32, r record) {
	switch c.quantization {
	case unquantized:
		copy(dst, floats(r.components()))
	case eightBits:
		vector.Widen(dst, signed(r.components()), r.largest()/127)
	case oneBit:
		expandBits(dst, r.components(), float32(1/math.Sqrt(float64(c.dim))))
	}
}

func expandBits(dst []float32, src []byte, magnitude float32) {
	choices := [2]float32{-magnitude, magnitude}
	for i := range dst {
		dst[i] = choices[src[i/8]>>(i%8)&1]
	}
}

// valid reports whether distances from r are finite and bounded, as they are for the results of encode.
func (c codec) valid(r record) bool {
	const limit = 2 // for tiny vectors, Redis's components exceed 1
	if !isFinite(r.norm()) || !(0 <= r.largest() && r.largest() <= limit) {
		return false
	}
	switch components := r.components(); c.quantization {
	case unquantized:
		for _, x := range floats(components) {
			if !(-limit <= x && x <= limit) {
				return false
			}
		}
	case eightBits:
		return bytes.IndexByte(components, 0x80) < 0
	case oneBit:
		return c.dim%64 == 0 || binary.LittleEndian.Uint64(components[len(components)-8:])>>(c.dim%64) == 0
	}
	return true
}

// probe measures distances from one record.
type probe struct {
	codec
	from record
	wide []int16 // the components of from, if they have eight bits
}

// prepare must be called after from has been filled.
func (p *probe) prepare() {
	p.wide = p.wide[:0]
	if p.quantization == eightBits {
		p.wide = resize(p.wide, p.dim)
		for i, x := range signed(p.from.components()) {
			p.wide[i] = int16(x)
		}
	}
}

// distance returns the cosine distance to r, from 0 to 2.
func (p *probe) distance(r record) float32 {
	var d float32
	switch a, b := p.from.components(), r.components(); p.quantization {
	case unquantized:
		d = 1 - float32(vector.Dot(floats(a), floats(b)))
	case eightBits:
		scale := float32(p.from.largest() / 127 * (r.largest() / 127))
		d = 1 - float32(float32(vector.DotBytes(p.wide, signed(b)))*scale)
	case oneBit:
		differing := 0
		for ; len(a) >= 8 && len(b) >= 8; a, b = a[8:], b[8:] {
			differing += bits.OnesCount64(binary.LittleEndian.Uint64(a) ^ binary.LittleEndian.Uint64(b))
		}
		d = float32(2*differing) / float32(p.dim)
	}
	return min(max(d, 0), 2)
}

// resize returns a slice of length n with undefined content, in s's memory if that is large enough.
func resize[E any](s []E, n int) []E {
	if cap(s) < n {
		return make([]E, n)
	}
	return s[:n]
}
