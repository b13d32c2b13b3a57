package catalog

import (
	"fmt"
	"slices"
	"strings"

	"duva/cluster/internal/sliceutil"
)

// The WAL only has old values for the columns in a table's replica identity. The cheapest identity that covers the
// watched columns is a unique index. The index must also cover the previous identity, which other readers of the WAL
// rely on.
//
// Duva never creates such an index, because a second unique index changes how a table behaves: concurrent upserts can
// fail, and updates to its columns wait for foreign key checks.

// identityColumns is an SQL expression for the replica identity columns of table c, unless the identity is FULL.
const identityColumns = `ARRAY(SELECT attname::text FROM pg_index JOIN pg_attribute ON attrelid = indrelid
		AND attnum = ANY ((indkey::int2[])[0:indnkeyatts - 1]) WHERE indrelid = c.oid AND indisvalid AND indimmediate
		AND CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident AND relkind = 'r' END
		ORDER BY attnum)`

// identityChoices is the SQL for Part.Indexes of table c.
const identityChoices = `'Indexes', ARRAY(SELECT json_build_object('Name', i.relname, 'Columns', array_agg(attname ORDER BY attnum))
		FROM pg_index JOIN pg_class i ON i.oid = indexrelid
		JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY ((indkey::int2[])[0:indnkeyatts - 1])
		WHERE indrelid = c.oid AND indisunique AND indisvalid AND indimmediate AND indpred IS NULL AND indexprs IS NULL
		GROUP BY i.relname HAVING bool_and(attnotnull AND attgenerated = '') ORDER BY count(*), i.relname)`

// Index is a unique index that can be a replica identity.
type Index struct {
	Name    string
	Columns []string
}

const (
	priceOfFull = `-- No unique index on NOT NULL columns can identify the old rows of %q.
-- With a full identity, each UPDATE and DELETE writes the whole old row to the WAL, also its TOASTed values:
-- about 20,000 bytes instead of 150 for a row of 20 kB. To avoid that, name only the table in depends.
`
	priceOfIndex = `-- An index identifies the old rows of %q, so the WAL need not have them whole. Before you drop that
-- index, one of its columns or their NOT NULL, set REPLICA IDENTITY DEFAULT, or else updates of the table fail.
`
	// useIndex is PL/pgSQL that makes an index the replica identity. It first checks the current identity, which
	// another origin's SQL may have changed. If that identity suffices, it is kept. If it doesn't suffice and has a
	// column that is not in the index, the code switches to FULL where that is safe, and otherwise fails.
	useIndex = `DECLARE present text[]; BEGIN
	SELECT ` + identityColumns + ` INTO present FROM pg_class c WHERE oid = %s::regclass AND relreplident <> 'f';
	IF NOT FOUND OR present @> %s THEN RETURN; END IF;
	IF NOT present <@ %[2]s THEN %[3]s; END IF;
	ALTER TABLE %s REPLICA IDENTITY USING INDEX %s;
END`
)

// ensureIdentity adds the statements that make the WAL include the old values of p's watched columns. If there is no
// safe way to do that, it adds a warning instead.
func (s *script) ensureIdentity(p *Part, watched []string) {
	wanted := slices.Clone(p.Identity)
	for _, column := range watched {
		wanted = sliceutil.AppendNew(wanted, column)
	}
	existing := slices.IndexFunc(p.Indexes, func(i Index) bool {
		return !slices.ContainsFunc(wanted, func(column string) bool { return !slices.Contains(i.Columns, column) })
	})
	switch {
	case p.Kind == partitioned || p.Full || p.hasIdentity() && len(wanted) == len(p.Identity):
	case !p.Listed && existing >= 0:
		s.useIndex(p, p.Indexes[existing])
	case p.mayBeFull():
		s.add(fmt.Sprintf(priceOfFull, p.Path) + "ALTER TABLE " + p.Path + " REPLICA IDENTITY FULL;")
	default:
		s.add(block("BEGIN RAISE WARNING USING MESSAGE = " + literal(p.identityWarning(watched)) + "; END"))
	}
}

func (s *script) useIndex(p *Part, i Index) {
	columns := "ARRAY[" + sliceutil.Join(i.Columns, ", ", literal) + "]"
	outdated := "RAISE 'the replica identity has changed: run ORIGIN SQL again'"
	if p.mayBeFull() {
		outdated = "RAISE WARNING 'another line has changed the replica identity, so the WAL now gets whole rows';" +
			"\n\t\tALTER TABLE " + p.Path + " REPLICA IDENTITY FULL; RETURN"
	}
	s.add(fmt.Sprintf(priceOfIndex, p.Path) +
		block(fmt.Sprintf(useIndex, literal(p.Path), columns, outdated, p.Path, identifier(i.Name))))
}

// identityWarning returns the warning, with advice, for a part whose identity lacks some watched columns.
func (p *Part) identityWarning(watched []string) string {
	lacking := slices.DeleteFunc(slices.Clone(watched), p.identifies)
	return fmt.Sprintf("each update or deletion in %s invalidates all keys, because the log lacks the old values "+
		"of %s: make them NOT NULL, add a unique index on them and the primary key, and run ORIGIN SQL again, "+
		"or use follow yes", p.Path, strings.Join(lacking, ", "))
}

func identifier(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

func literal(text string) string {
	return "E'" + strings.NewReplacer(`'`, `''`, `\`, `\\`).Replace(text) + "'"
}
