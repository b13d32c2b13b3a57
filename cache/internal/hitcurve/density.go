package hitcurve

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
)

// LHD keeps each class of keys up to the age at which its hits no longer pay for its memory. This file counts the reads
// and the bytes by class and age, as a cache without a limit would have them, and makes the same choice for any size.

const (
	sizeClasses = 14 // up to 64 bytes, and one for each doubling
	hitClasses  = 4  // 0, 1, 2-3 and more hits
	mostHits    = 4
	classes     = sizeClasses * hitClasses

	// An age is a distance. There are two for each doubling, from 1/64 of the memory to 64 times as much.
	ages = 24

	// LHD keeps the youngest keys whatever they earn. They take at least this part of the memory: the quarter that was
	// written last, and the keys that were read meanwhile.
	leastProtected = 0.3

	// LHD chooses among a few sampled keys, which often lack the rare large one that should leave. So it does not get
	// at least this part of the gain that a perfect choice has over LRU. The value comes from caches with mixed sizes.
	leastLostGain = 0.1

	// Counts.Fit raises both parts by a handicap.
	mostHandicap = 0.6
	fitSteps     = 5
)

func (e *entry) class() uint8 {
	size := min(bits.Len32(e.bytes/64), sizeClasses-1)
	return uint8(size*hitClasses + bits.Len8(e.hits))
}

func ageOf(distance float64, memory int64) uint8 {
	return uint8(min(max(0, ages/2+2*math.Log2(distance/float64(memory))), ages-1))
}

// cell has the keys of one class and age, or of several ages in a row.
type cell struct{ reads, bytes float64 }

func (c cell) plus(d cell) cell          { return cell{c.reads + d.reads, c.bytes + d.bytes} }
func (c cell) times(factor float64) cell { return cell{c.reads * factor, c.bytes * factor} }

// density returns the reads for each byte.
func (c cell) density() float64 { return c.reads / (c.bytes + 1) }

// cells has the reads of a window, and the mean bytes in it.
type cells [classes][ages]cell

// add adds the cells of one part of a cache, which takes overhead bytes for each byte of its keys.
func (c *cells) add(part *cells, overhead float64) {
	for class := range part {
		for age, p := range &part[class] {
			c[class][age] = c[class][age].plus(cell{p.reads, p.bytes * overhead})
		}
	}
}

// missed returns the reads that would miss in a cache of some size, a part of which has the youngest keys.
func (c *cells) missed(room, protectedPart float64) (reads float64) {
	var open [ages]float64 // the part of each age that is not protected
	protected := protectedPart * room
	for age := range ages {
		bytes := 1.0
		for class := range c {
			bytes += c[class][age].bytes
		}
		kept := min(protected, bytes)
		open[age], protected, room = 1-kept/bytes, protected-kept, room-kept
	}
	// A key reaches an age only if it has stayed through the ones before. So an age joins those that earn less.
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

// lhdMisses is lruMisses for LHD.
func (c *Counts) lhdMisses(bytes, handicap float64) float64 {
	perfect := (c.never + c.cells.missed(max(0, bytes), leastProtected+handicap)) / (c.Hits + c.Misses)
	return perfect + (leastLostGain+handicap)*(c.lruMisses(bytes)-perfect)
}

// Fit prepares HitRate for a cache that has had the counts with present bytes. LHD also spares small prefixes, which
// the sample does not know, and it needs time to learn. Both make it more like LRU. So Fit raises the handicap until
// the sample misses as often as the cache. The counts must be Enough.
func (c *Counts) Fit(present float64) {
	c.correctNever()
	low, high := 0.0, mostHandicap
	for step := 0; step < fitSteps && c.cells != nil; step++ {
		if part := (low + high) / 2; c.lhdMisses(present, part) < c.Misses/(c.Hits+c.Misses) {
			low = part
		} else {
			high = part
		}
	}
	c.handicap = (low + high) / 2
}

// classRead is a read by the class and the bucket of the idle time that its key had.
type classRead struct{ class, idle uint8 }

// densities collects the cells of a Tracker.
type densities struct {
	reads []classRead // since the last fold, which comes before the capacity is reached

	// Old counts do not shrink, because a fold has no time to visit all cells. New ones count unit times instead.
	sums    cells
	unit    float64
	surveys float64 // the sum of the weights with which the bytes were added

	unsurveyed uint64 // uses since the last survey
	surveyedAt int64  // in Unix milliseconds
}

// largestUnit is far from the limit of a float64.
const largestUnit = 1e100

// scale makes all earlier counts worth a part of what they were.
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

// foldDensities adds the reads since the last fold, and surveys the keys unless it has just done so. ageOf has the age
// for each bucket of idle times.
func (t *Tracker) foldDensities(ageOf *[idleBuckets]uint8, uses uint64, now int64) {
	d := t.densities
	weight := d.unit * t.weight()
	for _, r := range d.reads {
		d.sums[r.class][ageOf[r.idle]].reads += weight
	}
	d.reads, d.unsurveyed = d.reads[:0], d.unsurveyed+uses
	if now >= d.surveyedAt && now < d.surveyedAt+leastFoldMillis/2 {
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

// cells returns a copy of the present cells.
func (d *densities) cells() *cells {
	result := new(cells)
	for class := range d.sums {
		for age, c := range &d.sums[class] {
			result[class][age] = cell{c.reads / d.unit, c.bytes / max(1, d.surveys)}
		}
	}
	return result
}
