package catalog

import (
	"fmt"
	"slices"
	"strings"
)

const (
	alterPublication = "ALTER PUBLICATION " + Publication
	allChanges       = "publish = 'insert, update, delete, truncate', publish_via_partition_root = false"
)

// Setup returns the SQL that publishes the changes of some tables. It may run again, and after the SQL of other lines.
func Setup(s *Server, tables []Table) (string, error) {
	create := "CREATE PUBLICATION " + Publication
	if s.Version >= 18_00_00 { // otherwise a new generated column would break updates under a full identity
		create += " WITH (publish_generated_columns = stored)"
	}
	statements := []string{
		"BEGIN;",
		"SET LOCAL lock_timeout = '5s'; -- the application waits behind a statement that waits for a lock",
		unlessDone(create),
	}
	if s.Published && !s.Complete {
		statements = append(statements, alterPublication+" SET ("+allChanges+");")
	}
	for _, t := range tables {
		if err := t.obstacle(); err != nil {
			return "", err
		}
		for _, statement := range t.setup() {
			if !slices.Contains(statements, statement) {
				statements = append(statements, statement)
			}
		}
	}
	return strings.Join(statements, "\n") + "\nCOMMIT;\n", nil
}

func (t *Table) setup() (statements []string) {
	root := t.Parts[0]
	whole := root.Kind == partitioned && len(root.Identity) > 0
	for _, p := range t.Parts {
		if p.Filtered {
			statements = append(statements, alterPublication+" DROP TABLE ONLY "+p.Path+";")
		}
		lacksOldValues := slices.ContainsFunc(t.Watched, func(column string) bool { return !p.identifies(column) })
		switch {
		case p.Kind == partitioned || p.hasIdentity() && !lacksOldValues:
		case p.mayBeFull():
			statements = append(statements, "ALTER TABLE "+p.Path+" REPLICA IDENTITY FULL;")
		default:
			statements = append(statements, fmt.Sprintf("-- Each update or deletion in %q outdates all keys, "+
				"because a full replica identity could make them fail.", p.Path))
		}
		wanted := whole && p.OID == root.OID || !whole && p.Kind == ordinary
		if wanted && (!p.Published || p.Filtered) {
			statements = append(statements, unlessDone(alterPublication+" ADD TABLE ONLY "+p.Path))
		}
	}
	return statements
}

// unlessDone returns a form of a statement that succeeds if its object exists already.
func unlessDone(statement string) string {
	quote := "$$"
	for strings.Contains(statement, quote) {
		quote = "$_" + quote[1:]
	}
	return "DO " + quote + "BEGIN " + statement + "; EXCEPTION WHEN duplicate_object THEN END" + quote + ";"
}
