//go:build interop

package interop

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/postgres/pgtest"
	"duva/resp"
	"duva/resp/proctest"
)

// The server is killed again and again while clients write and the database restarts. A trigger of the database counts each change.
func TestWritesBehindAreStoredOnce(t *testing.T) { // origin:O6, origin:O7
	s := pgtest.Start(t)
	s.SQL(`
		CREATE TABLE counters (name text PRIMARY KEY, n bigint);
		CREATE TABLE changes (at bigserial, name text, n bigint);
		CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO changes (name, n) VALUES (NEW.name, NEW.n); RETURN NULL; END';
		CREATE TRIGGER note AFTER INSERT OR UPDATE ON counters FOR EACH ROW EXECUTE FUNCTION note()`)
	dir := t.TempDir()
	start := func() *process {
		return startProcess(t, "--dir", dir, "--appendonly", "yes", "--origin", "n:*", s.URL(""), "write", "behind", "get", "SELECT n FROM counters WHERE name = $1",
			"set", "INSERT INTO counters VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET n = $2", "del", "DELETE FROM counters WHERE name = $1")
	}
	const clients, writes = 4, 500
	for round := range 3 {
		p := start()
		done := make(chan string, clients)
		for i := range clients {
			c := p.dial()
			go func() {
				for n := range writes {
					if reply := c.do("SET", fmt.Sprint("n:", i), fmt.Sprint(round*writes+n+1)); reply != "+OK\r\n" {
						done <- reply
						return
					}
				}
				done <- ""
			}()
		}
		if round == 1 {
			s.Stop()
		}
		for range clients {
			assert.Empty(t, <-done)
		}
		p.Kill()
		if round == 1 {
			s.Restart()
		}
	}
	p := start()
	require.Equal(t, ":0\r\n", p.ask("ORIGIN", "WAIT", "60000"), p.ask("ORIGIN", "LIST"))
	for i := range clients {
		var want []string
		for n := range 3 * writes {
			want = append(want, fmt.Sprint(n+1))
		}
		assert.Equal(t, strings.Join(want, ","), s.SQL(fmt.Sprintf("SELECT string_agg(n::text, ',' ORDER BY at) FROM changes WHERE name = '%d'", i)))
		assert.Equal(t, bulk(fmt.Sprint(3*writes)), p.ask("GET", fmt.Sprint("n:", i)))
	}
}

// The server is killed under writes, and the database restarts. Each write with a reply is a change of the row, once and in order, and the
// cache agrees with the database afterwards.
func TestWritesThroughALogSurviveKills(t *testing.T) { // origin:O5, origin:O8
	s := pgtest.Start(t)
	s.SQL(`
		CREATE TABLE counters (name text PRIMARY KEY, n bigint);
		CREATE TABLE changes (at bigserial, name text, n bigint);
		CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO changes (name, n) VALUES (NEW.name, NEW.n); RETURN NULL; END';
		CREATE TRIGGER note AFTER INSERT OR UPDATE ON counters FOR EACH ROW EXECUTE FUNCTION note()`)
	dir := t.TempDir()
	start := func() *process {
		return startProcess(t, "--dir", dir, "--appendonly", "yes", "--origin", "n:*", s.URL(""), "write", "through", "ttl", "1h", "get", "SELECT n FROM counters WHERE name = $1",
			"set", "INSERT INTO counters VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET n = $2", "del", "DELETE FROM counters WHERE name = $1")
	}
	const clients, writes = 4, 200
	known := make([][]int, clients) // numbers with a reply
	for round := range 4 {
		p := start()
		var replies atomic.Int32
		var wg sync.WaitGroup
		for i := range clients {
			c := p.dial()
			wg.Go(func() {
				for n := range 10 * writes {
					n += round * 10 * writes
					if _, err := c.Write(resp.AppendCommandString(nil, "SET", fmt.Sprint("n:", i), fmt.Sprint(n))); err != nil {
						return
					}
					reply, err := proctest.ReadReply(c.In)
					if err != nil {
						return
					}
					if string(reply) == "+OK\r\n" {
						known[i] = append(known[i], n)
						if replies.Add(1) == clients*writes {
							p.Signal(os.Kill)
						}
					}
				}
			})
		}
		if round == 1 {
			s.Restart()
		}
		wg.Wait()
		p.Kill()
	}
	p := start()
	for i := range clients {
		p.until("the value of the row", func() bool { // the last transaction may still be on its way at first
			return p.ask("GET", fmt.Sprint("n:", i)) == bulk(s.SQL(fmt.Sprintf("SELECT n FROM counters WHERE name = '%d'", i)))
		})
		var all []int
		for text := range strings.SplitSeq(s.SQL(fmt.Sprintf("SELECT string_agg(n::text, ',' ORDER BY at) FROM changes WHERE name = '%d'", i)), ",") {
			n, err := strconv.Atoi(text)
			require.NoError(t, err)
			all = append(all, n)
		}
		assert.True(t, slices.IsSorted(all), "a write was stored in the wrong order")
		assert.Len(t, slices.Compact(slices.Clone(all)), len(all), "a write was stored twice")
		for _, n := range known[i] {
			_, ok := slices.BinarySearch(all, n)
			assert.True(t, ok, "the write %d of client %d is lost", n, i)
		}
	}
}

// An administrator completes the setup step by step. No write is lost meanwhile, each error says what is missing, and reads work.
func TestWritesWaitUntilTheSetupIsComplete(t *testing.T) { // origin:O7
	s := pgtest.Start(t)
	s.SQL(`
		REVOKE CREATE ON SCHEMA public FROM PUBLIC;
		CREATE USER app PASSWORD 'secret';
		CREATE TABLE users (id int PRIMARY KEY, name text);
		INSERT INTO users VALUES (42, 'Ada');
		GRANT SELECT ON users TO app`)
	url := strings.Replace(s.URL(""), "postgres:secret", "app:secret", 1)
	p := startProcess(t, "--dir", t.TempDir(), "--appendonly", "yes",
		"--origin", "user:*", url, "table", "users", "write", "through", "timeout", "1m",
		"--origin", "session:*", url, "table", "sessions", "write", "behind", "timeout", "1m")
	require.Equal(t, "+OK\r\n", p.ask("SET", "session:7", `{"name":"Eve"}`))
	require.Equal(t, ":1\r\n", p.ask("ORIGIN", "WAIT", "100"))
	for i, step := range []struct{ behind, through, repair string }{
		{"the right CREATE", "cannot create the table duva_position", "CREATE TABLE duva_position (outbox text PRIMARY KEY, seq bigint NOT NULL)"},
		{`relation "sessions" does not exist`, "duva_position", "CREATE TABLE sessions (id int PRIMARY KEY, name text)"},
		{"SELECT, INSERT and UPDATE on the table duva_position", "duva_position", "GRANT SELECT, INSERT, UPDATE ON duva_position TO app"},
		{"SELECT, INSERT, UPDATE and DELETE on the table sessions", "DELETE on the table users", "GRANT SELECT, INSERT, UPDATE, DELETE ON users, sessions TO app"},
	} {
		p.until(step.behind, func() bool {
			_, line, _ := strings.Cut(p.ask("ORIGIN", "LIST"), "session:*")
			return strings.Contains(line, "up, but the last write has failed: ") && strings.Contains(line, step.behind)
		})
		for range 10 { // more than an origin may fail before it is down
			assert.Regexp(t, `^-ORIGIN user:\* is down: .*`+step.through, p.ask("SET", "user:1", "{}"))
		}
		assert.Equal(t, "$-1\r\n", p.ask("GET", fmt.Sprint("user:", 100+i)))
		assert.Equal(t, "*0\r\n", p.ask("ORIGIN", "REFUSED"))
		s.SQL(step.repair)
	}
	assert.Equal(t, ":0\r\n", p.ask("ORIGIN", "WAIT", "60000"))
	assert.Equal(t, "7|Eve", s.SQL("SELECT * FROM sessions"))
	assert.Equal(t, "+OK\r\n", p.ask("SET", "user:2", `{"name":"Bob"}`))
	assert.Equal(t, "2|Bob\n42|Ada", s.SQL("SELECT * FROM users ORDER BY id"))
	assert.NotContains(t, p.ask("ORIGIN", "LIST"), "has failed")
}

// A policy refuses a row with the code of a missing right. The other writes must not wait for that row.
func TestAPolicyRefusesOnlyOneWrite(t *testing.T) {
	s := pgtest.Start(t)
	s.SQL(`
		CREATE USER app PASSWORD 'secret';
		CREATE TABLE users (id int PRIMARY KEY, name text);
		ALTER TABLE users ENABLE ROW LEVEL SECURITY;
		CREATE POLICY named ON users USING (name <> 'Eve');
		GRANT CREATE ON SCHEMA public TO app;
		GRANT ALL ON users TO app`)
	url := strings.Replace(s.URL(""), "postgres:secret", "app:secret", 1)
	p := startProcess(t, "--dir", t.TempDir(), "--appendonly", "yes", "--origin", "{user}:*", url, "table", "users", "write", "behind", "timeout", "1m")
	require.Equal(t, "+OK\r\n", p.ask("SET", "{user}:1", `{"name":"Eve"}`))
	require.Equal(t, "+OK\r\n", p.ask("SET", "{user}:2", `{"name":"Bob"}`))
	require.Equal(t, ":1\r\n", p.ask("ORIGIN", "WAIT", "20000"))
	assert.Contains(t, p.ask("ORIGIN", "REFUSED"), "row-level security")
	assert.Equal(t, "2|Bob", s.SQL("SELECT * FROM users"))
}
