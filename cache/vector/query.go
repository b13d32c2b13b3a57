package vector

import "math"

// All is the value of K for a query that is limited only by its radius.
const All = math.MaxInt

// Anywhere is the radius of a query that is limited only by K.
var Anywhere = float32(math.Inf(1))

// Batch is the largest number of vectors that a search measures at once.
const Batch = 8

// Mode says how thorough a search is.
type Mode uint8

// The modes, from the fastest to the slowest.
const (
	// Approximate misses about one match in a hundred at the usual effort.
	Approximate Mode = iota

	// Exact misses a match with a probability below one in a billion; see the package comment.
	Exact

	// Plain ignores the sketches, and measures every vector. Its result does not depend on the history of the index.
	Plain
)

// Query asks for the K nearest vectors within a radius.
type Query struct {
	Vector []float32
	K      int
	Radius float32 // the largest distance of a match
	Mode   Mode

	// Effort makes an approximate search miss fewer vectors, but take longer. It is scaled like EF in Redis's VSIM,
	// where 100 is usual.
	Effort int

	// Measure computes the exact distances of up to Batch vectors, so that their cache misses can overlap. A distance
	// of NaN excludes its vector. A search measures each vector at most once.
	Measure func(ids []uint32, distances []float32)

	// Accept reports whether a vector may match. It is called before Measure, and only for vectors that may be near
	// enough. If it is nil, all are accepted.
	Accept func(id uint32) bool

	// Among, if not nil, spares the search a scan of all sketches when Accept admits few vectors. Each call appends some
	// ids to dst, or none at the end. Together they must include all that may match, and may include others and
	// repetitions. The index must be [Spec.Detailed].
	Among func(dst []uint32) []uint32

	// Less breaks ties between vectors at equal distance. If it is nil, they are ordered by id.
	Less func(a, b uint32) bool
}

// exactDeviations is the margin of an exact search.
const exactDeviations = 6.6

// deviations returns the margin for estimates, in standard deviations. With fewer than 2, a search misses the nearest
// vector where many distances are almost equal.
func (q *Query) deviations() float64 {
	if q.Mode == Exact {
		return exactDeviations
	}
	margin := 2.0
	for effort := 200; effort <= q.Effort && margin < exactDeviations; effort *= 2 {
		margin += 0.5
	}
	return margin
}

// SkipsFrom returns the number of vectors from which a search with the given effort gains by skipping cells.
func SkipsFrom(effort int) int {
	const usualResidents = maxResidents * 7 / 10
	return cellsPerPatience * (&Query{Effort: effort}).patience() * usualResidents
}

// cellsPerPatience is what a search that skips cells costs, relative to reading the residents of as many cells as its
// patience.
const cellsPerPatience = 3

// patience returns the number of cells in a row without a match after which an approximate search ends.
func (q *Query) patience() int { return max(min(q.Effort, math.MaxInt32)/2, 2) }
