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

// skip is the estimate of a document that has no vector, or has been offered. No comparison with it is true.
var skip = math.Float32frombits(math.MaxUint32)

// batch holds the estimated distances of consecutive pages. The search first tries the best document of each group, the most
// promising first. That lowers its limit early, which spares it the distances of most others.
type batch struct {
	first     int       // the document of estimates[0]
	estimates []float32 // of at most batchPages pages
	best      []Match   // of the groups, if not tried yet; the most promising last
	next      int       // the first estimate that may still be within the limit
}

func (b *batch) open() bool { return b.next < len(b.estimates) }

// deviations returns the margin of estimates. A range must not lose the vectors at its edge, whereas most of the nearest K lie
// well within the limit, and even more so when the matches of several stores are merged.
func (s *Search) deviations() float64 {
	if s.query.K == All {
		return 3
	}
	margin := 0.5
	for effort := 20; effort <= s.query.Effort && margin < 5; effort *= 2 {
		margin += 0.5
	}
	return margin
}

// estimateBatch opens the next batch, which ends before a missing page, and returns the work that it has done.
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
			d := kernel.least(group)
			if d < Anywhere && d <= s.limit {
				b.best = append(b.best, Match{uint32(b.first + start + kernel.firstWithin(group[:], d)), d})
			}
		}
	}
	slices.SortFunc(b.best, func(x, y Match) int { return cmp.Compare(y.Distance, x.Distance) })
	s.next += len(pages)
	return docs * s.offerWork() / 16
}

// tryCandidate offers the next document of the batch whose estimate is within the limit, and returns the work that it has done.
func (s *Search) tryCandidate() (work int) {
	b := &s.batch
	if last := len(b.best) - 1; last >= 0 && b.best[last].Distance <= s.limit {
		doc := b.best[last].Doc
		b.best, b.estimates[int(doc)-b.first] = b.best[:last], skip
		next := doc
		if last > 0 {
			next = b.best[last-1].Doc
		}
		s.offerBefore(doc, next)
		return s.offerWork()
	}
	at := b.next
	within := b.estimates[at] <= s.limit
	b.estimates[at] = skip
	from := at &^ (lanes - 1) // the estimates up to this one are skip, or beyond the limit
	b.next = from + kernel.firstWithin(b.estimates[from:], s.limit)
	if within {
		s.offerBefore(uint32(b.first+at), uint32(b.first+b.next))
	}
	return b.next - from + s.offerWork()
}

// offerBefore compares a document with the query, exactly, while the processor fetches the next candidate.
func (s *Search) offerBefore(doc, next uint32) {
	v, coming := s.store.vector(doc), s.store.vector(next)
	if v == nil {
		return
	}
	if coming == nil {
		coming = v
	}
	s.consider(Match{doc, s.store.spec.Metric.distance(s.query.Vector, v, &coming[0])})
}
