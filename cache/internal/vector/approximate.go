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
var skip = float32(math.NaN())

// batch holds the estimated distances of consecutive pages. The search first tries the best document of each group, the most
// promising first. That lowers its limit early, which spares it the distances of most others.
type batch struct {
	first     int       // the document of estimates[0]
	estimates []float32 // of at most batchPages pages
	best      []Match   // of the groups, if not tried yet; the most promising last
	next      int       // the first estimate that has not been compared with the limit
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
	for n, p := range pages {
		s.estimator.estimate((*[pageDocs]float32)(b.estimates[n*pageDocs:]), p)
		for start := n * pageDocs; start < (n+1)*pageDocs; start += groupDocs {
			best := Match{Distance: Anywhere}
			for i, d := range b.estimates[start:][:groupDocs] {
				if d < best.Distance {
					best = Match{uint32(b.first + start + i), d}
				}
			}
			if best.Distance < Anywhere {
				b.best = append(b.best, best)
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
		s.Offer(doc)
		return s.offerWork()
	}
	for i, d := range b.estimates[b.next:] {
		if d <= s.limit {
			b.next += i + 1
			s.Offer(uint32(b.first + b.next - 1))
			return i + s.offerWork()
		}
	}
	work, b.next = len(b.estimates)-b.next, len(b.estimates)
	return work
}
