package catalog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

const seeSetup = "see ORIGIN SQL"

// TableQuery returns the Table with the name $1.
const TableQuery = withTree + `,
ours AS (SELECT * FROM pg_publication WHERE pubname = '` + Publication + `'),
published AS MATERIALIZED (SELECT relid FROM ours, pg_get_publication_tables(pubname::text))
SELECT json_build_object('Name', $1::text,
'DateStyle', current_setting('DateStyle'), 'Rounded', current_setting('extra_float_digits')::int < 1,
'Key', ARRAY(SELECT attname FROM pg_index, unnest(indkey::int2[]) WITH ORDINALITY k (number, place), pg_attribute
	WHERE indrelid = to_regclass($1) AND indisprimary AND place <= indnkeyatts
	AND attrelid = indrelid AND attnum = number ORDER BY place),
'Outputs', (SELECT json_object_agg(attname, typoutput::text) FROM pg_attribute JOIN pg_type y ON y.oid = atttypid
	WHERE attrelid = to_regclass($1) AND attnum > 0),
'Parts', ARRAY(SELECT json_build_object(
	'OID', c.oid::bigint, 'Path', format('%s.%I', relnamespace::regnamespace, relname), 'Kind', relkind,
	'Logged', relpersistence = 'p', 'Full', relreplident = 'f',
	'Identity', ` + identityColumns + `, ` + identityChoices + `,
	'Generated', ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = c.oid AND attgenerated <> ''),
	'Withheld', ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = c.oid AND (attgenerated = 'v'
		OR attgenerated = 's' AND EXISTS (SELECT FROM ours WHERE to_jsonb(ours)->>'pubgencols' = 'n'))),
	'Listed', EXISTS (SELECT FROM pg_publication_rel r WHERE to_jsonb(r)->>'prattrs' IS NOT NULL
		AND (prrelid = c.oid OR prrelid IN (SELECT relid FROM pg_partition_ancestors(c.oid)))),
	'Filtered', EXISTS (SELECT FROM pg_publication_rel r JOIN ours ON prpubid = ours.oid
		WHERE prrelid = c.oid AND coalesce(to_jsonb(r)->>'prqual', to_jsonb(r)->>'prattrs') IS NOT NULL),
	'Published', c.oid IN (SELECT relid FROM published))
FROM tree JOIN pg_class c USING (oid) ORDER BY c.oid <> to_regclass($1), c.oid))`

// Table is a table that an origin follows.
type Table struct {
	Name    string            // as in the settings
	Key     []string          // the primary key columns
	Outputs map[string]string // each column's output function
	Parts   []Part            // the table, then its partitions or child tables; empty if it doesn't exist

	DateStyle string // the session's setting
	Rounded   bool   // the session prints floats with too few digits

	Watched []string // the columns that the origin builds keys from; set by the caller
}

// Part is one relation of a Table.
type Part struct {
	OID    uint64
	Path   string // schema-qualified name, as in SQL
	Kind   string // relkind
	Logged bool

	Full      bool     // the replica identity is the whole row
	Identity  []string // otherwise, the identity's columns
	Generated []string
	Withheld  []string // generated columns that PostgreSQL 18 and later don't accept in the identity

	Indexes []Index // possible replica identities, the narrowest first

	Published bool
	Filtered  bool // the publication has only some of its rows or columns
	Listed    bool // some publication has a column list for it
}

// Values of Part.Kind.
const (
	ordinary    = "r"
	partitioned = "p"
)

func (p *Part) hasIdentity() bool { return p.Full || len(p.Identity) > 0 }

// mayBeFull reports whether REPLICA IDENTITY FULL is safe: it can't make an UPDATE fail under any existing publication,
// even after an upgrade.
func (p *Part) mayBeFull() bool { return len(p.Generated) == 0 && !p.Listed }

// identifies reports whether column is in the replica identity, so that the WAL has its old values.
func (p *Part) identifies(column string) bool { return p.Full || slices.Contains(p.Identity, column) }

// checkPublishable returns an error if Setup cannot publish the part.
func (p *Part) checkPublishable(watched []string) error {
	generated := slices.IndexFunc(watched, func(column string) bool { return slices.Contains(p.Generated, column) })
	switch {
	case p.Kind == partitioned:
	case p.Kind != ordinary:
		return fmt.Errorf("the log has no changes of %s, which is a view or a foreign table: "+
			"name ordinary tables in depends, or rely on ttl", p.Path)
	case !p.Logged:
		return fmt.Errorf("the table %s is unlogged: run ALTER TABLE %[1]s SET LOGGED, or use follow yes", p.Path)
	case generated >= 0:
		return fmt.Errorf("the log lacks the generated column %s of %s: use follow yes", watched[generated], p.Path)
	case slices.ContainsFunc(p.Withheld, p.identifies), !p.hasIdentity() && !p.mayBeFull():
		return fmt.Errorf("updates of %s fail while it is published: "+
			"give it a primary key without generated columns, and REPLICA IDENTITY DEFAULT", p.Path)
	}
	return nil
}

// checkExists returns an error unless the table and its watched columns exist.
func (t *Table) checkExists() error {
	if len(t.Parts) == 0 {
		return fmt.Errorf("the table %s does not exist", t.Name)
	}
	for _, column := range t.Watched {
		if t.Outputs[column] == "" {
			return fmt.Errorf("the table %s has no column %q", t.Name, column)
		}
	}
	return nil
}

// checkPublishable returns an error if Setup cannot publish the table.
func (t *Table) checkPublishable() error {
	err := t.checkExists()
	for _, p := range t.Parts {
		err = cmp.Or(err, p.checkPublishable(t.Watched))
	}
	return err
}

// Check returns an error if the stream would omit some of the table's changes.
func (t *Table) Check() error {
	if err := t.checkPublishable(); err != nil {
		return err
	}
	for _, p := range t.Parts {
		switch {
		case p.Kind == partitioned:
		case !p.Published:
			return fmt.Errorf("the table %s is not in the publication %s: %s", p.Path, Publication, seeSetup)
		case p.Filtered:
			return fmt.Errorf("the publication %s filters the rows or columns of %s: %s", Publication, p.Path, seeSetup)
		case !p.hasIdentity():
			return fmt.Errorf("the table %s has no replica identity, so its updates fail: %s", p.Path, seeSetup)
		}
	}
	return nil
}

// HasFormats reports whether the text of a watched column may depend on KeyFormats.
func (t *Table) HasFormats() bool {
	return slices.ContainsFunc(t.Watched, func(column string) bool { return hasFormats(t.Outputs[column]) })
}

// MayMisread reports whether the server might parse its own output for one of columns as a different value. DateStyles
// other than ISO print zone abbreviations, and IST is read as Israel even where it meant India. The server also reads
// day and month in DateStyle's order, although some styles print them in the other order.
func (t *Table) MayMisread(columns []string) bool {
	iso := strings.HasPrefix(t.DateStyle, "ISO")
	ordered := []string{"SQL, DMY", "SQL, MDY", "Postgres, DMY", "Postgres, MDY", "German, DMY"}
	return slices.ContainsFunc(columns, func(column string) bool {
		switch output := t.Outputs[column]; output {
		case "date_out", "timestamp_out":
			return !iso && !slices.Contains(ordered, t.DateStyle)
		case "timestamptz_out":
			return !iso
		default: // such as an array or a range, which may contain times or floats
			return hasFormats(output) && (!iso || t.Rounded)
		}
	})
}

func hasFormats(output string) bool {
	fixed := []string{"int2out", "int4out", "int8out", "numeric_out", "textout", "varcharout", "bpcharout", "uuid_out",
		"boolout", "enum_out", "inet_out"}
	return !slices.Contains(fixed, output)
}
