package vectorset

import (
	"bytes"
	"cmp"
	"math"

	"duva/cache/internal/prefetch"
	"duva/cache/vector"
	"duva/cache/vectorset/filter"
)

// criteria says which elements a search returns.
type criteria struct {
	count  int
	radius float32        // the largest distance
	filter *filter.Filter // may be nil
	exact  bool

	effort, filterEffort int // the options EF and FILTER-EF; the latter is 0 by default
}

// search finds the elements nearest to a record. It runs in short steps, and between them its map may be replaced with
// a pinned view of the same contents. The index may change meanwhile, so it only suggests slots: all distances come from
// the map.
type search struct {
	criteria
	set   set
	probe probe
	phase phase
	work  int // of the current step

	// best is a heap with the worst match first. The last phase sorts it from the end.
	best     []vector.Match
	unsorted int

	next int // the first slot that the plain scan has not compared

	// The remaining fields are for searches that use an index.
	index     *sketches
	changes   int // of the index that the search has accounted for
	rejected  int // number of suggested slots that the filter has rejected
	engine    vector.Search
	callbacks vector.Query
	direction []float32
	suggested []vector.Match  // the engine's matches that have not been added to best
	stale     map[uint32]bool // slots whose vectors have changed in the index since the search started
}

type phase uint8

const (
	suggesting phase = iota // the index looks for matches below slot next
	collecting              // those are added to best
	scanning                // the slots from next on are compared
	sorting
	done
)

// newSearch returns a search whose probe has room for the query. index may be nil.
func newSearch(s set, index *sketches) *search {
	var q *search
	if index != nil {
		q, index.spare = index.spare, nil
	}
	if q == nil {
		q = new(search)
	}
	q.set, q.index, q.probe.codec = s, index, s.codec
	q.probe.from = resize(q.probe.from, s.recordBytes())
	return q
}

// maxReused limits the count of a search whose memory the next one reuses.
const maxReused = 256

// release ends the use of the search.
func (q *search) release() {
	if q.index != nil && q.count <= maxReused && q.filter == nil {
		q.index.spare, q.set.m, q.stale = q, nil, nil
	}
}

const (
	// maxSuggested limits the count of a search that uses the index, which sorts its matches in one step.
	maxSuggested = 4096

	// For an exact search of smaller records, the index suggests so many slots that reading all in order is faster.
	minExactBytes = 1000
)

func (q *search) indexPays() bool {
	return q.index != nil && q.count <= min(q.index.covered/8, maxSuggested) &&
		(!q.exact || q.set.recordBytes() >= minExactBytes)
}

// start begins the search, after probe.from has been filled.
func (q *search) start(c criteria) {
	q.probe.prepare()
	q.criteria, q.phase, q.best, q.next, q.rejected = c, scanning, q.best[:0], 0, 0
	q.count = min(q.count, q.set.count)
	if !q.indexPays() {
		return
	}
	if q.callbacks.Measure == nil {
		q.callbacks = vector.Query{Measure: q.measure, Accept: q.acceptSuggestion, Less: q.nameLess}
	}
	q.direction = resize(q.direction, q.set.dim)
	q.set.direction(q.direction, q.probe.from)
	query := q.callbacks
	query.Vector, query.K, query.Radius = q.direction, q.count, vector.Anywhere
	query.Mode, query.Effort = vector.Approximate, max(q.effort, q.count)
	if q.radius < 2 {
		query.Radius = q.radius
	}
	if q.exact {
		query.Mode = vector.Exact
	}
	if q.filter == nil {
		query.Accept = nil
	}
	q.phase, q.next, q.changes = suggesting, q.index.covered, q.index.changes
	q.engine.Start(q.index.engine, query)
}

// step does a little of the search, and returns its cost in the units of module.Pause.
func (q *search) step() (work int) {
	switch q.work = 1; q.phase {
	case suggesting:
		q.suggest()
	case collecting:
		q.collect()
	case scanning:
		q.scan()
	case sorting:
		q.sort()
	}
	return q.work
}

func (q *search) suggest() {
	switch {
	case q.index.changes-q.changes > len(q.index.changed), q.rejected > q.set.count/8:
		// The index has changed too much, or so few elements pass the filter that it is faster to test them in order.
		q.phase, q.next, q.best = scanning, 0, q.best[:0]
	case q.changes < q.index.changes:
		q.compareStale()
	case !q.engine.Done():
		nanos := q.engine.Step()
		q.work += nanos / nanosPerWork
	default:
		q.phase, q.suggested = collecting, q.engine.Matches()
	}
}

// compareStale compares the slots that the index could miss, because it has other vectors for them by now.
func (q *search) compareStale() {
	if q.stale == nil {
		q.stale = map[uint32]bool{}
	}
	for ; q.changes < q.index.changes; q.changes++ {
		if slot := q.index.changed[q.changes%len(q.index.changed)]; q.trusts(slot) {
			q.stale[slot] = true
			q.compare(slot, q.set.record(int(slot)))
			q.work += lookupWork + q.set.plainWork(1)
		}
	}
}

// trusts reports whether the search relies on the index for a slot.
func (q *search) trusts(slot uint32) bool { return int(slot) < q.next && !q.stale[slot] }

// stepWork is the cost at which a step ends.
const stepWork = 400

func (q *search) collect() {
	for ; len(q.suggested) > 0 && q.work < stepWork; q.suggested = q.suggested[1:] {
		if q.trusts(q.suggested[0].ID) {
			q.offer(q.suggested[0])
		}
	}
	if len(q.suggested) == 0 {
		q.phase = scanning
	}
}

// measure implements vector.Query.Measure.
func (q *search) measure(slots []uint32, distances []float32) {
	const ahead = 512 // the CPU prefetches the rest of a record by itself
	q.set.expectRecords(slots)
	records := make([]record, 0, vector.Batch)
	for _, slot := range slots {
		var r record
		if q.trusts(slot) {
			r = q.set.record(int(slot))
			prefetch.Slice(r[:min(len(r), ahead)])
		}
		records = append(records, r)
	}
	for i, r := range records {
		if distances[i] = float32(math.NaN()); r != nil {
			distances[i] = q.probe.distance(r)
		}
	}
	q.work += lookupWork*len(slots)/2 + q.set.plainWork(len(slots))
}

// expectRecords prepares for reading the records in some slots, so that the cache misses for their pages overlap.
func (s *set) expectRecords(slots []uint32) {
	pages := make([]uint64, 0, vector.Batch)
	for _, slot := range slots {
		page, _ := s.locate(int(slot))
		pages = append(pages, page)
	}
	s.m.Expect(pages)
}

// acceptSuggestion implements vector.Query.Accept.
func (q *search) acceptSuggestion(slot uint32) bool {
	if q.trusts(slot) && q.accepts(slot) {
		return true
	}
	q.rejected++
	return false
}

func (q *search) accepts(slot uint32) bool {
	if q.filter == nil {
		return true
	}
	_, attributes := q.set.element(int(slot))
	q.filter.Work = lookupWork / 2
	ok := q.filter.Match(attributes)
	q.work += q.filter.Work
	return ok
}

// scan compares records up to the end of a page.
func (q *search) scan() {
	if q.next == q.set.count {
		q.phase, q.unsorted = sorting, len(q.best)
		return
	}
	first, size := q.next, q.set.recordBytes()
	page := q.set.records(first)
	for ; len(page) > 0 && q.next < q.set.count && q.work < stepWork; page = page[size:] {
		q.compare(uint32(q.next), page[:size])
		q.next++
	}
	q.work += lookupWork + q.set.plainWork(q.next-first)
}

// compare adds a slot to best if it belongs there. The filter goes first only as long as any distance would do.
func (q *search) compare(slot uint32, r record) {
	full := len(q.best) == q.count
	if !full && !q.accepts(slot) {
		return
	}
	d := q.probe.distance(r)
	if d <= q.radius && (!full || d <= q.best[0].Distance && q.accepts(slot)) {
		q.offer(vector.Match{ID: slot, Distance: d})
	}
}

func (q *search) nameLess(a, b uint32) bool {
	x, _ := q.set.element(int(a))
	y, _ := q.set.element(int(b))
	q.work += lookupWork + min(len(x), len(y))/bytesPerWork
	return bytes.Compare(x, y) < 0
}

func (q *search) better(a, b vector.Match) bool {
	order := cmp.Compare(a.Distance, b.Distance)
	return order < 0 || order == 0 && q.nameLess(a.ID, b.ID)
}

func (q *search) offer(m vector.Match) {
	q.work += 2
	if len(q.best) == q.count {
		if q.better(m, q.best[0]) {
			q.best[0] = m
			q.sink(q.best)
		}
		return
	}
	q.best = append(q.best, m)
	for h, i := q.best, len(q.best)-1; i > 0 && q.better(h[(i-1)/2], h[i]); i = (i - 1) / 2 {
		h[i], h[(i-1)/2] = h[(i-1)/2], h[i]
	}
}

// sink restores the order of a heap whose first element has been replaced.
func (q *search) sink(h []vector.Match) {
	for i, child := 0, 1; child < len(h); i, child = child, 2*child+1 {
		if child+1 < len(h) && q.better(h[child], h[child+1]) {
			child++
		}
		if !q.better(h[i], h[child]) {
			return
		}
		h[i], h[child] = h[child], h[i]
	}
}

func (q *search) sort() {
	for ; q.unsorted > 1 && q.work < stepWork; q.work += 4 {
		q.unsorted--
		q.best[0], q.best[q.unsorted] = q.best[q.unsorted], q.best[0]
		q.sink(q.best[:q.unsorted])
	}
	if q.unsorted <= 1 {
		q.phase = done
	}
}
