//go:build interop

package interop

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin/postgres/pgtest"
)

const musicSchema = `CREATE TABLE artist (id int PRIMARY KEY, name text);
CREATE TABLE track (id int PRIMARY KEY, artist int, name text);
INSERT INTO artist VALUES (1, 'band'), (2, 'duo');
INSERT INTO track VALUES (1, 1, 'one'), (2, 1, 'two'), (3, 1, 'three'), (4, 2, 'four');`

// queryLine returns the flag for a line with a query. options has spaces between its words.
func queryLine(s *pgtest.Server, pattern, options, get string, depends ...string) []string {
	line := append([]string{"--origin", pattern, s.URL(""), "timeout", "1m", "get", get}, strings.Fields(options)...)
	for _, d := range depends {
		line = append(line, "depends", d)
	}
	return line
}

// flat returns the texts in the reply to a command, with spaces between them.
func (p *process) flat(command string) string {
	v := decoded(p.ask(strings.Fields(command)...))
	text := string(v.Text)
	for _, element := range v.List {
		text += " " + string(element.Text)
	}
	return strings.TrimSpace(text)
}

func TestNoRowOrColumnIsDroppedSilently(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	s.SQL(musicSchema)
	const tracks = " FROM track WHERE artist = $1 ORDER BY id"
	const join = "SELECT t.name, a.name FROM track t JOIN artist a ON a.id = t.artist WHERE t.id = $1"
	p := startProcess(t, slices.Concat(
		queryLine(s, "names:*", "rows 3", "SELECT name"+tracks),
		queryLine(s, "objects:*", "rows 2", "SELECT id, date '2001-02-03' AS expires_at"+tracks),
		queryLine(s, "list:*", "rows 3 as list", "SELECT name::bytea"+tracks),
		queryLine(s, "set:*", "rows 3 as set", "SELECT artist"+tracks),
		queryLine(s, "zset:*", "rows 3 as zset", "SELECT name, -id"+tracks),
		queryLine(s, "first:*", "", "SELECT name"+tracks),
		queryLine(s, "lazy:*", "", "SELECT 6 / (2 - i) FROM generate_series(1, $1::int) i"),
		queryLine(s, "join:*", "as hash", join),
	)...)
	for command, want := range map[string]string{
		"GET names:1":   `["one","two","three"]`,
		"GET names:9":   "[]",
		"GET names:x":   "",
		"GET objects:2": `[{"id":4,"expires_at":"2001-02-03"}]`,
		"GET objects:1": "ORIGIN refused: the query returns more than 2 rows; raise the option rows, or add a LIMIT",

		"LRANGE list:1 0 -1":           "one two three",
		"LRANGE list:9 0 -1":           "",
		"SMEMBERS set:1":               "1",
		"ZRANGE zset:1 0 1 WITHSCORES": "three -3 two -2",
		"MGET first:1 first:01":        "one one",
		"MGET lazy:2 lazy:1 lazy:3":    "6 6 6", // an error in the second row does not spoil the first
		"HGETALL join:1":               "name band",
	} {
		assert.Equal(t, want, p.flat(command), command)
	}
	for _, warning := range []string{"the value has only the first", "two columns named name"} {
		p.until(warning, func() bool { return strings.Contains(p.Output(), warning) })
		assert.Equal(t, 1, strings.Count(p.Output(), warning))
	}
}

func TestColumnsNeedNoRightsToTheOthers(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	s.SQL(`CREATE TABLE users (id int PRIMARY KEY, hash text, name text, visits int, ends timestamptz);
		INSERT INTO users VALUES (1, 'h1', 'Ada', 1, NULL), (2, 'h2', 'Bob', 2, NULL), (3, 'h3', 'Cy', 3, '2001-02-03');
		CREATE ROLE app LOGIN PASSWORD 'secret';
		GRANT CREATE ON SCHEMA public TO app;
		GRANT ALL (id, name, visits, ends) ON users TO app;
		GRANT DELETE ON users TO app`)
	line := func(pattern, options string) []string {
		url := strings.Replace(s.URL(""), "postgres:secret", "app:secret", 1)
		return append([]string{"--origin", pattern, url, "table", "users", "timeout", "1m"}, strings.Fields(options)...)
	}
	p := startProcess(t, slices.Concat(
		line("json:*", "columns name,id write through"),
		line("hash:*", "columns id,visits as hash write through"),
		line("name:*", "columns name expires ends write through"),
		line("typo:*", "columns id,nmae"),
	)...)
	for _, tt := range [][2]string{
		{"GET json:1", `{"name":"Ada","id":1}`},
		{`SET json:1 {"name":"Eve"} XX`, "+OK"},
		{`SET json:4 {"name":"Di"}`, "+OK"},
		{`SET json:1 {"hash":"x"}`, `"hash" is not in the option columns`},
		{"HINCRBY hash:2 visits 5", ":7"},
		{"HLEN hash:2", ":2"},
		{"HSET hash:2 name x", `"name" is not in the option columns`},
		{"MGET name:2 name:3", "$3\r\nBob\r\n$-1"},
		{"DEL json:3", ":1"},
		{"SET name:2 {}", "writes need the primary key in the option columns: add id"},
		{"GET typo:1", `the table users has no column "nmae"`},
	} {
		assert.Contains(t, p.ask(strings.Fields(tt[0])...), tt[1], tt[0])
	}
	assert.Equal(t, "1|h1|Eve|1|\n2|h2|Bob|7|\n4||Di||", s.SQL("SELECT * FROM users ORDER BY id"))
}
