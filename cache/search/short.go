package search

import (
	"slices"
	"unsafe"

	"duva/cache/internal/prefetch"
)

// maxShortDim is the largest vector that has no sketches, because a copy takes less memory than they do.
const maxShortDim = 32

// short reports whether the field's vectors are kept in a shortVectors.
func (f *field) short() bool { return f.single() && f.vector.Dim <= maxShortDim }

// shortVectors holds a copy of each vector of one field, in the order of the documents, so that a scan reads adjacent
// memory. Only a document's record tells whether it has a vector. If not, its place has an arbitrary one.
type shortVectors struct {
	pages      [][]float32 // corresponds to Index.pages; nil where no document has had a vector
	components int         // in all pages
}

func (x *Index) shortBytes() (n int) {
	for _, s := range x.short {
		n += int(unsafe.Sizeof(s)) + 4*s.components + cap(s.pages)*int(unsafe.Sizeof([]float32{}))
	}
	return n
}

func (s *shortVectors) page(n int) []float32 {
	if n < len(s.pages) {
		return s.pages[n]
	}
	return nil
}

func (s *shortVectors) at(doc uint32, dim int) []float32 {
	return s.pages[doc/pageDocs][int(doc%pageDocs)*dim:][:dim]
}

func (s *shortVectors) set(doc uint32, v []float32) {
	n := int(doc / pageDocs)
	if s.page(n) == nil {
		s.pages = append(s.pages, make([][]float32, max(n+1-len(s.pages), 0))...)
		s.pages[n] = make([]float32, pageDocs*len(v))
		s.components += pageDocs * len(v)
	}
	copy(s.at(doc, len(v)), v)
}

// truncate frees all pages but the first n.
func (s *shortVectors) truncate(n int) {
	if n >= len(s.pages) {
		return
	}
	for _, page := range s.pages[n:] {
		s.components -= len(page)
	}
	if s.pages = slices.Delete(s.pages, n, len(s.pages)); n <= cap(s.pages)/4 {
		s.pages = slices.Clone(s.pages)
	}
}

// copyShortVectors stores the short vectors in r, which belong to the document's new record.
func (x *Index) copyShortVectors(r *Reader, doc uint32) {
	fields := x.document(doc).record.fields()
	for i := range x.short {
		var data []byte
		if data, _, fields = cutField(fields); len(data) > 0 && x.def.fields[i].short() {
			x.short[i].set(doc, r.vectors[i])
		}
	}
}

// prefetchShort starts to load the short vectors that the search will measure if the documents match.
func (s *Search) prefetchShort(entries []entry) {
	if s.scan.short == none {
		return
	}
	c := s.q.vectors[s.scan.short]
	all := &s.scan.index.short[c.field]
	for _, e := range entries {
		if all.page(int(e.doc/pageDocs)) != nil {
			prefetch.Slice(all.at(e.doc, len(c.vector)))
		}
	}
}

// advanceShort skips the next documents of a page that a clause on a short vector rules out, and visits the one that
// follows them.
func (s *Search) advanceShort(clause int) {
	sc, c := &s.scan, s.q.vectors[clause]
	all, n, dim := &sc.index.short[c.field], sc.next/pageDocs, len(c.vector)
	page, end, limit := all.page(int(n)), min((n+1)*pageDocs, sc.index.end), c.radius
	if sc.bounded && clause == s.q.knn {
		limit = min(limit, sc.bound.distance)
	}
	if sc.next%pageDocs == 0 {
		prefetch.Slice(all.page(int(n) + 1))
	}
	for s.left -= termWork; sc.next < end && page != nil; {
		doc := sc.next
		sc.next++
		s.left -= termWork + dim/2
		if !c.origin.Beyond(page[int(doc%pageDocs)*dim:][:dim], limit) {
			s.visit(doc)
			return
		}
	}
	sc.next = end
}
