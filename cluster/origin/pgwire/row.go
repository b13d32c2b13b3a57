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

	"duva/cluster/internal/origincache/driver/sqlrows"
	"duva/cluster/origin"
)

// row is the effect of a write on the row of its key. Writes with the same form share a statement.
type row struct {
	table *table
	hash  bool
	cells []cell // for each of the table's fields
	keep  bool   // the write leaves the deadline as it is

	partial bool // the write concerns only some columns
	emptied bool // it has deleted the last fields that the cache knows

	expects *expectation // nil: the write has no condition
}

// cell is the effect of a write on one column.
type cell struct {
	source  source
	changes bool   // an existing row gets the value, too
	value   []byte // for the parameter; nil: NULL
	shown   []byte // the value as the client has written it
}

// source says how the value of a cell travels to the server.
type source uint8

const (
	lacking  source = iota // not at all: a new row gets the default, and a change sets NULL
	asText                 // the server parses it by the type of the column
	asBytes                // for bytea
	asJSON                 // the server converts it as json_to_record does
	asExpiry               // the deadline of the key
)

// rowOf returns the effect of a write, or the reason why the table cannot have its value.
func (t *table) rowOf(w *origin.Write, hash bool, now time.Time) (*row, error) {
	r := &row{table: t, hash: hash, cells: make([]cell, len(t.fields)), keep: w.Keep, partial: w.Partial, emptied: w.Emptied()}
	r.expects = t.expectationOf(w.Expects, hash)
	err := sqlrows.CheckType(w, hash)
	switch {
	case err != nil:
	case hash:
		err = r.readHash(w)
	case !w.Partial: // otherwise only the deadline changes
		err = r.readJSON(w.Value)
	}
	if err != nil {
		return nil, err
	}
	for i := range r.cells {
		c, f := &r.cells[i], &t.fields[i]
		column := sqlrows.Column{
			Name: f.plain, Required: f.required, HasDefault: f.filled, Generated: f.generated,
			Deadline: f.plain == t.deadline, Guessed: t.guessed,
		}
		switch column.Effect(w, c.source != lacking) {
		case sqlrows.Untouched:
			*c = cell{}
		case sqlrows.Timed:
			*c = cell{source: asExpiry, changes: true, value: now.Add(w.TTL).UTC().AppendFormat(nil, time.RFC3339Nano)}
		case sqlrows.Cleared:
			*c = cell{changes: true}
		case sqlrows.Assigned:
			c.changes = true
		}
		if f.identity && c.changes && c.source == lacking && i >= len(t.key) {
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

// readHash fills the cells with the fields of a hash. A field that the write does not change may be that of a column which was dropped.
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
			r.cells[at] = cell{source: asText, value: value, shown: value}
		}
	}
	return nil
}

// readJSON fills the cells with the members of a JSON object.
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

// memberCell returns the cell for the JSON of one column. null means NULL, except in a column of JSON that does not allow NULL.
func memberCell(f *field, member []byte) cell {
	c := cell{source: asText, value: member, shown: member}
	switch {
	case string(member) == "null" && !(f.isJSON() && f.required):
		c.value = nil
	case f.isJSON():
	case member[0] == '{' || member[0] == '[':
		c.source = asJSON
	case member[0] == '"':
		var text string
		if !utf8.Valid(member) || bytes.Contains(member, []byte(`\u`)) || json.Unmarshal(member, &text) != nil {
			c.source = asJSON // package json would replace wrong characters, which the server refuses
			break
		}
		c.value = append([]byte{}, text...)
	}
	return c
}

// form returns a text that is the same for all rows with the same statement.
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

// travels reports whether the statement has a parameter for the value of the i-th cell.
func (r *row) hasParam(i int) bool {
	return r.cells[i].source != lacking && (i >= len(r.table.key) || r.cells[i].changes)
}

// compares reports whether the statement has a further parameter, with which it compares the column.
func (r *row) compares(i int) bool {
	c := &r.cells[i]
	return i >= len(r.table.key) && c.changes && (c.source == asText || c.source == asJSON)
}

// appendArgs appends the arguments of the statement that follow those of the key.
func (r *row) appendArgs(args []Arg) []Arg {
	for i, c := range r.cells {
		if r.hasParam(i) {
			args = append(args, Arg{c.value, c.source == asBytes})
		}
		if r.compares(i) {
			args = append(args, Arg{Value: c.shown})
		}
	}
	return r.expects.appendArgs(args)
}

// value returns the expression for the value of the i-th cell, which is in a parameter.
func (r *row) value(i, parameter int) string {
	switch f := &r.table.fields[i]; r.cells[i].source {
	case asJSON:
		return fmt.Sprintf(`(SELECT v FROM json_to_record(('{"v":' || $%d::text || '}')::json) x (v %s))`, parameter, f.exact)
	case asExpiry:
		return fmt.Sprintf("$%d::timestamptz", parameter)
	default:
		return fmt.Sprintf("$%d::%s", parameter, f.kind)
	}
}

// same returns the condition that a load would return the text in a parameter for a column. Such a column keeps its value, because
// the text may say less: JSON has one null for NULL and for the null of a jsonb, and no bounds of arrays.
func (r *row) same(f *field, parameter int) string {
	text := "t." + f.name + "::text"
	if !r.hash {
		text = "coalesce(btrim(to_json(t." + f.name + `)::text, E' \t\r\n'), 'null')`
	}
	return fmt.Sprintf(`%s = $%d::text COLLATE "C"`, text, parameter)
}

// identityMark stands before the number of a field in the error for a write that would change an identity.
const identityMark = "duva-identity:"

// sql returns the statement for the row. It updates the changed columns, or inserts all given ones if there is no row. An INSERT with
// ON CONFLICT alone would use up a number of each sequence and run the triggers of an INSERT with each write.
//
// The division fails if the key has another form than its column, or if the value contains another key.
func (r *row) sql() string {
	t := r.table
	var keys, names, values, fits, changes, renewals, conflicts, unchanged []string
	exists := "1"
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
			keys, names, values = append(keys, f.name), append(names, f.name), append(values, fmt.Sprintf("$%d::%s", i+1, f.kind))
			fits = append(fits, fmt.Sprintf("$%d::%s::%s::text = %s", i+1, f.kind, f.exact, star))
			if r.hasParam(i) {
				fits = append(fits, fmt.Sprintf("coalesce(%s::%s::text, %s) = %[3]s", value, f.exact, star))
			}
			continue
		}
		renewal := "DEFAULT"
		if c.source != lacking {
			names, values, renewal = append(names, f.name), append(values, value), value
		}
		if !f.identity && !f.generated {
			renewals = append(renewals, f.name+" = "+renewal)
		}
		switch {
		case !c.changes:
		case f.identity:
			exists += fmt.Sprintf(" * CASE WHEN %s THEN 1 ELSE ('%s%d:' || t.%s)::int END", same, identityMark, i, f.name)
		case same != "":
			changes = append(changes, fmt.Sprintf("%s = CASE WHEN %s THEN t.%[1]s ELSE %[3]s END", f.name, same, value))
			conflicts, unchanged = append(conflicts, f.name+" = "+value), append(unchanged, same)
		default:
			changes, conflicts = append(changes, f.name+" = "+value), append(conflicts, f.name+" = "+value)
			unchanged = append(unchanged, fmt.Sprintf("t.%s::text IS NOT DISTINCT FROM %s::text", f.name, value))
		}
	}
	onConflict := "NOTHING" // somebody else has inserted the row at the same time
	if conflicts != nil {
		onConflict = "UPDATE SET " + strings.Join(conflicts, ", ")
	}
	broken := ""
	if r.expects != nil {
		broken, onConflict = r.expects.broken(parameter), t.failOnConflict(conflicts)
	}
	absent := "= 0"
	if !r.inserts() {
		absent = "< 0" // never, but the checks run
	}
	steps, with := r.updates(changes, renewals)
	return fmt.Sprintf(`WITH %[9]sadded AS (INSERT INTO %[1]s AS t (%s) OVERRIDING SYSTEM VALUE SELECT %s
WHERE CASE WHEN 1 / (%s)::int = 1 THEN (SELECT count(%s) FROM %[1]s t%[6]s) %[10]s END
ON CONFLICT (%[7]s) DO %s%[11]s)
`, t.path, strings.Join(names, ", "), strings.Join(values, ", "), strings.Join(fits, " AND "), exists, t.where(), strings.Join(keys, ", "), onConflict,
		with, absent, r.returning()) + r.outcome(broken, append(steps, "added"), unchanged)
}

// updates returns the parts of a WITH clause that change an existing row, and their names. renewals replace all of its columns: see renews.
func (r *row) updates(changes, renewals []string) (names []string, with string) {
	update := func(name string, assignments []string, end string) {
		if assignments != nil {
			names = append(names, name)
			with += name + " AS (UPDATE " + r.table.path + " t SET " + strings.Join(assignments, ", ") + r.table.where() + end + "),\n"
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
