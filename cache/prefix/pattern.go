package prefix

import (
	"cmp"
	"maps"
	"slices"
)

// pattern represents the keys in a class that have the same words after the prefix, ignoring any IDs between them. It
// distinguishes user:17:session from user:17:profile, and also distinguishes prefixes that didn't fit in the Table or
// had too few keys.
type pattern struct {
	class uint32
	words uint32 // hash of the words, or rareWords
}

// rareWords represents all patterns with fewer than minKeys sampled names. They are merged because in free text every
// name has its own pattern, and each would look small.
const rareWords = 0

// pattern returns the pattern of a key in the given class. It does not allocate.
func (t *Table) pattern(class int, key []byte) pattern {
	const basis, prime = 2166136261, 16777619 // FNV-1a parameters
	rest, words := key[len(t.Name(class)):min(len(key), keptBytes)], uint32(basis)
	for i := 0; i < len(rest); i++ {
		start, kinds := i, uint8(0)
		for ; i < len(rest) && byteKinds[rest[i]] != 0; i++ {
			kinds |= byteKinds[rest[i]]
		}
		// A token is a word if it has no digits and at least one non-hex letter. Others may be part of an ID.
		if kinds&^hexLetter == otherLetter {
			for _, b := range rest[start:i] {
				words = (words ^ uint32(b)) * prime
			}
		}
	}
	return pattern{uint32(class), words}
}

const digit, hexLetter, otherLetter = 1, 2, 4

// byteKinds maps each byte to its kind, or to 0 for a separator. Using comparisons would cause branch mispredictions
// throughout a random ID.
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

// patternSizes holds the number of sampled names and the evictable bytes for each pattern.
type patternSizes map[pattern]patternSize

type patternSize struct {
	names int
	bytes float64
}

func (s patternSizes) add(p pattern, bytes float64) {
	s[p] = patternSize{s[p].names + 1, s[p].bytes + bytes}
}

// sorted returns the patterns in a deterministic order.
func (s patternSizes) sorted() []pattern {
	return slices.SortedFunc(maps.Keys(s), func(a, b pattern) int {
		return cmp.Or(cmp.Compare(a.class, b.class), cmp.Compare(a.words, b.words))
	})
}

// mergeRare merges each class's rare patterns into one, which also represents the patterns that were not sampled.
// classes is the number of classes.
func (s patternSizes) mergeRare(classes int) {
	rare := make([]float64, classes)
	for _, p := range s.sorted() {
		if size := s[p]; size.names < minKeys {
			rare[p.class] += size.bytes
			delete(s, p)
		}
	}
	for class, bytes := range rare {
		s.add(pattern{uint32(class), rareWords}, bytes)
	}
}
