package mytable

import (
	"bytes"
	"fmt"
	"math"
	"math/bits"
	"slices"
	"strings"
	"time"

	"duva/cluster/origin"
	"duva/cluster/origin/driver/sqlrows"
	"duva/cluster/origin/mysql/mywire"
)

// Get returns the request that loads the key with the given wildcard values. For a user's query, it allows one extra
// row, to detect that there are too many.
func (m *Mapping) Get(wildcards [][]byte) Request {
	if m.table != "" {
		return Request{SQL: m.get, Args: wildcards}
	}
	return Request{SQL: m.get, Args: wildcards, MaxRows: max(m.settings.Rows, 1) + 1}
}

// MaxKeys is the maximum number of keys for one call to GetAll.
const MaxKeys = 16

// buildGets fills m.gets with the queries for 1, 2, 4, ... MaxKeys keys. It builds only these sizes, because the server
// limits the number of prepared statements.
func (m *Mapping) buildGets() {
	for keys, sql := 1, m.get; keys <= MaxKeys; keys++ {
		if keys&(keys-1) == 0 {
			m.gets = append(m.gets, sql)
		}
		sql += " OR " + m.compare(keys*len(m.wildcards), len(m.wildcards), "=")
	}
}

// HasTable reports whether the origin has the table option.
func (m *Mapping) HasTable() bool { return m.table != "" }

// GetAll is like Get for several keys of a table. It takes the wildcard values of all the keys, concatenated. Found
// picks each key's row from the result.
func (m *Mapping) GetAll(wildcards [][]byte) Request {
	size := bits.Len(uint(len(wildcards)/len(m.wildcards) - 1))
	for len(wildcards) < len(m.wildcards)<<size {
		wildcards = append(wildcards, wildcards[:len(m.wildcards)]...)
	}
	return Request{SQL: m.gets[size], Args: wildcards}
}

// IsInvalidKey reports whether a load's error means that its key cannot exist.
func (m *Mapping) IsInvalidKey(err error, wildcards [][]byte) bool {
	return mywire.HasCode(err, invalidValues...) && (m.table != "" || quotesWildcard([]byte(err.Error()), wildcards))
}

// row is the result for one key.
type row struct {
	columns  []mywire.Column
	values   [][]byte      // nil if there is no row
	deadline int           // index of the expiration column, or -1
	left     time.Duration // TTL; 0 if it never expires, negative if it has expired
}

func (r *row) lives() bool { return r.values != nil && r.left >= 0 }

// rowOf returns the row of a key in the result of Get. now is the server's time.
func (m *Mapping) rowOf(result mywire.Result, wildcards [][]byte, now time.Time) (r row, err error) {
	if m.table == "" {
		wildcards = nil
	}
	if len(result.Columns) <= len(wildcards) {
		return r, errNoValue
	}
	r.columns = result.Columns[len(wildcards):]
	for _, values := range result.Rows {
		if r.values == nil && slices.EqualFunc(values[:len(wildcards)], wildcards, bytes.Equal) {
			r.values = values[len(wildcards):]
		}
	}
	name := sqlrows.DeadlineColumn(m.settings.Expires)
	r.deadline = slices.IndexFunc(r.columns, func(c mywire.Column) bool {
		return c.Name == name && m.keyIndex(name) < 0 &&
			(c.Kind == mywire.DateTime || c.Kind == mywire.Date && m.table == "")
	})
	switch {
	case r.deadline < 0 && name == m.settings.Expires:
		return r, misconfigured(fmt.Sprintf(
			"the option expires needs a column %q with the type TIMESTAMP or DATETIME outside the primary key", name))
	case r.deadline >= 0 && m.settings.Expires == "":
		return r, errAmbiguousExpiry
	case r.deadline >= 0 && r.values != nil:
		r.left = timeLeft(r.values[r.deadline], now)
	}
	return r, nil
}

var (
	errNoValue         = misconfigured("the query returns no column with a value")
	errAmbiguousExpiry = misconfigured(origin.AmbiguousExpiry)
)

// keyIndex returns column's position in the table's primary key, or -1.
func (m *Mapping) keyIndex(column string) int {
	return slices.IndexFunc(m.wildcards, func(c mywire.Column) bool { return m.table != "" && c.Name == column })
}

// timeLeft computes row.left. NULL, the zero date and the far future mean that the row never expires.
func timeLeft(deadline []byte, now time.Time) time.Duration {
	at, err := time.Parse(time.DateTime[:min(len(deadline), len(time.DateTime))], string(deadline))
	switch left := at.Sub(now); {
	case len(deadline) == 0 || err != nil || left == math.MaxInt64:
		return 0
	case left > 0:
		return left
	}
	return -1
}

// Found returns the value in the result of Get. now is the server's time.
func (m *Mapping) Found(result mywire.Result, wildcards [][]byte, now time.Time) (origin.Found, error) {
	if m.settings.Rows > 0 {
		return allRows(result, sqlrows.Form{As: m.settings.As, Most: m.settings.Rows})
	}
	r, err := m.rowOf(result, wildcards, now)
	if err != nil || !r.lives() {
		return origin.Found{}, err
	}
	f, err := r.found(m.settings.As)
	if m.table == "" {
		if f.Warning = sqlrows.DuplicateColumn(namesOf(r.columns)); len(result.Rows) > 1 {
			f.Warning = strings.TrimPrefix(f.Warning+"; "+sqlrows.SecondRow, "; ")
		}
	}
	return f, err
}

// found returns the value of an unexpired row. A hash omits NULL columns.
func (r *row) found(as string) (origin.Found, error) {
	f, columns, values := origin.Found{TTL: r.left, Firm: r.left > 0}, r.columns, r.values
	if d := r.deadline; d >= 0 {
		columns, values = slices.Concat(columns[:d], columns[d+1:]), slices.Concat(values[:d], values[d+1:])
	}
	switch n := len(columns); {
	case n == 0:
		return origin.Found{}, errNoValue
	case as == "text" && n > 1:
		return origin.Found{}, misconfigured(fmt.Sprintf("the query returns %d columns; as text needs a single one", n))
	case as == "hash":
		for i, value := range values {
			if value != nil {
				f.Fields = append(f.Fields, []byte(columns[i].Name), value)
			}
		}
	case as == "json" || n > 1:
		f.Value = appendObject(nil, columns, values)
	default:
		f.Value = values[0]
	}
	f.Exists = f.Value != nil || f.Fields != nil
	return f, nil
}

// allRows returns the value for an origin with the rows option.
func allRows(result mywire.Result, form sqlrows.Form) (origin.Found, error) {
	if refusal, ok := form.Check(namesOf(result.Columns)).(origin.Refused); ok {
		return origin.Found{}, origin.Unreadable(refusal)
	}
	value, element := sqlrows.Value{Form: form}, make([][]byte, 1)
	for _, values := range result.Rows {
		switch {
		case form.Objects(len(values)):
			element[0] = appendObject(element[0][:0], result.Columns, values)
		case form.JSON():
			element[0] = appendMember(element[0][:0], result.Columns[0].Kind, values[0])
		default:
			element = values
		}
		value.Add(element)
	}
	return value.Found()
}
