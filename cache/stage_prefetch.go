package cache

import (
	"math/bits"

	"duva/cache/internal/prefetch"
)

// The steps in stage.go only cover a successful lookup. In a large store, everything else that a command touches is a
// cache miss too: the page's head, the deadline, the place for a new key, and LHD's history. These functions prefetch
// all of that for a whole batch.

const (
	// largeStore is the number of pages from which a store doesn't fit in the CPU cache. In a smaller one, prefetching
	// would only add instructions.
	largeStore = 256
)

func exceedsCPUCache(keys []staged) bool {
	return len(keys) > 0 && keys[0].d.st.pages.live >= largeStore
}

// prefetchPlaces prefetches each key's page and its candidate places, and what a miss or a write will update.
func prefetchPlaces(keys []staged) {
	for i := range keys {
		e := &keys[i]
		prefetch.Value(&e.page.control)
		prefetch.Value(e.d.st.head(e.pn))
		if e.flags&DenyOOM != 0 {
			prefetch.Value(e.d.st.minimum(e.pn))
		}
	}
	for i := range keys {
		e := &keys[i]
		st, matched := e.d.st, e.prefetchMatches()
		if st.lhd != nil && (!matched || e.flags&Write != 0) {
			st.lhd.history.Prefetch(historyKey(e.d.db, &Key{Hash: e.hash}))
		}
		if !matched && e.flags&DenyOOM != 0 {
			at, _ := e.page.vacant(home(e.hash))
			e.prefetchPlace(at)
		}
	}
}

// prefetchMatches prefetches the places that dict.find may compare, and reports whether there are any.
func (e *staged) prefetchMatches() (matched bool) {
	for g, n := home(e.hash), 0; n < groups; g, n = (g+1)&(groups-1), n+1 {
		control := e.page.control[g]
		for m := matches(control, tagOf(e.hash)); m != 0; m &= m - 1 {
			e.prefetchPlace(g<<3 + uint32(bits.TrailingZeros64(m))>>3)
			matched = true
		}
		if hasUnused(control) {
			break
		}
	}
	return matched
}

func (e *staged) prefetchPlace(i uint32) {
	prefetch.Value(&e.page.places[i&(pagePlaces-1)])
	e.d.st.prefetchDeadline(e.pn, i)
}

// prefetchRecords prefetches the records of keys that were found.
func prefetchRecords(keys []staged) {
	for i := range keys {
		e := &keys[i]
		e.d.st.slabs.Prefetch(e.place.ref, e.recordBytes())
	}
}

// recordBytes returns how much of a record that was found to load in advance. A write rarely needs a string's old value.
func (e *staged) recordBytes() int {
	if e.flags&Write != 0 && Kind(e.place.meta&metaKind) == KindString {
		return keyPrefetch
	}
	return stageBytes
}
