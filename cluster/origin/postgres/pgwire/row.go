package pgwire

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"duva/cluster/origin"
	"duva/cluster/origin/driver/sqlrows"
)

// row is the effect of a write on its key's row. Writes with the same form (see row.form) share a prepared statement.
type row struct {
	table *table
	hash  bool
	cells []cell // one per field of the table
	keep  bool   // the write leaves the expiration time unchanged

	partial bool // the write affects only some columns
	emptied bool // the write deleted the last fields that the cache knows of

	expects *expectation // nil if the write is unconditional
}

// cell is the effect of a write on one column.
type cell struct {
	source   source
	changes  bool   // the value also applies to an existing row
	value    []byte // the parameter's value; nil for NULL
	original []byte // the value as the client wrote it, for row.same
}

// source says how a cell's value is sent to the server.
type source uint8

const (
	notSent  source = iota // an insert uses the default, and an update that changes the column sets NULL
	asText                 // the server parses it as the column's type
	asBytes                // for bytea
	asJSON                 // the server converts it as json_to_record does
	asExpiry               // the key's expiration time
)

// rowOf returns the effect of a write, or the reason why the table can't store it.
func (t *table) rowOf(w *origin.Write, hash bool, now time.Time) (*row, error) {
	r := &row{table: t, hash: hash, cells: make([]cell, len(t.fields)),
		keep: w.Keep, partial: w.Partial, emptied: w.Emptied()}
	r.expects = t.expectationOf(w.Expects, hash)
	err := sqlrows.CheckType(w, hash)
	switch {
	case err != nil:
	case hash:
		err = r.readHash(w)
	case !w.Partial: // a partial write to a JSON object only changes the expiration time
		err = r.readJSON(w.Value)
	}
	if err != nil {
		return nil, err
	}
	for i := range r.cells {
		c, f := &r.cells[i], &t.fields[i]
		column := sqlrows.Column{
			Name: f.plain, Required: f.required, HasDefault: f.filled, Generated: f.generated,
			Deadline: f.plain == t.deadline,
		}
		switch column.Effect(w, c.source != notSent) {
		case sqlrows.Untouched:
			*c = cell{}
		case sqlrows.Timed:
			*c = cell{source: asExpiry, changes: true, value: now.Add(w.TTL).UTC().AppendFormat(nil, time.RFC3339Nano)}
		case sqlrows.Cleared:
			*c = cell{changes: true}
		case sqlrows.Assigned:
			c.changes = true
		}
		if f.identity && c.changes && c.source == notSent && i >= len(t.key) {
			return nil, t.unchangeable(f)
		}
	}
	return r, nil
}

func (t *table) noColumn(name string) error {
	if t.selected != nil {
		return refuse("%.100q is not in the option columns of the line", name)
	}
	return refuse("the table %s has no column %.100q", t.name, name)
}

func (t *table) unchangeable(f *field) error {
	return refuse("the column %s of the table %s is GENERATED ALWAYS, so a write cannot change it", f.name, t.name)
}

// readHash fills the cells from a hash's fields. It ignores unknown fields that the write doesn't change, because their
// columns may have been dropped.
func (r *row) readHash(w *origin.Write) error {
	for pair := range slices.Chunk(w.Fields, 2) {
		name, value := pair[0], append([]byte{}, pair[1]...)
		at, ok := r.table.places[string(name)]
		switch {
		case !ok && w.Changes(name):
			return r.table.noColumn(string(name))
		case !ok:
		case r.table.fields[at].output == "byteaout":
			r.cells[at] = cell{source: asBytes, value: value}
		default:
			r.cells[at] = cell{source: asText, value: value, original: value}
		}
	}
	return nil
}

// readJSON fills the cells from the members of a JSON object.
func (r *row) readJSON(value []byte) error {
	var members map[string]json.RawMessage
	if json.Unmarshal(value, &members) != nil || members == nil {
		return refuse("the value is no JSON object with the columns of the table %s", r.table.name)
	}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		at, ok := r.table.places[name]
		if !ok {
			return r.table.noColumn(name)
		}
		r.cells[at] = memberCell(&r.table.fields[at], members[name])
	}
	return nil
}

// memberCell returns the cell for one member of a JSON object. null means SQL NULL, except in a NOT NULL JSON column.
func memberCell(f *field, member []byte) cell {
	c := cell{source: asText, value: member, original: member}
	switch {
	case string(member) == "null" && !(f.isJSON() && f.required):
		c.value = nil
	case f.isJSON():
	case member[0] == '{' || member[0] == '[':
		c.source = asJSON
	case member[0] == '"':
		var text string
		if !utf8.Valid(member) || bytes.Contains(member, []byte(`\u`)) || json.Unmarshal(member, &text) != nil {
			c.source = asJSON // encoding/json would replace invalid characters; the server rejects them
			break
		}
		c.value = append([]byte{}, text...)
	}
	return c
}

// form returns a key for the statement cache. Rows with the same form have the same SQL.
func (r *row) form() string {
	form := make([]byte, 0, len(r.cells)+1)
	for _, c := range r.cells {
		letter := 'a' + byte(c.source)
		if c.changes {
			letter -= 'a' - 'A'
		}
		form = append(form, letter)
	}
	for i, set := range [...]bool{r.keep, r.partial, r.emptied} {
		if set {
			form = append(form, '0'+byte(i))
		}
	}
	return string(form) + r.expects.form()
}

// hasParam reports whether the statement has a parameter for the value of cell i.
func (r *row) hasParam(i int) bool {
	return r.cells[i].source != notSent && (i >= len(r.table.key) || r.cells[i].changes)
}

// compares reports whether the statement has an extra parameter to compare with cell i's column; see row.same.
func (r *row) compares(i int) bool {
	c := &r.cells[i]
	return i >= len(r.table.key) && c.changes && (c.source == asText || c.source == asJSON)
}

// appendArgs appends the statement's arguments that follow the key's.
func (r *row) appendArgs(args []Arg) []Arg {
	for i, c := range r.cells {
		if r.hasParam(i) {
			args = append(args, Arg{c.value, c.source == asBytes})
		}
		if r.compares(i) {
			args = append(args, Arg{Value: c.original})
		}
	}
	return r.expects.appendArgs(args)
}

// value returns the SQL for the value of cell i, which is passed in the given parameter.
func (r *row) value(i, parameter int) string {
	switch f := &r.table.fields[i]; r.cells[i].source {
	case asJSON:
		return fmt.Sprintf(`(SELECT v FROM json_to_record(('{"v":' || $%d::text || '}')::json) x (v %s))`,
			parameter, f.exact)
	case asExpiry:
		return fmt.Sprintf("$%d::timestamptz", parameter)
	default:
		return fmt.Sprintf("$%d::%s", parameter, f.kind)
	}
}

// same returns the SQL condition that loading column f would return the text in the given parameter. An update then
// leaves the column as it is, because storing the text could lose information: JSON can't tell SQL NULL from a jsonb
// null, and has no array bounds.
func (r *row) same(f *field, parameter int) string {
	text := "t." + f.name + "::text"
	if !r.hash {
		text = "coalesce(btrim(to_json(t." + f.name + `)::text, E' \t\r\n'), 'null')`
	}
	return fmt.Sprintf(`%s = $%d::text COLLATE "C"`, text, parameter)
}

// identityMark precedes the field's index in the error for a write that would change an identity column.
const identityMark = "duva-identity:"

// sql returns the statement for the row. It updates the changed columns, or inserts all given columns if there is no
// row and r.inserts is true. A plain INSERT with ON CONFLICT would consume sequence values and fire INSERT triggers on
// every write.
//
// The statement deliberately divides by zero if the key is not spelled the way the server prints the primary key, or if
// the value contains a different primary key.
func (r *row) sql() string {
	t := r.table
	var keys, names, values, fits, changes, renewals, conflicts, unchanged []string
	var exists strings.Builder
	exists.WriteString("1")
	parameter := 2 * len(t.key)
	for i, c := range r.cells {
		f := &t.fields[i]
		value, same := "NULL", ""
		if r.hasParam(i) {
			parameter++
			value = r.value(i, parameter)
		}
		if r.compares(i) {
			parameter++
			same = r.same(f, parameter)
		}
		if i < len(t.key) {
			star := fmt.Sprintf("$%d::text", len(t.key)+i+1)
			keys, names, values = append(keys, f.name), append(names, f.name),
				append(values, fmt.Sprintf("$%d::%s", i+1, f.kind))
			fits = append(fits, fmt.Sprintf("$%d::%s::%s::text = %s", i+1, f.kind, f.exact, star))
			if r.hasParam(i) {
				fits = append(fits, fmt.Sprintf("coalesce(%s::%s::text, %s) = %[3]s", value, f.exact, star))
			}
			continue
		}
		renewal := "DEFAULT"
		if c.source != notSent {
			names, values, renewal = append(names, f.name), append(values, value), value
		}
		if !f.identity && !f.generated {
			renewals = append(renewals, f.name+" = "+renewal)
		}
		switch {
		case !c.changes:
		case f.identity:
			fmt.Fprintf(&exists, " * CASE WHEN %s THEN 1 ELSE ('%s%d:' || t.%s)::int END",
				same, identityMark, i, f.name)
		case same != "":
			changes = append(changes, fmt.Sprintf("%s = CASE WHEN %s THEN t.%[1]s ELSE %[3]s END", f.name, same, value))
			conflicts, unchanged = append(conflicts, f.name+" = "+value), append(unchanged, same)
		default:
			changes, conflicts = append(changes, f.name+" = "+value), append(conflicts, f.name+" = "+value)
			unchanged = append(unchanged, fmt.Sprintf("t.%s::text IS NOT DISTINCT FROM %s::text", f.name, value))
		}
	}
	onConflict := "NOTHING" // another transaction inserted the row concurrently
	if conflicts != nil {
		onConflict = "UPDATE SET " + strings.Join(conflicts, ", ")
	}
	broken := ""
	if r.expects != nil {
		broken, onConflict = r.expects.conflictCondition(parameter), t.failOnConflict(conflicts)
	}
	absent := "= 0"
	if !r.inserts() {
		absent = "< 0" // never true, but the checks still run
	}
	steps, with := r.updates(changes, renewals)
	return fmt.Sprintf(`WITH %[9]sadded AS (INSERT INTO %[1]s AS t (%s) OVERRIDING SYSTEM VALUE SELECT %s
WHERE CASE WHEN 1 / (%s)::int = 1 THEN (SELECT count(%s) FROM %[1]s t%[6]s) %[10]s END
ON CONFLICT (%[7]s) DO %s%[11]s)
`, t.path, strings.Join(names, ", "), strings.Join(values, ", "), strings.Join(fits, " AND "), exists.String(),
		t.where(), strings.Join(keys, ", "), onConflict, with, absent, r.returning()) +
		r.outcome(broken, append(steps, "added"), unchanged)
}

// updates returns the CTEs that update an existing row, and their names. renewals holds the assignments for an expired
// row; see renews.
func (r *row) updates(changes, renewals []string) (names []string, with string) {
	update := func(name string, assignments []string, end string) {
		if assignments != nil {
			names = append(names, name)
			with += name + " AS (UPDATE " + r.table.path + " t SET " + strings.Join(assignments, ", ") +
				r.table.where() + end + "),\n"
		}
	}
	if r.renews() {
		update("changed", changes, " AND "+r.table.expired()+" IS NOT TRUE"+r.returning())
		update("renewed", renewals, " AND "+r.table.expired()+r.returning())
	} else {
		update("changed", changes, r.returning())
	}
	return names, with
}
