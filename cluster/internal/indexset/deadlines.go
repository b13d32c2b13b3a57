package indexset

import "time"

// Deadlines says when the TEMPORARY indexes expire, judging by their use on one node. Times count from any fixed
// instant. The zero value is ready for use.
type Deadlines struct {
	of      map[*Definition]time.Duration
	set     *Set
	members int
}

// Observe takes the present indexes. It renews those that are new, changed or used since the last call. It renews all
// if the cluster has another number of members, because a node that has left cannot tell what it has used.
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

// Left returns the time until an index expires, or 0 if it has. temporary is false if Observe has seen no such index.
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

// Postpone keeps an index at least until a time.
func (x *Deadlines) Postpone(d *Definition, until time.Duration) {
	if deadline, known := x.of[d]; known {
		x.of[d] = max(deadline, until)
	}
}
