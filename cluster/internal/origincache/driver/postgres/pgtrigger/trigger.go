// Package pgtrigger writes the triggers by which tables of PostgreSQL announce their changes.
//
// A [Trigger] is the part that all have in common. A [Watch] is the trigger of one option depends. Its notices have
// columns and not keys, because a query that finds the keys must run after the commit: within the transaction it would
// miss the rows of concurrent ones, and would slow the application down.
package pgtrigger

import (
	"fmt"
	"hash/crc32"
	"strings"
)

const formats = "unnest('{TimeZone,DateStyle,IntervalStyle,bytea_output,extra_float_digits}'::text[]) s"

// SettingsQuery returns Trigger.Settings for its session.
const SettingsQuery = "SELECT string_agg(format('SET %s = %L', s, current_setting(s)), ' ') FROM " + formats

// PartChannel carries the OID of a partition before the changes of its rows, once in each transaction. Otherwise a
// partition could be created, filled and detached between two inspections, and its rows would stay in the cache.
const PartChannel = "duva_part"

// Trigger is a function that runs after each change of a table.
type Trigger struct {
	Name     string // a result of Name
	Table    string // as in SQL
	Settings string // SET clauses, with which the text of a key is the same whichever session changes its row

	Row string // the operand of a PERFORM that announces the rows OLD and NEW
	All string // the same for a change of any row
}

// SQL returns the statements that create the trigger. They can run again.
//
// All also runs after an error, for example because a migration has renamed a column: the application's write must
// succeed. A partition gets the trigger for rows from its parent, but not that for TRUNCATE. ENABLE ALWAYS makes the
// triggers run in sessions with the replication role, too, such as those of logical replication.
func (t Trigger) SQL() string {
	return fmt.Sprintf(`BEGIN;
CREATE OR REPLACE FUNCTION %[1]s() RETURNS trigger LANGUAGE plpgsql
%[2]s AS $duva$BEGIN
	IF TG_RELID IS DISTINCT FROM to_regclass(%[7]s) THEN
		PERFORM pg_notify('%[8]s', TG_RELID::text);
	END IF;
	IF TG_OP = 'TRUNCATE' THEN
		PERFORM %[3]s;
	ELSE
		PERFORM %[4]s;
	END IF;
	RETURN NULL;
EXCEPTION WHEN OTHERS THEN
	PERFORM %[3]s;
	RETURN NULL;
END$duva$;
DO $duva$DECLARE
	rows name := %[5]s;
	whole name := 'all ' || rows;
	t regclass;
BEGIN
	FOR t IN %[6]s SELECT oid FROM tree JOIN pg_class USING (oid) WHERE relkind <> 'f' ORDER BY depth LOOP
		IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = t AND tgname = rows) THEN
			EXECUTE format('CREATE TRIGGER %%I AFTER INSERT OR UPDATE OR DELETE ON %%s
				FOR EACH ROW EXECUTE FUNCTION %%1$I()', rows, t);
		END IF;
		IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = t AND tgname = whole) THEN
			EXECUTE format('CREATE TRIGGER %%I AFTER TRUNCATE ON %%s
				FOR EACH STATEMENT EXECUTE FUNCTION %%I()', whole, t, rows);
		END IF;
		EXECUTE format('ALTER TABLE %%s ENABLE ALWAYS TRIGGER %%I, ENABLE ALWAYS TRIGGER %%I', t, rows, whole);
	END LOOP;
END$duva$;
COMMIT;
`, Identifier(t.Name), t.Settings, t.All, t.Row, Literal(t.Name), Tree(Literal(t.Table)+"::regclass"),
		Literal(t.Table), PartChannel)
}

// Tree returns a WITH clause for tree: a table with all its partitions, and all tables that inherit from it.
func Tree(table string) string {
	return "WITH RECURSIVE tree (oid, depth) AS (SELECT " + table + "::oid, 0 " +
		"UNION SELECT inhrelid, depth + 1 FROM pg_inherits JOIN tree ON inhparent = oid)"
}

// Name returns a name for each subject that PostgreSQL does not cut off.
func Name(subject string) string {
	const maxLen = 50
	name := "duva " + subject
	if len(name) <= maxLen {
		return name
	}
	return fmt.Sprintf("%s %08x", strings.ToValidUTF8(name[:maxLen-9], ""), crc32.ChecksumIEEE([]byte(subject)))
}

// Literal returns a text as a constant of SQL.
func Literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// Identifier returns a name in quotes.
func Identifier(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }
