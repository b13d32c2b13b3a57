package pgwire

import (
	"bytes"
	"slices"
	"strings"

	"duva/cluster/internal/origincache/driver/sqlrows"
	"duva/cluster/origin"
)

// A statement that writes to a table returns 1 if a load would return something other than the written value, and 0
// otherwise. If the write must not count as stored, the statement aborts its transaction by casting one of these marks
// to an integer. The mark then appears in the error message.
const (
	skippedMark  = "duva-skipped"  // a trigger or a policy left the row unchanged
	pastMark     = "duva-past"     // see row.spares
	conflictMark = "duva-conflict" // see expectation
)

// inserts reports whether the write creates a missing row. One that only deletes fields doesn't.
func (r *row) inserts() bool {
	return !r.partial || slices.ContainsFunc(r.cells, func(c cell) bool { return c.source != lacking && c.source != asExpiry })
}

// deadlineCell returns the cell for the expiration column, or nil.
func (r *row) deadlineCell() *cell {
	if r.table.deadline == "" {
		return nil
	}
	return &r.cells[r.table.places[r.table.deadline]]
}

// spares reports whether the write leaves the expiration column alone only because the expires option doesn't name it.
// Such a write is refused if that time has passed: the row may be a record that people want to keep, and no client
// could read the new value.
func (r *row) spares() bool { return r.table.guessed && !r.keep && !r.deadlineCell().changes }

// renews reports whether the write replaces all columns if the row has expired, since they belong to the key's previous
// value.
func (r *row) renews() bool {
	return r.table.deadline != "" && !r.keep && r.inserts() && (!r.table.guessed || r.deadlineCell().source == asExpiry)
}

// expired returns the SQL condition that the row aliased t has expired.
func (t *table) expired() string { return "(t." + quoteName(t.deadline) + " <= now())" }

// returning returns a RETURNING clause, whose column "differs" says whether the cache must read the row back. A hash
// always must, because it holds all columns, and types and triggers may have changed them. A JSON object stays as
// written, unless its row has an expiration time.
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

// outcome returns the statement's final SELECT. steps names the CTEs that modify the row. same holds the conditions
// under which the row already has the new values, in which case a trigger may skip the update. broken is the result of
// expectation.conflictCondition, or "". It is tested first, because the CTEs only run once their results are needed.
//
// FOR KEY SHARE skips a row that another transaction has just deleted. The write then counts as preceding the deletion.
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

// del returns the statement that deletes a row, with further appended to its WHERE clause. The statement fails if the
// row survives. A table with rules gets no such check, because rules may replace the deletion and don't work inside
// WITH.
func (t *table) del(further string) string {
	del := "DELETE FROM " + t.path + " t" + t.where() + further
	if t.ruled {
		return del
	}
	return "WITH gone AS (" + del + " RETURNING 1) SELECT CASE WHEN EXISTS (TABLE gone) THEN '0'\nWHEN EXISTS (SELECT FROM " + t.path + " t" + t.where() +
		" FOR KEY SHARE) THEN '" + skippedMark + "' ELSE '0' END::int"
}

// marked returns the refusal that the mark in e stands for, or nil if there is no mark.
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

// changedNoRow reports whether a CommandComplete body is from an INSERT, UPDATE or MERGE that affected no rows.
func changedNoRow(body []byte) bool {
	return slices.Contains([]string{"INSERT 0 0", "UPDATE 0", "MERGE 0"}, string(bytes.TrimSuffix(body, []byte{0})))
}
