package search

import "math/bits"

// bitset is a set of document numbers. The zero value is empty.
type bitset []uint64

func (s bitset) has(doc uint32) bool { return int(doc/64) < len(s) && s[doc/64]&(1<<(doc%64)) != 0 }

func (s *bitset) add(doc uint32) {
	if missing := int(doc/64) + 1 - len(*s); missing > 0 {
		*s = append(*s, make(bitset, missing)...)
	}
	(*s)[doc/64] |= 1 << (doc % 64)
}

// remove removes doc and reports whether it was in the set.
func (s bitset) remove(doc uint32) bool {
	had := s.has(doc)
	if had {
		s[doc/64] &^= 1 << (doc % 64)
	}
	return had
}

// firstAbsent returns the lowest number that is not in the set. The set must contain every number less than start.
func (s bitset) firstAbsent(start uint32) uint32 {
	for i := int(start / 64); i < len(s); i++ {
		if absent := ^s[i]; absent != 0 {
			return uint32(i*64 + bits.TrailingZeros64(absent))
		}
	}
	return uint32(len(s) * 64)
}
