package origin

import (
	"errors"
	"time"
)

// Barriers is an Origin that can tell when its follower has seen all changes up to a point in time. Such a wait
// is called a barrier.
//
// Both methods return immediately, and are safe for concurrent use. They call done exactly once, from any goroutine,
// and done must not block. They have no timeout, but fail if changes are not being reported, or stop being reported. A
// node has at most one call to each method in flight per origin.
type Barriers interface {
	// Sync succeeds once every change committed before the call is visible to loads, and the follower has finished
	// processing it.
	Sync(done func(error))

	// CatchUp is like Sync, but a node calls it about once a second, so it should not write to the database. It may
	// miss commits that the database has not flushed yet.
	CatchUp(done func(error))
}

// Errors returned by Barriers.
var (
	ErrUnfollowed = errors.New("the origin does not report its changes at the moment")
	ErrNoBarriers = errors.New("this kind of origin cannot tell when it has reported all changes")
)

// ErrTimeout is wrapped by the error for a load whose pipeline timed out, which may happen before the load's own
// deadline.
var ErrTimeout = errors.New("no answer")

// Handover is a node's part in a planned change of a shard's leader. Its methods return immediately, and are safe for
// concurrent use. done may run on any goroutine.
type Handover interface {
	// Record starts recording the notifications for a shard's keys.
	Record(shard int, token uint64, done func())
	// Prove runs a barrier for each followed origin, on the shard's leader. It calls done with the patterns of the
	// origins whose barriers complete within limit.
	Prove(shard int, limit time.Duration, done func(patterns []string))
	// Vouch delivers the result of a Prove that started after the Record call with this token had finished.
	Vouch(shard int, token uint64, patterns []string, done func())
}

// IrregularKeys is a followed origin in which several keys may match one row, such as ann and Ann under a
// case-insensitive collation.
type IrregularKeys interface {
	// Irregular returns a predicate for the keys that cannot be derived from a changed row, or nil if there are none.
	// Only the node that loaded such a key knows to invalidate it, so a new leader must not keep it, even after a
	// planned Handover.
	Irregular() func(key []byte) bool
}
