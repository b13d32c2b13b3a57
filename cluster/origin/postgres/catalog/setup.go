package catalog

import (
	"strings"

	"duva/cluster/internal/sliceutil"
)

const (
	alterPublication = "ALTER PUBLICATION " + Publication
	allChanges       = "publish = 'insert, update, delete, truncate', publish_via_partition_root = false"
)

// Setup returns the SQL that publishes the changes to tables. It is safe to run repeatedly, and after other origins'
// SQL.
func Setup(s *Server, tables []Table) (string, error) {
	create := "CREATE PUBLICATION " + Publication
	if s.Version >= 18_00_00 { // otherwise a new generated column would break updates under REPLICA IDENTITY FULL
		create += " WITH (publish_generated_columns = stored)"
	}
	var sql script
	sql.add("SET LOCAL lock_timeout = '5s'; -- the application waits behind a statement that waits for a lock")
	sql.add(ignoringDuplicate(create))
	if s.Published && !s.Complete {
		sql.add(alterPublication + " SET (" + allChanges + ");")
	}
	watched := map[uint64][]string{} // by part OID, since several dependencies may share a part
	for _, t := range tables {
		if err := t.checkPublishable(); err != nil {
			return "", err
		}
		for _, p := range t.Parts {
			watched[p.OID] = append(watched[p.OID], t.Watched...)
		}
	}
	for _, t := range tables {
		sql.publish(&t, watched)
	}
	return "BEGIN;\n" + strings.Join(sql, "\n") + "\nCOMMIT;\n", nil
}

// script holds a transaction's statements, without duplicates.
type script []string

func (s *script) add(statement string) { *s = sliceutil.AppendNew(*s, statement) }

func (s *script) publish(t *Table, watched map[uint64][]string) {
	root := t.Parts[0]
	whole := root.Kind == partitioned && len(root.Identity) > 0
	for _, p := range t.Parts {
		if p.Filtered {
			s.add(alterPublication + " DROP TABLE ONLY " + p.Path + ";")
		}
		s.ensureIdentity(&p, watched[p.OID])
		wanted := whole && p.OID == root.OID || !whole && p.Kind == ordinary
		if wanted && (!p.Published || p.Filtered) {
			s.add(ignoringDuplicate(alterPublication + " ADD TABLE ONLY " + p.Path))
		}
	}
}

// ignoringDuplicate wraps statement so that it succeeds if its object already exists.
func ignoringDuplicate(statement string) string {
	return block("BEGIN " + statement + "; EXCEPTION WHEN duplicate_object THEN END")
}

// block wraps PL/pgSQL code in a DO statement.
func block(code string) string {
	quote := "$$"
	for strings.Contains(code, quote) {
		quote = "$_" + quote[1:]
	}
	return "DO " + quote + code + quote + ";"
}
