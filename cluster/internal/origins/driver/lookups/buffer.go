package lookups

import "cmp"

// Buffer has the results whose rows this node has not reached yet. It keeps two generations of MostBytes each. The node
// runs the queries of older ones itself. The zero value is empty.
type Buffer struct {
	recent, older map[ID]*Result
	bytes         int // added to recent
}

// Add adds a result, which must not change any more.
func (s *Buffer) Add(r *Result) {
	size := r.Bytes()
	if s.recent == nil || s.bytes+size > MostBytes {
		*s = Buffer{recent: map[ID]*Result{}, older: s.recent}
	}
	s.bytes += size
	for _, id := range r.IDs {
		s.recent[id] = r
	}
}

// Take removes some IDs. It returns each of their results once, and the IDs that have none.
func (s *Buffer) Take(ids []ID) (found []*Result, missing []ID) {
	seen := map[*Result]bool{}
	for _, id := range ids {
		switch r := cmp.Or(s.recent[id], s.older[id]); {
		case r == nil:
			missing = append(missing, id)
		case !seen[r]:
			seen[r], found = true, append(found, r)
		}
		delete(s.recent, id)
		delete(s.older, id)
	}
	return found, missing
}
