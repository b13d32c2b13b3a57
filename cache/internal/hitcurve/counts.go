package hitcurve

// An estimate needs at least so many reads of tracked keys, and so many different keys.
const (
	leastReads = 1000
	leastKeys  = 100
)

// tolerance is the difference of hit rates that the error of the sample explains.
const tolerance = 0.01

// Counts describes the recent reads of a cache. Older reads count less, so the numbers are not whole.
type Counts struct {
	Hits, Misses float64 // that the cache has had

	// Estimates for all keys, from the sample:
	byDistance [distanceBuckets]float64 // reads, by the bytes with which LRU would just have hit
	never      float64                  // reads that would miss at any size

	// The size of the sample:
	sampled uint64
	keys    int
}

func (c *Counts) scale(factor float64) {
	c.Hits, c.Misses, c.never = c.Hits*factor, c.Misses*factor, c.never*factor
	for b, reads := range c.byDistance {
		if reads != 0 {
			c.byDistance[b] = reads * factor
		}
	}
}

// Add adds the counts of one part of a cache. The whole cache takes stretch bytes for each byte of that part's keys.
func (c *Counts) Add(part *Counts, stretch float64) {
	c.Hits, c.Misses, c.never = c.Hits+part.Hits, c.Misses+part.Misses, c.never+part.never
	c.sampled, c.keys = c.sampled+part.sampled, c.keys+part.keys
	for b, reads := range part.byDistance {
		if reads != 0 {
			middle := (bucketStart(b) + bucketStart(b+1)) / 2
			c.byDistance[bucket(uint64(middle*stretch))] += reads
		}
	}
}

// Enough reports whether the sample is large enough for HitRate.
func (c *Counts) Enough() bool {
	return c.sampled >= leastReads && c.keys >= leastKeys && c.Hits+c.Misses > 0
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

// HitRate estimates the hit rate with so many bytes, for a cache that has had the counts with present bytes. Both
// may be infinite. The result is between 0 and 1, and does not fall as bytes grow. The counts must be Enough.
func (c *Counts) HitRate(bytes, present float64) float64 {
	misses, lru := c.Misses/(c.Hits+c.Misses), c.lruMisses(present)
	if bytes >= present {
		// More memory avoids the same part of the avoidable misses as it would under LRU.
		if unavoidable := c.lruMisses(reach * present); unavoidable < lru && unavoidable < misses {
			misses -= (misses - unavoidable) * (lru - c.lruMisses(bytes)) / (lru - unavoidable)
		}
		return min(max(0, 1-misses), 1)
	}
	// A policy that misses less is like LRU with a multiple of the memory, and loses hits as that cache would.
	worth := 1.0
	for worth < reach && c.lruMisses(worth*present) > max(misses, c.lruMisses(reach*present))+tolerance {
		worth *= 1.05
	}
	return min(max(0, 1-misses-(c.lruMisses(worth*bytes)-c.lruMisses(worth*present))), 1)
}
