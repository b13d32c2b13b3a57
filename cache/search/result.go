package search

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
)

// result is what a search has found in some shards.
type result struct {
	err   Error
	total int
	hits  []hit // the best hits, ordered by request.compare

	tested int // number of times that a document was tested against the query, for FT.PROFILE

	counts   []int    // survey counts
	rows     [][]byte // chunks of encoded rows; see rows.go
	rowBytes int

	// For FT.INFO.
	indexBytes int
	failed     int
	failure    failure
}

// hit is a document that may be part of the reply.
type hit struct {
	key      []byte
	distance float32 // KNN distance
	score    float64

	// The SORTBY key.
	sortable bool
	number   uint64
	text     []byte

	// content holds appendBytes(name) followed by appendField(value) for each value. For a tabular request, it holds
	// cells instead; see rows.go.
	content   []byte
	values    int
	postponed bool // the content has not been loaded yet; see Search.postpones

	// The remaining fields are used only during the scan.
	doc  uint32
	work int // work spent loading the content, or 0 if it is not loaded
}

func (h *hit) size() int { return len(h.key) + len(h.text) + len(h.content) }

var (
	errTooLarge = Error(fmt.Sprintf(
		"ERR the result has more than %d MiB: lower the LIMIT, or name fewer fields in RETURN", maxResultBytes>>20))
	errTooCostly = Error("ERR the query has too many terms for the size of a document: divide it into several searches")
	errTooMany   = Error(fmt.Sprintf(
		"ERR LIMIT reaches beyond the first %d matches: narrow the query, for example by a range of the sorted field",
		maxHits))
)

// compare orders hits from best to worst. Hits with different keys never compare equal.
func (q *request) compare(a, b *hit) int {
	if q.ranked && a.score != b.score {
		return cmp.Compare(b.score, a.score)
	}
	if q.knn == none {
		return q.compareSorted(a, b)
	}
	if a.distance != b.distance {
		return cmp.Compare(a.distance, b.distance)
	}
	return bytes.Compare(a.key, b.key)
}

// byKey reports whether hits are ordered by key alone.
func (q *request) byKey() bool {
	return !q.ranked && q.knn == none && q.sortField == none && q.sortDistance == none
}

// compareSorted orders hits by SORTBY. Hits without a value come last in either direction, and ties are broken by key.
func (q *request) compareSorted(a, b *hit) int {
	switch {
	case a.sortable && b.sortable:
		order := cmp.Or(cmp.Compare(a.number, b.number), bytes.Compare(a.text, b.text))
		if q.descending {
			order = -order
		}
		if order != 0 {
			return order
		}
	case a.sortable:
		return -1
	case b.sortable:
		return 1
	}
	if q.descending {
		a, b = b, a
	}
	return bytes.Compare(a.key, b.key)
}

// last returns the hit that a new one must beat to enter the result, or nil if the result has room.
func (s *Search) last() *hit {
	if hits := s.result.hits; len(hits) > 0 && len(hits) == s.q.keep() {
		return &hits[len(hits)-1]
	}
	return nil
}

// admits reports whether a hit would enter the result.
func (s *Search) admits(h *hit) bool {
	last := s.last()
	return last == nil || s.q.compare(h, last) < 0
}

// entering returns how many of the given sorted hits would enter the result if they were all merged into it.
func (s *Search) entering(hits []hit) (n int) {
	old, keep := s.result.hits, s.q.keep()
	for before := 0; n < len(hits) && n+before < keep; {
		if before < len(old) && s.q.compare(&old[before], &hits[n]) < 0 {
			before++
		} else {
			n++
		}
	}
	return n
}

// add merges a result from other shards into s.result.
func (s *Search) add(part *result) {
	if part.err != "" {
		s.Fail(part.err)
	}
	r := &s.result
	if r.err != "" {
		return
	}
	r.total += part.total
	r.tested += part.tested
	r.indexBytes += part.indexBytes
	r.failed += part.failed
	if part.failure.reason != "" && (r.failure.reason == "" || part.failure.key < r.failure.key) {
		r.failure = part.failure
	}
	for i, n := range part.counts {
		r.counts[i] += n
	}
	if len(part.rows) > 0 {
		s.addRows(part.rows)
	} else if len(part.hits) > 0 {
		s.addHits(part.hits[:s.entering(part.hits)])
	}
}

// addHits merges sorted hits into the result in place, from back to front. The caller passes only hits that are good
// enough to enter the result.
func (s *Search) addHits(added []hit) {
	r := &s.result
	old := min(len(r.hits), s.q.keep()-len(added))
	r.hits = append(r.hits[:old], added...)
	for at := len(r.hits) - 1; len(added) > 0; at-- {
		if last := &added[len(added)-1]; old > 0 && s.q.compare(&r.hits[old-1], last) > 0 {
			old--
			r.hits[at] = r.hits[old]
		} else {
			r.hits[at], added = *last, added[:len(added)-1]
		}
	}
	s.left -= termWork * len(r.hits)
	s.limitResult()
}

func (s *Search) limitResult() {
	size := 0
	for i := range s.result.hits {
		size += s.result.hits[i].size()
	}
	if size > maxResultBytes {
		s.Fail(errTooLarge)
	}
}

// page returns the total and the hits of the reply.
func (s *Search) page() (total int, hits []hit, err Error) {
	q, r := s.q, &s.result
	total, hits = r.total, r.hits
	switch {
	case r.err != "":
		return 0, nil, r.err
	case q.knn != none:
		total = len(hits)
		if q.sortField != none || q.sortDistance != none {
			hits = slices.Clone(hits)
			slices.SortFunc(hits, func(a, b hit) int { return q.compareSorted(&a, &b) })
		}
	case q.limit > 0 && q.offset < total && min(q.offset+q.limit, total) > maxHits:
		return 0, nil, errTooMany
	}
	return total, hits[min(q.offset, len(hits)):min(q.offset+q.limit, len(hits))], ""
}
