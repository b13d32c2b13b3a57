package vector

import (
	"math"
	"math/bits"
	"slices"

	"duva/cache/internal/prefetch"
)

// Search runs queries, one at a time, and reuses its memory. The zero value is ready for Start. No index refers to a
// search, so it can be abandoned after any step.
//
// The index may change between steps. The result is then right for the vectors that were not set or deleted meanwhile.
// Those that were may be missing, or match with their old distance.
type Search struct {
	index *Index
	query Query
	stage stage
	found nearest

	estimator estimator
	ranking   ranking

	// queue[at:] holds the next blocks to scan. It stays valid when the index changes: a block never passes to another
	// cell, and if its list has replaced it with a copy, it is outdated only for vectors that have moved since.
	queue []queuedBlock
	at    int
	cell  *cell // the cell for which the estimator is set up

	// If selective is set, the search reads guests too, and ends once the cells that it has entered since fruitful have
	// exhausted its patience. Otherwise it reads all residents.
	selective        bool
	visits, fruitful int32
	tested, accepted int // calls of Query.Accept

	listed  []uint32    // the last result of Query.Among
	entered []cellTerms // by cell number, for the listed vectors

	suspects   []suspect
	candidates candidates
	comparing  bool     // candidates is a heap, and is emptied before anything else happens
	considered []uint64 // a bit for each id that has been a candidate within the limit
	ids        [Batch]uint32
	distances  [Batch]float32

	// The sweep compares the vectors that have moved since the directory's clock showed start, or all if plain is set.
	start uint32
	plain bool
	page  int // the next page to sweep
}

type stage uint8

const (
	finished stage = iota
	starting
	scanning
	listing
	sweeping
)

type queuedBlock struct {
	block   *block
	details detail // zero if there are none
	rankedCell
}

const (
	aheadBytes = 8 << 10   // how far ahead a scan prefetches
	stepBytes  = 128 << 10 // the sketches that one step scans
	stepTests  = 64        // the candidates that one step considers
	stepPages  = 1024      // the pages that one step sweeps

	aheadDetailBytes = 2 << 10 // how far ahead details are prefetched

	// A search collects candidates before it compares them. With many, it measures fewer and in fuller batches, because
	// it starts with the most promising. But meanwhile it scans with an outdated limit, and cannot decide to stop.
	fewCandidates  = 2 * Batch
	manyCandidates = 16 * Batch
)

// Start begins a query, and abandons the previous one. The query's vector must not change until the search is done.
func (s *Search) Start(x *Index, q Query) {
	x.mustFit(q.Vector)
	s.release()
	s.index, s.query, s.stage = x, q, starting
	s.found = nearest{k: q.K, less: q.Less, matches: s.found.matches[:0], limit: q.Radius}
	s.visits, s.fruitful, s.tested, s.accepted, s.page = 0, 0, 0, 0, 0
	s.considered = s.considered[:0]
	if q.K <= 0 {
		s.release()
	}
}

// release ends the search, and drops its references to the index.
func (s *Search) release() {
	clear(s.ranking.cells)
	clear(s.queue)
	clear(s.entered)
	s.entered = s.entered[:0]
	s.dropCandidates()
	s.index, s.query, s.stage, s.cell = nil, Query{}, finished, nil
	s.ranking.cells, s.queue, s.at = s.ranking.cells[:0], s.queue[:0], 0
}

// Done reports whether the search is complete.
func (s *Search) Done() bool { return s.stage == finished }

// Limit returns the distance beyond which no further vector can match.
func (s *Search) Limit() float32 { return s.found.limit }

// Matches ends the search and returns its matches, the nearest first. They are valid until the next Start.
func (s *Search) Matches() []Match {
	s.release()
	return s.found.sorted()
}

// Step continues the search for some microseconds. It returns its work in units of about a nanosecond, not counting the
// functions of the query.
func (s *Search) Step() (work int) {
	switch {
	case s.comparing:
		return s.compare()
	case s.stage == starting:
		return s.begin()
	case s.stage == scanning:
		return s.scan()
	case s.stage == listing:
		return s.list()
	case s.stage == sweeping:
		return s.sweep()
	}
	return 0
}

// begin ranks the cells, unless the search does without sketches.
func (s *Search) begin() (work int) {
	x, e := s.index, &s.estimator
	s.start, s.plain, s.stage = x.ids.clock, true, sweeping
	s.considered = append(s.considered, make([]uint64, len(x.ids.pages))...)
	if s.query.Mode == Plain || len(x.all) == 0 {
		return len(s.considered)
	}
	x.prefetchCells()
	if e.prepare(s.query.Vector, s.query.deviations()); e.query.wild {
		return x.sketchWork()
	}
	s.plain, s.stage = false, scanning
	if s.query.Among != nil {
		s.stage = listing
		return x.sketchWork()
	}
	if s.query.Mode == Approximate {
		x.weighPartition(x.Len() - SkipsFrom(s.query.Effort))
	}
	s.selective = s.query.Mode == Approximate && x.partitioned && x.unhosted == 0 && x.backlog == nil &&
		s.pays(float64(s.query.patience()))
	return x.sketchWork() + s.ranking.rank(x, &e.query, x.spec.Metric)
}

// pays reports whether a selective search with the given patience is likely to read fewer sketches than a full scan.
func (s *Search) pays(patience float64) bool {
	return cellsPerPatience*patience <= float64(len(s.index.all))
}

// scan looks for candidates in the next blocks of one cell.
func (s *Search) scan() (work int) {
	e, size := &s.estimator, blockBytes(s.index.dim)
	ahead, blocks := aheadBytes/size+1, stepBytes/size+1
	s.enqueue(ahead + 1)
	if s.at == len(s.queue) || s.queue[s.at].cell != s.cell && s.exhausted() {
		if len(s.candidates) == 0 {
			s.stage = sweeping
		}
		return s.beginComparing()
	}
	if first := s.queue[s.at]; first.cell != s.cell {
		s.cell = first.cell
		s.visits++
		e.enter(first.cell, first.dot, s.index.spec.Metric)
	}
	e.limit = s.found.limit
	for ; blocks > 0 && s.at < len(s.queue) && s.queue[s.at].cell == s.cell; blocks-- {
		if s.at+ahead >= len(s.queue) {
			s.enqueue(ahead + 1)
		}
		s.scanBlock(&s.queue[s.at], s.queue[min(s.at+ahead, len(s.queue)-1)].block)
		s.at++
		work += size / 16
	}
	enough := manyCandidates
	if s.selective || e.limit == Anywhere {
		enough = fewCandidates
	}
	if len(s.candidates) >= enough {
		work += s.beginComparing()
	}
	return work
}

func (s *Search) scanBlock(q *queuedBlock, next *block) {
	e := &s.estimator
	for mask := kernel.scan(e, q.block, next); mask != 0; mask &= mask - 1 {
		lane := bits.TrailingZeros32(mask)
		c := candidate{id: q.block.ids[lane], bound: e.bounds[lane], visit: s.visits}
		if q.details.codes != nil {
			s.suspects = append(s.suspects, e.suspect(q.details, lane))
			c.suspect = int32(len(s.suspects))
		}
		s.candidates = append(s.candidates, c)
	}
}

// enqueue adds the blocks of the nearest remaining cells to the queue, until at least n are waiting.
func (s *Search) enqueue(n int) {
	for len(s.queue)-s.at < n && len(s.ranking.order) > 0 {
		s.queue, s.at = slices.Delete(s.queue, 0, s.at), 0
		near := s.ranking.next()
		s.ranking.prefetchNext()
		lists := near.cell.lists[:resident+1]
		if s.selective {
			lists = near.cell.lists[:]
		}
		for _, l := range lists {
			s.queue = slices.Grow(s.queue, len(l.blocks))
			for i, b := range l.blocks {
				queued := queuedBlock{block: b, rankedCell: near}
				if l.detailed {
					queued.details = l.details[i]
				}
				s.queue = append(s.queue, queued)
			}
		}
	}
}

// exhausted reports whether the search has gone without a match for long enough to end.
func (s *Search) exhausted() bool {
	idle, patience := float64(s.visits-s.fruitful), float64(s.query.patience())
	if !s.selective || idle < patience || s.found.limit == Anywhere {
		return false
	}
	// A filter makes the matches farther and more scattered.
	rarity := float64(s.tested+1) / float64(s.accepted+1)
	patience *= min(rarity, 4.5+mul(math.Sqrt(rarity), 0.5))
	if idle >= patience {
		return true
	}
	s.selective = s.pays(patience)
	return false
}

// sweep makes candidates of the next vectors that the scan may have missed; see directory.
func (s *Search) sweep() (work int) {
	d := &s.index.ids
	if s.page >= len(d.pages) || !s.plain && d.clock == s.start {
		s.release()
		return 0
	}
	for end := min(s.page+stepPages, len(d.pages)); s.page < end && len(s.candidates) < fewCandidates; s.page++ {
		mask := d.pages[s.page].used
		if !s.plain {
			mask = d.movedSince(s.page, s.start)
		}
		for ; mask != 0; mask &= mask - 1 {
			id := uint32(s.page*pageIDs + bits.TrailingZeros64(mask))
			s.candidates = append(s.candidates, candidate{id: id, bound: -Anywhere})
		}
		work += 2
	}
	return work + s.beginComparing()
}

func (s *Search) beginComparing() (work int) {
	work = 10 * len(s.candidates)
	if s.found.limit < Anywhere {
		work += s.refineAll()
	}
	s.candidates.heapify()
	if s.comparing = len(s.candidates) > 0; !s.comparing {
		s.dropCandidates()
	}
	return work
}

// refineAll drops the candidates that their details rule out. Once there is a limit, most need refining anyway, and
// passing them through the heap would cost more than that.
func (s *Search) refineAll() (work int) {
	if len(s.suspects) == 0 {
		return 0
	}
	dim, all, kept := s.index.dim, s.candidates, s.candidates[:0]
	ahead := min(aheadDetailBytes/detailBytes(dim)+1, len(all))
	for _, c := range all[:ahead] {
		if c.suspect != 0 {
			prefetch.Slice(s.suspects[c.suspect-1].words(dim))
		}
	}
	for i, c := range all {
		if c.suspect != 0 && c.bound <= s.found.limit {
			next := max(all[min(i+ahead, len(all)-1)].suspect, 1)
			c.bound, c.suspect = s.estimator.refine(&s.suspects[c.suspect-1], s.suspects[next-1].detail), 0
			work += s.refineWork()
		}
		if c.bound <= s.found.limit {
			kept = append(kept, c)
		}
	}
	clear(s.suspects)
	s.suspects, s.candidates = s.suspects[:0], kept
	return work
}

func (s *Search) refineWork() int { return 20 + s.index.dim/12 }

// compare measures the most promising candidates.
func (s *Search) compare() (work int) {
	var visits [Batch]int32
	n := 0
	for tests := 0; n < Batch && tests < stepTests && s.promising(); tests++ {
		if s.candidates[0].suspect != 0 {
			work += s.refine()
		} else if c := s.candidates.pop(); s.admits(c.id) {
			s.ids[n], visits[n] = c.id, c.visit
			n++
		}
		work += 40
	}
	if n > 0 {
		s.query.Measure(s.ids[:n], s.distances[:n])
	}
	for i, id := range s.ids[:n] {
		if s.found.offer(Match{id, s.distances[i]}) {
			s.fruitful = max(s.fruitful, visits[i])
		}
	}
	if !s.promising() {
		s.dropCandidates()
	} else if len(s.suspects) > 0 && s.found.limit < Anywhere {
		work += s.beginComparing()
	}
	return work
}

// refine improves the bound of the most promising candidate.
func (s *Search) refine() (work int) {
	c := s.candidates[0]
	suspect := &s.suspects[c.suspect-1]
	if c.bound, c.suspect = s.estimator.refine(suspect, suspect.detail), 0; c.bound <= s.found.limit {
		s.candidates.replace(c)
	} else {
		s.candidates.pop()
	}
	return s.refineWork()
}

func (s *Search) dropCandidates() {
	clear(s.suspects)
	s.suspects, s.candidates, s.comparing = s.suspects[:0], s.candidates[:0], false
}

// promising reports whether any candidate is within the limit.
func (s *Search) promising() bool {
	return len(s.candidates) > 0 && s.candidates[0].bound <= s.found.limit
}

// admits reports whether a candidate is to be measured. It may have been deleted since it was found, and may be found
// again as a guest, or because it has moved.
func (s *Search) admits(id uint32) bool {
	word, bit := int(id/pageIDs), uint64(1)<<(id%pageIDs)
	if word >= len(s.considered) || s.considered[word]&bit != 0 || !s.index.Has(id) {
		return false
	}
	s.considered[word] |= bit
	if s.query.Accept == nil {
		return true
	}
	s.tested++
	if !s.query.Accept(id) {
		return false
	}
	s.accepted++
	return true
}
