package vector

import (
	"cmp"
	"slices"
)

const (
	// A sample has up to maxSample vectors, but fewer if they would have more than sampleComponents together.
	maxSample        = 128
	sampleComponents = 1 << 18

	// splitRounds is the number of times that halves improves its cut.
	splitRounds = 5
)

// sample holds copies of some vectors, from which centers are computed.
type sample struct {
	dim, stride int
	rows        []float32
	order       []sampleRow
}

type sampleRow struct {
	vector   []float32 // padded, but not rotated
	position float64   // along the axis of the cut
}

func (x *Index) newSample() *sample {
	n := min(max(sampleComponents/x.dim, minSketched), maxSample, x.Len())
	return &sample{x.spec.Dim, x.dim, make([]float32, n*x.dim), make([]sampleRow, 0, n)}
}

// sampleFirst returns a sample of the vectors with the lowest ids.
func (x *Index) sampleFirst(load Loader) *sample {
	s := x.newSample()
	for id := range x.ids.ids() {
		if s.add(id, load); len(s.order) == cap(s.order) {
			break
		}
	}
	return s
}

// add loads a vector. One that cannot have a sketch counts as zero.
func (s *sample) add(id uint32, load Loader) {
	row := s.rows[len(s.order)*s.stride:][:s.stride]
	if !load(id, row[:s.dim]) || !(Dot(row, row) <= maxSquared) {
		clear(row)
	}
	s.order = append(s.order, sampleRow{vector: row})
}

// work returns the cost of loading the sample.
func (s *sample) work() int { return len(s.order) * (300 + s.stride) }

func (s *sample) mean() []float32 {
	mean := make([]float32, s.stride)
	average(mean, s.order)
	return mean[:s.dim]
}

func average(dst []float32, rows []sampleRow) {
	clear(dst)
	for _, row := range rows {
		kernel.blend(dst, row.vector, 1, 1/float32(len(rows)))
	}
}

// halves divides the sample into two groups of equal size, and returns their means. Each round cuts it across the line
// between the previous means.
func (s *sample) halves() (low, high []float32) {
	low, high = make([]float32, s.stride), make([]float32, s.stride)
	for round := 1; ; round++ {
		average(low, s.order[:len(s.order)/2])
		average(high, s.order[len(s.order)/2:])
		if round == splitRounds {
			return low[:s.dim], high[:s.dim]
		}
		kernel.blend(high, low, 1, -1)
		for i, row := range s.order {
			s.order[i].position = Dot(high, row.vector)
		}
		slices.SortFunc(s.order, func(a, b sampleRow) int { return cmp.Compare(a.position, b.position) })
	}
}

// separated reports whether the variance between the means of the halves is a large part of the sample's.
func (s *sample) separated(low, high []float32) bool {
	var squares float64
	for _, row := range s.order {
		squares += Dot(row.vector, row.vector)
	}
	within := squares/float64(len(s.order)) - mul(Dot(low, low)+Dot(high, high), 0.5)
	return squaredDistance(low, high)/4 > within*negligible
}
