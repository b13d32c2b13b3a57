package search

import (
	"slices"

	"duva/cache/internal/vector"
)

// probe measures the distances from the vector of a clause.
type probe struct {
	*vector.Search

	// If the vectors of the field are in the records, the search belongs to a store that gets one of them at a time.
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

// distance returns the distance of a document's nearest vector from that of a clause, and reports whether it has one within the radius.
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
		p.components, _ = spec.Decode(p.components, blob) // it was checked when the document was indexed
		p.scratch.Set(0, p.components)
		if d, _ := p.Distance(0); d <= c.radius && (!ok || d < distance) {
			distance, ok = d, true
		}
	}
	return distance, ok
}
