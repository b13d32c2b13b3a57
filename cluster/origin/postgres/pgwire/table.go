package pgwire

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"duva/cluster/origin"
	"duva/cluster/origin/driver/sqlrows"
)

// table has the columns of a table, as the catalogue describes them.
type table struct {
	name string // as people write it
	path string // with its schema. Statements use it, because the name alone may be that of a subquery, too

	fields   []field        // the columns of the primary key in its order, and then the others
	key      []field        // the first fields
	places   map[string]int // in fields, by their plain names
	deadline string         // the plain name of the column that says when a row expires; "": there is none
	ruled    bool           // the table has rules
	selected []string       // the expressions of a load; nil: all columns
	presets  []string       // see Statements.Presets

	layout   string // changes when the columns do: see layoutOf
	settings string // of the session, as far as the text of a key depends on them
}

// field is a column of a table.
type field struct {
	plain, name string // name is in quotes
	kind        string // its type without a length. A cast to the type with its length would cut a value off
	exact       string // its type with the length
	output      string // the function that makes its text. A domain has that of its base type

	required  bool // NOT NULL
	filled    bool // it has a default
	identity  bool // GENERATED ALWAYS AS IDENTITY: an UPDATE cannot set it
	generated bool // from other columns: no statement can set it
}

func (f *field) isJSON() bool { return f.output == "json_out" || f.output == "jsonb_out" }

// layoutOf returns an expression for a hash of the columns that a table has.
func layoutOf(table string) string {
	return `(SELECT hashtextextended(string_agg(concat_ws(' ', attrelid, attname, atttypid, atttypmod, attnotnull, atthasdef, attidentity, attgenerated),
',' ORDER BY attnum), 0) FROM pg_attribute WHERE attrelid = ` + table + ` AND attnum > 0)`
}

// tableColumns returns the columns of a table, those of the primary key first. Its parameter is a name as in SQL, so it cannot
// contain anything else.
var tableColumns = `SELECT c.oid::regclass, format('%s.%I', c.relnamespace::regnamespace, c.relname), ` + layoutOf("$1::text::regclass") + `,
(` + SettingsQuery + `),
a.attname, format_type(a.atttypid, -1), format_type(a.atttypid, a.atttypmod), y.typoutput, k.place IS NOT NULL, a.attnotnull OR y.typnotnull,
a.atthasdef OR a.attidentity <> '' OR y.typdefault IS NOT NULL, a.attidentity = 'a', a.attgenerated <> '', c.relhasrules,
coalesce((SELECT pg_get_expr(adbin, 0) FROM pg_attrdef WHERE adrelid = c.oid AND adnum = a.attnum AND a.attgenerated = ''),
y.typdefault, a.attidentity::text)
FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid JOIN pg_type y ON y.oid = a.atttypid
LEFT JOIN (pg_index i CROSS JOIN unnest(i.indkey::int2[]) WITH ORDINALITY k (number, place))
ON i.indrelid = c.oid AND i.indisprimary AND k.number = a.attnum AND k.place <= i.indnkeyatts
WHERE c.oid = $1::text::regclass AND a.attnum > 0 AND NOT a.attisdropped
ORDER BY k.place, a.attnum`

// sameLayout fails with a division by zero if the table $1 does not have the layout $2.
var sameLayout = "SELECT 1 / (" + layoutOf("$1::text::regclass") + " = $2::bigint)::int"

// add adds a row of tableColumns.
func (t *table) add(row [][]byte) {
	if len(row) != 15 {
		return
	}
	text := func(i int) string { return string(row[i]) }
	is := func(i int) bool { return text(i) == "t" }
	t.name, t.path, t.layout, t.settings, t.ruled = text(0), text(1), text(2), text(3), is(13)
	if t.places == nil {
		t.places = map[string]int{}
	}
	t.places[text(4)] = len(t.fields)
	t.fields = append(t.fields, field{
		plain: text(4), name: quoteName(text(4)), kind: text(5), exact: text(6), output: text(7),
		required: is(9), filled: is(10), identity: is(11), generated: is(12),
	})
	if sqlrows.IsPreset(text(14)) {
		t.presets = append(t.presets, text(4))
	}
	if is(8) {
		t.key = t.fields
	}
}

// Presets returns the columns of the table that have another default than 0 or NULL.
func (s *Statements) Presets() []string { return s.table.presets }

// setDeadline chooses the column that says when a row expires: see Source.Expires.
func (t *table) setDeadline(option string) error {
	name := sqlrows.DeadlineColumn(option)
	at, ok := t.places[name]
	switch {
	case ok && at >= len(t.key) && slices.Contains([]string{"timestamptz_out", "timestamp_out"}, t.fields[at].output):
		if option == "" {
			return refuse(origin.AmbiguousExpiry)
		}
		t.deadline = name
	case name != "" && option != "":
		return refuse("the option expires needs a column %q with the type timestamptz or timestamp outside the primary key of the table %s", name, t.name)
	}
	return nil
}

// where returns the condition for the row of a key. Each star is a parameter twice: with the type of its column, so that the server
// refuses a key that does not fit before it reads a row, and after all of these as text.
//
// A row has one key only: its columns as the server writes them. So the key user:042 is absent if the row is that of user:42.
// Otherwise a change of one key would leave an old value under the other.
func (t *table) where() string {
	var all []string
	for i, c := range t.key {
		all = append(all, fmt.Sprintf(`t.%s = $%d::%s AND t.%[1]s::text = $%[4]d::text COLLATE "C"`, c.name, i+1, c.kind, len(t.key)+i+1))
	}
	return " WHERE " + strings.Join(all, " AND ")
}

func (t *table) get() string {
	return "SELECT " + cmp.Or(strings.Join(t.selected, ", "), "t.*") + " FROM " + t.path + " t" + t.where()
}

// appendKey appends the arguments for where.
func appendKey(args []Arg, stars [][]byte) []Arg {
	for range 2 {
		for _, star := range stars {
			args = append(args, Arg{Value: star})
		}
	}
	return args
}
