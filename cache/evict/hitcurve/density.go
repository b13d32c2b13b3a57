package hitcurve

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
)

// The LHD (least hit density) eviction policy keeps each class of keys up to the age at which its hits no longer
// justify its memory. A class is a combination of size and hit count. This file counts reads and bytes by class and
// age, as an unlimited cache would see them, and then makes the same choice for any given size.

const (
	sizeClasses = 14 // one for less than 64 bytes, and one per doubling
	hitClasses  = 4  // 0, 1, 2-3, and 4 or more hits
	maxHits     = 4
	classes     = sizeClasses * hitClasses

	// Ages are measured as reuse distances. There are two buckets per doubling, from 1/64 of the memory to 64 times the
	// memory.
	ages = 24

	// LHD keeps the youngest keys regardless of their hits. minProtected is the smallest fraction of the memory that
	// they use: the most recently written quarter, plus the keys that were read in the same period.
	minProtected = 0.3

	// LHD chooses from a small sample of keys, which often doesn't include the rare large key that should be evicted.
	// It therefore loses at least this fraction of the gain that perfect choices would have over LRU. The value was
	// measured on caches with mixed sizes.
	minLostGain = 0.1

	// Counts.Fit raises minProtected and minLostGain by a handicap of up to maxHandicap.
	maxHandicap = 0.6
	fitSteps    = 5
)

func (e *entry) class() uint8 {
	size := min(bits.Len32(e.bytes/64), sizeClasses-1)
	return uint8(size*hitClasses + bits.Len8(e.hits))
}

func ageOf(distance float64, memory int64) uint8 {
	return uint8(min(max(0, ages/2+2*math.Log2(distance/float64(memory))), ages-1))
}

// cell holds the totals for keys of one class and one age, or several consecutive ages.
type cell struct{ reads, bytes float64 }

func (c cell) plus(d cell) cell          { return cell{c.reads + d.reads, c.bytes + d.bytes} }
func (c cell) times(factor float64) cell { return cell{c.reads * factor, c.bytes * factor} }

// density returns the reads per byte.
func (c cell) density() float64 { return c.reads / (c.bytes + 1) }

// cells holds the reads in a window and the mean bytes during it, by class and age.
type cells [classes][ages]cell

// add adds the cells for one part of a cache. overhead is the memory that the cache uses per byte of keys.
func (c *cells) add(part *cells, overhead float64) {
	for class := range part {
		for age, p := range &part[class] {
			c[class][age] = c[class][age].plus(cell{p.reads, p.bytes * overhead})
		}
	}
}

// missed returns the reads that would miss in a cache of the given size. The fraction protectedPart of that size is
// reserved for the youngest keys.
func (c *cells) missed(room, protectedPart float64) (reads float64) {
	var open [ages]float64 // the unprotected fraction of each age
	protected := protectedPart * room
	for age := range ages {
		bytes := 1.0
		for class := range c {
			bytes += c[class][age].bytes
		}
		kept := min(protected, bytes)
		open[age], protected, room = 1-kept/bytes, protected-kept, room-kept
	}
	// A key only reaches an age by being kept through the earlier ones, so merge each age with preceding ages that have
	// a lower density.
	var spans []cell
	for class := range c {
		first := len(spans)
		for age, s := range &c[class] {
			s = s.times(open[age])
			if s == (cell{}) {
				continue
			}
			for len(spans) > first && spans[len(spans)-1].density() <= s.density() {
				s, spans = s.plus(spans[len(spans)-1]), spans[:len(spans)-1]
			}
			spans = append(spans, s)
		}
	}
	slices.SortFunc(spans, func(a, b cell) int { return cmp.Compare(b.density(), a.density()) })
	for _, s := range spans {
		kept := min(room, s.bytes+1)
		reads, room = reads+s.reads*(1-kept/(s.bytes+1)), room-kept
	}
	return reads
}

// lhdMisses is the counterpart of lruMisses for LHD.
func (c *Counts) lhdMisses(bytes, handicap float64) float64 {
	perfect := (c.never + c.cells.missed(max(0, bytes), minProtected+handicap)) / (c.Hits + c.Misses)
	return perfect + (minLostGain+handicap)*(c.lruMisses(bytes)-perfect)
}

// Fit calibrates HitRate. The argument present is the size at which the counts were collected. Enough must be true.
//
// Unlike the model, real LHD also protects keys whose prefix uses little memory, and needs time to learn. Both make it
// behave more like LRU. So Fit raises the handicap until the sample misses as often as the cache does.
func (c *Counts) Fit(present float64) {
	c.correctNever()
	low, high := 0.0, maxHandicap
	for step := 0; step < fitSteps && c.cells != nil; step++ {
		if part := (low + high) / 2; c.lhdMisses(present, part) < c.Misses/(c.Hits+c.Misses) {
			low = part
		} else {
			high = part
		}
	}
	c.handicap = (low + high) / 2
}

// classRead records a read by its key's class and idle time bucket.
type classRead struct{ class, idle uint8 }

// densities collects the cells for a Tracker.
type densities struct {
	reads []classRead // since the last Tracker.Fold, which is due before the slice fills up

	// Tracker.Fold has no time to visit all cells. So instead of scaling the old counts in sums down, it increases
	// unit, the weight of new counts.
	sums    cells
	unit    float64
	surveys float64 // total weight of the key size surveys in sums; cells divides by it to get the mean

	unsurveyed uint64 // accesses since the keys' sizes were last added up (surveyed)
	surveyedAt int64  // in Unix milliseconds
}

// largestUnit keeps unit far from overflowing a float64.
const largestUnit = 1e100

// scale multiplies the weight of all earlier counts by factor.
func (d *densities) scale(factor float64) {
	if d.unit < largestUnit*factor {
		d.unit /= factor
		return
	}
	factor /= d.unit
	for class := range d.sums {
		for age, c := range &d.sums[class] {
			d.sums[class][age] = c.times(factor)
		}
	}
	d.unit, d.surveys = 1, d.surveys*factor
}

// foldDensities adds the reads since the last fold, and surveys the keys unless it did so very recently. ageOf maps
// each idle time bucket to an age.
func (t *Tracker) foldDensities(ageOf *[idleBuckets]uint8, uses uint64, now int64) {
	d := t.densities
	weight := d.unit * t.weight()
	for _, r := range d.reads {
		d.sums[r.class][ageOf[r.idle]].reads += weight
	}
	d.reads, d.unsurveyed = d.reads[:0], d.unsurveyed+uses
	if now >= d.surveyedAt && now < d.surveyedAt+minFoldMillis/2 {
		return
	}
	weight *= float64(d.unsurveyed)
	for i := range t.entries {
		if e := &t.entries[i]; e.id != 0 && !e.expired(now) && !t.pins(e) {
			d.sums[e.class()][ageOf[t.idleBucket(e)]].bytes += weight * float64(e.bytes)
		}
	}
	d.surveys += d.unit * float64(d.unsurveyed)
	d.unsurveyed, d.surveyedAt = 0, now
}

// cells returns a copy of the current cells.
func (d *densities) cells() *cells {
	result := new(cells)
	for class := range d.sums {
		for age, c := range &d.sums[class] {
			result[class][age] = cell{c.reads / d.unit, c.bytes / max(1, d.surveys)}
		}
	}
	return result
}
