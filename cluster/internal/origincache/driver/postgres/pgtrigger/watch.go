package pgtrigger

import (
	"encoding/json"
	"fmt"
	"strings"
)

// Channel carries the notices of all Watches. Each is a JSON array of the trigger's name and the columns of one row, as
// text or null. Without columns it means that any row may have changed:
//
//	["duva cast:* part(film)", "42"]
const Channel = "duva_row"

// Watch is the interest of the line with a pattern in some columns of a table.
type Watch struct {
	Pattern, Table string
	Columns        []string
}

// Name returns the name of the trigger. It depends on the columns, so nodes whose settings differ during a rolling
// restart do not misread each other's notices.
func (w Watch) Name() string {
	return Name(w.Pattern + " " + w.Table + "(" + strings.Join(w.Columns, ",") + ")")
}

// Trigger returns the trigger for the table at a path. A notice of 8,000 bytes or more is an error, so it becomes one
// without columns.
func (w Watch) Trigger(path, settings string) Trigger {
	notify := func(row string, columns []string) string {
		array := Literal(w.Name())
		for _, column := range columns {
			array += ", (" + row + ")." + Identifier(column) + "::text"
		}
		return fmt.Sprintf("pg_notify('%s', json_build_array(%s)::text)", Channel, array)
	}
	return Trigger{
		Name: w.Name(), Table: path, Settings: settings, All: notify("", nil),
		Row: fmt.Sprintf("CASE WHEN TG_OP <> 'INSERT' THEN %s END,\n\t\t\tCASE WHEN TG_OP <> 'DELETE' THEN %s END",
			notify("OLD", w.Columns), notify("NEW", w.Columns)),
	}
}

// LackingQuery returns the name of a part of the table $1 on which the trigger $2 does not always run, or NULL. If $3
// is true, the trigger must also write times and bytes as this session does.
var LackingQuery = Tree("to_regclass($1::text)") + `
SELECT min(tree.oid::regclass::text) FROM tree WHERE NOT EXISTS (
	SELECT FROM pg_trigger JOIN pg_proc p ON p.oid = tgfoid
	WHERE tgrelid = tree.oid AND tgname = $2::text::name AND tgenabled = 'A'
	AND (NOT $3::bool OR proconfig @> ARRAY(SELECT s || '=' || current_setting(s) FROM ` + formats + `)))`

// ParseNotice reads a notice of Channel. NULL is nil. The name is "" if no Watch has sent the text.
func ParseNotice(text []byte) (name string, values [][]byte) {
	var array []*string
	if json.Unmarshal(text, &array) != nil || len(array) == 0 || array[0] == nil {
		return "", nil
	}
	values = make([][]byte, len(array)-1)
	for i, value := range array[1:] {
		if value != nil {
			values[i] = []byte(*value)
		}
	}
	return *array[0], values
}
