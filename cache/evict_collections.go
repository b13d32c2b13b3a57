package cache

import (
	"slices"

	"duva/cache/evict/lhd"
)

// An application reloads a cached value after a miss, but it can't reload a collection (a set, sorted set, list or
// stream). Losing the set that lists a tag's cache entries leaves those entries stale, and losing a queue loses jobs.
// So when the LHD policy picks a collection, the oldest sampled key is evicted instead, which may be the collection
// itself. That is no worse than LRU, which would also evict the oldest key.
//
// It would be simpler to protect collections for a fixed time. But then entries would outlive their tag sets, and many
// unread collections would push out keys that LRU keeps. With the rule above, such a cache just behaves more like LRU.

// collection reports whether the item is a set, sorted set, list or stream.
func (s *place) collection() bool {
	const collections = 1<<KindList | 1<<KindSet | 1<<KindSortedSet | 1<<KindStream
	return uint32(collections)>>(s.meta&metaKind)&1 != 0
}

// ratedSize returns the size used to score an item. A collection's size is capped at the mean, because a huge one would
// otherwise make its owner (shard actor) look the coldest without ever being evicted.
func (l *lhdStore) ratedSize(pn, i uint32, s *place) int {
	if s.collection() {
		return min(l.st.roughSize(pn, i, s), max(1, l.meanBytes))
	}
	return l.st.roughSize(pn, i, s)
}

// untaggedAge exceeds the age of any item that has been accessed under LHD. It is the base age for all other (untagged)
// items.
const untaggedAge = 1<<scoreAgeBits - 1

// replaceCollections is the last step of a search for eviction candidates. It replaces each chosen collection with one
// of the oldest sampled keys, which inherits the collection's score. If no key is old enough, the collection is just
// dropped from the result.
func (l *lhdStore) replaceCollections() {
	found, oldest := &l.st.found, l.oldest.best[:l.oldest.n]
	if len(oldest) == 0 {
		l.oldAge.Store(0)
		return
	}
	l.oldAge.Store(uint32(min(oldest[len(oldest)-1].score, untaggedAge)))
	if !slices.ContainsFunc(found.best[:found.n], l.needsReplacement) {
		return
	}
	all := found.best
	chosen, minAge := all[:found.n], l.shared.minOldAge()
	oldest = slices.DeleteFunc(oldest, func(old candidate) bool {
		return slices.ContainsFunc(chosen, func(c candidate) bool {
			return c.pn == old.pn && c.i == old.i && !l.needsReplacement(c)
		})
	})
	found.n = 0
	for _, c := range chosen {
		switch {
		case !l.needsReplacement(c):
			found.add(c)
		case len(oldest) > 0 && oldest[0].score >= minAge:
			found.add(candidate{c.score, oldest[0].pn, oldest[0].i})
			oldest = oldest[1:]
		}
	}
	// If nothing is left, other owners have older keys. Fall back to our oldest ones anyway. Their scores are just
	// their ages, so they count as protected and are evicted only as a last resort.
	if found.n == 0 {
		found.n = copy(found.best[:], oldest)
	}
}

// needsReplacement reports whether a candidate is a collection that was chosen for its hit density.
func (l *lhdStore) needsReplacement(c candidate) bool {
	return !c.protected() && c.score != expiredScore && l.st.pages.at(c.pn).places[c.i].collection()
}

// minOldAge returns the age at which a key counts as one of the oldest across all owners, with a margin for sampling
// error. It never exceeds the longest protection age (see evict_promises.go).
func (m *sharedModel) minOldAge() uint64 {
	oldest := uint32(0)
	for _, l := range m.stores {
		oldest = max(oldest, l.oldAge.Load())
	}
	return uint64(min(oldest-oldest/8, m.protection[lhd.Grades-1].Load()))
}
