package estimate

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"duva/cluster/internal/redact"
)

// row holds the totals for the keys with one prefix, or for the remaining keys of one type.
type row struct {
	size
	label        string
	keys, memory float64
	indexed      float64               // the part of size that is in search indexes
	byReason     [len(reasons)]float64 // uncompressed bytes, by reason
}

// reason explains why compression may save nothing.
type reason int

const (
	littleInCommon reason = iota
	notRead
	rawType
	tooLarge
	tooShort
	randomBytes
)

var reasons = [...]string{
	littleInCommon: "too little repetition",
	notRead:        "not read",
	rawType:        "this type is not compressed",
	tooLarge:       "too large to compress",
	tooShort:       "too short to compress",
	randomBytes:    "already compressed or encrypted",
}

// rowsOf groups the picks by their longest matching prefix.
func rowsOf(picks []*pick, prefixes []string) (rows []*row) {
	prefixes = slices.DeleteFunc(prefixes, func(prefix string) bool { return prefix == "" })
	slices.SortFunc(prefixes, func(a, b string) int { return len(b) - len(a) })
	labels := make([]string, len(prefixes))
	for i, prefix := range prefixes {
		labels[i] = printable(redact.Prefix(prefix))
	}
	byLabel := map[string]*row{}
	for _, p := range picks {
		if p.weight == 0 {
			continue
		}
		label := "(other " + p.Type + " keys)"
		if i := slices.IndexFunc(prefixes, func(s string) bool { return strings.HasPrefix(p.Name, s) }); i >= 0 {
			label = labels[i]
		}
		r := byLabel[label]
		if r == nil {
			r = &row{label: label}
			byLabel[label] = r
			rows = append(rows, r)
		}
		r.indexed += p.indexed * p.weight
		r.keys += p.weight
		r.memory += p.weight * float64(p.Memory)
		r.add(p.size, p.weight)
		r.byReason[p.reason()] += p.weight * p.raw
	}
	return rows
}

// mainReason returns the reason that applies to the most bytes.
func (r *row) mainReason() string {
	return reasons[slices.Index(r.byReason[:], slices.Max(r.byReason[:]))]
}

// reason explains why a pick did not shrink, following the rules in .docs/reference/compression.md. A list needs three
// 1 KiB blocks, because its first and last are never compressed. The result does not affect any numbers.
func (p *pick) reason() reason {
	const shortestValue, shortestList, maxFields = 32, 3 << 10, 512
	c := p.Value.items.Cursor()
	c.Next()
	longest, bytes, elements := c.Value, len(c.Value), 0
	for ; c.NextElement(); elements++ {
		for _, text := range [][]byte{c.Element.Text, c.Element.Value} {
			bytes += len(text)
			if len(text) > len(longest) {
				longest = text
			}
		}
	}
	switch {
	case p.Value.unread > p.raw/2:
		return notRead
	case !slices.Contains([]string{"string", "hash", "list", "ReJSON-RL"}, p.Type):
		return rawType
	case p.Value.long > p.raw/2, !p.mayShrink(), p.Type != "list" && (elements > maxFields || bytes > LongestString):
		return tooLarge
	case looksRandom(longest):
		return randomBytes
	case p.Type != "ReJSON-RL" && bytes < shortestValue, p.Type == "list" && bytes < shortestList:
		return tooShort
	}
	return littleInCommon
}

// looksRandom reports whether a value is not valid UTF-8 and has few repeated bytes in its middle.
func looksRandom(value []byte) bool {
	const window = 48
	if len(value) < window || utf8.Valid(value) {
		return false
	}
	middle := slices.Sorted(slices.Values(value[(len(value)-window)/2:][:window]))
	return len(slices.Compact(middle)) >= window*3/4
}

// printable escapes the control characters in a name from the source, and elides the middle of a long name.
func printable(name string) string {
	const half = 19
	quoted := []rune(strconv.Quote(name))
	text := quoted[1 : len(quoted)-1]
	if len(text) > 2*half+3 {
		return string(text[:half]) + "..." + string(text[len(text)-half:])
	}
	return string(text)
}
