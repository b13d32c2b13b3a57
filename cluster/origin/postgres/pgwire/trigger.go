package pgwire

import (
	"fmt"
	"hash/crc32"
	"strings"
)

const formatSettings = "unnest('{TimeZone,DateStyle,IntervalStyle,bytea_output,extra_float_digits}'::text[]) s"

// SettingsQuery returns Trigger.Settings for its session.
const SettingsQuery = "SELECT string_agg(format('SET %s = %L', s, current_setting(s)), ' ') FROM " + formatSettings

// PartChannel carries a partition's OID before the changes to its rows, once per transaction. Without it, a partition
// could be created, filled and detached between two of Duva's schema checks, and its rows would stay cached.
const PartChannel = "duva_part"

// Trigger is a function that runs after each change of a table.
type Trigger struct {
	Name     string // as returned by TriggerName
	Table    string // as in SQL
	Settings string // SET clauses that make keys come out the same in every session

	Row string // PERFORM expression that reports the rows OLD and NEW
	All string // PERFORM expression that reports that any row may have changed
}

// SQL returns the statements that create the trigger. They are safe to run repeatedly.
//
// The trigger falls back to All after an error, for example when a migration has renamed a column, because the
// application's write must succeed. A partition inherits its parent's row trigger, but not its TRUNCATE trigger. ENABLE
// ALWAYS makes the triggers fire in replica sessions too, such as those of logical replication.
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
`, Identifier(t.Name), t.Settings, t.All, t.Row, Literal(t.Name), TableTree(Literal(t.Table)+"::regclass"),
		Literal(t.Table), PartChannel)
}

// TableTree returns a WITH clause that defines the CTE "tree": the given table, its partitions, and all tables that
// inherit from it.
func TableTree(table string) string {
	return "WITH RECURSIVE tree (oid, depth) AS (SELECT " + table + "::oid, 0 " +
		"UNION SELECT inhrelid, depth + 1 FROM pg_inherits JOIN tree ON inhparent = oid)"
}

// TriggerName returns a trigger name for subject that is short enough for PostgreSQL not to truncate it.
func TriggerName(subject string) string {
	const maxLen = 50
	name := "duva " + subject
	if len(name) <= maxLen {
		return name
	}
	return fmt.Sprintf("%s %08x", strings.ToValidUTF8(name[:maxLen-9], ""), crc32.ChecksumIEEE([]byte(subject)))
}

// Literal quotes text as an SQL string literal.
func Literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// Identifier quotes name as an SQL identifier.
func Identifier(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }
