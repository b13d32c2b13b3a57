package estimate

import "slices"

// A partial survey misses most huge keys, but INFO memory includes them. This file compares the surveyed sizes with
// INFO. It also guides the search for the missing huge keys, so that it need not query the size of every remaining key.

// gap returns how many bytes of the source's data the survey does not account for. It may be negative.
func (s *Survey) gap() float64 {
	gap := float64(s.source.data) - s.hugeBytes
	for _, db := range s.source.Databases {
		gap -= db.bytes * db.scale()
	}
	return gap
}

// usualGap returns the gap that is to be expected anyway, because MEMORY USAGE omits some of each key's padding.
func (s *Survey) usualGap() float64 {
	const perNode, perKey, part = 2 << 20, 8, 12
	return float64(int64(s.source.nodes)*perNode + s.source.Keys()*perKey + s.source.data/part)
}

// WantsSearch reports whether huge keys may be missing.
func (s *Survey) WantsSearch() bool {
	return s.gap() > float64(s.source.data)/50 || len(s.missingTypes()) > 0
}

// missingTypes returns the types for which INFO keysizes shows more huge keys than were found.
func (s *Survey) missingTypes() []string {
	return slices.DeleteFunc(slices.Clone(coreTypes), func(kind string) bool {
		return s.reportedKeys(kind, s.hugeFrom) <= s.hugeKeys[kind]
	})
}

// reportedKeys returns the number of keys of a type that have at least the given size, according to INFO keysizes.
func (s *Survey) reportedKeys(kind string, bytes int64) (keys int64) {
	for _, b := range s.source.bins {
		if b.kind == kind && b.minBytes >= bytes {
			keys += b.keys
		}
	}
	return keys
}

// SearchType returns the type to pass to SCAN TYPE, if all huge keys known to be missing have the same rare type.
// Otherwise it returns "", and the search relies on Unusual, because there is no time to scan for each type.
func (s *Survey) SearchType() string {
	missing := s.missingTypes()
	if len(missing) == 1 && s.reportedKeys(missing[0], 0) < s.source.Keys()/20 {
		return missing[0]
	}
	return ""
}

// Unusual reports whether fewer than usualNames keys with a similar name have been seen. Such a key is more likely to
// be huge: a single job queue among many cached rows, for example.
func (s *Survey) Unusual(name []byte) bool { return s.names[shapeOf(name)] < usualNames }

// missing returns the part of gap that is probably in keys that the survey could not see.
func (s *Survey) missing(gap float64) float64 {
	switch {
	case gap <= 0, s.refused == 0 && (s.complete() || !s.WantsSearch()):
		return 0
	case gap > s.usualGap(), s.refused*100 > s.Seen(), len(s.missingTypes()) > 0:
		return gap
	}
	expected := 0.0 // assumes that huge keys are as common among the unseen keys as among the seen ones
	for _, db := range s.source.Databases {
		expected += db.hugeBytes * db.scale()
	}
	return min(gap, max(0, expected-s.hugeBytes))
}

// nameShapes counts key names by shapeOf, saturating at usualNames. A collision only makes a name look more common.
type nameShapes [1 << 16]uint16

const usualNames = 1000

func (n *nameShapes) add(name string) {
	count := &n[shapeOf(name)]
	*count = min(*count+1, usualNames)
}

// shapeOf hashes a name while ignoring its IDs, meaning long words and words that contain a digit.
func shapeOf[Text string | []byte](name Text) uint16 {
	const basis, prime, longestWord = 2166136261, 16777619, 15 // basis and prime are from FNV-1a
	shape := uint32(basis)
	for i := 0; i < len(name); i++ {
		start, withWord, hasDigit := i, shape, false
		for ; i < len(name) && (isDigit(name[i]) || isLetter(name[i])); i++ {
			hasDigit = hasDigit || isDigit(name[i])
			withWord = (withWord ^ uint32(name[i])) * prime
		}
		if !hasDigit && i-start <= longestWord {
			shape = withWord
		}
		shape *= prime
	}
	return uint16(shape >> 16)
}

func isDigit(b byte) bool  { return b-'0' <= 9 }
func isLetter(b byte) bool { return b|0x20-'a' < 26 }
