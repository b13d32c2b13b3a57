package search

import (
	"slices"

	"duva/cache/internal/prefetch"
	"duva/cache/vector"
)

// probe remembers the last distance that a scan has measured for one clause. A document's distance is often needed
// several times in a row: to test it, to sort it, and to return it.
type probe struct {
	valid    bool
	doc      uint32
	changes  uint64 // Index.changes at the time
	distance float32
	found    bool // the document has a vector
}

// distance returns the distance between a clause's query vector and the document's nearest vector. ok is false if the
// document has no vector within the clause's radius. It may make the document's key the open key.
func (s *Search) distance(clause int, doc uint32) (distance float32, ok bool) {
	c, p, changes := s.q.vectors[clause], &s.scan.probes[clause], s.scan.index.changes
	if !p.valid || p.doc != doc || p.changes != changes {
		*p = probe{valid: true, doc: doc, changes: changes}
		p.distance, p.found = s.measure(c, doc)
	}
	return p.distance, p.found && p.distance <= c.radius
}

func (s *Search) measure(c *vectorClause, doc uint32) (distance float32, found bool) {
	x, r := s.scan.index, s.scan.reader
	f, rec := &x.def.fields[c.field], x.document(doc).record
	data, _ := nthField(rec.fields(), c.field)
	s.left -= visitWork + len(data)/8
	if len(data) > 0 && f.short() {
		return c.origin.Distance(x.short[c.field].at(doc, f.vector.Dim)), true
	}
	r.components = slices.Grow(r.components[:0], f.vector.Dim)[:f.vector.Dim]
	if len(data) > 0 && !f.copied() {
		s.left -= lookupWork + f.vector.Dim/2
		blob, ok := r.storedVector(rec.key(), f)
		if !ok {
			return 0, false
		}
		prefetch.Slice(blob)
		return c.origin.Distance(f.vector.Type.View(r.components, blob)), true
	}
	for blob := range slices.Chunk(data, 4*f.vector.Dim) {
		if d := c.origin.Distance(vector.Float32.View(r.components, blob)); !found || d < distance {
			distance, found = d, true
		}
	}
	return distance, found
}
