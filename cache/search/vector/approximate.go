package vector

import (
	"cmp"
	"math"
	"slices"
)

const (
	batchPages = 32
	groupDocs  = pageDocs / 2
)

// skip is a NaN that is used as the estimate for a document that has no vector or has already been compared exactly. As
// a NaN, it is never within a distance limit.
var skip = math.Float32frombits(math.MaxUint32)

// batch holds the estimated distances for a run of consecutive pages. Its documents form groups of groupDocs. The
// search first tries the best document in each group, starting with the most promising. That lowers the search's
// distance limit early, so it can skip the exact distances of most other documents.
type batch struct {
	first     int       // document number of estimates[0]
	estimates []float32 // covers at most batchPages pages
	best      []Match   // each group's best document, if not yet tried; the most promising is last
	next      int       // index of the first estimate that may still be within the limit
}

func (b *batch) open() bool { return b.next < len(b.estimates) }

// deviations returns the safety margin for estimates, in standard deviations. A range query needs a wide margin so that
// it does not lose vectors near its edge. A KNN query needs less, but with fewer than 2 it misses the nearest vector
// where many distances are almost equal.
func (s *Search) deviations() float64 {
	if s.query.K == All {
		return 3
	}
	margin := 2.0
	for effort := 20; effort <= s.query.Effort && margin < 5; effort *= 2 {
		margin += 0.5
	}
	return margin
}

// estimateBatch computes the estimates for the next batch, which stops before any missing page. It returns the work
// done.
func (s *Search) estimateBatch() (work int) {
	b, pages := &s.batch, s.store.pages[s.next:min(s.next+batchPages, len(s.store.pages))]
	if missing := slices.Index(pages, nil); missing >= 0 {
		pages = pages[:missing]
	}
	docs := len(pages) * pageDocs
	*b = batch{first: s.next * pageDocs, estimates: slices.Grow(b.estimates[:0], docs)[:docs], best: b.best[:0]}
	s.estimator.fetch(pages)
	for n, p := range pages {
		s.estimator.estimate((*[pageDocs]float32)(b.estimates[n*pageDocs:]), p, pages[min(n+1, len(pages)-1)])
		for start := n * pageDocs; start < (n+1)*pageDocs; start += groupDocs {
			group := (*[groupDocs]float32)(b.estimates[start:])
			d := kernel.smallest(group)
			if d < Anywhere && d <= s.limit {
				b.best = append(b.best, Match{uint32(b.first + start + kernel.firstWithin(group[:], d)), d})
			}
		}
	}
	slices.SortFunc(b.best, func(x, y Match) int { return cmp.Compare(y.Distance, x.Distance) })
	s.next += len(pages)
	return docs * s.offerWork() / 16
}

// tryCandidate advances through the batch, and computes the exact distance of at most one document whose estimate is
// within the limit. It returns the work done.
func (s *Search) tryCandidate() (work int) {
	b := &s.batch
	if last := len(b.best) - 1; last >= 0 && b.best[last].Distance <= s.limit {
		doc := b.best[last].Doc
		b.best, b.estimates[int(doc)-b.first] = b.best[:last], skip
		next := doc
		if last > 0 {
			next = b.best[last-1].Doc
		}
		s.offerPrefetch(doc, next)
		return s.offerWork()
	}
	at := b.next
	within := b.estimates[at] <= s.limit
	b.estimates[at] = skip
	// firstWithin needs a length that is a multiple of lanes. Starting earlier is safe, because the earlier estimates
	// are NaN or beyond the limit.
	from := at &^ (lanes - 1)
	b.next = from + kernel.firstWithin(b.estimates[from:], s.limit)
	if within {
		s.offerPrefetch(uint32(b.first+at), uint32(b.first+b.next))
	}
	return b.next - from + s.offerWork()
}

// offerPrefetch considers doc as a match using its exact distance. next is the document whose vector to prefetch.
func (s *Search) offerPrefetch(doc, next uint32) {
	v, coming := s.store.vector(doc), s.store.vector(next)
	if v == nil {
		return
	}
	if coming == nil {
		coming = v
	}
	s.consider(Match{doc, s.store.spec.Metric.distance(s.query.Vector, v, &coming[0])})
}
