package search

import (
	"slices"

	"duva/cache/search/vector"
)

// probe measures distances from the query vector of one clause.
type probe struct {
	*vector.Search

	// If the field's vectors are kept in the records, Search runs on scratch, which is loaded with one vector at a
	// time.
	scratch    *vector.Store
	components []float32
}

func (x *Index) newProbe(c *vectorClause) (p probe) {
	store := x.vectors[c.field]
	if store == nil {
		store = vector.New(vector.Spec{Dim: len(c.vector), Metric: x.def.fields[c.field].vector.Metric})
		p.scratch = store
	}
	p.Search = store.Search(vector.Query{Vector: c.vector})
	return p
}

// distance returns the distance between a clause's query vector and the document's nearest vector. ok is false if the
// document has no vector within the clause's radius.
func (s *Search) distance(clause int, doc uint32) (distance float32, ok bool) {
	c, p := s.q.vectors[clause], &s.scan.probes[clause]
	if p.scratch == nil {
		s.left -= visitWork + len(c.vector)/2
		distance, ok = p.Distance(doc)
		return distance, ok && distance <= c.radius
	}
	data, _ := nthField(s.scan.index.document(doc).record.fields(), c.field)
	s.left -= visitWork + len(data)
	spec := vector.Spec{Type: vector.Float32, Dim: len(c.vector)}
	for blob := range slices.Chunk(data, 4*spec.Dim) {
		p.components, _ = spec.Decode(p.components, blob) // validated when the document was indexed
		p.scratch.Set(0, p.components)
		if d, _ := p.Distance(0); d <= c.radius && (!ok || d < distance) {
			distance, ok = d, true
		}
	}
	return distance, ok
}
