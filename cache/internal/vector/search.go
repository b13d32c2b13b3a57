package vector

import (
	"cmp"
	"math"
	"slices"
)

// All is the K of a query that only its radius limits.
const All = math.MaxInt

// Anywhere is the radius of a query that only its K limits.
var Anywhere = float32(math.Inf(1))

// Query asks for the K nearest vectors within a radius.
type Query struct {
	Vector []float32 // it must have passed [Spec.Check]
	K      int
	Radius float32 // the largest distance of a match

	// Effort is HNSW's EF_RUNTIME. Above its usual value of 10, an approximate search misses fewer vectors and takes longer.
	Effort int

	// Accept reports whether a document may match; nil accepts all. It is asked only about documents that are near enough.
	Accept func(doc uint32) bool

	// Less orders documents of equal distance; nil orders them by number.
	Less func(a, b uint32) bool
}

// Match is a document with its exact distance from the query.
type Match struct {
	Doc      uint32
	Distance float32
}

// Search is a query in progress. Call Step until it has visited the whole store.
//
// The store may change between calls. Step visits each document at most once, and a match keeps the distance of that moment.
type Search struct {
	store *Store
	query Query
	next  int // the first page that Step has not visited

	matches []Match // at most K; a heap with the farthest first as soon as there are K
	limit   float32 // no match is farther than this

	estimator *estimator // nil until an approximate search takes its first step
	batch     batch
}

// Search starts a search. It copies the vector of the query.
func (s *Store) Search(q Query) *Search {
	s.mustFit(q.Vector)
	q.Vector = slices.Clone(q.Vector)
	s.spec.Metric.prepare(q.Vector)
	return &Search{store: s, query: q, limit: q.Radius}
}

// Distance returns the exact distance of a document from the query, and false if it has no vector.
func (s *Search) Distance(doc uint32) (float32, bool) {
	v := s.store.vector(doc)
	if v == nil {
		return 0, false
	}
	return s.store.spec.Metric.distance(s.query.Vector, v, &v[0]), true
}

// consider keeps a match if it is among the nearest so far.
func (s *Search) consider(m Match) {
	if !(m.Distance <= s.limit) || s.query.K <= 0 {
		return
	}
	full := len(s.matches) == s.query.K
	if full && s.compare(m, s.matches[0]) >= 0 || s.query.Accept != nil && !s.query.Accept(m.Doc) {
		return
	}
	if full {
		s.matches[0] = m
		s.sink(0)
	} else {
		s.matches = append(s.matches, m)
		if len(s.matches) < s.query.K {
			return
		}
		for i := len(s.matches)/2 - 1; i >= 0; i-- {
			s.sink(i)
		}
	}
	s.limit = s.matches[0].Distance
}

// Step continues the search for about the time that it takes to compare work components. It visits at least one page of
// 256 documents, and reports whether the search is complete.
func (s *Search) Step(work int) bool {
	// A small store has no sketches worth their preparation.
	if s.estimator == nil && s.next == 0 && s.store.sketcher != nil && s.store.count > pageDocs {
		s.estimator = s.store.sketcher.newEstimator(s.query.Vector, s.deviations())
		s.batch.estimates, s.store.estimates = s.store.estimates, nil
	}
	for work = max(work, 1); work > 0 && !s.complete(); {
		switch {
		case s.batch.open():
			work -= s.tryCandidate()
		case s.store.pages[s.next] == nil:
			s.next++
			work--
		case s.estimator != nil:
			work -= s.estimateBatch()
		default:
			work -= s.offerPage()
		}
	}
	if s.complete() && s.batch.estimates != nil {
		s.store.estimates, s.batch = s.batch.estimates[:0], batch{}
	}
	return s.complete()
}

// Matches ends the search and returns its matches, the nearest first.
func (s *Search) Matches() []Match {
	slices.SortFunc(s.matches, s.compare)
	return s.matches
}

func (s *Search) complete() bool {
	return !s.batch.open() && s.next >= len(s.store.pages)
}

// aheadBytes is how far ahead a scan fetches vectors.
const aheadBytes = 2048

// offerPage offers all documents of the next page, and returns the work that it has done. A page is visited at once, because
// a deletion moves its vectors.
func (s *Search) offerPage() (work int) {
	p := s.store.pages[s.next]
	ahead := aheadBytes/(4*p.shape.dim) + 1
	for slot, index := range p.indexes[:p.count] {
		d := s.store.spec.Metric.distance(s.query.Vector, p.at(slot), &p.at(min(slot+ahead, p.count-1))[0])
		s.consider(Match{uint32(s.next*pageDocs + int(index)), d})
	}
	s.next++
	return p.count * s.offerWork()
}

// offerWork is the cost of one exact comparison, in components.
func (s *Search) offerWork() int { return s.store.spec.Dim + 32 }

func (s *Search) compare(a, b Match) int {
	switch {
	case a.Distance != b.Distance:
		return cmp.Compare(a.Distance, b.Distance)
	case s.query.Less == nil || a.Doc == b.Doc:
		return cmp.Compare(a.Doc, b.Doc)
	case s.query.Less(a.Doc, b.Doc):
		return -1
	}
	return 1
}

// sink restores the heap of matches below position i.
func (s *Search) sink(i int) {
	for heap := s.matches; ; {
		child := 2*i + 1
		if child+1 < len(heap) && s.compare(heap[child+1], heap[child]) > 0 {
			child++
		}
		if child >= len(heap) || s.compare(heap[child], heap[i]) <= 0 {
			return
		}
		heap[i], heap[child] = heap[child], heap[i]
		i = child
	}
}
