package keyvariants

import (
	"slices"
	"strings"
)

const (
	// mostBytes limits a Register. Take evicts the excess. At twice this size, the register forgets all keys.
	maxBytes    = 32 << 20
	keyOverhead = 80 // bytes

	// mostAlike limits the keys with one fold. Further ones count as unfoldable.
	maxAlike = 16
)

// Register has the irregular keys of a line that may be in the cache. The zero value is empty.
type Registry struct {
	alike      map[string][]string // by their fold
	unfoldable map[string]bool     // any change may concern them
	bytes      int
	overflowed bool
}

// Add notes an irregular key with its stars, before its value is read or written.
func (r *Registry) Add(rule Rule, name []byte, stars [][]byte) {
	if r.bytes > 2*maxBytes {
		*r = Registry{overflowed: true}
	}
	if r.alike == nil {
		r.alike, r.unfoldable = map[string][]string{}, map[string]bool{}
	}
	key, folded := string(name), fold(name)
	foldable := slices.EqualFunc(rule, stars, Variants.foldable)
	switch alike := r.alike[folded]; {
	case r.unfoldable[key] || foldable && slices.Contains(alike, key):
		return
	case foldable && len(alike) < maxAlike:
		r.alike[folded] = append(alike, key)
	default:
		r.unfoldable[key] = true
	}
	r.bytes += size(key)
}

// Take removes the keys that may be other spellings of some changed ones, and those beyond the limit. The caller must
// invalidate them. all means that there may be others.
func (r *Registry) Take(changed [][]byte) (keys [][]byte, all bool) {
	all, r.overflowed = r.overflowed, false
	if r.bytes == 0 || len(changed) == 0 && r.bytes <= maxBytes {
		return nil, all
	}
	take := func(some ...string) {
		for _, key := range some {
			keys, r.bytes = append(keys, []byte(key)), r.bytes-size(key)
		}
	}
	for key := range r.unfoldable {
		take(key)
	}
	r.unfoldable = map[string]bool{}
	for _, key := range changed {
		folded := fold(key)
		take(r.alike[folded]...)
		delete(r.alike, folded)
	}
	for folded, alike := range r.alike {
		if r.bytes <= maxBytes {
			break
		}
		take(alike...)
		delete(r.alike, folded)
	}
	return keys, all
}

// size estimates the memory for a key and its fold.
func size(key string) int { return 2*len(key) + keyOverhead }

var stripPunctuation = strings.NewReplacer("-", "", "{", "", "}", "", " ", "")

// fold returns a key in lower case, and without the signs that may surround the digits of a UUID.
func fold(key []byte) string { return stripPunctuation.Replace(strings.ToLower(string(key))) }
