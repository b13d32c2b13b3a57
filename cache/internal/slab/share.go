package slab

import "math"

// A server has up to 256 allocators with dozens of classes each. To keep their free cells from filling a small cache,
// each of the following sizes is limited to the allocator's share of maxmemory divided by the constant.
const (
	firstPart  = 1024 // a class's first chunks
	keptPart   = 512  // the empty chunk that a class keeps
	sparsePart = 256  // a class that is exempt from compaction
	pagedPart  = 96   // a small chunk that is enlarged to whole pages
	chunkPart  = 128  // a large chunk, whose free cells count until it is empty
	smallPart  = 32   // the small spare chunks
	sparePart  = 8    // all spare chunks

	unlimited = math.MaxInt
)

// SetShare tells the allocator its share of maxmemory in bytes, or 0 if there is no limit. It frees any empty chunks
// that are too large for that share. Call it after SetDense.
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
