package search

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// Search runs one [Round] of a command. It scans the indexes of several shards one after another, in time slices, and
// can merge the results of other searches. No index refers to a Search, so it can be abandoned at any time.
type Search struct {
	// Slice is the work budget of one time slice. Tests lower it.
	Slice int

	q        *request
	readable func(key []byte) bool
	left     int // work remaining in this slice
	scan     scan
	result   result

	survey     *survey // nil unless the round is a survey
	statistics statistics
	row        hit // scratch space for addRow
	queue      rowQueue
}

// scan is the state of a search in one index.
//
// The index may change between slices. When it does, the scan discards what it knew about the changed documents and
// visits them again, so its result is exact as of its last slice.
type scan struct {
	index   *Index
	reader  *Reader
	seen    uint64 // Index.changes at the end of the last slice
	retries int    // each retry quadruples the slice budget and the number of spare hits

	// The candidates come from one of three sources: a scan of the vectors, ranges of tree entries, or all documents in
	// order, in which case next is the first one not yet visited.
	nearest *nearest
	spans   []span
	next    uint32
	short   int // the clause for advanceShort, or none

	probes  []probe // one per vector clause
	matched bitset
	total   int
	floor   int     // the current document is too costly if Search.left falls below this
	score   float64 // the current document's score, if the search is ranked
	rows    rowBuffer

	// hits holds the best matches so far, including some spares to replace any whose documents change later. If bounded
	// is set, matches that sort after bound have been dropped.
	hits    []hit
	bound   hit
	bounded bool
	sorted  bool
	bytes   int // total size of the hits or rows
}

// spareHits is the number of extra hits that a scan keeps on its first attempt.
const spareHits = 4

// usualHits is a page size that few queries exceed.
const usualHits = 16

// NewSearch parses a whole command and prepares to run the given round. It keeps no reference to args. The search sees
// only the keys for which readable returns true, or all keys if readable is nil. The error is an [Error].
func NewSearch(d *Definition, args [][]byte, round Round, readable func(key []byte) bool) (*Search, error) {
	round, revised := round.cutMark()
	c, err := parseCommand(d, args)
	if err != nil {
		return nil, err
	}
	s := &Search{Slice: SliceWork, q: c.requests[0], readable: readable}
	if !s.join(c, round) || revised != s.q.revised {
		return nil, errDamaged
	}
	return s, nil
}

// Definition returns the definition of the index being searched.
func (s *Search) Definition() *Definition { return s.q.def }

// Busy reports whether the current slice's work budget is used up.
func (s *Search) Busy() bool { return s.left <= 0 }

// Resume begins a new slice if the last one is used up. Call it before Step.
func (s *Search) Resume() {
	if s.Busy() {
		s.left = s.Slice << min(2*s.scan.retries, 30)
	}
}

// Spend charges the current slice for work that the caller has done on the search's behalf.
func (s *Search) Spend(work int) {
	s.left -= work
	s.endSlice()
}

// endSlice does nothing unless the time slice is used up. In that case it loads the content of the postponed hits,
// because the keyspace may change before the next slice.
func (s *Search) endSlice() {
	if s.Busy() {
		s.loadPostponed()
	}
}

// Fail sets the search's result to err, unless it has already failed.
func (s *Search) Fail(err Error) {
	if s.result.err == "" {
		s.result = result{err: err}
	}
}

// Step continues the search in x until the time slice is used up, and reports whether it is done with x.
//
// x must be in sync with the keyspace, except for expired keys and fields, and r's Source must show the keyspace at the
// given time. If x is not the index from the previous slice, the search discards its unfinished work and starts over in
// x. The keyspace and the time must not change until the search is Busy or its result has been taken.
func (s *Search) Step(x *Index, r *Reader, now int64) (done bool) {
	sc := &s.scan
	if sc.reader != r {
		s.loadPostponed()
		sc.reader = r
	}
	defer s.endSlice()
	if !s.expire(x, now) {
		return false
	}
	if s.survey != nil {
		for done = s.advanceSurvey(x); !done && !s.Busy(); {
			done = s.advanceSurvey(x)
		}
		return done
	}
	s.follow(x)
	for s.result.err == "" && !s.advance() {
		if s.Busy() {
			s.pause()
			return false
		}
	}
	s.loadQueue()
	clear(sc.hits)
	*sc = scan{reader: r, matched: sc.matched[:0], hits: sc.hits[:0], rows: sc.rows.emptied()}
	return true
}

// expire reindexes the documents whose key or fields have expired, and reports whether it finished within the slice.
func (s *Search) expire(x *Index, now int64) (done bool) {
	for key, ok := x.outdated(now); ok; key, ok = x.outdated(now) {
		s.left -= x.Update(s.scan.reader, key)
		if s.Busy() {
			return false
		}
	}
	return true
}

// follow brings the scan up to date with x at the start of a slice.
func (s *Search) follow(x *Index) {
	switch sc := &s.scan; {
	case sc.index != x:
		s.begin(x)
	case x.changes-sc.seen > recentChanges:
		s.retry()
	default:
		s.retestChanged()
	}
}

// pause loads the queued rows, and makes the index record its changes until the next slice.
func (s *Search) pause() {
	sc := &s.scan
	s.loadQueue()
	if sc.index.recent == nil {
		sc.index.recent = new([recentChanges]uint32)
	}
	sc.seen = sc.index.changes
}

// begin starts a scan of x and chooses where its candidates come from.
func (s *Search) begin(x *Index) {
	sc := &s.scan
	*sc = scan{index: x, reader: sc.reader, retries: sc.retries, matched: sc.matched[:0], hits: sc.hits[:0],
		next: noDoc, rows: sc.rows.emptied()}
	sc.probes = make([]probe, len(s.q.vectors))
	sc.matched = append(sc.matched, make(bitset, len(x.used))...)
	sc.hits = slices.Grow(sc.hits, 2*min(s.hitCapacity(), usualHits))
	if last := s.last(); last != nil {
		sc.bound, sc.bounded = *last, true
	}
	limit, sketched := x.count, s.q.leadingClause((*field).sketched)
	if sc.short = s.q.leadingClause((*field).short); sketched != none {
		limit = x.treeLimit(s.q.vectors[sketched])
	} else if sc.short != none {
		limit = x.count / 4
	}
	var p plan
	s.left -= (1 + 2*s.q.terms) * lookupWork
	switch {
	case s.q.knn != none && s.q.k == 0, s.countsAll():
	case x.cover(&p, s.q.root, limit):
		if sketched != none && p.entries >= minListed {
			sc.nearest = s.newNearest(sketched, p.spans)
		} else {
			sc.spans = p.spans
		}
	case sketched != none:
		sc.nearest = s.newNearest(sketched, nil)
	default:
		sc.next = 0
	}
}

// countsAll reports whether the result is just the number of documents.
func (s *Search) countsAll() bool {
	return s.q.root.op == opAll && s.q.keep() == 0 && !s.q.streams && s.readable == nil
}

// retry restarts the scan. Slices get longer with each retry, so the search terminates no matter how many documents
// change.
func (s *Search) retry() {
	s.scan.retries++
	s.begin(s.scan.index)
}

// retestChanged retests the documents that have changed since the last slice. Its work is not charged to the slice, so
// that every slice makes progress.
func (s *Search) retestChanged() {
	sc, left := &s.scan, s.left
	changed := make([]uint32, 0, sc.index.changes-sc.seen)
	matched := sc.total
	for i := sc.seen; i < sc.index.changes; i++ {
		doc := sc.index.recent[i%recentChanges]
		changed = append(changed, doc)
		if sc.matched.remove(doc) {
			sc.total--
			sc.rows.retract(doc)
		}
	}
	if sc.total < matched {
		sc.hits = slices.DeleteFunc(sc.hits, func(h hit) bool {
			lost := !sc.matched.has(h.doc)
			if lost {
				sc.bytes -= h.size()
				left += h.work // extend the slice, because the hit may have to be loaded again
			}
			return lost
		})
	}
	slices.Sort(changed)
	for _, doc := range slices.Compact(changed) {
		s.visit(doc)
	}
	s.loadQueue()
	s.left = left
}

// advance does some work, and reports whether the scan is complete.
func (s *Search) advance() (done bool) {
	sc := &s.scan
	switch {
	case sc.nearest != nil:
		s.advanceNearest()
	case len(sc.spans) > 0:
		s.advanceSpan(&sc.spans[0])
	case sc.next < sc.index.end && sc.short != none:
		s.advanceShort(sc.short)
	case sc.next < sc.index.end:
		s.visit(sc.next)
		sc.next++
	default:
		sc.next = noDoc // from here on, new documents are left to retestChanged
		return s.finish()
	}
	return false
}

// advanceSpan visits the next entries of a span.
func (s *Search) advanceSpan(p *span) {
	sc := &s.scan
	s.left -= lookupWork
	entries := sc.index.postings[p.field].from(p.next)
	n := sc.index.prefetch(entries, p.last)
	s.prefetchShort(entries[:n])
	for _, e := range entries[:n] {
		s.visit(e.doc)
		p.next = entryOf(e.key(), e.doc+1)
		if s.Busy() {
			return
		}
	}
	if n == 0 || n < len(entries) {
		sc.spans = sc.spans[1:]
	}
}

// accepts returns a document's key, and reports whether the document matches the query (ignoring KNN) and the user may
// read it.
func (s *Search) accepts(doc uint32) (key []byte, ok bool) {
	s.left -= visitWork
	s.result.tested++
	s.scan.floor = s.left - maxMatchWork
	if doc >= s.scan.index.end {
		return nil, false
	}
	key, fields := cutBytes(s.scan.index.document(doc).record)
	switch {
	case len(fields) == 0:
	case s.q.ranked:
		s.scan.score, ok = s.score(doc, fields)
	default:
		ok = s.matches(s.q.root, doc, fields)
	}
	return key, ok && (s.readable == nil || s.mayRead(key))
}

func (s *Search) mayRead(key []byte) bool {
	s.left -= visitWork + len(key)
	return s.readable(key)
}

// visit counts a document if it matches and has not been counted, and keeps it if it is among the best.
func (s *Search) visit(doc uint32) {
	sc := &s.scan
	s.left -= termWork
	if sc.matched.has(doc) {
		return
	}
	key, ok := s.accepts(doc)
	if !ok {
		return
	}
	sc.matched.add(doc)
	sc.total++
	if s.q.streams {
		s.queueRow(doc, key)
	}
	if s.q.keep() == 0 || sc.bounded && s.q.byKey() && bytes.Compare(key, sc.bound.key) > 0 {
		return
	}
	if s.q.ranked && sc.bounded && sc.score < sc.bound.score {
		return
	}
	h := hit{doc: doc, key: key, score: sc.score}
	if s.q.knn != none {
		h.distance, ok = s.distance(s.q.knn, doc)
	} else {
		s.addSortKey(&h)
	}
	if !ok || sc.bounded && s.q.compare(&h, &sc.bound) > 0 {
		return
	}
	sc.hits, sc.sorted = append(sc.hits, h), false
	s.grow(h.size())
	if len(sc.hits) >= 2*s.hitCapacity() {
		s.prune()
	}
}

// addSortKey sets h's SORTBY key. Strings are read from the keyspace, because records contain only their terms.
func (s *Search) addSortKey(h *hit) {
	switch q := s.q; {
	case q.sortDistance != none:
		d, ok := s.distance(q.sortDistance, h.doc)
		h.number, h.sortable = numberKey(float64(d)), ok
	case q.sortField == none:
	case q.def.fields[q.sortField].typ == numericField:
		if data, _ := nthField(s.scan.index.document(h.doc).record.fields(), q.sortField); len(data) > 0 {
			h.number, h.sortable = binary.LittleEndian.Uint64(data), true
		}
	default:
		f, r := &q.def.fields[q.sortField], s.scan.reader
		r.open(h.key)
		ignored := r.ignores(f)
		value, ok, _ := r.first(&f.location) // unless ignored, the path was evaluated without error at indexing time
		if ok && value != nil && !ignored {
			h.text, h.sortable = f.sortText(value), true
		}
		s.left -= lookupWork + len(value) + len(r.value.JSON)/2
	}
}

// hitCapacity returns the number of hits that remain after pruning: those that the result needs, plus the spares.
func (s *Search) hitCapacity() int { return s.q.keep() + spareHits<<min(2*s.scan.retries, 20) }

// grow accounts for memory used by the scan's hits. They may use twice the limit for a result, because some are
// discarded in the end.
func (s *Search) grow(bytes int) {
	s.scan.bytes += bytes
	if s.scan.bytes > 2*maxResultBytes {
		s.Fail(errTooLarge)
	}
}

// prune sorts the hits, and drops those beyond hitCapacity.
func (s *Search) prune() {
	sc := &s.scan
	if !sc.sorted {
		slices.SortFunc(sc.hits, func(a, b hit) int { return s.q.compare(&a, &b) })
		s.left -= len(sc.hits) * lookupWork
		sc.sorted = true
	}
	if capacity := s.hitCapacity(); len(sc.hits) > capacity {
		s.limitTo(sc.hits[capacity-1])
	}
}

// limitTo drops all current and future hits that sort after bound.
func (s *Search) limitTo(bound hit) {
	sc := &s.scan
	if sc.bounded && s.q.compare(&sc.bound, &bound) <= 0 {
		return
	}
	sc.bound, sc.bounded = bound, true
	sc.hits = slices.DeleteFunc(sc.hits, func(h hit) bool {
		beyond := s.q.compare(&h, &bound) > 0
		if beyond {
			sc.bytes -= h.size()
		}
		return beyond
	})
}

// finish loads the hits that enter the result, and adds them to it. It reports whether it is done.
func (s *Search) finish() (done bool) {
	sc := &s.scan
	s.loadQueue()
	s.prune()
	// If changes have used up the spare hits, a match that was dropped earlier may belong in the result, so start over.
	if sc.bounded && len(sc.hits) < s.q.keep() && s.admits(&sc.bound) {
		s.retry()
		return false
	}
	best, loaded := sc.hits[:s.entering(sc.hits)], false
	for i := range best {
		if h := &best[i]; h.work == 0 && s.postpones() {
			h.postponed = true
		} else if h.work == 0 {
			if loaded && s.Busy() || s.result.err != "" {
				return false
			}
			s.load(h)
			loaded = true
		}
	}
	x := sc.index
	part := result{total: sc.total, hits: best, rows: sc.rows.chunks, indexBytes: x.Bytes(), failed: x.failed}
	if s.countsAll() {
		part.total = x.count - x.failed
	}
	if s.readable == nil || x.failure.reason != "" && s.readable([]byte(x.failure.key)) {
		part.failure = x.failure
	}
	s.add(&part)
	return true
}
