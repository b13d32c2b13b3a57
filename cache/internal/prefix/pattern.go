package prefix

import (
	"cmp"
	"maps"
	"slices"
)

// pattern stands for the keys of a class that have the same words behind the prefix, whatever ids lie between them.
// It tells user:17:session from user:17:profile, and also the prefixes for which the Table has no room or too few keys.
type pattern struct {
	class uint32
	words uint32 // their hash, or rareWords
}

// rareWords stands for all patterns with fewer than leastKeys sampled names. They count as one, because in free text
// each name has a pattern of its own, and each would seem small.
const rareWords = 0

// pattern returns the pattern of a key of a class. It does not allocate.
func (t *Table) pattern(class int, key []byte) pattern {
	const basis, prime = 2166136261, 16777619 // of FNV-1a
	rest, words := key[len(t.Name(class)):min(len(key), keptBytes)], uint32(basis)
	for i := 0; i < len(rest); i++ {
		start, kinds := i, uint8(0)
		for ; i < len(rest) && byteKinds[rest[i]] != 0; i++ {
			kinds |= byteKinds[rest[i]]
		}
		if kinds&^hexLetter == otherLetter { // a part of a UUID may have only letters
			for _, b := range rest[start:i] {
				words = (words ^ uint32(b)) * prime
			}
		}
	}
	return pattern{uint32(class), words}
}

const digit, hexLetter, otherLetter = 1, 2, 4

// byteKinds has the kind of each byte, or 0 for a separator. Comparisons would be mispredicted throughout a random id.
var byteKinds = func() (kinds [256]uint8) {
	for i := range kinds {
		switch b := byte(i); {
		case b-'0' <= 9:
			kinds[i] = digit
		case b|0x20-'a' < 6:
			kinds[i] = hexLetter
		case isLetter(b):
			kinds[i] = otherLetter
		}
	}
	return kinds
}()

// patternSizes has the sampled names and the evictable bytes of each pattern.
type patternSizes map[pattern]patternSize

type patternSize struct {
	names int
	bytes float64
}

func (s patternSizes) add(p pattern, bytes float64) {
	s[p] = patternSize{s[p].names + 1, s[p].bytes + bytes}
}

// sorted returns the patterns in a fixed order.
func (s patternSizes) sorted() []pattern {
	return slices.SortedFunc(maps.Keys(s), func(a, b pattern) int {
		return cmp.Or(cmp.Compare(a.class, b.class), cmp.Compare(a.words, b.words))
	})
}

// mergeRare replaces the rare patterns of each of so many classes by one, which also stands for the unsampled ones.
func (s patternSizes) mergeRare(classes int) {
	rare := make([]float64, classes)
	for _, p := range s.sorted() {
		if size := s[p]; size.names < leastKeys {
			rare[p.class] += size.bytes
			delete(s, p)
		}
	}
	for class, bytes := range rare {
		s.add(pattern{uint32(class), rareWords}, bytes)
	}
}
