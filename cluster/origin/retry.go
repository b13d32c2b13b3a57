package origin

import "slices"

// A refused write may be retried, but not after a newer write to its key, which it would overwrite. Several refused
// writes to one key can be retried in their original order.

// CanRetry reports whether a refused write may be retried: no newer write to its key has reached the origin or is
// waiting to be sent.
func (b *Backlog) CanRetry(refused *Owed) bool {
	newest := b.Newest(refused.Name)
	return !refused.outdated && (newest == nil || newest.retried)
}

// Retry requeues the refused write with the given number, and returns it. It returns nil if there is no such write, or
// if CanRetry is false. Lead must be called first.
func (b *Backlog) Retry(number uint64, now int64) *Owed {
	at := slices.IndexFunc(b.refused, func(u *Owed) bool { return u.Number == number })
	if at < 0 || !b.CanRetry(b.refused[at]) {
		return nil
	}
	again := *b.Forget(number)
	b.outdate(func(u *Owed) bool { return u.Number < number && string(u.Name) == string(again.Name) })
	again.At, again.Joined, again.Reason, again.retried = now, false, "", true
	b.Add(again)
	return &again
}

// overtake marks refused writes as outdated once newer writes to their keys have arrived at the origin.
func (b *Backlog) overtake(arrived []*Owed) {
	if len(b.refused) == 0 {
		return
	}
	keys := map[string]bool{}
	for _, u := range arrived {
		if !u.retried {
			keys[string(u.Name)] = true
		}
	}
	b.outdate(func(u *Owed) bool { return keys[string(u.Name)] })
}

// overtaken reports whether there is a newer write to the key of a retried write that the origin has just refused
// again. The argument "to" is the number of the last write in the refused batch. The retried write's own number doesn't
// show its age, because the retry renumbered it.
func (b *Backlog) overtaken(again *Owed, to uint64) bool {
	return b.Newest(again.Name).Number > to || slices.ContainsFunc(b.refused, func(u *Owed) bool {
		return !u.outdated && string(u.Name) == string(again.Name)
	})
}

func (b *Backlog) outdate(fits func(*Owed) bool) {
	for i, u := range b.refused {
		if !u.outdated && fits(u) {
			marked := *u
			marked.outdated, b.refused[i] = true, &marked
		}
	}
}
