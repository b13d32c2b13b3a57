package vector

import (
	"fmt"
	"slices"
	"unsafe"
)

// pageDocs is the number of consecutive documents that share a page.
const pageDocs = 256

// Store holds at most one vector for each document. Its memory grows with the pages that have a vector, so the caller
// should reuse the numbers of documents. A store and its searches belong to one goroutine.
type Store struct {
	spec     Spec
	pages    []*page // by document / pageDocs; nil if it would be empty
	count    int
	bytes    int64     // of pages and vectors
	sketcher *sketcher // nil if all searches are exact
}

type page struct {
	vectors  [pageDocs][]float32 // nil for a document without a vector
	count    int
	sketches *sketches // nil if all searches are exact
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

// Bytes returns the memory that the vectors take, with their pages and sketches.
func (s *Store) Bytes() int64 { return s.bytes + 8*int64(cap(s.pages)) }

// Set stores a copy of v as the vector of a document. v must have passed [Spec.Check].
func (s *Store) Set(doc uint32, v []float32) {
	s.mustFit(v)
	p, i := s.openPage(int(doc/pageDocs)), int(doc%pageDocs)
	if p.vectors[i] == nil {
		p.vectors[i] = slices.Clone(v) // its capacity is what the allocator has spent
		p.count++
		s.count++
		s.bytes += 4 * int64(cap(p.vectors[i]))
	} else {
		copy(p.vectors[i], v)
	}
	s.spec.Metric.prepare(p.vectors[i])
	if s.sketcher != nil {
		s.sketcher.update(p, i)
	}
}

// Delete removes the vector of a document, if it has one.
func (s *Store) Delete(doc uint32) {
	v := s.vector(doc)
	if v == nil {
		return
	}
	p := s.pages[doc/pageDocs]
	p.vectors[doc%pageDocs] = nil
	p.count--
	s.count--
	s.bytes -= 4 * int64(cap(v))
	if p.count == 0 {
		s.pages[doc/pageDocs] = nil
		s.bytes -= s.pageBytes()
	}
	if s.count == 0 {
		s.pages = nil
	}
}

// vector returns the vector of a document, or nil.
func (s *Store) vector(doc uint32) []float32 {
	if n := int(doc / pageDocs); n < len(s.pages) && s.pages[n] != nil {
		return s.pages[n].vectors[doc%pageDocs]
	}
	return nil
}

// openPage returns page n, and creates it if necessary.
func (s *Store) openPage(n int) *page {
	if n >= len(s.pages) {
		s.pages = append(s.pages, make([]*page, n+1-len(s.pages))...)
	}
	if s.pages[n] == nil {
		s.pages[n] = new(page)
		if s.sketcher != nil {
			s.pages[n].sketches = s.sketcher.newSketches()
		}
		s.bytes += s.pageBytes()
	}
	return s.pages[n]
}

func (s *Store) pageBytes() int64 {
	if s.sketcher == nil {
		return int64(unsafe.Sizeof(page{}))
	}
	return int64(unsafe.Sizeof(page{})) + s.sketcher.pageBytes()
}

func (s *Store) mustFit(v []float32) {
	if len(v) != s.spec.Dim {
		panic(fmt.Sprintf("vector: %d components in a store of %d dimensions", len(v), s.spec.Dim))
	}
}
