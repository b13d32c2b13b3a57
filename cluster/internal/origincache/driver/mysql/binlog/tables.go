package binlog

import (
	"slices"
	"strings"

	"duva/cluster/internal/origincache/driver/changes"
)

// Tables says which rows concern which lines. It never changes.
type Tables struct {
	Version uint64           // see changes.Commit
	Watches map[Name][]Watch // by Name.Folded
}

// Name is the name of a table.
type Name struct{ Schema, Table string }

// Folded returns the name in lower case, since some servers ignore the case.
func (n Name) Folded() Name { return Name{strings.ToLower(n.Schema), strings.ToLower(n.Table)} }

// String returns the name as SQL.
func (n Name) String() string {
	return "`" + strings.ReplaceAll(n.Schema, "`", "``") + "`.`" + strings.ReplaceAll(n.Table, "`", "``") + "`"
}

// Watch is the interest of a line in a table. See changes.Change.
type Watch struct {
	Origin, Source int
	Columns        []Column // none: each row concerns all keys

	// If one of these is set, a foreign key passes deletions, or updates of Columns, on to a table of the line. The log
	// lacks those rows, so all keys are outdated.
	OnDelete, OnUpdate bool
}

// namedIn returns the lines with a table that a statement may name. schema is the default of its session.
func (t *Tables) namedIn(schema, sql string) (origins changes.OriginSet) {
	separates := func(r rune) bool { return r != '_' && (r < 'a' || r > 'z') && (r < '0' || r > '9') }
	words := strings.FieldsFunc(strings.ToLower(sql), separates)
	if len(words) > 0 && slices.Contains([]string{"analyze", "optimize", "flush", "grant"}, words[0]) {
		return 0
	}
	// The spelling of an unusual name depends on quotes and on the character set of the session.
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
