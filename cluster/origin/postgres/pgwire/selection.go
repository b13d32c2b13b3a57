package pgwire

import (
	"fmt"
	"slices"
	"strings"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/origin/driver/sqlrows"
)

// This file adapts a Source's queries to the origin options "columns", "rows" and "depends".

// restrict removes the fields that Source.Columns omits, so that no statement mentions them. It always keeps the
// primary key and the column named by Source.Expires.
func (t *table) restrict(s *Source) error {
	if s.Columns == "" {
		return nil
	}
	names := strings.Split(s.Columns, ",")
	if s.Expires != "" && s.Expires != "no" && !slices.Contains(names, s.Expires) {
		names = append(names, s.Expires)
	}
	// Writes need the key columns to be selected. Otherwise a row of only NULLs would load as an empty hash, which
	// counts as a missing key.
	for _, f := range t.key {
		if s.Write && !slices.Contains(names, f.plain) {
			return refuse("writes need the primary key in the option columns: add %s", f.plain)
		}
	}
	fields := slices.Clone(t.key)
	for _, name := range names {
		at, ok := t.places[name]
		if !ok {
			return refuse("the table %s has no column %q, which the line names", t.name, name)
		}
		if at >= len(t.key) {
			fields = append(fields, t.fields[at])
		}
		t.selected = append(t.selected, "t."+t.fields[at].name)
	}
	t.fields = fields
	clear(t.places)
	for i, f := range fields {
		t.places[f.plain] = i
	}
	return nil
}

// queryOf returns the query that loads a key, given its SQL and the server's description of that SQL.
func (p *Prepare) queryOf(get string, d description) (q *query, err error) {
	s := &p.Source
	if s.Table != "" {
		return shape(get, s.As, p.table.deadline, d.columns)
	}
	if s.Canonical {
		if slices.Contains(d.params, kindBytea) { // cache keys hold raw bytes, but reported changes hold the text form
			return nil, refuse("depends cannot name keys with a star of the type bytea; use $1::text::bytea")
		}
		get = onlyCanonical(get, d.params)
	}
	names := sliceutil.Map(d.columns, func(c column) string { return c.name })
	if s.Rows > 0 {
		return shapeRows(get, sqlrows.Form{As: s.As, Most: s.Rows}, names)
	}
	deadline, err := deadlineAmong(d.columns, s.Expires)
	if err != nil {
		return nil, err
	}
	if q, err = shape(get, s.As, deadline, d.columns); err == nil {
		q.further, q.warning = 1, sqlrows.DuplicateColumn(names)
	}
	return q, err
}

// shapeRows wraps get so that its rows can be passed to a sqlrows.Value.
func shapeRows(get string, form sqlrows.Form, columns []string) (*query, error) {
	switch {
	case form.Objects(len(columns)):
		get = "SELECT row_to_json(q.*) FROM (" + get + "\n) q"
	case form.JSON():
		get = "SELECT to_json(q.v) FROM (" + get + "\n) q (v)"
	}
	return &query{sql: get, form: form, further: form.Most}, form.Check(columns)
}

// spellingMark appears in the error for a load whose key fails the check in onlyCanonical. An empty result can't signal
// that, because it may be a valid value.
const spellingMark = "duva-spelling"

const kindNumeric = 1700 // type OID

// onlyCanonical wraps get so that it fails with spellingMark unless the server prints each parameter exactly as the key
// spells it. A numeric is printed without trailing zeros. The query takes each parameter a second time, as text; see
// table.where.
func onlyCanonical(get string, params []int32) string {
	same := []string{"true"}
	for i, kind := range params {
		value := fmt.Sprint("$", i+1)
		if kind == kindNumeric {
			value = "trim_scale(" + value + ")"
		}
		same = append(same, fmt.Sprintf(`%s::text = $%d::text COLLATE "C"`, value, len(params)+i+1))
	}
	return fmt.Sprintf("SELECT q.* FROM (%s\n) q WHERE CASE WHEN %s THEN '0' ELSE '%s' END::int = 0",
		get, strings.Join(same, " AND "), spellingMark)
}

// misspelled reports whether err came from the check in onlyCanonical.
func misspelled(err error) bool { return unfit(err) && strings.Contains(err.Error(), spellingMark) }
