package freshness

import (
	"bytes"
	"crypto/sha1"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"duva/cluster/internal/sliceutil"
)

// Unordered prevents false alarms of the option verify. A query without ORDER BY may return the same rows in another
// order each time, so two right results may differ. Unordered says where a query leaves the order to the database, and
// its digest ignores the order there.
type Unordered struct {
	Rows       bool // of the whole result
	Aggregates bool // in any JSON array within a row
}

var (
	orderBy        = regexp.MustCompile(`(?i)\border\s+by\b`)
	aggregate      = regexp.MustCompile(`(?i)(_|array)agg\s*\(`)
	quoteOrComment = regexp.MustCompile(`(?s)'[^']*'|"[^"]*"|--[^\n]*|/\*.*?\*/`)
)

// UnorderedIn estimates the unordered parts of a query from its words. allRows means that a value has all its rows. A
// mistake concerns only the alarms of the option verify.
func UnorderedIn(query string, allRows bool) Unordered {
	query = quoteOrComment.ReplaceAllString(query, " ")
	outer, inner := 0, 0
	for _, at := range orderBy.FindAllStringIndex(query, -1) {
		if before := query[:at[0]]; strings.Count(before, "(") == strings.Count(before, ")") {
			outer++
		} else {
			inner++
		}
	}
	return Unordered{Rows: allRows && outer == 0, Aggregates: len(aggregate.FindAllString(query, -1)) > inner}
}

// Digest returns the same digest for values that differ only in an open order. A value is a text, or else the elements
// of a list, or the fields of a hash with their values.
func (u Unordered) Digest(text []byte, elements [][2][]byte) Digest {
	var rows []json.RawMessage
	if text != nil && (!u.Rows || json.Unmarshal(text, &rows) != nil) {
		rows = []json.RawMessage{text}
	}
	parts := sliceutil.Map(rows, func(row json.RawMessage) string { return string(u.normalize(row)) })
	for _, e := range elements {
		parts = append(parts, fmt.Sprintf("%q%q", u.normalize(e[0]), u.normalize(e[1])))
	}
	if u.Rows || elements != nil { // the fields of a hash have no order
		slices.Sort(parts)
	}
	return sha1.Sum(fmt.Appendf(nil, "%q", parts))
}

// aggregateDepth is the number of nested JSON values in which arrays are sorted. Deeper ones must be equal.
const aggregateDepth = 8

func (u Unordered) normalize(text []byte) []byte {
	if !u.Aggregates {
		return text
	}
	return sortArrays(text, aggregateDepth)
}

// sortArrays returns JSON with sorted arrays, and any other text as it is.
func sortArrays(text []byte, depth int) []byte {
	var array []json.RawMessage
	var object map[string]json.RawMessage
	switch {
	case depth == 0 || !bytes.Contains(text, []byte("[")):
	case json.Unmarshal(text, &array) == nil:
		for i := range array {
			array[i] = sortArrays(array[i], depth-1)
		}
		slices.SortFunc(array, func(a, b json.RawMessage) int { return bytes.Compare(a, b) })
		text, _ = json.Marshal(array) // its elements are valid
	case json.Unmarshal(text, &object) == nil:
		for name, value := range object {
			object[name] = sortArrays(value, depth-1)
		}
		text, _ = json.Marshal(object)
	}
	return text
}
