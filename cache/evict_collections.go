package cache

import (
	"slices"

	"duva/cache/internal/lhd"
)

// A miss brings a cached value back, but not a collection: a set, sorted set, list or stream. A lost set of tags leaves
// stale entries, and a lost queue loses jobs. So if LHD chooses a collection, the oldest sampled key leaves instead,
// which may be the collection itself. LRU would have evicted the oldest key of a full cache by now, too.
//
// Protecting collections for a fixed time would be simpler. But then entries would outlive their tags, and many unread
// collections would drive out keys that LRU keeps. With this rule, such a cache only becomes more like LRU.

// collection reports whether the item is a set, sorted set, list or stream.
func (s *place) collection() bool {
	const collections = 1<<KindList | 1<<KindSet | 1<<KindSortedSet | 1<<KindStream
	return uint32(collections)>>(s.meta&metaKind)&1 != 0
}

// ratedSize returns the size by which an item is rated. That of a collection is at most the mean, or else a huge one
// would make its owner seem the coldest without ever leaving.
func (l *lhdStore) ratedSize(pn, i uint32, s *place) int {
	if s.collection() {
		return min(l.st.roughSize(pn, i, s), max(1, l.meanBytes))
	}
	return l.st.roughSize(pn, i, s)
}

// untaggedAge is more than the age of any item that has been used under this policy.
const untaggedAge = 1<<scoreAgeBits - 1

// replaceCollections ends a search. It gives the score of each chosen collection to one of the oldest keys.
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
	chosen, least := all[:found.n], l.shared.leastOldAge()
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
		case len(oldest) > 0 && oldest[0].score >= least:
			found.add(candidate{c.score, oldest[0].pn, oldest[0].i})
			oldest = oldest[1:]
		}
	}
	if found.n == 0 { // other owners have older keys; with their ages as scores, these count as protected
		found.n = copy(found.best[:], oldest)
	}
}

// needsReplacement reports whether a candidate is a collection that was chosen for its hit density.
func (l *lhdStore) needsReplacement(c candidate) bool {
	return !c.protected() && c.score != expiredScore && l.st.pages.at(c.pn).places[c.i].collection()
}

// leastOldAge returns the age from which a key is among the oldest of all owners. Samples need a margin.
func (m *sharedModel) leastOldAge() uint64 {
	oldest := uint32(0)
	for _, l := range m.stores {
		oldest = max(oldest, l.oldAge.Load())
	}
	return uint64(min(oldest-oldest/8, m.protection[lhd.Grades-1].Load()))
}
