//go:build interop

package sqldrivers

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// column is a value of one type: in SQL, as the field of a hash, and in a JSON object.
type column struct{ kind, literal, field, json string }

func number(kind, value string) column { return column{kind, value, value, value} }
func quoted(kind, value string) column {
	return column{kind, "'" + value + "'", value, strconv.Quote(value)}
}

func usualColumns(db *database) []column {
	const moment = "2026-01-02 03:04:05.123456"
	columns := []column{
		number("smallint", "-32768"), number("int", "2147483647"), number("bigint", "-9223372036854775808"),
		number("decimal(30,2)", "1234567890123456789012345678.90"),
		number("float4", "0.1"), number("float8", "0.30000000000000004"),
		quoted("char(2)", "ab"), quoted("varchar(9)", ""), quoted("text", "Zoë 😀 \"<z>\"\n"),
		quoted("date", "2026-01-02"), quoted("time", "03:04:05"),
		{db.dialect("bytea", "blob"), db.dialect(`'\x00ff27'`, "x'00ff27'"), "\x00\xff'", `"\\x00ff27"`},
		{"json", `'["😀"]'`, `["😀"]`, `["😀"]`},
	}
	if db.product == postgres { // each product has its own spelling of truth and time
		return append(columns, column{"boolean", "true", "t", "true"},
			column{"timestamp", "'" + moment + "'", moment, `"2026-01-02T03:04:05.123456"`})
	}
	return append(columns, number("boolean", "1"), number("mediumint", "-8388608"), number("year", "2026"),
		number("bigint unsigned", "18446744073709551615"), number("bit(9)", "257"),
		quoted("enum('a','b')", "b"), quoted("set('a','b')", "a,b"), quoted("time(1)", "-838:00:00.5"),
		quoted("varchar(9) CHARACTER SET latin1", "Zoë"),
		column{"int(4) zerofill", "42", "42", "42"},
		column{"binary(2)", "x'ff00'", "\xff\x00", `"\\xff00"`},
		quoted("datetime(6)", moment), quoted("timestamp(6) NULL", moment))
}

func usualTypesAreReadAndWritten(t *testing.T, db *database) {
	for columns := range slices.Chunk(usualColumns(db), 20) { // a server has at most 64 lines
		readAndWrite(t, db, columns)
	}
}

// readAndWrite makes a table for each column. Row 1 has the value, row 2 has NULL, and Duva writes the others.
func readAndWrite(t *testing.T, db *database, columns []column) {
	var schema strings.Builder
	var lines [][]string
	for i, c := range columns {
		table := fmt.Sprint("t", i)
		fmt.Fprintf(&schema, "DROP TABLE IF EXISTS %s; CREATE TABLE %[1]s (id int PRIMARY KEY, v %s);", table, c.kind)
		fmt.Fprintf(&schema, "INSERT INTO %s VALUES (1, %s), (2, NULL);", table, c.literal)
		lines = append(lines, db.line(table+":json:*", "write through table", table),
			db.line(table+":hash:*", "write through as hash table", table),
			db.line(table+":get:*", "get", "SELECT id, v FROM "+table+" WHERE id = $1"))
	}
	db.sql(schema.String())
	d := start(t, lines...)
	for i, c := range columns {
		check := func(want, command, key string, args ...string) {
			args = append([]string{command, fmt.Sprintf("t%d:%s", i, key)}, args...)
			assert.Equal(t, want, d.do(args...), "%s: %q", c.kind, args)
		}
		check(`{"id":1,"v":`+c.json+"}", "GET", "json:1")
		check(`{"id":1,"v":`+c.json+"}", "GET", "get:1")
		check(c.field, "HGET", "hash:1", "v")
		check(`{"id":2,"v":null}`, "GET", "json:2")
		check(absent, "HGET", "hash:2", "v")

		check("OK", "SET", "json:3", `{"v":`+c.json+"}")
		check(c.field, "HGET", "hash:3", "v")
		check("1", "HSET", "hash:4", "v", c.field)
		check(`{"id":4,"v":`+c.json+"}", "GET", "json:4")
		check("OK", "SET", "json:4", `{"v":null}`, "XX") // this compares the old value with the row
		check(`{"id":4,"v":null}`, "GET", "get:4")
	}
}
