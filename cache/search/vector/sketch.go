package vector

import (
	"math"
	"math/bits"
	"math/rand/v2"
	"unsafe"
)

// A sketch describes the residual r = x - c of a vector x, where c is the center of its page. It consists of the length
// of r and the signs of its components after a fixed random rotation. If the signs of two residuals differ in h of d
// places, their angle is about π·h/d (Charikar, "Similarity estimation techniques from rounding algorithms", 2002). For
// a query q with the residual s = q - c, that estimates the only unknown term of each distance:
//
//	L2      |r|²   + |s|²     - 2 r·s
//	cosine  |r|²/2 + |s|²/2   -   r·s     x and q have length 1
//	IP      -r·c   + 1 - q·c  -   r·s
//
// The rotation makes the estimate independent of how the data uses its dimensions. The center removes what the vectors
// have in common, and so shrinks the error, which is proportional to |r|·|s|. A poor center costs time, but does not
// reduce recall.

const (
	// minSketchDim is the smallest dimension for which we use sketches. Fewer sign bits carry too little information,
	// and short vectors are cheap to compare anyway.
	minSketchDim = 64

	// A page sets its center to the mean of its vectors after firstCentre writes, and again every centrePeriod writes.
	// Each time, it recomputes all of its sketches.
	firstCentre  = 32
	centrePeriod = 8 * pageDocs
)

// sketches holds the sketches of a page.
type sketches struct {
	centre []float32          // already rotated
	signs  [][pageDocs]uint64 // indexed by word, then by document
	length [pageDocs]float32  // |r|
	offset [pageDocs]float32  // the first term of the distance
	writes uint
}

// sketcher computes the sketches for a store.
type sketcher struct {
	spec    Spec
	block   int          // the largest power of two that is at most Dim
	flips   [4][]float32 // random factors of ±1/√block for each Hadamard transform in the rotation
	rotated []float32    // scratch
	signs   []uint64     // scratch

	// The most recent estimator's margin and cosine table, which later estimators reuse if their margin is the same.
	deviations float64
	cosines    []float32
}

func newSketcher(spec Spec) *sketcher {
	k := &sketcher{spec: spec, signs: make([]uint64, (spec.Dim+63)/64), block: 1 << (bits.Len(uint(spec.Dim)) - 1)}
	k.rotated = make([]float32, spec.Dim)
	random, scale := rand.NewPCG(1, 2), float32(1/math.Sqrt(float64(k.block)))
	for i := range k.flips {
		k.flips[i] = make([]float32, k.block)
		for j := range k.flips[i] {
			k.flips[i][j] = scale * float32(1-2*int(random.Uint64()>>63))
		}
	}
	return k
}

func (k *sketcher) newSketches() *sketches {
	return &sketches{centre: make([]float32, k.spec.Dim), signs: make([][pageDocs]uint64, len(k.signs))}
}

func (k *sketcher) pageBytes() int64 {
	return int64(unsafe.Sizeof(sketches{})) + int64(4*k.spec.Dim+8*pageDocs*len(k.signs))
}

// update recomputes the sketch of vector i in p after the vector has changed. Periodically it also recenters the page.
func (k *sketcher) update(p *page, i int) {
	p.sketches.writes++
	if p.sketches.writes%centrePeriod != firstCentre {
		k.sketch(p.sketches, i, p.vector(i))
		return
	}
	centre, share := p.sketches.centre, 1/float32(p.count)
	clear(centre)
	for slot := range p.count {
		for j, x := range p.at(slot) {
			centre[j] += float32(x * share)
		}
	}
	k.rotate(centre)
	for slot, index := range p.indexes[:p.count] {
		k.sketch(p.sketches, int(index), p.at(slot))
	}
}

// sketch stores the sketch of v at index i of s.
func (k *sketcher) sketch(s *sketches, i int, v []float32) {
	copy(k.rotated, v)
	k.rotate(k.rotated)
	squared := residual(k.signs, k.rotated, s.centre)
	for w, word := range k.signs {
		s.signs[w][i] = word
	}
	s.length[i] = float32(math.Sqrt(float64(squared)))
	switch k.spec.Metric {
	case L2:
		s.offset[i] = squared
	case Cosine:
		s.offset[i] = squared / 2
	case IP:
		s.offset[i] = dot(s.centre, s.centre) - dot(k.rotated, s.centre)
	}
}

// residual writes the sign bits of v - centre to signs, and returns the squared length of that difference.
func residual(signs []uint64, v, centre []float32) float32 {
	clear(signs)
	whole := len(v) &^ (lanes - 1)
	kernel.signs(signs, v[:whole], centre[:whole])
	signsFrom(whole, signs, v, centre)
	return squaredDistance(v, centre)
}

// rotate applies the random rotation, in two rounds. Each round applies a Hadamard transform with random signs to the
// first block of v and then to the last; together the two blocks cover v. Between the rounds, the two halves of v are
// mixed, because the blocks may barely overlap. With a single round, a third of the neighbors are missed if a few
// components dominate.
func (k *sketcher) rotate(v []float32) {
	first, last := v[:k.block], v[len(v)-k.block:]
	hadamard(first, k.flips[0])
	hadamard(last, k.flips[1])
	low, high := v[:len(v)/2], v[len(v)/2:]
	for i, x := range low {
		low[i], high[i] = (x+high[i])*(1/math.Sqrt2), (x-high[i])*(1/math.Sqrt2)
	}
	hadamard(first, k.flips[2])
	hadamard(last, k.flips[3])
}

// hadamard multiplies each component by its factor, and applies the Walsh-Hadamard transform. len(v) is a power of two,
// and at least 4.
func hadamard(v, factors []float32) {
	for i := 0; i < len(v); i += 4 {
		x, f := (*[4]float32)(v[i:]), (*[4]float32)(factors[i:])
		a, b, c, d := float32(x[0]*f[0]), float32(x[1]*f[1]), float32(x[2]*f[2]), float32(x[3]*f[3])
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

// estimator compares a query with sketches.
type estimator struct {
	metric  Metric
	rotated []float32 // the rotated query
	signs   []uint64  // sign bits of the query's residual for the current page
	cosines []float32 // cosine of (angle - margin), indexed by the number of differing signs

	// The following fields describe the current page.
	base      float32          // the second term of the distance
	weight    float32          // |s|, doubled for L2: the query's factor in the third term
	different [pageDocs]uint32 // number of differing signs per document
	next      *page            // the following page, for prefetching

	fetched uint64 // keeps the compiler from optimizing away the reads in fetch
}

// newEstimator returns an estimator for query with a margin of the given number of standard deviations.
func (k *sketcher) newEstimator(query []float32, deviations float64) *estimator {
	e := &estimator{
		metric:  k.spec.Metric,
		rotated: append([]float32(nil), query...),
		signs:   make([]uint64, len(k.signs)),
	}
	k.rotate(e.rotated)
	if k.cosines == nil || k.deviations != deviations {
		k.cosines, k.deviations = cosinesFor(len(query), deviations), deviations
	}
	e.cosines = k.cosines
	return e
}

// cosinesFor computes the table for estimator.cosines.
func cosinesFor(dim int, deviations float64) []float32 {
	cosines, d := make([]float32, dim+1), float64(dim)
	for h := range cosines {
		// Each sign differs with probability angle/π, so h is approximately binomial.
		share := float64(h) / d
		margin := float64(deviations * math.Sqrt(share*(1-share)/d))
		// The extra 0.002 covers rounding, so that an identical vector is never missed.
		cosines[h] = cosPi(max(share-margin, 0)) + 0.002
	}
	return cosines
}

// cosPi returns cos(π·x) for x in [0, 1] to within 0.002, using Bhaskara's formula. Unlike math.Cos, it gives the same
// result on all architectures.
func cosPi(x float64) float32 {
	if x > 0.5 {
		return -cosPi(1 - x)
	}
	squared := float64(x * x)
	return float32((1 - float64(4*squared)) / (1 + squared))
}

// fetch prefetches the sketches of pages, arranged so that the cache misses overlap.
func (e *estimator) fetch(pages []*page) {
	for _, p := range pages {
		e.fetched += uint64(len(p.sketches.signs) + len(p.blocks))
	}
	for _, p := range pages {
		e.fetched += p.sketches.signs[0][0] + uint64(math.Float32bits(p.sketches.centre[0]))
	}
}

// estimate writes an optimistic distance for each document of a page. It is NaN (see skip) if the document has no
// vector, and minus infinity if a length has overflowed. next is the page to prefetch.
//
// This is the hot loop of an approximate search. It reads one bit for each component, and a few bytes for each
// document.
func (e *estimator) estimate(distances *[pageDocs]float32, p, next *page) {
	s := p.sketches
	squared := residual(e.signs, e.rotated, s.centre)
	e.base, e.weight = squared/2, float32(math.Sqrt(float64(squared)))
	switch e.metric {
	case L2:
		e.base, e.weight = squared, 2*e.weight
	case IP:
		e.base = 1 - dot(e.rotated, s.centre)
	}
	clear(e.different[:])
	for w := 0; w < len(e.signs); w += countedWords {
		end := min(w+countedWords, len(e.signs))
		kernel.countDifferent(&e.different, s.signs[w:end], e.signs[w:end], &next.sketches.signs[w])
	}
	e.next = next
	kernel.bound(distances, e, p)
}
