package pgwire

import (
	"encoding/json"
	"fmt"
	"strings"
)

// WatchChannel carries the notifications of all Watches. Each is a JSON array of the trigger's name and one row's
// columns, as strings or null. A notification without columns means that any row may have changed.
//
//	["duva cast:* part(film)", "42"]
const WatchChannel = "duva_row"

// Watch describes the columns of a table that the origin with Pattern needs.
type Watch struct {
	Pattern, Table string
	Columns        []string
}

// Name returns the trigger's name. It includes the columns, so that nodes with different settings during a rolling
// restart don't misread each other's notifications.
func (w Watch) Name() string {
	return TriggerName(w.Pattern + " " + w.Table + "(" + strings.Join(w.Columns, ",") + ")")
}

// Trigger returns the trigger for the table at path. PostgreSQL rejects a notification of 8,000 bytes or more, in which
// case the trigger sends one without columns.
func (w Watch) Trigger(path, settings string) Trigger {
	notify := func(row string, columns []string) string {
		var array strings.Builder
		array.WriteString(Literal(w.Name()))
		for _, column := range columns {
			array.WriteString(", (" + row + ")." + Identifier(column) + "::text")
		}
		return fmt.Sprintf("pg_notify('%s', json_build_array(%s)::text)", WatchChannel, array.String())
	}
	return Trigger{
		Name: w.Name(), Table: path, Settings: settings, All: notify("", nil),
		Row: fmt.Sprintf("CASE WHEN TG_OP <> 'INSERT' THEN %s END,\n\t\t\tCASE WHEN TG_OP <> 'DELETE' THEN %s END",
			notify("OLD", w.Columns), notify("NEW", w.Columns)),
	}
}

// MissingTriggerQuery returns the name of table $1, or of a partition or child of it, on which trigger $2 is missing or
// not ENABLE ALWAYS. It returns NULL if there is none. If $3 is true, the trigger must also format values as this
// session does.
var MissingTriggerQuery = TableTree("to_regclass($1::text)") + `
SELECT min(tree.oid::regclass::text) FROM tree WHERE NOT EXISTS (
	SELECT FROM pg_trigger JOIN pg_proc p ON p.oid = tgfoid
	WHERE tgrelid = tree.oid AND tgname = $2::text::name AND tgenabled = 'A'
	AND (NOT $3::bool OR proconfig @> ARRAY(SELECT s || '=' || current_setting(s) FROM ` + formatSettings + `)))`

// ParseWatchNotice decodes a notification on WatchChannel, with nil for NULL. If text is malformed, it returns an empty
// name.
func ParseWatchNotice(text []byte) (name string, values [][]byte) {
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
