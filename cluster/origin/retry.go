package origin

import "slices"

// A refused write may be sent again, but not after a newer write of its key: it would overwrite that one. Several refused writes of a
// key can be sent again in their order.

// CanRetry reports whether the origin has no newer write of a refused write's key, and none is on its way.
func (b *Backlog) CanRetry(refused *Owed) bool {
	newest := b.Newest(refused.Name)
	return !refused.outdated && (newest == nil || newest.retried)
}

// Retry adds a refused write again and returns it. The result is nil if there is none with this number for which CanRetry is true. Lead
// must be called before.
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

// overtake notes that the origin has some writes, which are newer than the refused ones of their keys.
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

// overtaken reports whether there is a newer write than one that the origin has refused again, together with all others up to a number.
// Its new number does not say so.
func (b *Backlog) overtaken(again *Owed, to uint64) bool {
	return b.Newest(again.Name).Number > to || slices.ContainsFunc(b.refused, func(u *Owed) bool { return !u.outdated && string(u.Name) == string(again.Name) })
}

func (b *Backlog) outdate(fits func(*Owed) bool) {
	for i, u := range b.refused {
		if !u.outdated && fits(u) {
			marked := *u
			marked.outdated, b.refused[i] = true, &marked
		}
	}
}
