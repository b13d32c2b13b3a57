package mytable

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"duva/cluster/origin"
	"duva/cluster/origin/driver/sqlrows"
	"duva/cluster/origin/mysql/mywire"
	"duva/config"
)

// Mapping maps an origin's keys and values to its table or query. Values take their columns from each result, so they
// reflect an ALTER TABLE immediately.
type Mapping struct {
	Presets []string // columns with a nonzero default; see sqlrows.IsPreset
	// Repeated holds the indexes of the wildcards that the user's query may use both as a number and as a string. The
	// caller sets it before it calls Recheck.
	Repeated []int

	settings  *config.Origin
	get       string          // the load query; for a table, it selects the key columns and then the value
	wildcards []mywire.Column // the column for each wildcard; nil if unknown

	table      string   // quoted name; empty if get is the user's query
	where      string   // matches a key's row, and any row that the collation considers equal
	gets       []string // gets[i] loads 1<<i keys in one query
	engine     string
	columns    map[string]sqlrows.Column
	enumerated bool // the primary key has an ENUM or SET, which sorts differently than it compares
}

// OfQuery returns the Mapping for the get option. wildcards describes the column that each wildcard's values come from
// (see the depends option), or is nil if that is unknown.
func OfQuery(settings *config.Origin, wildcards []mywire.Column) *Mapping {
	return &Mapping{settings: settings, get: settings.Get, wildcards: wildcards}
}

// OfTable returns the Mapping for the table option.
func OfTable(run Session, settings *config.Origin, schema, name string) (*Mapping, error) {
	m := &Mapping{settings: settings, table: quote(schema) + "." + quote(name), columns: map[string]sqlrows.Column{}}
	key, err := m.describe(run, schema, name)
	switch stars := strings.Count(settings.Pattern, "*"); {
	case err != nil:
		return nil, err
	case key == nil:
		return nil, misconfigured("the table " + m.table + " has no primary key; use get instead of table")
	case len(key) != stars:
		return nil, misconfigured(fmt.Sprintf(
			"the primary key of the table %s has %d columns, but the pattern has %d stars", m.table, len(key), stars))
	}
	selected := settings.Columns
	if e := settings.Expires; selected != nil && e != "" && e != "no" && !slices.Contains(selected, e) {
		selected = append(slices.Clip(selected), e)
	}
	for _, name := range selected {
		if _, ok := m.columns[name]; !ok {
			return nil, misconfigured(fmt.Sprintf("the table %s has no column %q, which the line names; "+
				"check its spelling and the user's grants", m.table, name))
		}
	}
	m.get = "SELECT " + QuoteAll(key) + ", " + cmp.Or(QuoteAll(selected), m.table+".*") + " FROM " + m.table
	empty, err := run.one(m.get + " LIMIT 0")
	if err != nil || len(empty.Columns) < len(key) {
		return nil, cmp.Or(err, errUnexpected)
	}
	m.wildcards = empty.Columns[:len(key)]
	if _, err := m.rowOf(empty, make([][]byte, len(key)), time.Time{}); err == errAmbiguousExpiry {
		return nil, err
	}
	m.where = " WHERE " + m.compare(0, len(key), "=")
	m.get += m.where
	m.buildGets()
	return m, nil
}

// describe reads the table's definition from the catalog, and returns its primary key columns.
func (m *Mapping) describe(run Session, schema, name string) (key []string, err error) {
	const engine = "SELECT MAX(engine) FROM information_schema.tables WHERE table_schema = $1 AND table_name = $2"
	results, err := run(Request{SQL: "SHOW COLUMNS FROM " + m.table}, Request{SQL: "SHOW INDEX FROM " + m.table},
		Request{SQL: engine, Args: [][]byte{[]byte(schema), []byte(name)}})
	if err != nil || len(results[0].Columns) < 6 || len(results[1].Columns) < 5 || len(results[2].Rows) != 1 {
		return nil, cmp.Or(err, errUnexpected)
	}
	for _, row := range results[1].Rows {
		if index, column := string(row[2]), string(row[4]); index == "PRIMARY" {
			key = append(key, column)
		}
	}
	for _, row := range results[0].Rows {
		name, kind, extra := string(row[0]), string(row[1]), string(row[5])
		m.columns[name] = sqlrows.Column{
			Name: name, Required: string(row[2]) == "NO", Generated: strings.Contains(extra, " GENERATED"),
			HasDefault: row[4] != nil || strings.Contains(extra, "auto_increment") ||
				strings.Contains(extra, "on update"),
		}
		if sqlrows.IsPreset(string(row[4])) {
			m.Presets = append(m.Presets, name)
		}
		if slices.Contains(key, name) && (strings.HasPrefix(kind, "enum") || strings.HasPrefix(kind, "set")) {
			m.enumerated = true
		}
	}
	m.engine = string(results[2].Rows[0][0])
	return key, nil
}

// compare returns an SQL condition that compares the first n key columns with parameters, numbered from offset+1. The
// nth column uses the operator lastOp, and the others use "=".
func (m *Mapping) compare(offset, n int, lastOp string) string {
	all := make([]string, n)
	for i := range all {
		operator := "="
		if i == n-1 {
			operator = lastOp
		}
		all[i] = quote(m.wildcards[i].Name) + " " + operator + " " + parameter(&m.wildcards[i], offset+i+1)
	}
	return strings.Join(all, " AND ")
}

// MayExist reports whether stars, the values of a key's wildcards, are spelled as the server would format them. Other
// spellings count as missing keys, because a change to the row would not invalidate them. With a user's query, so does
// text that ends with a space.
func (m *Mapping) MayExist(stars [][]byte) bool {
	for i := range m.wildcards {
		padded := m.table == "" && m.wildcards[i].Kind == mywire.Text && bytes.HasSuffix(stars[i], []byte(" "))
		if padded || !m.wildcards[i].Spells(stars[i]) {
			return false
		}
	}
	return true
}

// List returns the wildcard values of up to n rows after the cursor, and the next cursor; see origin.Origin.
func (m *Mapping) List(run Session, after []byte, n int) (found [][][]byte, next []byte, err error) {
	if m.table == "" || m.enumerated {
		return nil, nil, origin.ErrNoList
	}
	var last [][]byte
	if after != nil && (json.Unmarshal(after, &last) != nil || len(last) != len(m.wildcards)) {
		return nil, nil, refuse("the cursor does not fit the primary key of " + m.table)
	}
	var afterCursor []string
	for i := range last {
		afterCursor = append(afterCursor, m.compare(0, i+1, ">"))
	}
	page, err := run.one(fmt.Sprintf("SELECT %s FROM %s WHERE %s ORDER BY %[1]s LIMIT %[4]d",
		QuoteAll(namesOf(m.wildcards)), m.table, cmp.Or(strings.Join(afterCursor, " OR "), "TRUE"), n), last...)
	if err != nil || len(page.Columns) != len(m.wildcards) {
		return nil, nil, cmp.Or(err, errUnexpected)
	}
	if len(page.Rows) == n {
		next, err = json.Marshal(page.Rows[n-1])
	}
	return page.Rows, next, err
}

func namesOf(columns []mywire.Column) []string {
	names := make([]string, len(columns))
	for i := range columns {
		names[i] = columns[i].Name
	}
	return names
}
