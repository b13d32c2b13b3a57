package pgwire

import (
	"fmt"
	"slices"
	"strings"

	"duva/cluster/internal/origincache/driver/sqlrows"
	"duva/cluster/internal/sliceutil"
)

// This file has the parts of a load that the options columns, rows and depends add.

// restrict removes the fields that Source.Columns leaves out, so that no statement mentions them.
func (t *table) restrict(s *Source) error {
	if s.Columns == "" {
		return nil
	}
	names := strings.Split(s.Columns, ",")
	if s.Expires != "" && s.Expires != "no" && !slices.Contains(names, s.Expires) {
		names = append(names, s.Expires)
	}
	for _, f := range t.key { // without them, a hash would be absent while its row has only NULLs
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

// queryOf returns the query that loads a key. d describes get.
func (p *Prepare) queryOf(get string, d description) (q *query, err error) {
	s := &p.Source
	if s.Table != "" {
		return shape(get, s.As, p.table.deadline, d.columns)
	}
	if s.Canonical {
		if slices.Contains(d.params, kindBytea) { // the key has its bytes, but a change has its text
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
		q.further, q.warning = 1, sqlrows.EqualNames(names)
	}
	return q, err
}

// shapeRows returns a query whose rows a sqlrows.Value can take.
func shapeRows(get string, form sqlrows.Form, columns []string) (*query, error) {
	switch {
	case form.Objects(len(columns)):
		get = "SELECT row_to_json(q.*) FROM (" + get + "\n) q"
	case form.JSON():
		get = "SELECT to_json(q.v) FROM (" + get + "\n) q (v)"
	}
	return &query{statement: statement{sql: get}, form: form, further: form.Most}, form.Check(columns)
}

// spellingMark is in the error of a load whose key is not canonical. An empty result could not say so, because it may
// be a value.
const spellingMark = "duva-spelling"

const kindNumeric = 1700 // the OID of the type

// onlyCanonical returns a query that fails with spellingMark unless the server writes each parameter as the key does.
// It has the parameters a second time, as text: see table.where.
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

// misspelled reports whether an error is that of onlyCanonical.
func misspelled(err error) bool { return unfit(err) && strings.Contains(err.Error(), spellingMark) }
