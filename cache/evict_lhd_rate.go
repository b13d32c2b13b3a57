package cache

import (
	"math"
	"math/bits"

	"duva/cache/evict/lhd"
)

// scoreAgeBits is the width of the age field, which is the low part of an LHD score. The high part holds the float32
// bits of the cost of a hit: the item's size times the expected ticks per hit. Of two items with equal cost, the older
// is therefore evicted first. A protected item (see evict_promises.go) has a cost of 0.
const scoreAgeBits = 16

// ratings holds the items of one batch of samples, ranked in two ways.
type ratings struct {
	byScore, byAge tournament
}

// rate implements store.rate for LHD. It also adds the oldest items to l.oldest.
func (l *lhdStore) rate(batch []sampleRun, now Millis) {
	if l.ratings == nil {
		l.ratings = new(ratings)
	}
	clear(l.ratings.byScore.entries[:len(batch)])
	clear(l.ratings.byAge.entries[:len(batch)])
	var unsized [sampleBatch]uint32
	for n := range batch {
		unsized[n] = l.rateRun(&batch[n], n, batch[n].items, false, now)
	}
	for n := range batch {
		if unsized[n] != 0 {
			l.rateRun(&batch[n], n, unsized[n], true, now)
		}
	}
	l.ratings.byScore.start(len(batch))
	l.ratings.byAge.start(len(batch))
	l.addBest(batch)
	for {
		c, ok := l.ratings.byAge.pop(batch)
		if !ok || c.score < uint64(l.shared.protection[0].Load()) || !l.oldest.wants(c) {
			return
		}
		l.oldest.add(c)
	}
}

// rateRun enters the given items of the nth run of a batch into l.ratings. Expired items become candidates right away.
//
// The size of some items is only known from their records. Unless prefetched is set, rateRun just prefetches those and
// returns them for a second call.
func (l *lhdStore) rateRun(r *sampleRun, n int, items uint32, prefetched bool, now Millis) (unsized uint32) {
	st, waits, tick, protection := l.st, &l.shared.waits, l.shared.tick(), l.shared.protection[0].Load()
	external, mayBeDue, ages := st.externalCell(), *st.minimum(r.pn) <= now, uint32(0)
	st.found.samples += bits.OnesCount32(items)
	for ; items != 0; items &= items - 1 {
		at, i := r.lowest(items)
		s := &r.page.places[i]
		var score, age uint64
		if state, tagged := l.state(s); tagged {
			cell := st.slabs.Size(s.ref)
			size := cell + placeBytes
			if !s.fillsCell(cell, external) && state.Age(tick) >= protection {
				if !prefetched {
					st.slabs.Prefetch(s.ref, keyPrefetch)
					unsized |= 1 << at
					continue
				}
				size = l.ratedSize(r.pn, i, s)
			}
			cost := math.Float32bits(waits[state.Cell(tick)].load() * float32(size))
			ages, age = ages+state.Age(tick), uint64(state.Age(tick))
			cost &^= uint32((int64(age) - int64(protection)) >> 63) // 0 if protected; a branch would be unpredictable
			score = uint64(cost)<<scoreAgeBits | age
		} else {
			score, age = l.rateUntagged(s, tick, now)
		}
		l.ratings.byAge.set(n, at, age)
		if mayBeDue && s.meta&metaDeadline != 0 && st.deadline(r.pn, i) <= now {
			st.found.add(candidate{expiredScore, r.pn, i})
		} else {
			l.ratings.byScore.set(n, at, score)
		}
	}
	st.found.samples -= bits.OnesCount32(unsized)
	st.found.idle += Millis(float32(ages) * l.shared.tickMillis.load())
	return unsized
}

// rateUntagged returns the score and the age of an item that has not been accessed under LHD.
func (l *lhdStore) rateUntagged(s *place, tick lhd.Tick, now Millis) (score, age uint64) {
	idle := l.untaggedIdle(s, now)
	l.st.found.idle += idle
	score = l.untaggedScore(s, now)
	// If LHD was enabled so recently that the last access may still be within the protection age, the cost is 0.
	if uint32(tick) < l.shared.protection[0].Load() {
		score &= 1<<scoreAgeBits - 1
	}
	return score, untaggedAge + uint64(idle)
}

// tournament yields the items in a batch of samples from the highest score down, without sorting the many that are never
// asked for. It has one round per run and a final. Neither has a branch to mispredict.
type tournament struct {
	entries [sampleBatch][runPlaces]rankEntry
	winners [sampleBatch]rankEntry
}

// rankEntry is 0 for a place without an item. Otherwise it has these bit fields:
//
//	| 1 | score 53 | run 5 | position in the run 5 |
type rankEntry uint64

const rankPositions = 1 << 10

// set enters the item at a position in the nth run.
func (t *tournament) set(n int, at uint32, score uint64) {
	t.entries[n][at%runPlaces] = rankEntry(1<<63 | score*rankPositions | uint64(n)*runPlaces | uint64(at))
}

// start plays the rounds for a batch with the given number of runs, once all of its items have been entered.
func (t *tournament) start(runs int) {
	clear(t.winners[runs:])
	for n := range runs {
		t.winners[n] = highest(t.entries[n][:])
	}
}

// pop removes and returns the item with the highest score. ok is false if none is left.
func (t *tournament) pop(batch []sampleRun) (c candidate, ok bool) {
	e := highest(t.winners[:])
	if e == 0 {
		return candidate{}, false
	}
	n, at := e%rankPositions/runPlaces, uint32(e%runPlaces)
	t.entries[n][at] = 0
	t.winners[n] = highest(t.entries[n][:])
	return candidate{uint64(e&^(1<<63)) / rankPositions, batch[n].pn, batch[n].first + at}, true
}

// highest is like slices.Max, for a length that is a multiple of four. Its comparisons don't wait for one another.
func highest(entries []rankEntry) (e rankEntry) {
	for ; len(entries) >= 4; entries = entries[4:] {
		e = max(e, max(max(entries[0], entries[1]), max(entries[2], entries[3])))
	}
	return e
}
