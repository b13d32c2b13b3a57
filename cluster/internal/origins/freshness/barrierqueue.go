package freshness

import (
	"slices"
	"time"
)

// BarrierQueue lets the callers of one line share barriers. A caller never joins the barrier in flight, which may have begun
// before its commit, but waits for the next one.
type BarrierQueue struct {
	inFlight, next []Caller
}

// Caller waits for a barrier.
type Caller struct {
	Until time.Duration // afterwards Turns may forget it, so that callers do not pile up behind a barrier that hangs
	Done  func(error)
}

// Add adds a caller, and reports whether a barrier has to begin.
func (t *BarrierQueue) Add(c Caller, now time.Duration) (begin bool) {
	if t.inFlight == nil {
		t.inFlight = []Caller{c}
		return true
	}
	if len(t.next) == cap(t.next) {
		t.next = slices.DeleteFunc(t.next, func(c Caller) bool { return c.Until < now })
	}
	t.next = append(t.next, c)
	return false
}

// End returns the callers of the barrier that has ended, and reports whether the next one has to begin.
func (t *BarrierQueue) End() (served []Caller, begin bool) {
	served = t.inFlight
	*t = BarrierQueue{inFlight: t.next}
	return served, t.inFlight != nil
}
