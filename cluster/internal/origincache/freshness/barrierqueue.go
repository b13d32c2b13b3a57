package freshness

import (
	"slices"
	"time"
)

// BarrierQueue lets the callers of ORIGIN SYNC share the barriers of one origin, as group commit shares an fsync. A
// barrier for each caller would load the database. A caller never joins the barrier in flight, which may have begun
// before the caller's commit and so may miss it. It waits for the next one.
type BarrierQueue struct {
	inFlight, next []Caller
}

// Caller waits for a barrier.
type Caller struct {
	Until time.Duration // afterwards the queue may drop it, so that callers do not pile up behind a slow barrier
	Done  func(error)
}

// Add adds a caller, and reports whether a barrier has to begin.
func (q *BarrierQueue) Add(c Caller, now time.Duration) (begin bool) {
	if q.inFlight == nil {
		q.inFlight = []Caller{c}
		return true
	}
	if len(q.next) == cap(q.next) {
		q.next = slices.DeleteFunc(q.next, func(c Caller) bool { return c.Until < now })
	}
	q.next = append(q.next, c)
	return false
}

// End returns the callers of the barrier that has ended, and reports whether the next one has to begin.
func (q *BarrierQueue) End() (served []Caller, begin bool) {
	served = q.inFlight
	*q = BarrierQueue{inFlight: q.next}
	return served, q.inFlight != nil
}
