package origin

import "maps"

// Firm has the keys of one line whose values must not be used after their deadlines, even while the origin is down: a session that has
// ended, or a reply with must-revalidate. Keys are known by their hashes. Times are in Unix milliseconds.
type Firm struct {
	deadlines map[uint64]int64
	limit     int
	purged    int64 // when the past deadlines were last removed

	// If there are more keys than most, all keys count as firm until the last deadline of the others.
	overflow int64
}

// firmAfter is the time for which a key stays in a Firm after its deadline, so that the cache deletes the value first.
const firmGraceMillis = 10_000

// NewFirm returns the Firm of one owner.
func NewFirm(owners int) *Firm {
	return &Firm{deadlines: map[uint64]int64{}, limit: 1 + maxKeys/owners}
}

// Add notes that the value of a key must end at its deadline.
func (f *Firm) Add(hash uint64, deadline, now int64) {
	if len(f.deadlines) >= f.limit && now >= f.purged+firmGraceMillis {
		f.purged = now
		maps.DeleteFunc(f.deadlines, func(_ uint64, end int64) bool { return end+firmGraceMillis < now })
	}
	if _, known := f.deadlines[hash]; known || len(f.deadlines) < f.limit {
		f.deadlines[hash] = deadline
	} else {
		f.overflow = max(f.overflow, deadline)
	}
}

// Remove notes that a key has a value that may be used for longer.
func (f *Firm) Remove(hash uint64) { delete(f.deadlines, hash) }

// Has reports whether the value of a key, which has a deadline, must end then.
func (f *Firm) Has(hash uint64, deadline int64) bool {
	_, ok := f.deadlines[hash]
	return ok || deadline <= f.overflow
}
