package hitcurve

import "math"

// An estimate needs at least minReads reads of tracked keys, and minKeys distinct keys.
const (
	minReads = 1000
	minKeys  = 100
)

// tolerance is the difference in hit rate that sampling error can explain.
const tolerance = 0.01

// lostError is the relative error in Counts.lost that sampling can explain.
const lostError = 0.05

// maxDoubt is the largest fraction of reads whose outcome at a given size may be uncertain. Above it, CanEstimate
// rejects that size.
const maxDoubt = 0.05

// Counts describes a cache's recent reads. Older reads have less weight, so the counts are not integers.
type Counts struct {
	Hits, Misses float64 // the cache's actual counts

	// Estimates for all keys, extrapolated from the sample:
	byDistance histogram // reads, by the smallest LRU cache size that would have hit
	never      float64   // reads that would miss at any size
	first      histogram // the part of c.never that added a key, by the total size of all keys at the time
	lost       float64   // reads that missed an evicted key
	repeated   float64   // the part of c.lost that followed another miss on the same key
	cells      *cells    // nil unless the policy is LHD
	handicap   float64   // how far real LHD falls short of its model; see Fit

	// The size of the sample:
	sampled uint64
	keys    int
}

// histogram counts reads, bucketed by a number of bytes.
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

// Add adds the counts for one part of a cache. share is that part's fraction of the evictable bytes, and overhead is
// the memory that the cache uses per byte of keys.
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

// CanEstimate reports whether enough keys have been seen to estimate the hit rate at the given size. The first read of
// a key counts as a miss. But if the keys seen until then would not have filled a cache of that size, it might have
// held the key from before tracking began, so the outcome of that read is uncertain.
func (c *Counts) CanEstimate(bytes float64) bool {
	doubt := 0.0
	for b := 0; b < distanceBuckets && middle(b) < bytes; b++ {
		doubt += c.first[b] * (1 - middle(b)/bytes)
	}
	return doubt <= maxDoubt*(c.Hits+c.Misses)
}

// Enough reports whether the sample is large enough for HitRate.
func (c *Counts) Enough() bool {
	return c.sampled >= minReads && c.keys >= minKeys && c.Hits+c.Misses > 0
}

// correctNever adjusts c.never so that the sample's misses agree with the cache's actual misses. A few hot keys that
// are often deleted or don't exist can cause most misses, and the sample has either too many of those keys or none.
// Misses on evicted keys (c.lost) are spread over many cold keys, so their estimate is reliable. All other actual
// misses therefore belong in c.never.
func (c *Counts) correctNever() {
	c.never = max(0, c.Misses-c.lost*(1+lostError), min(c.never, c.Misses-c.lost*(1-lostError)))
}

// lruMisses returns the fraction of reads that would miss in an LRU cache of the given size. It counts misses rather
// than hits, because the hits depend heavily on whether the few hottest keys happen to be in the sample.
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

// sampleMisses returns lhdMisses if the policy is LHD, and lruMisses otherwise.
func (c *Counts) sampleMisses(bytes float64) float64 {
	if c.cells == nil {
		return c.lruMisses(bytes)
	}
	return c.lhdMisses(bytes, c.handicap)
}

// unavoidable estimates the miss ratio that the cache would still have at the largest size that the sample covers.
// misses is the cache's actual miss ratio. sample and floor are the sample's miss ratios at the current size and at the
// largest size.
//
// A policy that misses less than LRU is assumed to do so at every size, so the floor is scaled down. The LHD model
// already includes its policy's gain, so its floor is used as is, unless that would leave almost no avoidable misses.
func (c *Counts) unavoidable(misses, sample, floor float64) float64 {
	if c.cells == nil {
		return min(floor, misses*floor/sample)
	}
	return min(floor, misses*math.Sqrt(floor/sample))
}

// HitRate estimates the hit rate of a cache with the given number of bytes. The argument present is the size at which
// the counts were collected. Either size may be infinite. The result is between 0 and 1, and never decreases as the
// size grows. Enough must be true.
func (c *Counts) HitRate(bytes, present float64) float64 {
	misses, sample := c.Misses/(c.Hits+c.Misses), c.sampleMisses(present)
	if bytes >= present {
		// More memory avoids the same fraction of the avoidable misses as it does in the sample.
		if floor := c.sampleMisses(reach * present); floor < sample {
			avoided := (sample - c.sampleMisses(bytes)) / (sample - floor)
			misses -= (misses - c.unavoidable(misses, sample, floor)) * avoided
		}
		return min(max(0, 1-misses), 1)
	}
	// An evicted key may be missed several times before a client stores it again. Assume that the extra keys that a
	// smaller cache would evict are missed as often as the currently evicted ones. The tolerance keeps a handful of
	// misses from dominating this factor.
	burst := 1 + c.repeated/max(c.lost-c.repeated, tolerance*(c.Hits+c.Misses))
	if c.cells != nil {
		return min(max(0, 1-misses-burst*(c.sampleMisses(bytes)-sample)), 1)
	}
	// A policy that misses less than LRU is modeled as LRU with proportionally more memory, and loses hits as that
	// cache would.
	worth := 1.0
	for worth < reach && c.lruMisses(worth*present) > max(misses, c.lruMisses(reach*present))+tolerance {
		worth *= 1.05
	}
	return min(max(0, 1-misses-burst*(c.lruMisses(worth*bytes)-c.lruMisses(worth*present))), 1)
}
