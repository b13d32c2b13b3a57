package origin

import (
	"cmp"
	"errors"
	"time"
)

// This file decides what a web service means when it replies to a write with 409 Conflict.
//
// A service that supports Idempotency-Key replies 409 while an earlier attempt at the same write is still running. If
// the sender treated that as a refusal, its next write could overtake the earlier one. The driver describes each
// attempt with [Unanswered] or [WebConflict], and the queue's sender passes the results through [Attempts].

// conflictPatience is how long a write is retried after a WebConflict that may mean "still in progress". After that the
// write is refused, so that a real conflict cannot block the queue.
const conflictPatience = 30 * time.Second

// Unanswered is the error for an attempt that the service may still be running.
type Unanswered struct{ Reason error }

func (u Unanswered) Error() string { return u.Reason.Error() }

// Unwrap returns the reason.
func (u Unanswered) Unwrap() error { return u.Reason }

// WebConflict is the error for a 409 reply. It counts as a refusal, unless an earlier attempt may still be running.
type WebConflict struct {
	Refused
	Resent bool // the connection broke, and the driver resent the request
}

// Unwrap returns the refusal.
func (c WebConflict) Unwrap() error { return c.Refused }

// Attempts tracks the attempts for the write at the head of a queue. The zero value is ready to use.
type Attempts struct {
	Unanswered bool          // an attempt may still be running
	until      time.Duration // when to stop retrying; 0 before the first WebConflict
}

// Judge returns the error that the queue should act on for an attempt. A WebConflict that may mean "still in progress"
// becomes an Unwritable, so that the write is retried.
func (h *Attempts) Judge(err error, now time.Duration) error {
	if conflict, ok := errors.AsType[WebConflict](err); ok && (h.Unanswered || conflict.Resent) {
		h.Unanswered = true
		h.until = cmp.Or(h.until, now+conflictPatience)
		if now < h.until {
			return Unwritable{Reason: "an earlier attempt may still be in progress: " + conflict.Reason}
		}
	}
	if !IsOutage(err) {
		*h = Attempts{}
	} else if errors.As(err, &Unanswered{}) {
		h.Unanswered = true
	}
	return err
}
