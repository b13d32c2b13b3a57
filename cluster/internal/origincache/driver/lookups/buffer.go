package lookups

import "cmp"

// Buffer keeps results that arrive early. Nodes read the changes of a database at their own speeds, so a result may
// come before this node has reached its rows. Without the buffer, the node would repeat the query.
//
// It keeps two generations of MostBytes each, and the node runs the queries of older results itself. The zero value is
// empty.
type Buffer struct {
	recent, older map[ID]*Result
	bytes         int // added to recent
}

// Add adds a result, which must not change any more.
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

// Take removes some IDs. It returns each of their results once, and the IDs that have none.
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
