package cache

import (
	"math"
	"slices"

	"duva/cache/internal/lhd"
)

// LHD makes two guarantees, whatever its model predicts. A key is kept until a quarter of the memory has been written
// since its last access. A key with a small prefix (one that uses little memory) is kept until all of the memory has
// been written, which is at least as long as under LRU. Keys under either guarantee are called protected. They are
// evicted only if a search finds no others, and then in LRU order. As an exception, an old key that only its prefix
// protects may be evicted in place of a collection; see evict_collections.go.

const (
	// searchRounds limits how many rounds of samples a search draws while it finds only protected keys.
	searchRounds = 8
	// If searchRounds rounds find only protected keys, all keys are probably protected. Up to restedSearches later
	// searches then give up at the first round that finds no others.
	restedSearches = 128
	// carefulSearches is how many searches check the prefix of every promising candidate, once a candidate has turned
	// out to be protected by its prefix.
	carefulSearches = 4
)

// search fills store.found. The result holds either only unprotected keys or only protected keys.
func (l *lhdStore) search(now Millis, seed uint64) {
	found, r, budget := &l.st.found, draws(seed), duePages
	l.careful, l.resting = max(0, l.careful-1), max(0, l.resting-1)
	l.oldest.n, l.oldest.limit = 0, found.limit
	defer l.replaceCollections()
	for round := 1; ; round++ {
		l.st.drawSamples(&r, &budget, seed, now)
		// Checking a prefix costs a CPU cache miss. So unless this is a careful search, check only the best candidates,
		// and start over if one of them is protected by its prefix.
		if l.careful == 0 && slices.ContainsFunc(found.best[:found.n], l.spares) {
			found.n = 0
			continue
		}
		if round < searchRounds && l.expectsBetter(found) {
			continue
		}
		switch free := slices.IndexFunc(found.best[:found.n], candidate.protected); {
		case free > 0:
			found.n, l.resting = free, 0
			return
		case free < 0:
			l.resting = 0
			return
		// Before the first eviction, finding only protected keys says nothing about later searches, so don't limit
		// those to one round.
		case l.resting > 0, round >= searchRounds && !l.evicted:
			return
		case round >= searchRounds:
			l.resting = restedSearches
			return
		}
	}
}

// expectsBetter reports whether recent searches found keys with a much higher cost per hit. A few large keys may use
// most of the memory. If some of them are protected, many samples contain no evictable large key, and small keys would
// be evicted instead.
func (l *lhdStore) expectsBetter(found *candidates) bool {
	if found.n == 0 || found.best[0].protected() || found.best[0].score == expiredScore {
		return false
	}
	cost := math.Float32frombits(uint32(found.best[0].score >> scoreAgeBits))
	l.recentCost = max(cost, l.recentCost*7/8)
	return cost < l.recentCost/32
}

func (c candidate) protected() bool { return c.score>>scoreAgeBits == 0 }

// propose adds a candidate to the search. In a careful search, unprotected candidates are queued for addProposed, which
// runs after each batch of samples.
func (l *lhdStore) propose(c candidate) {
	if l.careful > 0 && !c.protected() {
		l.proposed = append(l.proposed, c)
	} else {
		l.st.found.add(c)
	}
}

// addProposed adds the queued candidates, best first, until the rest can't make it into the result.
func (l *lhdStore) addProposed() {
	found := &l.st.found
	l.st.prefetchRecords(l.proposed)
	for rest := l.proposed; len(rest) > 0; rest = rest[1:] {
		at, c := 0, rest[0]
		for i, other := range rest {
			if other.score > c.score {
				at, c = i, other
			}
		}
		if found.n == found.limit && c.score <= found.best[found.n-1].score {
			break
		}
		if l.spares(c) {
			c.score &= 1<<scoreAgeBits - 1
		}
		found.add(c)
		copy(rest[1:], rest[:at])
	}
	l.proposed = l.proposed[:0]
}

// spares reports whether a candidate is protected only because its prefix is small. If so, the next searches are
// careful ones; see carefulSearches.
func (l *lhdStore) spares(c candidate) bool {
	s := &l.st.pages.at(c.pn).places[c.i]
	state, tagged := l.state(s)
	age := state.Age(l.shared.tick())
	if !tagged { // as in rateGroup, assume that it was accessed just before LHD was enabled
		age = uint32(l.shared.tick())
	}
	if c.protected() || c.score == expiredScore || age >= l.shared.protection[lhd.Grades-1].Load() {
		return false
	}
	grade := int(l.st.prefixes.shared.small.Load().Of(l.st.key(s.ref)) * (lhd.Grades - 1))
	if age >= l.shared.protection[grade].Load() {
		return false
	}
	l.careful = carefulSearches
	return true
}
