package vector

import (
	"math"
	"unsafe"
)

// detail is the second bit of a sketch, which halves its error. With the signs s, and t = sign(r - θ·s), the codeword
// s + t/2 has four levels. θ is the root mean square of r, which is about the best threshold for them.
//
// A search reads the details only of the sketches that it could not rule out. So each is contiguous: the bits of t
// follow it, and then comes the detail of the next lane.
type detail struct{ offset, factor, spread float32 }

// detailBytes returns the size of a detail with its bits.
func detailBytes(dim int) int { return int(unsafe.Sizeof(detail{})) + dim/8 }

// newDetails returns the first of the details for a block. They are kept apart from it so that a scan touches fewer
// memory pages.
func newDetails(dim int) *detail {
	return (*detail)(unsafe.Pointer(&make([]uint32, lanes*detailBytes(dim)/4)[0]))
}

// at returns the detail of a lane, given that of the first.
func (d *detail) at(lane, dim int) *detail {
	return (*detail)(unsafe.Add(unsafe.Pointer(d), lane*detailBytes(dim)))
}

// bytes returns the detail and its bits.
func (d *detail) bytes(dim int) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(d)), detailBytes(dim))
}

func (d *detail) bits(dim int) []byte { return d.bytes(dim)[unsafe.Sizeof(*d):] }

// write computes the detail of p, given the codeword of its signs.
func (d *detail) write(p *point, c *cell, m Metric, signs codeword) {
	dim := len(p.rotated)
	threshold := float32(math.Sqrt(signs.residual / float64(dim)))
	rt, ct, st := kernel.encodeDetail(d.bits(dim), p.rotated, c.center, c.scale, threshold)
	fine := codeword{
		residual: signs.residual, squared: mul(1.25, float64(dim)) + float64(st),
		alongResidual: signs.alongResidual + mul(0.5, float64(rt)),
		alongCenter:   signs.alongCenter + mul(0.5, float64(ct)),
	}
	d.offset, d.factor, d.spread = fine.terms(p, c, m)
}

// suspect is a sketch that a scan could not rule out, with the estimator's values at the time.
type suspect struct {
	detail                  *detail
	product, offset, margin float32
}

func (e *estimator) suspect(details *detail, lane int) suspect {
	return suspect{details.at(lane, len(e.query.rotated)), e.products[lane], e.offset, e.margin}
}

// refine returns a better lower bound on the distance of a suspect. It is meaningless if the vector has moved since the
// scan, which does no harm, because the search then compares it anyway.
func (e *estimator) refine(s suspect) float32 {
	d := s.detail
	bits, sum := d.bits(len(e.query.rotated)), 0
	for i := 0; i < len(bits); i += 4 {
		x, t := (*[4]byte)(bits[i:]), (*[4 * 32]byte)(e.table[32*i:])
		sum += int(t[x[0]&15]+t[16+x[0]>>4]) + int(t[32+x[1]&15]+t[48+x[1]>>4]) +
			int(t[64+x[2]&15]+t[80+x[2]>>4]) + int(t[96+x[3]&15]+t[112+x[3]>>4])
	}
	product := s.product + float32(0.5*(float32(float32(sum)*e.step)+e.base))
	return (d.offset + s.offset) - float32(d.factor*product) - float32(d.spread*s.margin)
}
