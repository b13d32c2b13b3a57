package vector

import (
	"fmt"
	"unsafe"
)

// Store holds at most one vector per document. Its memory grows with the number of non-empty pages, so the caller
// should reuse document numbers. A store and its searches must be used by a single goroutine.
type Store struct {
	spec     Spec
	pages    []*page // indexed by doc / pageDocs; nil for an empty page
	count    int
	opened   int       // number of non-nil pages
	sketcher *sketcher // nil if all searches are exact

	estimates []float32 // batch buffer, reused from one search to the next
}

// New returns an empty store.
func New(spec Spec) *Store {
	if spec.Dim < 1 || spec.Dim > MaxDim {
		panic(fmt.Sprintf("vector: %d dimensions", spec.Dim))
	}
	s := &Store{spec: spec}
	if spec.Approximate && spec.Dim >= minSketchDim {
		s.sketcher = newSketcher(spec)
	}
	return s
}

// Len returns the number of vectors.
func (s *Store) Len() int { return s.count }

// Bytes returns the memory used by the store. It assumes that each page has half a block of free slots, so that the
// result decreases with every deletion.
func (s *Store) Bytes() int64 {
	shape := shapeOf(s.spec.Dim)
	vectorBytes := 4 * int64(shape.dim)
	pageBytes := int64(unsafe.Sizeof(page{})) + int64(shape.vectors/2)*vectorBytes + 24*int64(pageDocs/shape.vectors)
	batchBytes := 0
	if s.sketcher != nil {
		pageBytes += s.sketcher.pageBytes()
		batchBytes = 4 * pageDocs * min(s.opened, batchPages)
	}
	return int64(s.count)*vectorBytes + int64(s.opened)*pageBytes + int64(8*cap(s.pages)+batchBytes)
}

// Set stores a copy of v as the vector of a document. v must have passed [Spec.Check].
func (s *Store) Set(doc uint32, v []float32) {
	s.mustFit(v)
	p, i := s.openPage(int(doc/pageDocs)), int(doc%pageDocs)
	if !p.has(i) {
		p.add(i)
		s.count++
	}
	copy(p.vector(i), v)
	s.spec.Metric.prepare(p.vector(i))
	if s.sketcher != nil {
		s.sketcher.update(p, i)
	}
}

// Delete removes the vector of a document, if it has one.
func (s *Store) Delete(doc uint32) {
	if s.vector(doc) == nil {
		return
	}
	p := s.pages[doc/pageDocs]
	p.remove(int(doc % pageDocs))
	s.count--
	if p.count == 0 {
		s.pages[doc/pageDocs], s.estimates = nil, nil
		s.opened--
	}
	if s.count == 0 {
		s.pages = nil
	}
}

// vector returns the vector of a document, or nil.
func (s *Store) vector(doc uint32) []float32 {
	if n, i := int(doc/pageDocs), int(doc%pageDocs); n < len(s.pages) && s.pages[n] != nil && s.pages[n].has(i) {
		return s.pages[n].vector(i)
	}
	return nil
}

// openPage returns page n, and creates it if necessary.
func (s *Store) openPage(n int) *page {
	if n >= len(s.pages) {
		s.pages = append(s.pages, make([]*page, n+1-len(s.pages))...)
	}
	if s.pages[n] == nil {
		s.pages[n] = &page{shape: shapeOf(s.spec.Dim)}
		if s.sketcher != nil {
			s.pages[n].sketches = s.sketcher.newSketches()
		}
		s.opened++
	}
	return s.pages[n]
}

func (s *Store) mustFit(v []float32) {
	if len(v) != s.spec.Dim {
		panic(fmt.Sprintf("vector: %d components in a store of %d dimensions", len(v), s.spec.Dim))
	}
}
