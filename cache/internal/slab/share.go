package slab

import "math"

// A server has up to 256 allocators with dozens of classes each. So that their free cells do not fill a small cache,
// these sizes are at most a part of an allocator's share of maxmemory.
const (
	firstPart  = 1024 // the first chunks of a class
	keptPart   = 512  // the empty chunk that a class keeps
	sparsePart = 256  // a class whose records are not moved together
	pagedPart  = 96   // a small chunk that is enlarged to whole pages
	chunkPart  = 128  // a large chunk, whose free cells count until it is empty
	smallPart  = 32   // the small spare chunks
	sparePart  = 8    // all spare chunks

	unlimited = math.MaxInt
)

// SetShare tells the allocator its share of maxmemory in bytes, or 0 if there is none. It frees the empty chunks that
// are too large for this share. Call it after SetDense.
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
