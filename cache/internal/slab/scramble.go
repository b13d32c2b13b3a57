package slab

import "bytes"

// Scramble moves all chunks to new memory, and overwrites the old memory. Each Ref stays valid, but no result of At
// does. Tests call it where records may move, so that a slice which is kept too long always shows.
func (s *Allocator) Scramble() {
	for number, old := range s.memory {
		if old.start != nil {
			s.memory[number].start = &bytes.Clone(old.bytes())[0]
			clear(old.bytes())
		}
	}
}
