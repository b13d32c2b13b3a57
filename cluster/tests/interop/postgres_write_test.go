//go:build interop

package interop

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin/postgres/pgtest"
)

func TestWritesAreRowsBeforeTheirReplies(t *testing.T) { // origin:O5, origin:O11
	t.Parallel()
	s := pgtest.Start(t)
	s.SQL(`
		CREATE TABLE users (id int PRIMARY KEY, name text UNIQUE, age int);
		INSERT INTO users VALUES (42, 'Ada', 36), (43, 'Bob', 1);
		CREATE TABLE sessions (id text PRIMARY KEY, "user" text, visits int, expires_at timestamptz);
		INSERT INTO sessions VALUES ('a', 'Ada', 1, now() + '1 hour');
		CREATE TABLE counters (name text PRIMARY KEY, n bigint)`)
	p := startProcess(t,
		"--origin", "user:*", s.URL(""), "table", "users", "write", "through", "timeout", "1m",
		"--origin", "session:*", s.URL(""), "table", "sessions", "expires", "expires_at", "as", "hash", "write", "through", "timeout", "1m",
		"--origin", "n:*", s.URL(""), "get", "SELECT n FROM counters WHERE name = $1", "write", "through",
		"timeout", "5s", // the test waits for it when the database is down
		"set", "INSERT INTO counters VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET n = $2", "del", "DELETE FROM counters WHERE name = $1")
	for _, tt := range []struct {
		command     []string
		want        string
		query, rows string
	}{
		{[]string{"SET", "user:1", `{"name":"Eve","age":5}`}, "+OK\r\n", "SELECT * FROM users WHERE id = 1", "1|Eve|5"},
		{[]string{"SET", "user:2", `{"name":"Eve"}`}, "-ORIGIN refused: duplicate key value violates unique constraint \"users_name_key\"\r\n", "SELECT count(*) FROM users", "3"},
		{[]string{"SET", "user:2", `{"nmae":"Zoe"}`}, "-ORIGIN refused: the table users has no column \"nmae\"\r\n", "SELECT count(*) FROM users", "3"},
		{[]string{"SET", "user:2", "Zoe"}, "-ORIGIN refused: the value is no JSON object with the columns of the table users\r\n", "", ""},
		{[]string{"SET", "user:2", "[]"}, "-ORIGIN refused: the value is no JSON object with the columns of the table users\r\n", "", ""},
		{[]string{"HSET", "user:2", "name", "Zoe"}, "-ORIGIN refused: the keys of this line are JSON objects; with the option as hash they are hashes\r\n", "", ""},
		{[]string{"GET", "user:2"}, "$-1\r\n", "", ""},
		{[]string{"GET", "user:1"}, bulk(`{"name":"Eve","age":5}`), "", ""},
		{[]string{"DEL", "user:42"}, ":1\r\n", "SELECT count(*) FROM users", "2"},
		{[]string{"DEL", "user:42"}, ":0\r\n", "", ""},
		{[]string{"DEL", "user:x"}, ":0\r\n", "", ""},
		{[]string{"FLUSHALL"}, "+OK\r\n", "SELECT count(*) FROM users", "2"},
		{[]string{"GET", "user:43"}, bulk(`{"id":43,"name":"Bob","age":1}`), "", ""},

		{[]string{"HINCRBY", "session:a", "visits", "1"}, ":2\r\n", `SELECT "user", visits, expires_at > now() + '59 min' AND expires_at <= now() + '1 hour' FROM sessions`, "Ada|2|t"},
		{[]string{"HSET", "session:a", "a\"b", "c"}, "-ORIGIN refused: the table sessions has no column \"a\\\"b\"\r\n", "", ""},
		{[]string{"SET", "session:a", "{}"}, "-ORIGIN refused: the keys of this line are hashes\r\n", "", ""},
		{[]string{"HSET", "session:b", "user", "Bob"}, ":1\r\n", `SELECT "user", expires_at IS NULL FROM sessions WHERE id = 'b'`, "Bob|t"},
		{[]string{"HDEL", "session:b", "user", "id"}, ":2\r\n", `SELECT count(*), count("user") FROM sessions`, "2|1"},

		{[]string{"INCRBY", "n:a", "5"}, ":5\r\n", "SELECT n FROM counters", "5"},
		{[]string{"SET", "n:a", "x"}, "-ORIGIN refused: invalid input syntax for type bigint: \"x\"\r\n", "SELECT n FROM counters", "5"},
		{[]string{"INCR", "n:a"}, ":6\r\n", "SELECT n FROM counters", "6"},
	} {
		assert.Equal(t, tt.want, p.ask(tt.command...), "%q", tt.command)
		if tt.query != "" {
			assert.Equal(t, tt.rows, s.SQL(tt.query), "%q", tt.command)
		}
	}

	// The database stops while a write is in flight. The trigger holds writes only until the restart.
	s.SQL(`
		CREATE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(600); RETURN NULL; END';
		CREATE TRIGGER hold BEFORE INSERT ON counters WHEN (pg_postmaster_start_time() < 'now')
			EXECUTE FUNCTION hold()`)
	writer, interrupted := p.dial(), make(chan string, 1)
	go func() { interrupted <- writer.do("INCR", "n:a") }()
	for held := false; !held && len(interrupted) == 0; {
		held = s.SQL("SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'") != ""
	}
	s.Stop()
	assert.Equal(t, "-UNKNOWN the outcome of this write is not known\r\n", <-interrupted)
	assert.Equal(t, "-ORIGIN n:* is down: an earlier write has no answer yet\r\n", p.ask("INCR", "n:a"))
	assert.Contains(t, p.ask("SET", "n:b", "1"), "-ORIGIN n:* is down: connection refused\r\n")
	assert.Equal(t, bulk("6"), p.ask("GET", "n:a"))
	s.Restart()
	var wg sync.WaitGroup
	var mu sync.Mutex
	done, perhaps := 6, 1
	for range 8 {
		c := p.dial()
		wg.Go(func() {
			for range 200 {
				reply := c.do("INCR", "n:a")
				mu.Lock()
				switch {
				case reply[0] == ':':
					done++
				case strings.HasPrefix(reply, "-UNKNOWN "):
					perhaps++
				default:
					assert.Contains(t, reply, " is down")
				}
				mu.Unlock()
			}
		})
	}
	s.Restart()
	wg.Wait()
	got := 0
	_, _ = fmt.Sscan(s.SQL("SELECT n FROM counters"), &got)
	assert.GreaterOrEqual(t, got, done)
	assert.LessOrEqual(t, got, done+perhaps, "a write must be stored once")
}
