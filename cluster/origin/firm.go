package origin

import "maps"

// Firm tracks an origin's keys that have a hard TTL, meaning that they must not be served after they expire, even while
// the origin is down. Examples are an expired login session, or a reply with must-revalidate. Keys are identified by
// hash, and times are in Unix milliseconds.
type Firm struct {
	deadlines map[uint64]int64
	limit     int
	purged    int64 // when expired entries were last removed

	// overflow is the latest deadline of any key that didn't fit in deadlines. Every key that expires by then counts as
	// firm.
	overflow int64
}

// firmGraceMillis is the minimum time for which a Firm remembers an expired key, so that the cache deletes the value
// first. It is also the minimum interval between purges.
const firmGraceMillis = 10_000

// NewFirm returns a Firm for one shard actor. owners is the number of actors, which share the limit on keys equally.
func NewFirm(owners int) *Firm {
	return &Firm{deadlines: map[uint64]int64{}, limit: 1 + maxKeys/owners}
}

// Add records that a key's value must not be served after deadline.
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

// Remove records that a key no longer has a hard TTL.
func (f *Firm) Remove(hash uint64) { delete(f.deadlines, hash) }

// Has reports whether a key that expires at deadline has a hard TTL. It may report false positives after the Firm has
// overflowed.
func (f *Firm) Has(hash uint64, deadline int64) bool {
	_, ok := f.deadlines[hash]
	return ok || deadline <= f.overflow
}
