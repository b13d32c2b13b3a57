package slab

import "bytes"

// Scramble moves all chunks to new memory and zeroes the old memory. Every Ref stays valid, but slices returned by At
// don't. Tests call it wherever records may move, to expose code that keeps a slice for too long.
func (s *Allocator) Scramble() {
	for number, old := range s.memory {
		if old.start != nil {
			s.memory[number].start = &bytes.Clone(old.bytes())[0]
			clear(old.bytes())
		}
	}
}
