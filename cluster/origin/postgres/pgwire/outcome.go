package pgwire

import (
	"bytes"
	"slices"
	"strings"

	"duva/cluster/origin"
)

// A statement that inserts or updates a row returns 1 if a load might return something other than the written value,
// and 0 otherwise. If the write must not count as stored, the statement aborts its transaction by casting one of these
// marks to an integer. The mark then appears in the error message.
const (
	skippedMark  = "duva-skipped"  // a trigger or a policy left the row unchanged
	conflictMark = "duva-conflict" // the write's precondition failed; see expectation
)

// inserts reports whether the write creates the row if it is missing. A partial write that only deletes fields or
// changes the expiration time doesn't.
func (r *row) inserts() bool {
	return !r.partial ||
		slices.ContainsFunc(r.cells, func(c cell) bool { return c.source != notSent && c.source != asExpiry })
}

// deadlineCell returns the cell for the expiration column, or nil.
func (r *row) deadlineCell() *cell {
	if r.table.deadline == "" {
		return nil
	}
	return &r.cells[r.table.places[r.table.deadline]]
}

// renews reports whether the write treats an expired row like a missing one, and resets the columns that it doesn't
// set. Their contents belong to the key's previous value.
func (r *row) renews() bool {
	return r.table.deadline != "" && !r.keep && r.inserts()
}

// expired returns the SQL condition that the row aliased t has expired.
func (t *table) expired() string { return "(t." + quoteName(t.deadline) + " <= now())" }

// returning returns a RETURNING clause, whose column "differs" says whether the cache must read the row back. That is
// always true for a hash, because it holds all columns, and type conversions and triggers may have changed them. A JSON
// object stays cached as written, unless the row's expiration time may differ from the key's.
func (r *row) returning() string {
	differs, deadline := "false", r.deadlineCell()
	if r.hash || deadline != nil && deadline.source != notSent && deadline.source != asExpiry {
		differs = "true"
	}
	return " RETURNING " + differs + " AS differs"
}

// outcome returns the statement's final SELECT. Its arguments are:
//
//   - broken: the result of expectation.conflictCondition, or "". The SELECT tests it before anything is modified,
//     which works because the CTEs only run once their results are needed.
//   - steps: the names of the CTEs that modify the row.
//   - same: the conditions under which the row already has the new values, in which case a trigger may skip the update.
//
// FOR KEY SHARE skips a row that another transaction has just deleted. The write then counts as preceding the deletion.
func (r *row) outcome(broken string, steps, same []string) string {
	t := r.table
	row := "SELECT FROM " + t.path + " t" + t.where()
	var sql strings.Builder
	sql.WriteString("SELECT CASE")
	when := func(condition, result string) { sql.WriteString("\nWHEN " + condition + " THEN '" + result + "'") }
	if broken != "" {
		when(broken, conflictMark)
	}
	for _, step := range steps {
		sql.WriteString("\nWHEN EXISTS (TABLE " + step + ") THEN (SELECT differs::int::text FROM " + step + " LIMIT 1)")
	}
	if r.inserts() {
		when("NOT EXISTS ("+row+")", skippedMark)
	}
	if same != nil {
		when("EXISTS ("+row+" AND ("+strings.Join(same, " AND ")+") IS NOT TRUE FOR KEY SHARE)", skippedMark)
	}
	return sql.String() + "\nELSE '1' END::int"
}

// del returns the statement that deletes a row. Its argument is appended to the WHERE clause. The statement fails if
// the row survives. A table with rules (CREATE RULE) gets no such check, because rules may replace the deletion and
// don't work inside WITH.
func (t *table) del(further string) string {
	del := "DELETE FROM " + t.path + " t" + t.where() + further
	if t.ruled {
		return del
	}
	return "WITH gone AS (" + del +
		" RETURNING 1) SELECT CASE WHEN EXISTS (TABLE gone) THEN '0'\nWHEN EXISTS (SELECT FROM " +
		t.path + " t" + t.where() + " FOR KEY SHARE) THEN '" + skippedMark + "' ELSE '0' END::int"
}

// marked returns the error that the mark in e stands for. It returns nil if there is no mark, or if e came from a
// parameter or a function rather than from the statement itself.
func (t *table) marked(e *Error) error {
	switch {
	case e.parameter || e.within:
	case strings.Contains(e.Message, conflictMark):
		return origin.ErrConflict
	case strings.Contains(e.Message, skippedMark):
		return refuse("the table %s has not changed, because a trigger or a policy has skipped the row", t.name)
	}
	return nil
}

// changedNoRow reports whether a CommandComplete body is from an INSERT, UPDATE or MERGE that affected no rows.
func changedNoRow(body []byte) bool {
	return slices.Contains([]string{"INSERT 0 0", "UPDATE 0", "MERGE 0"}, string(bytes.TrimSuffix(body, []byte{0})))
}
