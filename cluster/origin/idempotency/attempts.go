// Package idempotency decides what a web service means when it replies to a write with 409 Conflict.
//
// A service that supports Idempotency-Key replies 409 while an earlier attempt at the same write is still running. If
// the sender treated that as a refusal, its next write could overtake the earlier one. The driver describes each
// attempt with [Unanswered] or [Conflict], and the queue's sender passes the results through a [History].
package idempotency

import (
	"cmp"
	"errors"
	"time"

	"duva/cluster/origin"
)

// patience is how long a write is retried after a Conflict that may mean "still in progress". After that the
// write is refused, so that a real conflict cannot block the queue.
const patience = 30 * time.Second

// Unanswered is the error for an attempt that the service may still be running.
type Unanswered struct{ Reason error }

func (u Unanswered) Error() string { return u.Reason.Error() }

// Unwrap returns the reason.
func (u Unanswered) Unwrap() error { return u.Reason }

// Conflict is the error for a 409 reply. It counts as a refusal, unless an earlier attempt may still be running.
type Conflict struct {
	origin.Refused
	Resent bool // the connection broke, and the driver resent the request
}

// Unwrap returns the refusal.
func (c Conflict) Unwrap() error { return c.Refused }

// History tracks the attempts for the write at the head of a queue. The zero value is ready to use.
type History struct {
	Unanswered bool          // an attempt may still be running
	until      time.Duration // when to stop retrying; 0 before the first Conflict
}

// Judge returns the error that the queue should act on for an attempt. A Conflict that may mean "still in progress"
// becomes an origin.Unwritable, so that the write is retried.
func (h *History) Judge(err error, now time.Duration) error {
	if conflict, ok := errors.AsType[Conflict](err); ok && (h.Unanswered || conflict.Resent) {
		h.Unanswered = true
		h.until = cmp.Or(h.until, now+patience)
		if now < h.until {
			return origin.Unwritable{Reason: "an earlier attempt may still be in progress: " + conflict.Reason}
		}
	}
	if !origin.IsOutage(err) {
		*h = History{}
	} else if errors.As(err, &Unanswered{}) {
		h.Unanswered = true
	}
	return err
}
