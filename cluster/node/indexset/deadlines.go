package indexset

import "time"

// Deadlines tracks when TEMPORARY indexes expire, based on their use on one node. Times are relative to any fixed
// instant. The zero value is ready to use.
type Deadlines struct {
	of      map[*Definition]time.Duration
	set     *Set
	members int
}

// Observe renews the deadlines of the indexes in set that are new, changed or used since the last call. It renews all
// of them if the number of cluster members has changed, because a node that has left cannot report what it used.
func (x *Deadlines) Observe(set *Set, members int, now time.Duration) {
	before := x.of
	if set != x.set {
		x.of = map[*Definition]time.Duration{}
	}
	for _, d := range set.All() {
		if d.IdleLimit() == 0 {
			continue
		}
		deadline, known := before[d]
		if d.TakeUse() || !known || members != x.members {
			deadline = now + d.IdleLimit()
		}
		x.of[d] = deadline
	}
	x.set, x.members = set, members
}

// Left returns the time until an index expires, or 0 if it has expired. The second result is false if Observe has not
// seen it as a TEMPORARY index.
func (x *Deadlines) Left(d *Definition, now time.Duration) (left time.Duration, temporary bool) {
	deadline, temporary := x.of[d]
	return max(0, deadline-now), temporary
}

// Expired returns an index whose deadline has passed, or nil.
func (x *Deadlines) Expired(now time.Duration) *Definition {
	for _, d := range x.set.All() {
		if left, temporary := x.Left(d, now); temporary && left == 0 {
			return d
		}
	}
	return nil
}

// Postpone keeps an index at least until the given time.
func (x *Deadlines) Postpone(d *Definition, until time.Duration) {
	if deadline, known := x.of[d]; known {
		x.of[d] = max(deadline, until)
	}
}
