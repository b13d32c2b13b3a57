package lhd

import (
	"math"
	"slices"
)

// TurnTicks is the length of a turn: the time in which a cache without hits writes as much as it holds.
const TurnTicks = 64

// SweepTicks is the time in which the owner of keys looks at each of them once, and reports its cell to Model.Saw.
const SweepTicks = 64

// HitProgress is the progress that a hit makes. A new key counts more, because only new keys cause evictions. Hits
// count all the same, so that keys age while nothing is written.
const HitProgress = 1

// insertProgress is that of a new key of the mean size.
const insertProgress = 2

const (
	// leastTick is the progress of a tick in a cache with very few keys.
	leastTick = 8

	// The waits are computed anew after so many ticks, but only after so much progress that this costs little.
	updateTicks    = 16
	updateProgress = 4096
	// decay is the part of its counts that the model keeps at an update. Their half-life is about 12 turns.
	decay = 0.985
)

// Model learns from the hits of all keys how long the cache must keep a key for each hit. The zero value has no data,
// and its waits grow with the age, so it begins like LRU.
type Model struct {
	hits     [Cells]float32
	exposure [Cells]float32 // the ticks that keys have spent in each cell

	now      Tick
	progress int // since the last tick

	updated     Tick // when the waits were computed
	sinceUpdate int  // progress since then
}

// Waits has for each cell the ticks that its keys have to stay for each hit. They are positive.
type Waits [Cells]float32

// Now returns the present tick.
func (m *Model) Now() Tick { return m.now }

// TickProgress returns the progress of one tick in a cache with so many keys.
func TickProgress(keys int) int { return max(leastTick, keys*insertProgress/TurnTicks) }

// InsertProgress returns the progress that a new key makes. A large key counts more. Otherwise a flood of them would
// stay young until it had driven out all small keys. But no key counts more than half a tick, so that one huge key does
// not make all others old.
func InsertProgress(bytes, meanBytes, tickProgress int) int {
	if bytes <= meanBytes {
		return insertProgress
	}
	return min(insertProgress*bytes/max(1, meanBytes), tickProgress/2)
}

// Advance adds the progress of some requests to the time of a cache with so many keys. It reports whether it is time
// for Update.
func (m *Model) Advance(progress, keys int) (due bool) {
	m.progress += progress
	m.sinceUpdate += progress
	if tick := TickProgress(keys); m.progress >= tick {
		m.now++
		m.progress = min(m.progress-tick, tick) // a flush shortens the ticks, and must not make time jump
	}
	return m.now-m.updated >= updateTicks && m.sinceUpdate >= updateProgress
}

// Hit counts hits in these cells.
func (m *Model) Hit(cells []Cell) {
	for _, c := range cells {
		m.hits[c]++
	}
}

// Saw counts keys that a sweep has found in these cells. Each stands for the SweepTicks until the next sweep.
func (m *Model) Saw(cells []Cell) {
	for _, c := range cells {
		m.exposure[c] += SweepTicks
	}
}

// Update computes the waits, and then lets the counts decay.
func (m *Model) Update(waits *Waits) {
	m.updated, m.sinceUpdate = m.now, 0
	usual := m.usualWaits()
	for first := 0; first < Cells; first += ages {
		var rates [ages]float32
		for age := range rates {
			// Each cell begins with one hit at the usual rate, which decides until it has counts of its own.
			rates[age] = (m.hits[first+age] + 1) / (m.exposure[first+age] + usual[age])
		}
		bestWaits((*[ages]float32)(waits[first:]), &rates)
	}
	for c := range Cells {
		m.hits[c], m.exposure[c] = decayed(m.hits[c]), decayed(m.exposure[c])
	}
}

// regularHits is the number of hits from which a key counts as read regularly.
const regularHits = 3

// PreferRegular makes a key that was read regularly, and is due again, wait less than any that was never read and is at
// least as old. All hits of a polled key come at one age, so by the counts alone it would be hopeless as soon as it is
// a little late. The preference ends at the age until.
func (m *Model) PreferRegular(w *Waits, until uint32) {
	unread, last, common := float32(math.MaxFloat32), int(bucket(min(until, tickMask))), m.commonKinds()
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

// commonKinds returns the kinds that have at least a quarter as many keys as the largest. The waits of the others are
// mostly those of usualWaits, which hot keys make short.
func (m *Model) commonKinds() (common [kinds]bool) {
	var exposure [kinds]float32
	for cell, ticks := range m.exposure[:kinds*ages] {
		exposure[cell/ages] += ticks
	}
	most := slices.Max(exposure[:])
	for kind, ticks := range exposure {
		common[kind] = ticks >= most/4
	}
	return common
}

// decayed returns a count after an update. A tiny one becomes 0, because denormal numbers are slow.
func decayed(count float32) float32 {
	if count < 1e-6 {
		return 0
	}
	return count * decay
}

// usualWaits returns for each age the ticks between two hits, regardless of the class. An age without data of its own
// gets a wait in proportion to the age, by the factor that fits all ages together. With a fixed factor, a cache without
// hits would prefer the ages that few keys have reached, and evict its newest keys.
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

// span describes what happens to a key that the cache keeps through some consecutive buckets.
type span struct {
	hit    float32 // the probability of a hit
	ticks  float32 // the expected time until the hit, or else until the end of the span
	misses float32 // 1 - hit; a field, because the subtraction would lose a small probability
}

// then returns the span that consists of s and the next one.
func (s span) then(next span) span {
	return span{s.hit + s.misses*next.hit, s.ticks + s.misses*next.ticks, s.misses * next.misses}
}

// bestWaits turns the rates of hits of one class into waits. The wait of an age is the least time for each hit, over
// all later ages at which the cache could give up on the key. So a key stays through a quiet age if a busy one follows.
//
// It goes from old to young, and keeps the best spans of the later ages on a stack. A span joins the next one for as
// long as that lowers its wait.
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
