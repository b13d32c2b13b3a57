package hitcurve

import "math"

// An estimate needs at least so many reads of tracked keys, and so many different keys.
const (
	leastReads = 1000
	leastKeys  = 100
)

// tolerance is the difference of hit rates that the error of the sample explains.
const tolerance = 0.01

// lostError is the relative error of Counts.lost that the choice of the sample explains.
const lostError = 0.05

// mostDoubt is the part of the reads whose outcome may be open at a size that the counts still Know.
const mostDoubt = 0.05

// Counts describes the recent reads of a cache. Older reads count less, so the numbers are not whole.
type Counts struct {
	Hits, Misses float64 // that the cache has had

	// Estimates for all keys, from the sample:
	byDistance histogram // reads, by the bytes with which LRU would just have hit
	never      float64   // reads that would miss at any size
	first      histogram // those of them that have added a key, by the bytes of all keys until then
	lost       float64   // reads that have missed an evicted key
	repeated   float64   // those of them that came between another miss and the next write of their key
	cells      *cells    // nil: the policy is not LHD
	handicap   float64   // see Fit

	// The size of the sample:
	sampled uint64
	keys    int
}

// histogram has reads by a number of bytes.
type histogram [distanceBuckets]float64

func middle(b int) float64 { return (bucketStart(b) + bucketStart(b+1)) / 2 }

func (h *histogram) scale(factor float64) {
	for b, reads := range h {
		if reads != 0 {
			h[b] = reads * factor
		}
	}
}

func (h *histogram) add(part *histogram, stretch float64) {
	for b, reads := range part {
		if reads != 0 {
			h[bucket(uint64(middle(b)*stretch))] += reads
		}
	}
}

func (c *Counts) scale(factor float64) {
	c.Hits, c.Misses, c.never = c.Hits*factor, c.Misses*factor, c.never*factor
	c.lost, c.repeated = c.lost*factor, c.repeated*factor
	c.byDistance.scale(factor)
	c.first.scale(factor)
}

// Add adds the counts of one part of a cache, which has a share of the bytes that may be evicted. The cache takes
// overhead bytes for each byte of its keys.
func (c *Counts) Add(part *Counts, share, overhead float64) {
	c.Hits, c.Misses, c.never = c.Hits+part.Hits, c.Misses+part.Misses, c.never+part.never
	c.lost, c.repeated = c.lost+part.lost, c.repeated+part.repeated
	c.sampled, c.keys = c.sampled+part.sampled, c.keys+part.keys
	c.byDistance.add(&part.byDistance, overhead/share)
	c.first.add(&part.first, overhead/share)
	if part.cells != nil {
		if c.cells == nil {
			c.cells = new(cells)
		}
		c.cells.add(part.cells, overhead)
	}
}

// Know reports whether the counts have seen enough keys for an estimate with so many bytes. The first read of a key
// counts as a miss, but a cache that had been running for longer might have had it in the part that was not yet filled.
func (c *Counts) Know(bytes float64) bool {
	doubt := 0.0
	for b := 0; b < distanceBuckets && middle(b) < bytes; b++ {
		doubt += c.first[b] * (1 - middle(b)/bytes)
	}
	return doubt <= mostDoubt*(c.Hits+c.Misses)
}

// Enough reports whether the sample is large enough for HitRate.
func (c *Counts) Enough() bool {
	return c.sampled >= leastReads && c.keys >= leastKeys && c.Hits+c.Misses > 0
}

// correctNever makes the misses of the sample agree with those of the cache. A few hot keys that are often deleted, or
// that do not exist, may cause most misses, and the sample has too many of them or none. The misses of evicted keys are
// spread over many cold keys, so their estimate is good, and no memory would avoid the rest.
func (c *Counts) correctNever() {
	c.never = max(0, c.Misses-c.lost*(1+lostError), min(c.never, c.Misses-c.lost*(1-lostError)))
}

// lruMisses returns the part of the reads that would miss under LRU with so many bytes. It counts the misses and not
// the hits, because the hits depend much on whether the few hottest keys happen to be in the sample.
func (c *Counts) lruMisses(bytes float64) float64 {
	bytes = min(max(0, bytes), bucketStart(distanceBuckets))
	b := bucket(uint64(bytes))
	from, to := bucketStart(b), bucketStart(b+1)
	misses := c.never + c.byDistance[b]*(to-bytes)/(to-from)
	for _, reads := range c.byDistance[b+1:] {
		misses += reads
	}
	return misses / (c.Hits + c.Misses)
}

// sampleMisses is lruMisses, or the same for LHD if that is the policy.
func (c *Counts) sampleMisses(bytes float64) float64 {
	if c.cells == nil {
		return c.lruMisses(bytes)
	}
	return c.lhdMisses(bytes, c.handicap)
}

// unavoidable returns the misses that no size within reach avoids, if those of the sample fall to least. A policy that
// misses less than LRU does so at each size. The model of LHD already has the gain of its policy, so its figure counts
// unless it would leave nearly nothing to avoid.
func (c *Counts) unavoidable(misses, sample, least float64) float64 {
	if c.cells == nil {
		return min(least, misses*least/sample)
	}
	return min(least, misses*math.Sqrt(least/sample))
}

// HitRate estimates the hit rate with so many bytes, for a cache that has had the counts with present bytes. Both
// may be infinite. The result is between 0 and 1, and does not fall as bytes grow. The counts must be Enough.
func (c *Counts) HitRate(bytes, present float64) float64 {
	misses, sample := c.Misses/(c.Hits+c.Misses), c.sampleMisses(present)
	if bytes >= present {
		// More memory avoids the same part of the avoidable misses as it does in the sample.
		if least := c.sampleMisses(reach * present); least < sample {
			avoided := (sample - c.sampleMisses(bytes)) / (sample - least)
			misses -= (misses - c.unavoidable(misses, sample, least)) * avoided
		}
		return min(max(0, 1-misses), 1)
	}
	// Each further key that a smaller cache lacks is missed as often as the present ones are, until a client stores it.
	// The tolerance keeps a handful of misses from deciding this.
	burst := 1 + c.repeated/max(c.lost-c.repeated, tolerance*(c.Hits+c.Misses))
	if c.cells != nil {
		return min(max(0, 1-misses-burst*(c.sampleMisses(bytes)-sample)), 1)
	}
	// A policy that misses less is like LRU with a multiple of the memory, and loses hits as that cache would.
	worth := 1.0
	for worth < reach && c.lruMisses(worth*present) > max(misses, c.lruMisses(reach*present))+tolerance {
		worth *= 1.05
	}
	return min(max(0, 1-misses-burst*(c.lruMisses(worth*bytes)-c.lruMisses(worth*present))), 1)
}
