// Package sqlrows holds the database-independent logic that the SQL drivers share. [Column.Effect] says what a write
// does to a row. For the rows option, the package combines all rows of a query into one value: a driver checks the
// query's columns with [Form.Check], and passes each load's rows to a [Value]. The as option selects the format:
//
//	as      each row becomes                  no rows become
//	json    an object                         []
//	""      an object, or its only column     []
//	list    an element                        a missing key
//	set     a member                          a missing key
//	zset    a member and its score            a missing key
//
// A value that is too large is refused, never truncated.
package sqlrows

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"duva/cluster/origin"
	"duva/persist/rdb"
)

// maxBytes is the cache's maximum string size. Results with more bytes are refused.
const maxBytes = 512 << 20

var containers = map[string]rdb.Type{"list": rdb.TypeList, "set": rdb.TypeSet, "zset": rdb.TypeSortedSet}

// Form holds the origin options that determine how rows become a value. As is the as option, and Most is the row limit
// from the rows option.
type Form struct {
	As   string
	Most int
}

// JSON reports whether the value is a JSON array.
func (f Form) JSON() bool { return f.As == "" || f.As == "json" }

// Objects reports whether a query with this many columns yields an array of JSON objects.
func (f Form) Objects(columns int) bool { return f.As == "json" || f.As == "" && columns > 1 }

// Check returns an origin.Refused unless a query with these columns fits the form.
func (f Form) Check(columns []string) error {
	switch n := len(columns); {
	case n == 0:
		return refuse("the query returns no column with a value")
	case f.JSON():
		if problem := DuplicateColumn(columns); problem != "" {
			return origin.Refused{Reason: problem}
		}
	case f.As == "zset" && n != 2:
		return refuse("as zset needs two columns, the member and its score, but the query returns %d", n)
	case f.As != "zset" && n != 1:
		return refuse("the query returns %d columns; as %s needs a single one", n, f.As)
	}
	return nil
}

// SecondRow is the origin.Found.Warning for a query that returns several rows without the rows option.
const SecondRow = "the query returns several rows, and the value has only the first; add the option rows, or LIMIT 1"

// DuplicateColumn returns the origin.Found.Warning for a query with two columns of the same name, or "".
func DuplicateColumn(columns []string) string {
	for i, name := range columns {
		if slices.Contains(columns[:i], name) {
			return fmt.Sprintf("the query has two columns named %s, so one hides the other; rename one with AS", name)
		}
	}
	return ""
}

// Value collects the rows of one load. The driver fetches one row more than Form.Most, to detect an excess.
type Value struct {
	Form Form

	rows, size int
	array      []byte // JSON array, without the brackets
	elements   []rdb.Element
	scores     map[string]float64 // by member of a set or sorted set
	err        error
}

// Add copies the next row, in which nil is NULL. For a JSON array, row must be a single column with the encoded
// element.
func (v *Value) Add(row [][]byte) {
	v.rows++
	v.size += len(row[0])
	switch {
	case v.err != nil:
	case v.rows > v.Form.Most:
		v.err = refuse("the query returns more than %d rows; raise the option rows, or add a LIMIT", v.Form.Most)
	case v.size > maxBytes:
		v.err = refuse("the rows of the query have more than %d MB", maxBytes>>20)
	case v.Form.JSON():
		v.addJSON(row[0])
	default:
		v.err = v.addElement(row)
	}
}

func (v *Value) addJSON(text []byte) {
	if v.rows > 1 {
		v.array = append(v.array, ',')
	}
	if text == nil {
		text = []byte("null")
	}
	v.array = append(v.array, text...)
}

func (v *Value) addElement(row [][]byte) (err error) {
	if slices.ContainsFunc(row, func(column []byte) bool { return column == nil }) {
		return refuse("row %d has a NULL, which a %s cannot hold; use coalesce or IS NOT NULL", v.rows, v.Form.As)
	}
	e := rdb.Element{Text: bytes.Clone(row[0])}
	if v.Form.As == "zset" {
		if e.Score, err = strconv.ParseFloat(string(row[1]), 64); err != nil || math.IsNaN(e.Score) {
			return refuse("the score in the second column of row %d is not a number", v.rows)
		}
	}
	if v.Form.As != "list" {
		switch score, known := v.scores[string(e.Text)]; {
		case known && score != e.Score:
			return refuse("row %d repeats a member with another score; use GROUP BY", v.rows)
		case known:
			return nil
		case v.scores == nil:
			v.scores = map[string]float64{}
		}
		v.scores[string(e.Text)] = e.Score
	}
	v.elements = append(v.elements, e)
	return nil
}

// Found returns the finished value, or an origin.Refused. Sets are sorted, so their encoding doesn't depend on row
// order.
func (v *Value) Found() (origin.Found, error) {
	switch {
	case v.err != nil:
		return origin.Found{}, v.err
	case v.Form.JSON():
		return origin.Found{Exists: true, Value: slices.Concat([]byte("["), v.array, []byte("]"))}, nil
	case v.rows == 0:
		return origin.Found{}, nil
	}
	if v.Form.As != "list" {
		slices.SortFunc(v.elements, func(a, b rdb.Element) int { return bytes.Compare(a.Text, b.Text) })
	}
	var encoder rdb.Encoder
	dump := encoder.AppendContainerPayload(nil, containers[v.Form.As], len(v.elements))
	for i := range v.elements {
		dump = encoder.AppendElement(dump, &v.elements[i])
	}
	return origin.Found{Exists: true, Dump: dump}, nil
}

func refuse(format string, args ...any) error {
	return origin.Refused{Reason: fmt.Sprintf(format, args...)}
}

// Numbered joins n copies of expression with commas, replacing # with 1, 2, and so on.
func Numbered(n int, expression string) string {
	all := make([]string, n)
	for i := range all {
		all[i] = strings.ReplaceAll(expression, "#", fmt.Sprint(i+1))
	}
	return strings.Join(all, ", ")
}
