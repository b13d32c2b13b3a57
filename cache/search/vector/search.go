package vector

import (
	"cmp"
	"math"
	"slices"
)

// All is the value of K for a query that is limited only by its radius.
const All = math.MaxInt

// Anywhere is the radius of a query that is limited only by K.
var Anywhere = float32(math.Inf(1))

// Query asks for the K nearest vectors within a radius.
type Query struct {
	Vector []float32 // must have passed [Spec.Check]
	K      int
	Radius float32 // maximum distance of a match

	// Effort corresponds to HNSW's EF_RUNTIME, which is usually 10. Higher values make an approximate search miss fewer
	// vectors but take longer.
	Effort int

	// Accept reports whether a document may match. It is called only for documents that are near enough. If it is nil,
	// all are accepted.
	Accept func(doc uint32) bool

	// Less breaks ties between documents at equal distance. If it is nil, they are ordered by number.
	Less func(a, b uint32) bool
}

// Match is a document with its exact distance from the query.
type Match struct {
	Doc      uint32
	Distance float32
}

// Search is a query in progress. Call Step until it has visited the whole store.
//
// The store may change between calls. Step visits each document at most once, and a match keeps the distance that it
// had when it was visited.
type Search struct {
	store *Store
	query Query
	next  int // the first page that Step has not visited

	matches []Match // at most K; becomes a max-heap by distance once there are K
	limit   float32 // no match is farther than this

	estimator *estimator // nil before the first step, and if the search is exact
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

// consider keeps m if it is among the nearest matches so far.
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

// Step continues the search, and reports whether it is complete. work is the approximate budget for this step, in
// vector components compared. Step always makes some progress, even if that exceeds the budget.
func (s *Search) Step(work int) bool {
	// For a small store, setting up the estimator would cost more than it saves.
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

// aheadBytes is the prefetch distance of an exact scan.
const aheadBytes = 2048

// offerPage considers every document in the next page using exact distances, and returns the work done. It must visit
// the whole page in one step, because a deletion moves vectors within the page.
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

// sink sifts the match at position i down the heap.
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
