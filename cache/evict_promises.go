package cache

import (
	"math"
	"slices"

	"duva/cache/internal/lhd"
)

// LHD keeps two promises, whatever its model says. A key stays until a quarter of the memory has been written after its
// last use. A key of a small prefix stays until all of it has, which is at least as long as under LRU. Protected keys
// leave only if a search finds no others, and then in the order of LRU.

const (
	// searchRounds limits how often a search draws its samples while it finds only protected keys.
	searchRounds = 8
	// After so many rounds in vain, the next restedSearches have one round: all keys seem to be protected.
	restedSearches = 128
	// carefulSearches is the number of searches that read the name of each candidate, after a name has spared one.
	carefulSearches = 4
)

// search fills store.found. It has either no protected keys, or only such keys.
func (l *lhdStore) search(now Millis, seed uint64) {
	found, r, budget := &l.st.found, draws(seed), duePages
	l.careful, l.resting = max(0, l.careful-1), max(0, l.resting-1)
	l.oldest.n, l.oldest.limit = 0, found.limit
	defer l.replaceCollections()
	for round := 1; ; round++ {
		l.st.drawSamples(&r, &budget, seed, now)
		// A name is far away in memory. So while small prefixes are rare, only the names of the winners are read.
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
		case l.resting > 0, round >= searchRounds && !l.evicted: // a rest from before the first eviction says nothing
			return
		case round >= searchRounds:
			l.resting = restedSearches
			return
		}
	}
}

// expectsBetter reports whether recent searches have found keys whose hits cost far more. A few large keys may take
// most of the memory. With some of them protected, many samples have none, and small keys would leave instead.
func (l *lhdStore) expectsBetter(found *candidates) bool {
	if found.n == 0 || found.best[0].protected() || found.best[0].score == expiredScore {
		return false
	}
	cost := math.Float32frombits(uint32(found.best[0].score >> scoreAgeBits))
	l.recentCost = max(cost, l.recentCost*7/8)
	return cost < l.recentCost/32
}

func (c candidate) protected() bool { return c.score>>scoreAgeBits == 0 }

// propose adds a candidate to the search. In a careful one it waits for addProposed, which follows each batch.
func (l *lhdStore) propose(c candidate) {
	if l.careful > 0 && !c.protected() {
		l.proposed = append(l.proposed, c)
	} else {
		l.st.found.add(c)
	}
}

// addProposed adds the waiting candidates, best first, until the rest cannot make it into the result.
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

// spares reports whether a candidate is protected only because its prefix is small. If so, searches become careful.
func (l *lhdStore) spares(c candidate) bool {
	s := &l.st.pages.at(c.pn).places[c.i]
	state, tagged := l.state(s)
	age := state.Age(l.shared.tick())
	if !tagged { // as in rateGroup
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
