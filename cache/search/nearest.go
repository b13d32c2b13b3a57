package search

import (
	"bytes"
	"math"
	"slices"

	"duva/cache/internal/prefetch"
	"duva/cache/vector"
)

// nearest supplies candidates from the sketches of a vector field: the nearest ones for a KNN query, or all that may be
// within a VECTOR_RANGE.
type nearest struct {
	clause   int
	search   vector.Search
	unit     []float32 // the query's vector under COSINE, scaled to unit length
	changes  uint64    // Index.changes at the start
	capacity int
	spans    []span // the tree entries that have yet to be listed, if the trees cover the query

	// keys remembers each document's key as of when the document was measured. Keys break ties between equal distances,
	// and that order must hold even if a document changes later.
	keys map[uint32][]byte

	matches  []vector.Match // results of the finished search that have not been visited yet
	expected [vector.Batch][]byte
}

// treeLimit returns the most candidates that a query with a sketched clause takes from the trees. If they yield more,
// it is cheaper to scan all sketches and test only the nearest documents. That is so sooner with the margin of an
// approximate search.
func (x *Index) treeLimit(c *vectorClause) int {
	if x.def.fields[c.field].approximate() {
		return x.count / 8
	}
	return x.count / 4
}

// minListed is the number of candidates from the trees at which it pays to consult their sketches.
const minListed = 4

// leadingClause returns a vector clause that every result of the query satisfies, on a field of the given kind, or
// none.
func (q *request) leadingClause(kind func(*field) bool) int {
	if q.knn != none && kind(&q.def.fields[q.vectors[q.knn].field]) {
		return q.knn
	}
	return q.requiredRange(q.root, kind)
}

// requiredRange is like leadingClause, for a VECTOR_RANGE that every match of n satisfies.
func (q *request) requiredRange(n *node, kind func(*field) bool) int {
	switch {
	case n.op == opNear && kind(&q.def.fields[q.vectors[n.clause].field]):
		return n.clause
	case n.op == opAnd, n.op == opWeight:
		for _, operand := range n.operands {
			if clause := q.requiredRange(operand, kind); clause != none {
				return clause
			}
		}
	}
	return none
}

// newNearest starts a search of the documents in spans, or of all if there are none.
func (s *Search) newNearest(clause int, spans []span) *nearest {
	c, r := s.q.vectors[clause], s.scan.reader
	n := r.idle
	if r.idle = nil; n == nil {
		n = &nearest{keys: map[uint32][]byte{}}
	}
	n.clause, n.changes, n.capacity, n.spans = clause, s.scan.index.changes, 0, spans
	q := vector.Query{Vector: c.vector, K: vector.All, Radius: c.radius, Mode: vector.Exact}
	if s.q.def.fields[c.field].vector.Metric == vector.Cosine {
		n.unit = append(n.unit[:0], c.vector...)
		vector.Normalize(n.unit)
		q.Vector = n.unit
	}
	if len(spans) > 0 {
		q.Among = func(docs []uint32) []uint32 { return s.listSpans(n, docs) }
	}
	if clause == s.q.knn {
		s.limitToNearest(n, &q)
	} else {
		q.Measure = func(docs []uint32, distances []float32) {
			s.scan.index.prefetchRecords(docs)
			s.expect(n, docs)
			for i, doc := range docs {
				s.visit(doc)
				distances[i] = excluded // visit has dealt with the document
			}
		}
	}
	n.search.Start(s.scan.index.vectors[c.field], q)
	return n
}

// listSpans implements vector.Query.Among.
func (s *Search) listSpans(n *nearest, docs []uint32) []uint32 {
	for len(docs) == 0 && len(n.spans) > 0 {
		s.left -= lookupWork
		p := &n.spans[0]
		entries := s.scan.index.postings[p.field].from(p.next)
		for _, e := range entries {
			if e.key() > p.last {
				break
			}
			docs, p.next = append(docs, e.doc), entryOf(e.key(), e.doc+1)
		}
		if len(docs) == 0 || len(docs) < len(entries) {
			n.spans = n.spans[1:]
		}
	}
	return docs
}

var excluded = float32(math.NaN())

// limitToNearest completes the query for a KNN clause.
func (s *Search) limitToNearest(n *nearest, q *vector.Query) {
	x, c := s.scan.index, s.q.vectors[n.clause]
	n.capacity = s.hitCapacity()
	q.K = n.capacity
	if last := s.last(); last != nil {
		q.Radius = last.distance
	}
	if x.def.fields[c.field].approximate() {
		if q.Mode, q.Effort = vector.Approximate, effort(c.effort, x.count); q.Among != nil {
			q.Effort = max(q.Effort, listedEffort)
		}
	}
	q.Less = func(a, b uint32) bool { return bytes.Compare(n.keys[a], n.keys[b]) < 0 }
	accept := func(doc uint32) bool {
		_, ok := s.accepts(doc)
		return ok
	}
	// An approximate scan adapts to the share of documents that it accepts. Otherwise they are tested in batches, so
	// that the cache misses overlap.
	filtered := s.q.root.op != opAll || s.readable != nil
	if filtered && q.Mode == vector.Approximate && q.Among == nil {
		q.Accept, filtered = accept, false
	}
	q.Measure = func(docs []uint32, distances []float32) {
		x.prefetchRecords(docs)
		accepted := append(make([]uint32, 0, vector.Batch), docs...)
		if filtered {
			accepted = slices.DeleteFunc(accepted, func(doc uint32) bool { return !accept(doc) })
		}
		s.expect(n, accepted)
		for i, doc := range docs {
			if distances[i] = excluded; !slices.Contains(accepted, doc) {
				continue
			}
			if d, ok := s.distance(n.clause, doc); ok && d <= n.search.Limit() {
				distances[i], n.keys[doc] = d, x.key(doc)
			}
		}
	}
}

// listedEffort is the least effort for an approximate search among the candidates from the trees. They are few, so
// it costs little to miss fewer than one match in ten thousand.
const listedEffort = 1600

// effort converts EF_RUNTIME, which is usually 10, to vector.Query.Effort. A larger index needs more for the same
// recall.
func effort(efRuntime, documents int) int {
	return min(max(efRuntime, 10), 1<<20) * max(15, documents/7000)
}

func (x *Index) prefetchRecords(docs []uint32) {
	for _, doc := range docs {
		prefetch.Value(x.document(doc))
	}
	for _, doc := range docs {
		prefetch.Value(&x.document(doc).record[0])
	}
}

// expect prefetches the hashes of docs, if their distances are measured there.
func (s *Search) expect(n *nearest, docs []uint32) {
	x := s.scan.index
	if x.def.fields[s.q.vectors[n.clause].field].copied() {
		return
	}
	for i, doc := range docs {
		n.expected[i] = x.key(doc)
	}
	s.scan.reader.Source.ExpectWhole(n.expected[:len(docs)])
}

func (s *Search) advanceNearest() {
	switch n := s.scan.nearest; {
	case !n.search.Done():
		work := n.search.Step() // separately, because the callbacks change s.left too
		if s.left -= termWork + work; n.search.Done() {
			s.takeMatches(n)
		}
	case len(n.matches) > 0:
		// The probe saves measuring the document again, unless the index has changed.
		m := n.matches[0]
		s.scan.probes[n.clause] = probe{valid: true, doc: m.ID, changes: n.changes, distance: m.Distance, found: true}
		s.visit(m.ID)
		n.matches = n.matches[1:]
	default:
		s.scan.nearest = nil
		s.scan.reader.keep(n)
	}
}

// keptMatches limits the memory that a Reader keeps after a search with a large K.
const keptMatches = 1024

// keep leaves the memory of a finished search for the next scan.
func (r *Reader) keep(n *nearest) {
	if len(n.keys) <= keptMatches {
		clear(n.keys)
		n.spans, n.expected, r.idle = nil, [vector.Batch][]byte{}, n
	}
}

// takeMatches collects the result of n's search.
func (s *Search) takeMatches(n *nearest) {
	n.matches = n.search.Matches()
	if len(n.matches) > 0 && len(n.matches) == n.capacity {
		last := n.matches[n.capacity-1]
		s.limitTo(hit{key: n.keys[last.ID], distance: last.Distance})
	}
}
