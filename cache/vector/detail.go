package vector

import (
	"math"
	"unsafe"

	"duva/cache/internal/prefetch"
)

// A detail is a second sketch with four bits per component, and a seventh of the error. Its codeword rounds each
// component of the residual to one of 16 evenly spaced levels, from -midLevel to midLevel.
//
// A search reads only the details of the vectors that it could not rule out, so the codes of each are contiguous. Every
// 64 components take 16 words, and component i is in word i%16, at bit 4·(i/16).
const (
	codesPerWord = 4
	topCode      = 15
	midLevel     = topCode / 2.0

	// levelSpacing is the best distance between levels for normally distributed components, in standard deviations.
	levelSpacing = 0.335
)

// detail locates one detail, or the first of those for a block. Its parts are allocated separately because the codes
// for usual dimensions fill a size class exactly.
type detail struct {
	terms *detailTerms
	codes *uint16
}

// detailTerms corresponds to the fields of block.
type detailTerms struct{ offset, factor, spread float32 }

func detailBytes(dim int) int { return int(unsafe.Sizeof(detailTerms{})) + 2*dim/codesPerWord }

// newDetails returns the first of the details for a block.
func newDetails(dim int) detail {
	return detail{&new([lanes]detailTerms)[0], &make([]uint16, lanes*dim/codesPerWord)[0]}
}

// at returns the detail of a lane, given that of the first.
func (d detail) at(lane, dim int) detail {
	return detail{
		(*detailTerms)(unsafe.Add(unsafe.Pointer(d.terms), lane*int(unsafe.Sizeof(*d.terms)))),
		(*uint16)(unsafe.Add(unsafe.Pointer(d.codes), lane*(2*dim/codesPerWord))),
	}
}

func (d detail) words(dim int) []uint16 { return unsafe.Slice(d.codes, dim/codesPerWord) }

func (d detail) set(from detail, dim int) {
	*d.terms = *from.terms
	copy(d.words(dim), from.words(dim))
}

// write computes the detail of p. residual is the square of its distance from the center of c.
func (d detail) write(p *point, c *cell, m Metric, residual float64) {
	dim := len(p.rotated)
	gain := float32(1 / max(levelSpacing*math.Sqrt(residual/float64(dim)), tiny))
	ru, cu, uu := kernel.encodeDetail(d.words(dim), p.rotated, c.components, c.scale, gain)
	u := codeword{residual, float64(uu), float64(ru), float64(cu)}
	d.terms.offset, d.terms.factor, d.terms.spread = u.terms(p, c, m)
}

// suspect is a vector whose detail has yet to be read, with the estimator's values for its cell.
type suspect struct {
	detail
	offset, margin float32
}

func (e *estimator) suspect(details detail, lane int) suspect {
	return suspect{details.at(lane, len(e.query.rotated)), e.offset, e.margin}
}

// prepareDetails completes prepare.
func (e *estimator) prepareDetails() {
	q, sum := e.query.quantized, 0
	for _, x := range q {
		sum += int(x)
	}
	// No codeword is longer than midLevel·√D, which bounds the effect of rounding the query.
	rounding := mul(e.deviations, math.Sqrt(float64(len(q))/12))
	e.detailBase = mul(midLevel, rounding-float64(sum))
}

// refine returns a lower bound on the distance of a suspect, and prefetches next. The bound is meaningless if the
// vector has moved since it became a suspect, which does no harm, because the search then compares it anyway.
func (e *estimator) refine(s *suspect, next detail) float32 {
	prefetch.Value(next.terms)
	q, t := &e.query, s.terms
	sum := kernel.dotCodes(q.quantized, s.codes, next.codes)
	product := float32(mul(float64(sum)+e.detailBase, q.scale))
	return (t.offset + s.offset) - float32(t.factor*product) - float32(t.spread*s.margin)
}
