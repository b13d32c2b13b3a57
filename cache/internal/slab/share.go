package slab

import "math"

// A server has many allocators with dozens of classes each. To keep their free cells from filling a small cache,
// several sizes are capped at a fraction of the allocator's share of maxmemory. These constants are the divisors, and
// each comment says what is capped.
const (
	firstPart  = 1024 // a class's first chunks
	keptPart   = 512  // the empty chunk that a class keeps
	sparsePart = 256  // a class that is exempt from compaction
	pagedPart  = 96   // a small chunk that is enlarged to whole pages
	chunkPart  = 128  // a large chunk; this cap is never below 64 KiB
	smallPart  = 32   // the small spare chunks
	sparePart  = 8    // all spare chunks

	unlimited = math.MaxInt
)

// SetShare tells the allocator its share of maxmemory in bytes, or 0 if there is no limit. It frees any empty chunks
// that are too large for that share. Call it after SetDense, which resets the Density that SetShare adjusts.
func (s *Allocator) SetShare(bytes int) {
	if bytes == 0 {
		s.share = unlimited
		return
	}
	s.share = bytes
	s.Density.From = min(s.Density.From, bytes/sparsePart)
	for number := range s.chunks {
		if c := &s.chunks[number]; c.listed && c.live == 0 {
			s.empty(int32(number))
		}
	}
	s.LimitSpare(bytes / sparePart)
}
