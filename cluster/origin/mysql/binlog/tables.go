package binlog

import (
	"slices"
	"strings"

	"duva/cluster/origin/driver/changes"
)

// Tables says which tables and columns each origin watches. It is immutable.
type Tables struct {
	Version uint64           // see changes.Commit
	Watches map[Name][]Watch // keyed by Name.Folded
}

// Name is the name of a table.
type Name struct{ Schema, Table string }

// Folded returns the name in lowercase, since some servers ignore case.
func (n Name) Folded() Name { return Name{strings.ToLower(n.Schema), strings.ToLower(n.Table)} }

// String returns the name as SQL.
func (n Name) String() string {
	return "`" + strings.ReplaceAll(n.Schema, "`", "``") + "`.`" + strings.ReplaceAll(n.Table, "`", "``") + "`"
}

// Watch describes what one origin needs from a table; see changes.Change.
type Watch struct {
	Origin, Source int
	Columns        []Column // if empty, every row affects all keys

	// OnDelete and OnUpdate mean that a foreign key cascades deletes, or updates of Columns, to one of the origin's
	// tables. The binlog omits cascaded rows, so all keys are invalidated.
	OnDelete, OnUpdate bool
}

// namedIn returns the origins that watch a table which sql may name. It returns none for ANALYZE, OPTIMIZE, FLUSH and
// GRANT, which change no rows or columns. schema is the session's default.
func (t *Tables) namedIn(schema, sql string) (origins changes.OriginSet) {
	separates := func(r rune) bool { return r != '_' && (r < 'a' || r > 'z') && (r < '0' || r > '9') }
	words := strings.FieldsFunc(strings.ToLower(sql), separates)
	if len(words) > 0 && slices.Contains([]string{"analyze", "optimize", "flush", "grant"}, words[0]) {
		return 0
	}
	// A name with characters other than a-z, 0-9 and _ always matches, because its spelling depends on quoting and on
	// the session's character set.
	named := func(name string) bool { return strings.ContainsFunc(name, separates) || slices.Contains(words, name) }
	for name, watches := range t.Watches {
		if named(name.Table) && (strings.EqualFold(name.Schema, schema) || named(name.Schema)) {
			for _, w := range watches {
				origins.Add(w.Origin)
			}
		}
	}
	return origins
}
