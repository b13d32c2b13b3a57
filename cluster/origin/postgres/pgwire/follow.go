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
		text := Literal(parts[0])
		for i, c := range s.table.key {
			text += " || (" + row + ")." + c.name + "::text"
			if part := parts[i+1]; part != "" {
				text += " || " + Literal(part)
			}
		}
		return text
	}
	// A notice has less than 8,000 bytes. Without a key it concerns all.
	row := fmt.Sprintf("pg_notify('%s', CASE WHEN octet_length(k) < 8000 THEN k ELSE '' END) "+
		"FROM (SELECT %s UNION SELECT %s) r (k) WHERE k IS NOT NULL", Channel, key("NEW"), key("OLD"))
	return Trigger{
		Name: TriggerName(pattern), Table: s.table.path, Settings: s.table.settings,
		Row: row, All: notifyAll(pattern),
	}.SQL()
}

// notifyAll returns the calls which announce that any key of a line may have changed. Releases before 0.4.0 know only
// the empty notice, which concerns all lines. So it stands between two notices on another channel that name the line.
func notifyAll(pattern string) string {
	return fmt.Sprintf(
		"pg_notify('%[1]s_line', '(%08[2]x'), pg_notify('%[1]s', ''), pg_notify('%[1]s_line', ')%08[2]x')",
		Channel, crc32.ChecksumIEEE([]byte(pattern)))
}

func quoteName(name string) string { return Identifier(name) }
