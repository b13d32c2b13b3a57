package freshness

import (
	"errors"
	"time"

	"duva/cluster/origin"
)

// Barriers is an origin.Origin that can tell when its follower has seen the changes up to some moment.
//
// Both methods return at once, and may be called from any goroutine while earlier calls are in flight. They call done
// once, from any goroutine, and done does not block. They have no timeout, but they fail if the changes are not being
// reported, or cease to be. A node has at most one call of each method in flight for each origin.
type Barriers interface {
	// Sync succeeds when each change that was committed before the call is visible to loads, was reported to the
	// follower, and the follower has called its done.
	Sync(done func(error))

	// CatchUp is a Sync that a node calls every second, so it should write nothing to the database. It may miss
	// commits that the database has not flushed yet.
	CatchUp(done func(error))
}

// The errors of Barriers.
var (
	ErrUnfollowed = errors.New("the origin does not report its changes at the moment")
	ErrNoBarriers = errors.New("this kind of origin cannot tell when it has reported all changes")
)

// ErrTimeout is part of the error of a load whose pipeline has timed out, which may be before its own deadline.
var ErrTimeout = errors.New("no answer")

// Follower is the origin.Follower of a node.
type Follower interface {
	origin.Follower

	// ChangedAll reports that any key of the origin may have changed. It scans the whole cache.
	ChangedAll(why Reason, done func())
}

// ChangedAll tells a follower that any key of its origin may have changed.
func ChangedAll(f origin.Follower, why Reason, done func()) {
	if extended, ok := f.(Follower); ok {
		extended.ChangedAll(why, done)
		return
	}
	f.Began(done)
}

// Handover is the part of a node in a planned change of a shard's leader. Any goroutine may call its methods, which
// return at once, and any may run their done.
type Handover interface {
	// Record begins to keep the notices for the keys of a shard.
	Record(shard int, token uint64, done func())
	// Prove runs on the leader. It returns the patterns of the origins that pass a barrier within the limit.
	Prove(shard int, limit time.Duration, done func(patterns []string))
	// Vouch takes the result of a Prove that began after the Record with this token was done.
	Vouch(shard int, token uint64, patterns []string, done func())
}

// IrregularKeys is a followed origin whose rows may have several keys, such as ann and Ann.
type IrregularKeys interface {
	// Irregular returns a test for the keys whose notices only the node receives that has loaded them, or nil if there
	// are none. A new leader must not keep these keys, even after a planned Handover.
	Irregular() func(key []byte) bool
}
