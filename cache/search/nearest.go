package search

import (
	"bytes"

	"duva/cache/search/vector"
)

// nearest supplies the candidates for a KNN query by scanning all vectors.
type nearest struct {
	search   *vector.Search
	capacity int

	// keys remembers each document's key as of when the document was accepted. Keys break ties between equal distances,
	// and that order must hold even if a document changes later.
	keys map[uint32][]byte

	matches []vector.Match // results of the finished scan that have not been visited yet
	scanned bool
}

func (s *Search) newNearest() *nearest {
	x, c := s.scan.index, s.q.vectors[s.q.knn]
	n := &nearest{capacity: s.hitCapacity(), keys: map[uint32][]byte{}}
	keyOf := func(doc uint32) []byte {
		if key, ok := n.keys[doc]; ok {
			return key
		}
		return x.key(doc)
	}
	q := vector.Query{
		Vector: c.vector, K: n.capacity, Radius: c.radius, Effort: c.effort,
		Less: func(a, b uint32) bool { return bytes.Compare(keyOf(a), keyOf(b)) < 0 },
		Accept: func(doc uint32) bool {
			key, accepted := s.accepts(doc)
			if accepted {
				n.keys[doc] = key
			}
			return accepted
		},
	}
	if last := s.last(); last != nil {
		q.Radius = last.distance
	}
	n.search = x.vectors[c.field].Search(q)
	return n
}

// stepVectors is the work budget for one step of a scan, in vectors. It equals the size of a vector.Store's pages.
const stepVectors = 256

func (s *Search) advanceNearest() {
	n := s.scan.nearest
	switch {
	case !n.scanned:
		components := stepVectors * len(s.q.vectors[s.q.knn].vector)
		s.left -= stepVectors*termWork + components/2
		if n.scanned = n.search.Step(components); !n.scanned {
			return
		}
		if n.matches = n.search.Matches(); len(n.matches) == n.capacity {
			last := n.matches[n.capacity-1]
			s.limitTo(hit{key: n.keys[last.Doc], distance: last.Distance})
		}
	case len(n.matches) > 0:
		s.visit(n.matches[0].Doc)
		n.matches = n.matches[1:]
	default:
		s.scan.nearest = nil
	}
}
