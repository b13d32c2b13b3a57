// Package sqlrows has what the drivers of SQL databases share, and knows no database. [Column.Effect] says what a write
// does to a row. For the option rows, the package makes one value of all rows of a query: a
// driver checks the columns of its query with [Form.Check], and passes the rows of each load to a [Value].
//
//	as      a row is                 no rows are
//	json    an object                []
//	""      the same, or one column  []
//	list    an element               absent
//	set     a member                 absent
//	zset    a member and its score   absent
//
// A value is complete or refused, and never cut off.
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

// mostBytes is the size of the largest string in the cache. Rows with more bytes are refused.
const maxBytes = 512 << 20

var containers = map[string]rdb.Type{"list": rdb.TypeList, "set": rdb.TypeSet, "zset": rdb.TypeSortedSet}

// Form has the options as and rows of a line.
type Form struct {
	As   string
	Most int
}

// JSON reports whether the value is a JSON array.
func (f Form) JSON() bool { return f.As == "" || f.As == "json" }

// Objects reports whether the value is an array of objects if the query has so many columns.
func (f Form) Objects(columns int) bool { return f.As == "json" || f.As == "" && columns > 1 }

// Check returns an origin.Refused unless a query with these columns fits the form.
func (f Form) Check(columns []string) error {
	switch n := len(columns); {
	case n == 0:
		return refuse("the query returns no column with a value")
	case f.JSON():
		if problem := EqualNames(columns); problem != "" {
			return origin.Refused{Reason: problem}
		}
	case f.As == "zset" && n != 2:
		return refuse("as zset needs two columns, the member and its score, but the query returns %d", n)
	case f.As != "zset" && n != 1:
		return refuse("the query returns %d columns; as %s needs a single one", n, f.As)
	}
	return nil
}

// SecondRow is the origin.Found.Warning for a query with several rows in a line without the option rows.
const SecondRow = "the query returns several rows, and the value has only the first; add the option rows, or LIMIT 1"

// EqualNames returns the origin.Found.Warning for a query with two columns of the same name, or "".
func EqualNames(columns []string) string {
	for i, name := range columns {
		if slices.Contains(columns[:i], name) {
			return fmt.Sprintf("the query has two columns named %s, so one hides the other; rename one with AS", name)
		}
	}
	return ""
}

// Value collects the rows of one load. The driver asks for one row more than Form.Most, so that an excess shows.
type Value struct {
	Form Form

	rows, size int
	array      []byte // of JSON, without its brackets
	elements   []rdb.Element
	scores     map[string]float64 // by member of a set or sorted set
	err        error
}

// Add copies the next row, in which nil is NULL. For a JSON array, its only column is the JSON of the element.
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

// Found returns the value after the last row, or an origin.Refused. Equal sets have equal bytes, whatever the order
// of their rows.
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

// Numbered returns a list of n expressions, in which # stands for 1, 2, and so on.
func Numbered(n int, expression string) string {
	all := make([]string, n)
	for i := range all {
		all[i] = strings.ReplaceAll(expression, "#", fmt.Sprint(i+1))
	}
	return strings.Join(all, ", ")
}
