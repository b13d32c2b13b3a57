package pgwire

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"duva/cluster/origin"
)

// expectation is the precondition of a write that has an origin.Expected.
type expectation struct {
	row           // the old values; only the cells whose changes field is set are compared
	exists, whole bool
}

// expectationOf converts e to an expectation. It returns nil if e is nil.
func (t *table) expectationOf(e *origin.Expected, hash bool) *expectation {
	if e == nil {
		return nil
	}
	x := &expectation{row{table: t, hash: hash, cells: make([]cell, len(t.fields))}, e.Exists, e.Whole}
	var members map[string]json.RawMessage
	if !e.Exists || !hash && json.Unmarshal(e.Value, &members) != nil {
		return x
	}
	if hash { // readHash can't fail for a partial write without changes
		_ = x.readHash(&origin.Write{Fields: e.Fields, Partial: true})
	}
	for i := len(t.key); i < len(t.fields); i++ {
		c, f := &x.cells[i], &t.fields[i]
		member, given := members[f.plain]
		if given {
			*c = memberCell(f, member)
		}
		// A JSON object is cached as the client wrote it. If it omits a column that has a default, that column's value
		// is unknown.
		known := hash || given || !f.filled
		c.changes = known && !f.generated && f.plain != t.deadline && e.Uses([]byte(f.plain))
	}
	return x
}

// form describes the shape of the condition, without its values. It is part of the key in the statement cache.
func (x *expectation) form() string {
	if x == nil {
		return ""
	}
	form := fmt.Append(nil, "?", x.exists, x.whole)
	for i, c := range x.cells {
		if c.changes {
			form = fmt.Append(form, ",", i, c.source, c.value == nil)
		}
	}
	return string(form)
}

// appendArgs appends the arguments of the condition.
func (x *expectation) appendArgs(args []Arg) []Arg {
	for i := 0; x != nil && i < len(x.cells); i++ {
		c := &x.cells[i]
		if c.changes && c.value != nil {
			args = append(args, Arg{c.value, c.source == asBytes})
		}
		if x.compares(i) {
			args = append(args, Arg{Value: c.original})
		}
	}
	return args
}

// conflictCondition returns an SQL condition that is true if the row is not as expected. Its parameters start at
// parameter+1. It locks the row, so it waits for any open transaction that has changed the row, and sees the outcome.
//
// A column is as expected if it matches the cached text, or the value that storing this text would produce: 1.5 matches
// 1.50.
func (x *expectation) conflictCondition(parameter int) string {
	t := x.table
	all := []string{"true"}
	if t.deadline != "" {
		all[0] = t.expired() + " IS NOT TRUE"
	}
	for i, c := range x.cells {
		if !c.changes {
			continue
		}
		f := &t.fields[i]
		equal := "t." + f.name + "::text IS NULL"
		if c.value != nil {
			parameter++
			equal = fmt.Sprintf(`t.%s::text = %s::%s::text COLLATE "C"`, f.name, x.value(i, parameter), f.exact)
		}
		if x.compares(i) {
			parameter++
			equal = x.same(f, parameter) + " OR " + equal
		}
		all = append(all, "("+equal+")")
	}
	from := " FROM " + t.path + " t" + t.where()
	matches := "(SELECT " + strings.Join(all, " AND ") + from + " FOR NO KEY UPDATE)"
	if x.exists {
		return matches + " IS NOT TRUE"
	}
	return "coalesce(" + matches + ", EXISTS (SELECT" + from + "))"
}

// failOnConflict returns an ON CONFLICT action that aborts the transaction with conflictMark. It is needed because no
// lock can stop others from inserting the row.
func (t *table) failOnConflict(assignments []string) string {
	key := t.key[0].name
	first := slices.Concat(assignments, []string{key + " = DEFAULT"})[0]
	return fmt.Sprintf("UPDATE SET %s WHERE ('%s' || left(t.%s::text, 0))::int = 0", first, conflictMark, key)
}

// del returns the statement that deletes the expected row.
func (x *expectation) del() string {
	broken := x.conflictCondition(2 * len(x.table.key))
	return x.table.del(" AND (SELECT CASE WHEN " + broken + " THEN '" + conflictMark + "' ELSE '0' END::int) = 0")
}
