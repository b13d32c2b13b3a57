package prefix

import (
	"bytes"
	"cmp"
	"slices"
)

const (
	// minKeys is the number of distinct sampled names that a class needs.
	minKeys = 4
	// A prefix extends past an ID, such as a site number, only if there are no more than about fewIDs such IDs.
	fewIDs = 16
	// If a prefix has more than fewWords longer prefixes, but many of its keys match none of them, the names probably
	// continue with free text, such as search terms.
	fewWords = 8

	wordDigits = 2 // maximum digits in a word, as in v12 or i18n
)

// Learn returns the prefixes in a sample of a few hundred to a few thousand key names. It neither modifies nor retains
// the names.
func Learn(keys [][]byte) *Table { return newTable(prefixesOf(distinct(slices.Clone(keys)))) }

// distinct sorts names in place and removes duplicates.
func distinct(names [][]byte) [][]byte {
	slices.SortFunc(names, bytes.Compare)
	return slices.CompactFunc(names, bytes.Equal)
}

// prefixesOf returns the prefixes in a sorted list of distinct names.
func prefixesOf(sorted [][]byte) []string {
	root := group{keys: len(sorted)}
	root.divide(sorted, 0)
	found := root.collect(nil, 1, len(sorted))
	slices.SortStableFunc(found, func(a, b candidate) int { return cmp.Compare(b.rank, a.rank) })
	var names []string
	for _, c := range found[:min(len(found), MaxClasses-1)] {
		names = append(names, string(c.name))
	}
	return names
}

// group represents the sampled keys that start with name.
type group struct {
	name   []byte
	keys   int
	longer []*group
}

// divide finds the longer prefixes in a sorted subset of the group's keys. The offset in from is the position by which
// the subset has diverged from the group's other keys.
func (g *group) divide(keys [][]byte, from int) {
	if len(keys) < minKeys {
		return
	}
	shared := sharedBytes(keys[0], keys[len(keys)-1])
	if end := prefixEnd(keys, from, shared); end > from {
		if len(keys)*fewIDs < g.keys && !isWord(tokenAt(keys[0][:end], from)) {
			return
		}
		longer := &group{name: keys[0][:end], keys: len(keys)}
		g.longer = append(g.longer, longer)
		g = longer
	}
	if len(keys[0]) == shared {
		keys = keys[1:]
	}
	for len(keys) > 0 && shared < MaxBytes {
		n := 1
		for n < len(keys) && keys[n][shared] == keys[0][shared] {
			n++
		}
		g.divide(keys[:n], shared)
		keys = keys[n:]
	}
}

func sharedBytes(a, b []byte) (n int) {
	for n < min(len(a), len(b), MaxBytes) && a[n] == b[n] {
		n++
	}
	return n
}

// prefixEnd returns the end of the last word in the bytes that the keys share, including any separator after it. It
// returns 0 if there is no such word past the offset in from.
func prefixEnd(keys [][]byte, from, shared int) int {
	name := keys[0][:shared]
	start := tokenStart(name, shared)
	end := start
	for end < shared && isLetter(name[end]) {
		end++
	}
	// No separator follows these letters, so they could be the start of a random ID instead of a word. Accept them if
	// the keys share several bytes in a row, where IDs would have diverged. Also accept them if many keys all continue
	// with a digit, which is very unlikely for IDs.
	numbered := len(keys) >= 2*fewIDs && digitAt(keys[0], end) && digitAt(keys[len(keys)-1], end)
	if end-start >= 3 && end-from >= 2 || end > start && numbered {
		return end
	}
	for end = start; end > from; end = start {
		start = tokenStart(name, end-1)
		if isWord(name[start : end-1]) {
			for end < shared && name[end] == ':' { // as in products::17 and laravel_cache_:17
				end++
			}
			return end
		}
	}
	return 0
}

// tokenStart returns the start of the run of letters and digits that ends at end.
func tokenStart(name []byte, end int) int {
	for end > 0 && !isSeparator(name[end-1]) {
		end--
	}
	return end
}

// tokenAt returns the run of letters and digits around position at, or the next run if at lies between separators.
func tokenAt(name []byte, at int) []byte {
	start := tokenStart(name, at)
	for start < len(name) && isSeparator(name[start]) {
		start++
	}
	if n := slices.IndexFunc(name[start:], isSeparator); n >= 0 {
		return name[start : start+n]
	}
	return name[start:]
}

func isWord(token []byte) bool {
	digits := 0
	for i := range token {
		if digitAt(token, i) {
			digits++
		}
	}
	return len(token) > 0 && isLetter(token[0]) && digits <= wordDigits
}

func isLetter(b byte) bool            { return b|0x20-'a' < 26 || b >= 0x80 }
func isSeparator(b byte) bool         { return !isLetter(b) && b-'0' > 9 }
func digitAt(name []byte, i int) bool { return i < len(name) && name[i]-'0' <= 9 }

// candidate is a possible prefix. If there are too many, the highest-ranked ones become classes.
type candidate struct {
	name []byte
	rank float64
}

// collect appends the candidates for this group and its longer prefixes. A candidate's rank is the group's share of the
// table plus its fraction of the sample. The longer prefixes split the group's share equally, so that a kind of key
// with many subdivisions doesn't displace a small sibling.
func (g *group) collect(found []candidate, share float64, sampleSize int) []candidate {
	if len(g.longer) > fewWords && g.ownKeys() > g.keys/4 {
		g.longer = slices.DeleteFunc(g.longer, func(l *group) bool {
			return !isSeparator(l.name[len(l.name)-1]) && l.keys*fewIDs < g.keys
		})
	}
	// With very many longer prefixes, the group itself is needed to hold the keys of those that don't fit in the table.
	if len(g.name) > 0 && (g.ownKeys() >= minKeys || len(g.longer) > fewIDs) {
		found = append(found, candidate{g.name, share + float64(g.keys)/float64(sampleSize)})
	}
	for _, l := range g.longer {
		found = l.collect(found, share/float64(len(g.longer)), sampleSize)
	}
	return found
}

// ownKeys returns the number of keys that have no longer prefix.
func (g *group) ownKeys() int {
	n := g.keys
	for _, l := range g.longer {
		n -= l.keys
	}
	return n
}
