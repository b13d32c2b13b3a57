package lookups

import "cmp"

// Buffer holds results that arrive early. Nodes read the database's changes at different speeds, so a result may arrive
// before this node has read the changed rows that it belongs to. Without the buffer, the node would repeat the query.
//
// It keeps two generations of MaxBytes each. If a result has been dropped, the node runs the query itself. The zero
// value is empty.
type Buffer struct {
	recent, older map[ID]*Result
	bytes         int // size of the results added to recent
}

// Add adds r, which must not be modified afterwards.
func (b *Buffer) Add(r *Result) {
	size := r.Bytes()
	if b.recent == nil || b.bytes+size > MaxBytes {
		*b = Buffer{recent: map[ID]*Result{}, older: b.recent}
	}
	b.bytes += size
	for _, id := range r.IDs {
		b.recent[id] = r
	}
}

// Take removes ids from the buffer. It returns their results without duplicates, and the IDs that have no result.
func (b *Buffer) Take(ids []ID) (found []*Result, missing []ID) {
	seen := map[*Result]bool{}
	for _, id := range ids {
		switch r := cmp.Or(b.recent[id], b.older[id]); {
		case r == nil:
			missing = append(missing, id)
		case !seen[r]:
			seen[r], found = true, append(found, r)
		}
		delete(b.recent, id)
		delete(b.older, id)
	}
	return found, missing
}
