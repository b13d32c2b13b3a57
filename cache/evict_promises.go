package cache

import (
	"math"
	"slices"

	"duva/cache/evict/lhd"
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
)

// search fills store.found. The result holds either only unprotected keys or only protected keys.
func (l *lhdStore) search(now Millis, seed uint64) {
	found, r, budget := &l.st.found, draws(seed), duePages
	l.resting = max(0, l.resting-1)
	l.oldest.n, l.oldest.limit = 0, found.limit
	defer l.replaceCollections()
	for round := 1; ; round++ {
		l.st.drawSamples(&r, &budget, seed, now)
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

// addBest adds the best of the rated items to the candidates. Checking an item's prefix costs a CPU cache miss, so it
// checks only those that would otherwise make it into the result, several at a time.
func (l *lhdStore) addBest(batch []sampleRun) {
	found := &l.st.found
	var next [maxVictims]candidate
	for wanted := found.limit; wanted > 0; {
		n := 0
		for ; n < wanted; n++ {
			c, ok := l.ratings.byScore.pop(batch)
			if !ok || !found.wants(c) {
				break
			}
			if next[n] = c; !c.protected() {
				l.st.prefetchKey(c)
			}
		}
		for _, c := range next[:n] {
			if l.spares(c) {
				c.score &= 1<<scoreAgeBits - 1
			}
			found.add(c)
		}
		if n < wanted {
			return
		}
		wanted = found.limit - found.reaching(next[n-1].score)
	}
}

// spares reports whether a candidate is protected only because its prefix is small.
func (l *lhdStore) spares(c candidate) bool {
	s := &l.st.pages.at(c.pn).places[c.i]
	state, tagged := l.state(s)
	age := state.Age(l.shared.tick())
	if !tagged { // as in rateUntagged, assume that it was accessed just before LHD was enabled
		age = uint32(l.shared.tick())
	}
	if c.protected() || age >= l.shared.protection[lhd.Grades-1].Load() {
		return false
	}
	grade := int(l.st.prefixes.shared.small.Load().Of(l.st.key(s.ref)) * (lhd.Grades - 1))
	return age < l.shared.protection[grade].Load()
}
