package origin

import (
	"slices"
	"time"
)

// BarrierQueue lets ORIGIN SYNC callers share one origin's barriers, as group commit shares an fsync. A barrier waits
// until all of the database's earlier changes have been reported; see Barriers. A barrier per caller would put load on
// the database. A caller always waits for the next barrier, because the one in flight may have started before the
// caller's commit, and so may miss it.
type BarrierQueue struct {
	inFlight, next []BarrierWaiter
}

// BarrierWaiter waits for a barrier.
type BarrierWaiter struct {
	// Until is when the queue may drop the caller, so that callers don't pile up behind a slow barrier.
	Until time.Duration
	Done  func(error)
}

// Add adds a caller, and reports whether a barrier must be started.
func (q *BarrierQueue) Add(c BarrierWaiter, now time.Duration) (begin bool) {
	if q.inFlight == nil {
		q.inFlight = []BarrierWaiter{c}
		return true
	}
	if len(q.next) == cap(q.next) {
		q.next = slices.DeleteFunc(q.next, func(c BarrierWaiter) bool { return c.Until < now })
	}
	q.next = append(q.next, c)
	return false
}

// End returns the callers of the barrier that just finished, and reports whether another must be started.
func (q *BarrierQueue) End() (served []BarrierWaiter, begin bool) {
	served = q.inFlight
	*q = BarrierQueue{inFlight: q.next}
	return served, q.inFlight != nil
}
