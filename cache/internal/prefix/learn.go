package prefix

import (
	"bytes"
	"cmp"
	"slices"
)

const (
	// leastKeys is the number of different names that a class needs in the sample.
	leastKeys = 4
	// A prefix continues behind an id, such as the number of a site, only if that id is one of about so many.
	fewIDs = 16
	// Names are free text, such as search terms, if they continue with more than fewWords words and many fit none.
	fewWords = 8

	wordDigits = 2 // a word has at most so many digits, as in v12 or i18n
)

// Learn returns the prefixes of a sample of some hundred to a few thousand key names. It neither changes nor keeps
// them.
func Learn(keys [][]byte) *Table { return newTable(prefixesOf(distinct(slices.Clone(keys)))) }

// distinct sorts names in place, and removes the repeated ones.
func distinct(names [][]byte) [][]byte {
	slices.SortFunc(names, bytes.Compare)
	return slices.CompactFunc(names, bytes.Equal)
}

// prefixesOf returns the prefixes of a result of distinct.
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

// group stands for the sampled keys that begin with a name.
type group struct {
	name   []byte
	keys   int
	longer []*group
}

// divide finds the longer prefixes of some sorted keys of the group. They differ from its other keys at the byte from,
// or earlier.
func (g *group) divide(keys [][]byte, from int) {
	if len(keys) < leastKeys {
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

// prefixEnd returns the end of the last word within the shared bytes of the keys, including its separator.
func prefixEnd(keys [][]byte, from, shared int) int {
	name := keys[0][:shared]
	start := tokenStart(name, shared)
	end := start
	for end < shared && isLetter(name[end]) {
		end++
	}
	// No separator follows these letters, so they may begin an id. But ids differ again at each byte, and hardly ever
	// do many of them continue with a digit.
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

// tokenStart returns where the letters and digits before end begin.
func tokenStart(name []byte, end int) int {
	for end > 0 && !isSeparator(name[end-1]) {
		end--
	}
	return end
}

// tokenAt returns the letters and digits around a position, or the next ones if it lies between separators.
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

// candidate is a prefix. If there are too many, those with the highest ranks become classes.
type candidate struct {
	name []byte
	rank float64
}

// collect appends the prefixes of the group. Its longer prefixes divide its share of the table equally, so that a kind
// with many subdivisions does not displace a small kind beside it. all is the size of the sample.
func (g *group) collect(found []candidate, share float64, all int) []candidate {
	if len(g.longer) > fewWords && g.ownKeys() > g.keys/4 {
		g.longer = slices.DeleteFunc(g.longer, func(l *group) bool {
			return !isSeparator(l.name[len(l.name)-1]) && l.keys*fewIDs < g.keys
		})
	}
	// With very many longer prefixes, the group takes the keys of those for which the table has no room.
	if len(g.name) > 0 && (g.ownKeys() >= leastKeys || len(g.longer) > fewIDs) {
		found = append(found, candidate{g.name, share + float64(g.keys)/float64(all)})
	}
	for _, l := range g.longer {
		found = l.collect(found, share/float64(len(g.longer)), all)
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
