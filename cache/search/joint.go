package search

import "math"

// Joint lets a search treat all of a shard's indexes as one. A shard that is about to split has several indexes, and
// documents can move between them. The search visits their candidates over many time slices, but finishes all the
// indexes in a single slice. The result is therefore exact as of that slice, just as for a single index.
type Joint struct{ scans []scan }

// Step is like Search.Step, but for all of a shard's indexes.
func (j *Joint) Step(s *Search, all []*Index, r *Reader, now int64) (done bool) {
	if len(all) == 1 {
		return s.Step(all[0], r, now)
	}
	s.loadPostponed()
	defer s.endSlice()
	if len(j.scans) != len(all) {
		j.scans = make([]scan, len(all))
	}
	ready, retries := true, 0
	for i, x := range all {
		s.scan = j.scans[i]
		s.scan.reader = r
		ready = s.visitCandidates(x, now) && ready
		j.scans[i], retries = s.scan, max(retries, s.scan.retries)
	}
	if !ready {
		s.scan = scan{reader: r, retries: retries}
		return false
	}
	left := s.left
	for i, x := range all {
		s.scan = j.scans[i]
		for done = false; !done; left -= math.MaxInt32 - s.left {
			s.left = math.MaxInt32
			done = s.Step(x, r, now)
		}
	}
	s.left, j.scans = left, nil
	return true
}

// visitCandidates is like Step, but stops before it adds the hits to the result. It returns false if the time slice ran
// out first.
func (s *Search) visitCandidates(x *Index, now int64) (ready bool) {
	sc := &s.scan
	if !s.expire(x, now) {
		return false
	}
	if s.survey != nil {
		return true
	}
	s.follow(x)
	defer s.pause()
	for s.result.err == "" && (sc.nearest != nil || len(sc.spans) > 0 || sc.next < x.end) {
		if s.Busy() {
			return false
		}
		s.advance()
	}
	return true
}

// Remove deletes the document for a key that has moved to another index, and returns the work done.
func (x *Index) Remove(r *Reader, key []byte) (work int) {
	r.open(key)
	doc, known := x.find(key, r.value.KeyHash)
	if !known {
		return 2 * lookupWork
	}
	return x.remove(r, doc) + x.compact(r)
}
