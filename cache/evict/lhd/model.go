package lhd

import (
	"math"
	"slices"
)

// TurnTicks is the length of a turn, which is the time that a cache without hits takes to write as much as it holds.
const TurnTicks = 64

// SweepTicks is the period of the sweep, in which each shard actor visits its keys and reports their cells to
// Model.Saw.
const SweepTicks = 64

// HitProgress is how much a hit advances the model's clock, in units of progress; see TickProgress. A new key counts
// for more, because it takes up memory and so causes evictions. Hits still count, so that keys age even when nothing is
// written.
const HitProgress = 1

// insertProgress is how much a new key of mean size advances the clock.
const insertProgress = 2

const (
	// minTick is the progress per tick in a cache with very few keys.
	minTick = 8

	// The waits are recomputed every updateTicks ticks, but only after enough progress to amortize the cost.
	updateTicks    = 16
	updateProgress = 4096
	// decay is the fraction of its counts that the model keeps at each update. The half-life is about 12 turns.
	decay = 0.985
)

// Model learns each cell's wait, which is how long the cache must keep such a key to earn one hit. In the zero value
// the waits grow with age, so a new model behaves like LRU.
type Model struct {
	hits     [Cells]float32
	exposure [Cells]float32 // total ticks that keys have spent in each cell

	now      Tick
	progress int // since the last tick

	updated     Tick // when the waits were last computed
	sinceUpdate int  // progress since then
}

// Waits holds, for each cell, the number of ticks that its keys must be kept per hit. All waits are positive.
type Waits [Cells]float32

// Now returns the current tick.
func (m *Model) Now() Tick { return m.now }

// TickProgress returns the progress per tick for a cache with the given number of keys.
func TickProgress(keys int) int { return max(minTick, keys*insertProgress/TurnTicks) }

// InsertProgress returns how much a new key advances the clock. Large keys count for more, because otherwise a flood of
// them would stay young until it had pushed out all small keys. But no key counts for more than half a tick, so that
// one huge key doesn't make all the others old.
func InsertProgress(bytes, meanBytes, tickProgress int) int {
	if bytes <= meanBytes {
		return insertProgress
	}
	return min(insertProgress*bytes/max(1, meanBytes), tickProgress/2)
}

// Advance advances the clock by progress, for a cache with the given number of keys. It reports whether Update is due.
func (m *Model) Advance(progress, keys int) (due bool) {
	m.progress += progress
	m.sinceUpdate += progress
	if tick := TickProgress(keys); m.progress >= tick {
		m.now++
		// Limit the carry. Ticks get shorter when many keys are deleted, and that must not make time jump.
		m.progress = min(m.progress-tick, tick)
	}
	return m.now-m.updated >= updateTicks && m.sinceUpdate >= updateProgress
}

// Hit counts one hit in each of the given cells.
func (m *Model) Hit(cells []Cell) {
	for _, c := range cells {
		m.hits[c]++
	}
}

// Saw counts the keys that a sweep found in the given cells. Each accounts for the SweepTicks ticks until the next
// sweep.
func (m *Model) Saw(cells []Cell) {
	for _, c := range cells {
		m.exposure[c] += SweepTicks
	}
}

// Update computes the waits, and then decays the counts.
func (m *Model) Update(waits *Waits) {
	m.updated, m.sinceUpdate = m.now, 0
	usual := m.usualWaits()
	for first := 0; first < Cells; first += ages {
		var rates [ages]float32
		for age := range rates {
			// As a prior, each cell gets one hit at the usual rate, which dominates until the cell has its own counts.
			rates[age] = (m.hits[first+age] + 1) / (m.exposure[first+age] + usual[age])
		}
		bestWaits((*[ages]float32)(waits[first:]), &rates)
	}
	for c := range Cells {
		m.hits[c], m.exposure[c] = decayed(m.hits[c]), decayed(m.exposure[c])
	}
}

// regularHits is the number of hits at which a key counts as regularly read.
const regularHits = 3

// PreferRegular favors regularly read keys that are due for another read, up to an age of ageLimit. It makes their
// waits shorter than those of unread keys of a common kind that are at least as old. All hits on a polled key come at
// the same age, so by the counts alone it would look hopeless as soon as a poll is slightly late.
func (m *Model) PreferRegular(w *Waits, ageLimit uint32) {
	unread, last, common := float32(math.MaxFloat32), int(bucket(min(ageLimit, tickMask))), m.commonKinds()
	for age := ages - 1; age >= 0; age-- {
		for kind, is := range common {
			if is {
				unread = min(unread, w[kind*ages+age])
			}
		}
		for class := kinds + (regularHits-1)*gaps; class < classes && age <= last; class++ {
			if age >= class%gaps*gapBuckets {
				w[class*ages+age] = min(w[class*ages+age], unread*0.9)
			}
		}
	}
}

// commonKinds returns the kinds that have at least a quarter of the largest kind's exposure. Rarer kinds are a poor
// basis for comparison, because their waits come mostly from usualWaits, which hot keys make short.
func (m *Model) commonKinds() (common [kinds]bool) {
	var exposure [kinds]float32
	for cell, ticks := range m.exposure[:kinds*ages] {
		exposure[cell/ages] += ticks
	}
	largest := slices.Max(exposure[:])
	for kind, ticks := range exposure {
		common[kind] = ticks >= largest/4
	}
	return common
}

// decayed returns a count's value after an update. Tiny counts become 0, because arithmetic on denormals is slow.
func decayed(count float32) float32 {
	if count < 1e-6 {
		return 0
	}
	return count * decay
}

// usualWaits returns the ticks between hits for each age, regardless of class. An age with no data gets a wait that is
// proportional to the age. The factor is fitted to the data for all ages. If it were fixed, a cache without hits would
// give the shortest waits to the high ages that few keys have reached, and would evict its newest keys.
func (m *Model) usualWaits() (waits [ages]float32) {
	var hits, exposure, scale [ages]float32
	allHits, allExposure, end := float32(1), float32(4), float32(0) // without any data, the factor is 4
	for age := range ages {
		for c := age; c < Cells; c += ages {
			hits[age] += m.hits[c]
			exposure[age] += m.exposure[c]
		}
		end += width(age)
		scale[age] = end + 4
		allHits, allExposure = allHits+hits[age], allExposure+exposure[age]/scale[age]
	}
	for age := range waits {
		waits[age] = (exposure[age] + scale[age]*allExposure/allHits) / (hits[age] + 1)
	}
	return waits
}

// span describes what happens to a key that the cache keeps through a run of consecutive age buckets.
type span struct {
	hit    float32 // the probability of a hit
	ticks  float32 // expected time until the hit or the end of the span, whichever is first
	misses float32 // 1 - hit, stored because the subtraction would lose precision
}

// then returns the span that consists of s followed by next.
func (s span) then(next span) span {
	return span{s.hit + s.misses*next.hit, s.ticks + s.misses*next.ticks, s.misses * next.misses}
}

// bestWaits converts one class's hit rates to waits. The wait for an age is the minimum time per hit over all later
// ages at which the cache could give up on the key. A key is therefore kept through a quiet age if a busy one follows.
//
// It works from old to young, keeping the best spans of the later ages on a stack. A span is merged with the next one
// for as long as that lowers its wait.
func bestWaits(waits, rates *[ages]float32) {
	var later [ages]span
	n := 0
	for age := ages - 1; age >= 0; age-- {
		x := rates[age] * width(age)
		s := span{misses: 1 / (1 + x + x*x/2)} // about exp(-x)
		s.hit = s.misses * (x + x*x/2)
		s.ticks = s.hit / rates[age]
		for ; n > 0 && later[n-1].ticks*s.hit < s.ticks*later[n-1].hit; n-- {
			s = s.then(later[n-1])
		}
		later[n], waits[age] = s, s.ticks/s.hit
		n++
	}
}
