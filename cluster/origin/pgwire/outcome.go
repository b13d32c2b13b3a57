package pgwire

import (
	"bytes"
	"slices"
	"strings"

	"duva/cluster/internal/origincache/driver/sqlrows"
	"duva/cluster/origin"
)

// A statement that writes to a table returns 1 if a load would return something else than the write has, and else 0. If the write must
// not count as stored, the statement converts one of these marks to a number, and so ends its transaction.
const (
	skippedMark  = "duva-skipped"  // a trigger or a policy has left the row as it was
	pastMark     = "duva-past"     // see row.spares
	conflictMark = "duva-conflict" // see expectation
)

// inserts reports whether the write creates its row if there is none. One that only deletes fields does not.
func (r *row) inserts() bool {
	return !r.partial || slices.ContainsFunc(r.cells, func(c cell) bool { return c.source != lacking && c.source != asExpiry })
}

// deadlineCell returns the cell for the column that says when a row expires, or nil.
func (r *row) deadlineCell() *cell {
	if r.table.deadline == "" {
		return nil
	}
	return &r.cells[r.table.places[r.table.deadline]]
}

// spares reports whether the write leaves a deadline alone that it would clear if the line named the column. Such a write is refused
// if the deadline has passed: the row may be a record that people keep, and no client could read the new value.
func (r *row) spares() bool { return r.table.guessed && !r.keep && !r.deadlineCell().changes }

// renews reports whether the write replaces all columns of a row that has expired, because they belong to an earlier value of the key.
func (r *row) renews() bool {
	return r.table.deadline != "" && !r.keep && r.inserts() && (!r.table.guessed || r.deadlineCell().source == asExpiry)
}

// expired returns the condition that the row t has expired.
func (t *table) expired() string { return "(t." + quoteName(t.deadline) + " <= now())" }

// returning returns the end of a change, whose column differs says whether the cache has to read the row. A hash needs all columns,
// which types and triggers may have changed. A JSON object stays as it was written, unless its row has a deadline.
func (r *row) returning() string {
	differs, deadline := "false", r.deadlineCell()
	switch {
	case r.hash, deadline != nil && deadline.source != lacking && deadline.source != asExpiry:
		differs = "true"
	case r.spares():
		differs = "t." + quoteName(r.table.deadline) + " IS NOT NULL"
	}
	return " RETURNING " + differs + " AS differs"
}

// outcome returns the end of the statement for the row. steps are the names of its changes, and same are the conditions under which
// the row has the new values already. A trigger may skip such an update. broken is that of the expectation, or "".
// It comes first, because the changes run only when their results are needed.
//
// FOR KEY SHARE leaves out a row that somebody else has just deleted. The write counts as one before the deletion then.
func (r *row) outcome(broken string, steps, same []string) string {
	t := r.table
	row := "SELECT FROM " + t.path + " t" + t.where()
	sql := "SELECT CASE"
	when := func(condition, result string) { sql += "\nWHEN " + condition + " THEN '" + result + "'" }
	if broken != "" {
		when(broken, conflictMark)
	}
	if r.spares() {
		when("EXISTS ("+row+" AND "+t.expired()+")", pastMark)
	}
	for _, step := range steps {
		sql += "\nWHEN EXISTS (TABLE " + step + ") THEN (SELECT differs::int::text FROM " + step + " LIMIT 1)"
	}
	if r.inserts() {
		when("NOT EXISTS ("+row+")", skippedMark)
	}
	if same != nil {
		when("EXISTS ("+row+" AND ("+strings.Join(same, " AND ")+") IS NOT TRUE FOR KEY SHARE)", skippedMark)
	}
	return sql + "\nELSE '1' END::int"
}

// del returns the statement that deletes a row. It fails if the row stays. Rules may replace a deletion, and do not work in WITH.
// further is added to its condition.
func (t *table) del(further string) string {
	del := "DELETE FROM " + t.path + " t" + t.where() + further
	if t.ruled {
		return del
	}
	return "WITH gone AS (" + del + " RETURNING 1) SELECT CASE WHEN EXISTS (TABLE gone) THEN '0'\nWHEN EXISTS (SELECT FROM " + t.path + " t" + t.where() +
		" FOR KEY SHARE) THEN '" + skippedMark + "' ELSE '0' END::int"
}

// marked returns the refusal for an error with one of the marks, or nil.
func (t *table) marked(e *Error) error {
	switch {
	case e.parameter || e.within:
	case strings.Contains(e.Message, conflictMark):
		return origin.ErrConflict
	case strings.Contains(e.Message, skippedMark):
		return refuse("the table %s has not changed, because a trigger or a policy has skipped the row", t.name)
	case strings.Contains(e.Message, pastMark):
		return sqlrows.PastDeadline(t.deadline, t.name)
	}
	return nil
}

// changedNoRow reports whether the body of a CommandComplete is that of an INSERT, UPDATE or MERGE without a row.
func changedNoRow(body []byte) bool {
	return slices.Contains([]string{"INSERT 0 0", "UPDATE 0", "MERGE 0"}, string(bytes.TrimSuffix(body, []byte{0})))
}
