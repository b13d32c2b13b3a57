package keyvariants

import (
	"slices"
	"strings"
)

const (
	// maxBytes limits a Registry's size. Take evicts the excess. Beyond twice this size, Add empties the registry, and
	// the next Take reports an overflow.
	maxBytes    = 32 << 20
	keyOverhead = 80 // estimated bytes per key, in addition to its text

	// maxAlike limits the keys with the same folded form (see fold). Further ones are invalidated by every change.
	maxAlike = 16
)

// Registry holds an origin's irregular keys that may be in the cache: spellings such as Ann, which a Rule cannot derive
// from a row. The zero value is empty.
type Registry struct {
	alike      map[string][]string // keys by their folded form; see fold
	unfoldable map[string]bool     // keys that every change must invalidate
	bytes      int
	overflowed bool
}

// Add records an irregular key, given its name and wildcard values. Call it before the key is loaded or written.
func (r *Registry) Add(rule Rule, name []byte, wildcards [][]byte) {
	if r.bytes > 2*maxBytes {
		*r = Registry{overflowed: true}
	}
	if r.alike == nil {
		r.alike, r.unfoldable = map[string][]string{}, map[string]bool{}
	}
	key, folded := string(name), fold(name)
	foldable := slices.EqualFunc(rule, wildcards, Variants.foldable)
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

// Take removes and returns the keys that may be variants of the changed keys, plus any evicted to meet maxBytes. The
// caller must invalidate them. If the registry overflowed, all is true, and the caller must invalidate every key.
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

// size estimates the memory for a key and its folded form.
func size(key string) int { return 2*len(key) + keyOverhead }

var stripPunctuation = strings.NewReplacer("-", "", "{", "", "}", "", " ", "")

// fold lowercases key, and strips spaces and the punctuation that a UUID may contain.
func fold(key []byte) string { return stripPunctuation.Replace(strings.ToLower(string(key))) }
