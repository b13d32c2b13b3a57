package origin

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

// Unordered prevents false alarms from the verify option. A query without ORDER BY may return the same rows in a
// different order each time, so two correct results may differ. Unordered says where a query's order is unspecified,
// and its Digest ignores the order there.
type Unordered struct {
	Rows       bool // the result's rows may be in any order
	Aggregates bool // the JSON arrays within a row may be in any order
}

var (
	orderBy        = regexp.MustCompile(`(?i)\border\s+by\b`)
	aggregate      = regexp.MustCompile(`(?i)(_|array)agg\s*\(`)
	quoteOrComment = regexp.MustCompile(`(?s)'[^']*'|"[^"]*"|--[^\n]*|/\*.*?\*/`)
)

// UnorderedIn guesses a query's unordered parts from its keywords. allRows means that a value holds all of the query's
// rows. A wrong guess only affects the verify option's alarms.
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

// Digest returns the same digest for values that differ only where the order is unspecified. A string value is passed
// in text, and a list's elements or a hash's field-value pairs in elements. The order of elements is always ignored,
// even for a list from a query with ORDER BY.
func (u Unordered) Digest(text []byte, elements [][2][]byte) Digest {
	var rows []json.RawMessage
	if text != nil && (!u.Rows || json.Unmarshal(text, &rows) != nil) {
		rows = []json.RawMessage{text}
	}
	parts := sliceutil.Map(rows, func(row json.RawMessage) string { return string(u.normalize(row)) })
	for _, e := range elements {
		parts = append(parts, fmt.Sprintf("%q%q", u.normalize(e[0]), u.normalize(e[1])))
	}
	if u.Rows || elements != nil { // a hash's fields have no order, and a list looks the same here
		slices.Sort(parts)
	}
	return sha1.Sum(fmt.Appendf(nil, "%q", parts))
}

// aggregateDepth limits the JSON nesting depth to which arrays are sorted. Deeper arrays must match exactly.
const aggregateDepth = 8

func (u Unordered) normalize(text []byte) []byte {
	if !u.Aggregates {
		return text
	}
	return sortArrays(text, aggregateDepth)
}

// sortArrays sorts the arrays in a JSON value. It returns anything else unchanged.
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
		text, _ = json.Marshal(array) // can't fail: the elements are valid JSON
	case json.Unmarshal(text, &object) == nil:
		for name, value := range object {
			object[name] = sortArrays(value, depth-1)
		}
		text, _ = json.Marshal(object)
	}
	return text
}
