package origin

import (
	"bytes"
	"slices"
	"strings"
)

// maxSplits limits the results of KeySplits. It is enough for a key made of two timestamps and a number, separated by
// colons.
const maxSplits = 32

// KeySplits returns the possible wildcard values for a key that matches pattern. There are several if a value contains
// the separator between two wildcards. In the first result, every wildcard but the last is as short as possible.
func KeySplits(pattern string, key []byte) (all [][][]byte) {
	parts := strings.Split(pattern, "*")
	last := len(parts) - 1
	if last == 0 {
		return [][][]byte{nil}
	}
	var split func(stars [][]byte, rest []byte, separators []string)
	split = func(stars [][]byte, rest []byte, separators []string) {
		stars = slices.Clip(stars)
		if len(separators) == 0 {
			all = append(all, append(stars, rest))
			return
		}
		for end := 0; end <= len(rest) && len(all) < maxSplits; end++ {
			distance := bytes.Index(rest[end:], []byte(separators[0]))
			if distance < 0 {
				return
			}
			end += distance
			before := len(all)
			split(append(stars, rest[:end]), rest[end+len(separators[0]):], separators[1:])
			if len(all) == before { // a longer value would leave even less for the other wildcards
				return
			}
		}
	}
	split(nil, key[len(parts[0]):len(key)-len(parts[last])], parts[1:last])
	return all
}
