package graph

import (
	"math"
	"math/rand/v2"
)

const (
	blockWidth = 128 // a sketch's width is a multiple of this
	maxWidth   = 512

	// deviation is the typical magnitude of a sketch's components, which leaves room for four times as much in a byte.
	deviation = 32
)

// sketches holds a random projection of each vector, in bytes from -127 to 127.
type sketches struct {
	width int
	rows  []int8
	norms []int32 // the squared length of each row
}

func (s *sketches) row(i uint32) []int8 { return s.rows[int(i)*s.width:][:s.width] }

func sketchWidth(dim int) int { return (min(dim, maxWidth) + blockWidth - 1) / blockWidth * blockWidth }

// newSketches folds each vector into the sketch's width with random signs. A Hadamard transform then spreads it over
// all components, so that one scale suits all vectors.
func newSketches(n, dim int, load func(i int, dst []float32), pause func(work int)) *sketches {
	width := sketchWidth(dim)
	blocks := width / blockWidth
	s := &sketches{width, make([]int8, n*width), make([]int32, n)}
	v, signs, folded := make([]float32, dim), make([]float32, dim), make([]float32, width)
	random, scale := rand.NewPCG(1, 1), float32(deviation*math.Sqrt(float64(blocks)))
	for j := range signs {
		signs[j] = scale * float32(1-2*int(random.Uint64()>>63))
	}
	for i := range n {
		load(i, v)
		clear(folded)
		for at := 0; at < dim; at += width {
			for j, x := range v[at:min(at+width, dim)] {
				folded[j] += float32(x * signs[at+j]) // the conversion prevents a fused multiply-add
			}
		}
		for half := blocks; half < width; half *= 2 {
			for at := 0; at < width; at += 2 * half {
				low, high := folded[at:][:half], folded[at+half:][:half]
				for j, x := range low {
					low[j], high[j] = x+high[j], x-high[j]
				}
			}
		}
		row, norm := s.row(uint32(i)), int32(0)
		for j, x := range folded {
			rounded := min(max(int32(x+1024.5)-1024, -127), 127)
			row[j], norm = int8(rounded), norm+rounded*rounded
		}
		s.norms[i] = norm
		pause((dim + 6*width) / 50)
	}
	return s
}

// gather replaces the contents of s with some rows of all.
func (s *sketches) gather(all *sketches, nodes []uint32) {
	s.width, s.rows, s.norms = all.width, s.rows[:0], s.norms[:0]
	for _, node := range nodes {
		s.rows, s.norms = append(s.rows, all.row(node)...), append(s.norms, all.norms[node])
	}
}

// distances sets dst[i] to the squared distance between row i of s and a row with the given squared length.
func (s *sketches) distances(dst []int32, row []int8, norm int32) {
	done := fastDistances(dst, row, norm, s.rows, s.norms)
	portableDistances(dst[done:], row, norm, s.rows[done*s.width:], s.norms[done:])
}

func portableDistances(dst []int32, row []int8, norm int32, rows []int8, norms []int32) {
	for i := range dst {
		dot, other := int32(0), rows[i*len(row):][:len(row)]
		for j, x := range row {
			dot += int32(x) * int32(other[j])
		}
		dst[i] = norm + norms[i] - 2*dot
	}
}

// work returns the cost of n distances, in the units of Build's pause.
func (s *sketches) work(n int) int { return 1 + n*s.width/2048 }
