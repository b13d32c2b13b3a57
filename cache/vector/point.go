package vector

import (
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
)

const (
	// padding is the unit of a rotated vector's length.
	padding = 64

	// queryTop and centerTop are the largest components of a quantized point and of a cell's center.
	queryTop  = 2047
	centerTop = 127

	// maxSquared limits the squared length of a vector that has a sketch, so that no estimate overflows.
	maxSquared = 1e30

	// tiny replaces smaller divisors.
	tiny = 1e-30
)

func padded(dim int) int { return (dim + padding - 1) &^ (padding - 1) }

// point is a vector in the rotated space.
type point struct {
	rotated []float32
	squared float64 // the square of its length

	// wild means that the vector is too long for a sketch, or could not be loaded. The point is then the origin, and no
	// search may skip the vector.
	wild bool

	// quantized times scale approximates rotated. Both are set by quantize.
	quantized []int16
	scale     float64
}

// reset prepares p for a vector of dim components, and returns the place for them. Call rotate next.
func (p *point) reset(dim int) []float32 {
	n := padded(dim)
	p.rotated, p.quantized = slices.Grow(p.rotated[:0], n)[:n], slices.Grow(p.quantized[:0], n)[:n]
	clear(p.rotated[dim:])
	return p.rotated[:dim]
}

// set makes p the rotation of v.
func (p *point) set(v []float32) {
	copy(p.reset(len(v)), v)
	p.rotate(true)
}

// flips holds the random signs for the four transforms of a rotation.
var flips = func() (all [4][MaxDim / 8]byte) {
	random := rand.NewChaCha8([32]byte{})
	for i := range all {
		_, _ = random.Read(all[i][:]) // never fails
	}
	return all
}()

// rotate applies the random rotation, in two rounds. Each round applies a Hadamard transform with random signs to the
// first n components and then to the last n, where n is the largest power of two that fits. Between the rounds, the two
// halves are mixed, because those ranges may barely overlap. With a single round, a third of the neighbors are missed
// if a few components dominate.
func (p *point) rotate(loaded bool) {
	v := p.rotated
	p.squared = Dot(v, v)
	if p.wild = !loaded || !(p.squared <= maxSquared); p.wild {
		clear(v)
		p.squared = 0
		return
	}
	n := 1 << (bits.Len(uint(len(v))) - 1)
	first, last, scale := v[:n], v[len(v)-n:], float32(1/math.Sqrt(float64(n)))
	kernel.hadamard(first, flips[0][:], scale)
	kernel.hadamard(last, flips[1][:], scale)
	kernel.mix(v[:len(v)/2], v[len(v)/2:])
	kernel.hadamard(first, flips[2][:], scale)
	kernel.hadamard(last, flips[3][:], scale)
}

// quantize rounds the point to integers, of which the largest is top.
func (p *point) quantize(top float32) {
	factor := top / max(kernel.magnitude(p.rotated), tiny)
	kernel.narrow(p.quantized, p.rotated, factor)
	p.scale = 1 / float64(factor)
}

// dot returns the inner product of the quantized point and c. It prefetches next.
func (p *point) dot(c, next *center) float64 {
	return mul(p.scale*float64(c.scale), float64(kernel.dotBytes(p.quantized, c.components, &next.components[0])))
}
