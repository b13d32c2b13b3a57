//go:build interop

package interop

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/postgres/pgtest"
	"duva/resp"
)

func TestPostgresRowsAreKeys(t *testing.T) { // origin:O14
	s := pgtest.Start(t)
	s.SQL(`
		CREATE TABLE users (id int PRIMARY KEY, name text, email text);
		INSERT INTO users VALUES (42, 'Ada', 'ada@example.org');`)
	p := startProcess(t,
		"--origin", "hash:*", s.URL("application_name=secret"), "table", "users", "as", "hash", "timeout", "1m",
		"--origin", "name:*", s.URL(""), "get", "SELECT name FROM users WHERE id = $1", "ttl", "1h", "timeout", "1m",
		"--origin", "part:*", s.URL(""), "get", "SELECT 12 / $1::int", "timeout", "1m",
		"--origin", "wrong:*", strings.Replace(s.URL(""), "secret", "secretive", 1), "table", "users", "timeout", "1m",
		"--origin", "user:*", s.URL(""), "table", "users", "timeout", "1m")
	ada := bulk(`{"id":42,"name":"Ada","email":"ada@example.org"}`)
	for _, tt := range []struct {
		command []string
		want    string
	}{
		{[]string{"GET", "user:42"}, ada},
		{[]string{"GET", "user:43"}, "$-1\r\n"},
		{[]string{"GET", "user:x"}, "$-1\r\n"},
		{[]string{"GET", "user:42'; DROP TABLE users; --"}, "$-1\r\n"},
		{[]string{"GET", "user:42\x00"}, "$-1\r\n"},
		{[]string{"MGET", "user:42", "name:42", "user:7"}, "*3\r\n" + ada + bulk("Ada") + "$-1\r\n"},
		{[]string{"MGET", "part:3", "part:x", "part:9999999999"}, "*3\r\n" + bulk("4") + "$-1\r\n$-1\r\n"},
		{[]string{"GET", "part:0"}, "-ORIGIN refused: division by zero\r\n"},
		{[]string{"HGET", "hash:42", "name"}, bulk("Ada")},
		{[]string{"HLEN", "hash:42"}, ":3\r\n"},
		{[]string{"APPEND", "name:42", "!"}, ":4\r\n"},
	} {
		assert.Equal(t, tt.want, p.ask(tt.command...), tt.command)
	}
	s.SQL("UPDATE users SET name = 'Zoe'")
	assert.Equal(t, ada, p.ask("GET", "user:42"))
	assert.Equal(t, ":1\r\n"+strings.Replace(ada, "Ada", "Zoe", 1), p.ask("DEL", "user:42")+p.ask("GET", "user:42"))

	refused := p.ask("GET", "wrong:1")
	require.Contains(t, refused, "-ORIGIN wrong:* is down: password authentication failed")
	for _, shown := range []string{refused, p.ask("CONFIG", "GET", "origin"), p.ask("ORIGIN", "LIST"), p.ask("INFO", "everything"), p.ask("SLOWLOG", "GET")} {
		assert.NotContains(t, shown, "secret")
	}
	s.Restart()
	assert.Equal(t, "$-1\r\n", p.ask("GET", "user:44"), "clients must not notice the restart of the database")
	s.Stop()
	assert.Contains(t, p.ask("GET", "user:45"), "-ORIGIN user:* is down: connection refused")
}

func TestOriginFillLoadsAllRows(t *testing.T) {
	s := pgtest.Start(t)
	s.SQL(`
		CREATE TABLE pairs (a int, b text, v text, PRIMARY KEY (b, a));
		INSERT INTO pairs SELECT n, 'x"' || n % 3, n FROM generate_series(1, 2500) n`)
	p := startProcess(t, "--origin", "pair:*:*", s.URL(""), "table", "pairs", "timeout", "1m", "--origin", "own:*", s.URL(""), "get", "SELECT $1::text")
	assert.Equal(t, ":833\r\n", p.ask("ORIGIN", "FILL", `pair:x"0:*`))
	assert.Equal(t, ":1667\r\n", p.ask("ORIGIN", "FILL", "*"))
	assert.Equal(t, ":2500\r\n", p.ask("DBSIZE"))
	assert.Equal(t, bulk(`{"a":2500,"b":"x\"1","v":"2500"}`), p.ask("GET", `pair:x"1:2500`))
}

func TestChangesInADatabaseAreSeen(t *testing.T) { // origin:O17
	s := pgtest.Start(t)
	s.SQL(`
		CREATE TABLE "Odd" (a int, "b""c" text, v text, PRIMARY KEY ("b""c", a));
		INSERT INTO "Odd" VALUES (1, 'x', 'old'), (2, 'x', 'old')`)
	p := startProcess(t, "--origin", "it's:*/*", s.URL(""), "table", `"Odd"`, "as", "hash", "follow", "yes", "ttl", "0", "absent", "1h", "timeout", "1m")
	p.until("the fault", func() bool {
		return strings.Contains(p.ask("ORIGIN", "LIST"), `the table "Odd" has no trigger: see ORIGIN SQL`)
	})
	sql, _, err := resp.Decode([]byte(p.ask("ORIGIN", "SQL", "it's:*/*")))
	require.NoError(t, err)
	for range 2 {
		s.SQL(string(sql.Text))
	}
	p.until("notices", func() bool { return strings.Contains(p.ask("ORIGIN", "LIST"), " up  ") })
	sees := func(key, want string) {
		t.Helper()
		p.until(key+" = "+want, func() bool { return p.ask("HGET", key, "v") == want })
	}
	sees("it's:x/1", bulk("old"))
	sees("it's:x/3", "$-1\r\n")
	s.SQL(`UPDATE "Odd" SET v = 'new'`)
	sees("it's:x/1", bulk("new"))
	s.SQL(`UPDATE "Odd" SET a = 3 WHERE a = 1`)
	sees("it's:x/1", "$-1\r\n")
	sees("it's:x/3", bulk("new"))
	s.Restart()
	s.SQL(`UPDATE "Odd" SET v = 'after'`)
	sees("it's:x/3", bulk("after"))
	s.SQL(`INSERT INTO "Odd" VALUES (4, repeat('x', 9000), 'long')`) // too long for a notice
	s.SQL(`TRUNCATE "Odd"`)
	sees("it's:x/3", "$-1\r\n")
}

func TestNoticesDoNotDependOnTheSessionOfTheWriter(t *testing.T) {
	s := pgtest.Start(t)
	s.SQL(`CREATE TABLE events (at timestamptz PRIMARY KEY, v text); INSERT INTO events VALUES ('2026-01-02 03:04:05+00', 'old')`)
	p := startProcess(t, "--origin", "event:*", s.URL(""), "table", "events", "as", "hash", "follow", "yes", "ttl", "0", "timeout", "1m")
	sql, _, err := resp.Decode([]byte(p.ask("ORIGIN", "SQL", "event:*")))
	require.NoError(t, err)
	s.SQL(string(sql.Text))
	p.until("notices", func() bool { return strings.Contains(p.ask("ORIGIN", "LIST"), " up  ") })
	const key = "event:2026-01-02 03:04:05+00"
	require.Equal(t, bulk("old"), p.ask("HGET", key, "v"))
	s.SQL(`SET timezone = 'Asia/Tokyo'; SET datestyle = 'German'; UPDATE events SET v = 'new'`)
	p.until("the new value", func() bool { return p.ask("HGET", key, "v") == bulk("new") })
}
