package search

import (
	"bytes"

	"duva/cache/internal/vector"
)

// nearest supplies the candidates of a KNN query from a scan of all vectors.
type nearest struct {
	search *vector.Search
	room   int

	// keys has the keys that the accepted documents had then. They order equal distances, also after a document has changed.
	keys map[uint32][]byte

	matches []vector.Match // that have not been visited, once the scan is complete
	scanned bool
}

func (s *Search) newNearest() *nearest {
	x, c := s.scan.index, s.q.vectors[s.q.knn]
	n := &nearest{room: s.room(), keys: map[uint32][]byte{}}
	keyOf := func(doc uint32) []byte {
		if key, ok := n.keys[doc]; ok {
			return key
		}
		return x.key(doc)
	}
	q := vector.Query{
		Vector: c.vector, K: n.room, Radius: c.radius, Effort: c.effort,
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

// stepVectors is the number of vectors that a step of a scan compares. A vector.Search takes no smaller steps.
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
		if n.matches = n.search.Matches(); len(n.matches) == n.room {
			last := n.matches[n.room-1]
			s.limitTo(hit{key: n.keys[last.Doc], distance: last.Distance})
		}
	case len(n.matches) > 0:
		s.visit(n.matches[0].Doc)
		n.matches = n.matches[1:]
	default:
		s.scan.nearest = nil
	}
}
