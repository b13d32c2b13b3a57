package pgwire

import (
	"fmt"
	"hash/crc32"
	"strings"
)

// Channel is the channel of LISTEN on which a database reports changes. The text of a notice is a key, or "" if any key may have
// changed.
const Channel = "duva"

// Triggers returns the SQL that makes a table report its changes for a line with a pattern. It can run again after a change of
// the primary key. The result is "" if the line has no table.
func Triggers(s *Statements, pattern string) string {
	if s.own {
		return ""
	}
	parts := strings.Split(pattern, "*")
	key := func(row string) string {
		text := literal(parts[0])
		for i, c := range s.table.key {
			text += " || (" + row + ")." + c.name + "::text"
			if part := parts[i+1]; part != "" {
				text += " || " + literal(part)
			}
		}
		return text
	}
	// The text of a key must be the same as in this session, whichever session changes the row. A notice has less than 8,000 bytes,
	// and more would make the change fail. Without a key it concerns all. That is also the notice after an error, for example because a
	// migration has renamed a column of the key: the application's write must succeed.
	//
	// A partition gets the trigger for rows from its parent, but not that for TRUNCATE. ENABLE ALWAYS makes the triggers run in sessions
	// with the replication role, too, such as those of logical replication.
	return fmt.Sprintf(`BEGIN;
CREATE OR REPLACE FUNCTION %[1]s() RETURNS trigger LANGUAGE plpgsql
%[5]s AS $duva$BEGIN
	IF TG_OP = 'TRUNCATE' THEN
		PERFORM %[9]s;
	ELSE
		PERFORM pg_notify('%[2]s', CASE WHEN octet_length(k) < 8000 THEN k ELSE '' END) FROM (SELECT %[3]s UNION SELECT %[4]s) r (k) WHERE k IS NOT NULL;
	END IF;
	RETURN NULL;
EXCEPTION WHEN OTHERS THEN
	PERFORM %[9]s;
	RETURN NULL;
END$duva$;
DO $duva$DECLARE
	rows name := %[6]s;
	whole name := %[7]s;
	t regclass;
BEGIN
	FOR t IN %[8]s SELECT oid FROM tree JOIN pg_class USING (oid) WHERE relkind <> 'f' ORDER BY depth LOOP
		IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = t AND tgname = rows) THEN
			EXECUTE format('CREATE TRIGGER %%I AFTER INSERT OR UPDATE OR DELETE ON %%s FOR EACH ROW EXECUTE FUNCTION %%1$I()', rows, t);
		END IF;
		IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = t AND tgname = whole) THEN
			EXECUTE format('CREATE TRIGGER %%I AFTER TRUNCATE ON %%s FOR EACH STATEMENT EXECUTE FUNCTION %%I()', whole, t, rows);
		END IF;
		EXECUTE format('ALTER TABLE %%s ENABLE ALWAYS TRIGGER %%I, ENABLE ALWAYS TRIGGER %%I', t, rows, whole);
	END LOOP;
END$duva$;
COMMIT;
`, quoteName(triggerName(pattern)), Channel, key("NEW"), key("OLD"), s.table.settings,
		literal(triggerName(pattern)), literal("all "+triggerName(pattern)), treeOf(literal(s.table.path)+"::regclass"),
		notifyAll(pattern))
}

// notifyAll returns the calls which announce that any key of a line may have changed. Releases before 0.4.0 know only
// the empty notice, which concerns all lines. So it stands between two notices on another channel that name the line.
func notifyAll(pattern string) string {
	return fmt.Sprintf("pg_notify('%[1]s_line', '(%08[2]x'), pg_notify('%[1]s', ''), pg_notify('%[1]s_line', ')%08[2]x')",
		Channel, crc32.ChecksumIEEE([]byte(pattern)))
}

// treeOf returns a WITH clause for tree: a table with all its partitions, and all tables that inherit from it.
func treeOf(table string) string {
	return "WITH RECURSIVE tree (oid, depth) AS (SELECT " + table + "::oid, 0 UNION SELECT inhrelid, depth + 1 FROM pg_inherits JOIN tree ON inhparent = oid)"
}

// triggerName returns a name for each pattern that PostgreSQL does not cut off.
func triggerName(pattern string) string {
	const most = 50
	name := Channel + " " + pattern
	if len(name) <= most {
		return name
	}
	return fmt.Sprintf("%s %08x", strings.ToValidUTF8(name[:most-9], ""), crc32.ChecksumIEEE([]byte(pattern)))
}

func literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

func quoteName(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }
