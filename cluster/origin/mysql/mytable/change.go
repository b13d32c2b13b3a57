package mytable

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"duva/cluster/origin"
	"duva/cluster/origin/driver/sqlrows"
)

var errOtherKey = refuse("the value has another primary key than the key, or the key has another form than the column")

// change is the effect of a write on its key's locked row.
type change struct {
	*Mapping
	write *origin.Write
	old   row
	cells []cell // one per column of old
}

type cell struct {
	sqlrows.Column
	effect sqlrows.Effect
	value  []byte // nil for NULL
}

func (m *Mapping) hashes() bool { return m.settings.As == "hash" }

// deletes reports whether w deletes its row. Deleting a hash's last fields doesn't, because the row has other columns.
func deletes(w *origin.Write) bool { return w.Delete && !w.Emptied() }

func deadlineOf(w *origin.Write, now time.Time) []byte {
	return now.Add(w.TTL).UTC().AppendFormat(nil, time.DateTime+".000000")
}

// changeOf returns the effect of a write, or the reason why it is refused.
func (m *Mapping) changeOf(w *origin.Write, old row, now time.Time) (*change, error) {
	c := &change{Mapping: m, write: w, old: old, cells: make([]cell, len(old.columns))}
	for i, name := range namesOf(old.columns) {
		column, known := m.columns[name]
		if !known { // the column was just added
			column = sqlrows.Column{Name: name, HasDefault: true}
		}
		column.Deadline = i == old.deadline
		c.cells[i].Column = column
	}
	if w.Expects != nil && !c.isExpected(w.Expects) {
		return nil, origin.ErrConflict
	}
	if deletes(w) {
		return c, nil
	}
	if err := sqlrows.CheckType(w, m.hashes()); err != nil {
		return nil, err
	}
	return c, c.fill(now)
}

// fill sets the effects and values of the cells.
func (c *change) fill(now time.Time) (err error) {
	w := c.write
	var given map[string][]byte
	if c.hashes() || !w.Partial { // a partial write to a JSON object only changes the expiration time
		if given, err = c.split(w.Value, w.Fields); err != nil {
			return err
		}
	}
	for i := range c.cells {
		cell := &c.cells[i]
		value, has := given[cell.Name]
		delete(given, cell.Name)
		switch cell.effect = cell.Effect(w, has); cell.effect {
		case sqlrows.Assigned:
			cell.value = value
		case sqlrows.Timed:
			cell.value = deadlineOf(w, now)
		}
		if star := c.keyIndex(cell.Name); star >= 0 && cell.value != nil && !bytes.Equal(cell.value, w.Stars[star]) {
			return errOtherKey
		}
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		switch {
		case !w.Changes([]byte(name)): // an unchanged field may belong to a dropped column
		case c.settings.Columns != nil:
			return refuse(fmt.Sprintf("%.100q is not in the option columns of the line", name))
		default:
			return refuse(fmt.Sprintf("the table %s has no column %.100q", c.table, name))
		}
	}
	return nil
}

// split returns the column values in a JSON object, or in a hash's fields.
func (c *change) split(object []byte, fields [][]byte) (map[string][]byte, error) {
	values := map[string][]byte{}
	if c.hashes() {
		for pair := range slices.Chunk(fields, 2) {
			values[string(pair[0])] = append([]byte{}, pair[1]...)
		}
		return values, nil
	}
	var members map[string]json.RawMessage
	if json.Unmarshal(object, &members) != nil || members == nil {
		return nil, refuse("the value is no JSON object with the columns of the table " + c.table)
	}
	for name, member := range members {
		values[name] = member
	}
	for i, cell := range c.cells {
		member, ok := members[cell.Name]
		kind := c.old.columns[i].Kind
		switch {
		case !ok:
		case c.old.values != nil && bytes.Equal(member, appendMember(nil, kind, c.old.values[i])):
			values[cell.Name] = c.old.values[i] // JSON is lossy: SQL NULL and JSON null look the same
		default:
			if values[cell.Name], ok = readMember(member, kind, cell.Required); !ok {
				return nil, refuse(fmt.Sprintf("the string for the column %q has a wrong character", cell.Name))
			}
		}
	}
	return values, nil
}

// isExpected reports whether the row still has the value that the write was computed from.
func (c *change) isExpected(e *origin.Expected) bool {
	if !e.Exists || !c.old.lives() {
		return e.Exists == c.old.lives()
	}
	expected, err := c.split(e.Value, e.Fields)
	for i, cell := range c.cells {
		value, given := expected[cell.Name]
		known := c.hashes() || given || !cell.HasDefault // objects are cached as written, without defaults
		if err == nil && known && c.settable(i) && !cell.Deadline && e.Uses([]byte(cell.Name)) &&
			!same(value, c.old.values[i]) {
			return false
		}
	}
	return true
}

func same(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }

func (c *change) settable(i int) bool {
	return !c.cells[i].Generated && c.keyIndex(c.cells[i].Name) < 0
}

// inserts reports whether the write creates a missing row. One that only deletes fields doesn't.
func (c *change) inserts() bool {
	assigned := func(c cell) bool { return c.effect == sqlrows.Assigned }
	return !deletes(c.write) && (!c.write.Partial || slices.ContainsFunc(c.cells, assigned))
}

// replacesExpired reports whether the row has expired and the write starts a new value, so that the columns it doesn't
// assign must be reset to their defaults.
func (c *change) replacesExpired() bool { return c.old.left < 0 && !c.write.Keep && c.inserts() }

// request returns the statement for the change, with empty SQL if nothing changes. It avoids ON DUPLICATE KEY UPDATE,
// which could modify another row through a second unique index.
func (c *change) request() Request {
	r := Request{Args: slices.Clone(c.write.Stars)}
	exists, expired := c.old.values != nil, c.replacesExpired()
	var assignments []string
	for i, cell := range c.cells {
		given := cell.effect == sqlrows.Assigned || cell.effect == sqlrows.Timed
		switch {
		case !c.settable(i):
		case expired && !given:
			assignments = append(assignments, quote(cell.Name)+" = DEFAULT")
		case !exists && given, exists && cell.effect != sqlrows.Untouched && !same(cell.value, c.old.values[i]):
			r.Args = append(r.Args, cell.value)
			assignments = append(assignments, quote(cell.Name)+" = "+parameter(&c.old.columns[i], len(r.Args)))
		}
	}
	switch {
	case exists && deletes(c.write):
		r.SQL = "DELETE FROM " + c.table + c.where
	case exists && assignments != nil:
		r.SQL = "UPDATE " + c.table + " SET " + strings.Join(assignments, ", ") + c.where
	case !exists && c.inserts():
		for i := range c.wildcards {
			assignments = append(assignments, quote(c.wildcards[i].Name)+" = "+parameter(&c.wildcards[i], i+1))
		}
		r.SQL = "INSERT INTO " + c.table + " SET " + strings.Join(assignments, ", ")
	}
	return r
}

// differs reports whether the cache must hold the stored row instead of the written value. It is false if the write
// deletes the row, and otherwise always true for a hash. A JSON object stays as written, unless the server changed one
// of its members, or the stored row is missing, has a different number of columns, or has its own expiration time.
func (c *change) differs(stored row) bool {
	if deletes(c.write) || c.hashes() || len(stored.values) != len(c.cells) {
		return !deletes(c.write)
	}
	for i, cell := range c.cells {
		switch {
		case cell.Deadline && cell.effect == sqlrows.Assigned:
			return true
		case !cell.Deadline && cell.effect != sqlrows.Untouched && c.settable(i) && !same(cell.value, stored.values[i]):
			return true
		}
	}
	return false
}
