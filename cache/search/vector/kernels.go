package vector

import (
	"math"
	"math/bits"
)

// The hot loops are implemented twice: here in Go, and in kernels_amd64.s with AVX2. Both versions round after every
// operation and add in the same order, so their results are bit-identical.

// kernels holds the hot loops for one kind of CPU. The length of every float slice must be a multiple of lanes.
type kernels struct {
	// products and squares return four partial sums of a·b and of (a-b)², respectively. next points to an upcoming b,
	// which they may prefetch.
	products, squares func(a, b []float32, next *float32) (s0, s1, s2, s3 float32)

	// signs stores the sign bits of a-b in words, starting at the lowest bit. words must be zeroed.
	signs func(words []uint64, a, b []float32)

	// countDifferent adds to counts, for each document in a page, the number of sign bits that differ from the query's.
	// It handles 1 to countedWords words. next points to the same number of upcoming signs, which it may prefetch.
	countDifferent func(counts *[pageDocs]uint32, signs [][pageDocs]uint64, query []uint64, next *[pageDocs]uint64)

	// bound is the last step of estimator.estimate. It converts the counts to optimistic distances.
	bound func(distances *[pageDocs]float32, e *estimator, p *page)

	// smallest returns the smallest distance, or Anywhere if all of them are NaN (see skip).
	smallest func(distances *[groupDocs]float32) float32

	// firstWithin returns the index of the first distance that is at most limit, or len(distances) if there is none.
	firstWithin func(distances []float32, limit float32) int
}

const (
	lanes        = 8
	countedWords = 31 // the AVX2 countDifferent adds up to 8 per word to one-byte counters
)

var portable = kernels{products, squares, signs, countDifferent, bound, smallest, firstWithin}

// kernel holds the fastest loops that this CPU supports.
var kernel = fastest()

// products uses four sums so that the additions can overlap. The conversions keep the compiler from emitting fused
// multiply-adds.
func products(a, b []float32, _ *float32) (s0, s1, s2, s3 float32) {
	for i := 0; i+8 <= len(a); i += 8 {
		x, y := (*[8]float32)(a[i:i+8:i+8]), (*[8]float32)(b[i:i+8:i+8])
		s0 += float32(x[0]*y[0]) + float32(x[4]*y[4])
		s1 += float32(x[1]*y[1]) + float32(x[5]*y[5])
		s2 += float32(x[2]*y[2]) + float32(x[6]*y[6])
		s3 += float32(x[3]*y[3]) + float32(x[7]*y[7])
	}
	return s0, s1, s2, s3
}

func squares(a, b []float32, _ *float32) (s0, s1, s2, s3 float32) {
	for i := 0; i+8 <= len(a); i += 8 {
		x, y := (*[8]float32)(a[i:i+8:i+8]), (*[8]float32)(b[i:i+8:i+8])
		s0 += square(x[0]-y[0]) + square(x[4]-y[4])
		s1 += square(x[1]-y[1]) + square(x[5]-y[5])
		s2 += square(x[2]-y[2]) + square(x[6]-y[6])
		s3 += square(x[3]-y[3]) + square(x[7]-y[7])
	}
	return s0, s1, s2, s3
}

func signs(words []uint64, a, b []float32) { signsFrom(0, words, a, b) }

// signsFrom is like signs, but starts at component first and accepts any length.
func signsFrom(first int, words []uint64, a, b []float32) {
	for i := uint(first); i < uint(len(a)); i++ {
		words[i/64] |= uint64(math.Float32bits(a[i]-b[i])>>31) << (i % 64)
	}
}

func countDifferent(counts *[pageDocs]uint32, signs [][pageDocs]uint64, query []uint64, _ *[pageDocs]uint64) {
	for ; len(query) >= 3; signs, query = signs[3:], query[3:] {
		w, a, b, c := (*[3][pageDocs]uint64)(signs), query[0], query[1], query[2]
		for i := range counts {
			counts[i] += uint32(bits.OnesCount64(w[0][i]^a) + bits.OnesCount64(w[1][i]^b) + bits.OnesCount64(w[2][i]^c))
		}
	}
	for w, q := range query {
		for i, word := range &signs[w] {
			counts[i] += uint32(bits.OnesCount64(word ^ q))
		}
	}
}

func bound(distances *[pageDocs]float32, e *estimator, p *page) {
	for i, h := range &e.different {
		d := p.sketches.offset[i] + e.base - float32(e.weight*p.sketches.length[i]*e.cosines[h])
		if !p.has(i) {
			d = skip
		} else if !finite(d) {
			d = -Anywhere
		}
		distances[i] = d
	}
}

func smallest(distances *[groupDocs]float32) float32 {
	best := Anywhere
	for _, d := range distances {
		if d < best {
			best = d
		}
	}
	return best
}

func firstWithin(distances []float32, limit float32) int {
	for i, d := range distances {
		if d <= limit {
			return i
		}
	}
	return len(distances)
}
