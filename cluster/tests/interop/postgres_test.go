//go:build interop

package interop

import (
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/netio"
	"duva/cluster/origin"
	"duva/cluster/origin/postgres/pgtest"
	"duva/cluster/origin/postgres/pgwire"
	"duva/cluster/tests/certtest"
	"duva/config"
	"duva/config/pgurl"
)

// keyOf returns a key with the texts of its stars.
func keyOf(stars ...string) origin.Key {
	k := origin.Key{Name: []byte("key:" + strings.Join(stars, ":"))}
	for _, s := range stars {
		k.Stars = append(k.Stars, []byte(s))
	}
	return k
}

type loaded struct {
	found origin.Found
	err   error
}

// String returns the value, or the reason why there is none.
func (l loaded) String() string {
	switch {
	case l.err != nil:
		return l.err.Error()
	case !l.found.Exists:
		return "absent"
	case l.found.Fields != nil:
		return fmt.Sprintf("%q", l.found.Fields)
	}
	return string(l.found.Value)
}

// loadAll loads keys at the same time.
func loadAll(o origin.Origin, keys ...origin.Key) []loaded {
	results := make([]loaded, len(keys))
	var wg sync.WaitGroup
	for i, k := range keys {
		wg.Add(1)
		o.Load(k, func(f origin.Found, err error) {
			results[i] = loaded{f, err}
			wg.Done()
		})
	}
	wg.Wait()
	return results
}

// openOrigin opens the origin of a line with defaults for its missing values.
func openOrigin(t testing.TB, line config.Origin) origin.Origin {
	t.Helper()
	if line.Pattern == "" {
		line.Pattern = "key:*"
	}
	if line.Timeout == 0 {
		line.Timeout = time.Minute
	}
	if line.Connections == 0 {
		line.Connections = 8
	}
	all, err := netio.OpenOrigins([]config.Origin{line})
	require.NoError(t, err)
	t.Cleanup(all[0].Close)
	return all[0]
}

// slowQuery takes as many seconds as the key says. Its value is the process of the server.
const slowQuery = "SELECT pg_backend_pid()::text FROM pg_sleep($1::float8)"

func TestPostgresReplacesDeadConnections(t *testing.T) {
	s := pgtest.Start(t)
	o := openOrigin(t, config.Origin{URL: s.URL(""), Get: slowQuery})
	first := loadAll(o, keyOf("0"), keyOf("0.01"), keyOf("0.01"))
	for range 3 {
		s.Restart()
		for _, l := range loadAll(o, keyOf("0"), keyOf("0"), keyOf("0.01"), keyOf("0"), keyOf("0")) {
			assert.NoError(t, l.err, "a pooled connection that the server has closed must not be noticed")
			assert.NotContains(t, first, l)
		}
	}
	s.Stop()
	assert.Equal(t, "connection refused", loadAll(o, keyOf("0"))[0].String())
	s.Restart()
	assert.NoError(t, loadAll(o, keyOf("0"))[0].err)
}

func TestPostgresEndsSlowQueries(t *testing.T) {
	s := pgtest.Start(t)
	active := func() string {
		return s.SQL("SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND application_name = 'duva'")
	}
	o := openOrigin(t, config.Origin{URL: s.URL(""), Get: slowQuery, Timeout: time.Second})
	assert.Equal(t, "no answer within 1s", loadAll(o, keyOf("3600"))[0].String())
	assert.Eventually(t, func() bool { return active() == "0" }, time.Minute, 10*time.Millisecond, "the server must not go on with the query")

	o = openOrigin(t, config.Origin{URL: s.URL(""), Get: slowQuery, Connections: 2})
	slow := make(chan error, 1)
	o.Load(keyOf("3600"), func(_ origin.Found, err error) { slow <- err })
	assert.Eventually(t, func() bool { return active() == "1" }, time.Minute, 10*time.Millisecond)
	for _, l := range loadAll(o, keyOf("0"), keyOf("0"), keyOf("0")) {
		assert.NoError(t, l.err, "a slow query must not delay others")
	}
	o.Close()
	assert.Equal(t, origin.ErrClosed, <-slow)
}

func TestPostgresSharesConnections(t *testing.T) {
	s := pgtest.Start(t)
	o := openOrigin(t, config.Origin{URL: s.URL(""), Get: slowQuery, Connections: 3})
	var keys []origin.Key
	for range 2000 {
		keys = append(keys, keyOf("0"))
	}
	servers := map[string]bool{}
	for _, l := range loadAll(o, keys...) {
		require.NoError(t, l.err)
		servers[l.String()] = true
	}
	assert.LessOrEqual(t, len(servers), 3)
	assert.LessOrEqual(t, s.SQL("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'duva'"), "3")

	waiting := make(chan error, 2)
	o.Load(keyOf("3600"), func(_ origin.Found, err error) { waiting <- err })
	o.Close()
	o.Load(keyOf("0"), func(_ origin.Found, err error) { waiting <- err })
	assert.Equal(t, origin.ErrClosed, <-waiting)
	assert.Equal(t, origin.ErrClosed, <-waiting)
}

func TestPostgresLinesShareConnections(t *testing.T) {
	s := pgtest.Start(t)
	line := func(get string) config.Origin {
		return config.Origin{Pattern: "key:*", URL: s.URL(""), Get: get, Timeout: time.Minute, Connections: 2}
	}
	all, err := netio.OpenOrigins([]config.Origin{line("SELECT 'a'"), line("SELECT 'b'"), line("wrong"), line("SELECT 'c' || $1")})
	require.NoError(t, err)
	var wg sync.WaitGroup
	for i := range 1000 {
		wg.Add(1)
		all[i%4].Load(keyOf("x"), func(f origin.Found, err error) {
			want := []string{"a", "b", `refused: syntax error at or near "wrong"`, "cx"}[i%4]
			assert.Equal(t, want, loaded{f, err}.String())
			wg.Done()
		})
	}
	wg.Wait()
	assert.LessOrEqual(t, s.SQL("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'duva'"), "2")
	all[0].Close()
	all[0].Load(keyOf("x"), func(_ origin.Found, err error) { assert.Equal(t, origin.ErrClosed, err) })
	assert.Equal(t, "b", loadAll(all[1], keyOf("x"))[0].String(), "the other lines still work")
	for _, o := range all[1:] {
		o.Close()
	}
	assert.Eventually(t, func() bool {
		return s.SQL("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'duva'") == "0"
	}, time.Minute, 10*time.Millisecond)
}

func TestPostgresSeesNewTables(t *testing.T) {
	s := pgtest.Start(t)
	s.SQL("CREATE TABLE t (id int PRIMARY KEY, a text); INSERT INTO t VALUES (1, 'x')")
	o := openOrigin(t, config.Origin{URL: s.URL(""), Table: "t"})
	text := openOrigin(t, config.Origin{URL: s.URL(""), Get: "SELECT a FROM t WHERE id = $1"})
	assert.Equal(t, `{"id":1,"a":"x"}`, loadAll(o, keyOf("1"))[0].String())
	assert.Equal(t, "x", loadAll(text, keyOf("1"))[0].String())
	for change, want := range map[string]string{
		"ALTER TABLE t ADD b int": `{"id":1,"a":"x","b":null}`,
	} {
		s.SQL(change)
		assert.Equal(t, want, loadAll(o, keyOf("1"))[0].String(), change)
	}
	s.SQL("ALTER TABLE t ALTER a TYPE int USING 7")
	assert.Equal(t, "7", loadAll(text, keyOf("1"))[0].String(), "the type of the result has changed")
	s.SQL("DROP TABLE t")
	assert.Equal(t, `refused: relation "t" does not exist`, loadAll(o, keyOf("1"))[0].String())
	s.SQL("CREATE TABLE t (id text PRIMARY KEY, v int); INSERT INTO t VALUES ('a', 2)")
	assert.Equal(t, `{"id":"a","v":2}`, loadAll(o, keyOf("a"))[0].String())
}

func TestPostgresUsesTLS(t *testing.T) {
	s := pgtest.Start(t)
	ask := func(host, parameters string) string {
		url := strings.Replace(s.URL(parameters), "127.0.0.1", host, 1)
		return loadAll(openOrigin(t, config.Origin{URL: url, Get: "SELECT ssl::text FROM pg_stat_ssl WHERE pid = pg_backend_pid()"}), keyOf("x"))[0].String()
	}
	assert.Equal(t, "false", ask("127.0.0.1", ""))
	assert.Equal(t, "the server has no TLS, but sslmode=require demands it", ask("127.0.0.1", "sslmode=require"))

	cert, key := authority.Issue("db")
	s.File("data/server.crt", string(cert))
	s.File("data/server.key", string(key))
	s.SQL("ALTER SYSTEM SET ssl = on")
	s.SQL("SELECT pg_reload_conf()")
	roots := s.File("roots", string(authority.PEM()))
	others := s.File("others", string(certtest.NewSigner("another authority").PEM()))
	for _, tt := range []struct{ host, parameters, want string }{
		{"127.0.0.1", "", "true"},
		{"127.0.0.1", "sslmode=disable", "false"},
		{"127.0.0.1", "sslmode=require", "true"},
		{"127.0.0.1", "sslmode=require&sslrootcert=" + others, "unknown authority"},
		{"127.0.0.1", "sslmode=verify-ca", "needs the certificate of an authority"},
		{"localhost", "sslmode=verify-ca&sslrootcert=" + roots, "true"},
		{"localhost", "sslmode=verify-full&sslrootcert=" + roots, "localhost"},
		{"127.0.0.1", "sslmode=verify-full&sslrootcert=" + others, "unknown authority"},
		{"127.0.0.1", "sslmode=verify-full&sslrootcert=" + roots, "true"},
		{"127.0.0.1", "sslmode=verify-full&sslrootcert=/none", "no such file"},
	} {
		assert.Contains(t, ask(tt.host, tt.parameters), tt.want, "%s %s", tt.host, tt.parameters)
	}
}

func TestPostgresLoadsRows(t *testing.T) {
	s := pgtest.Start(t)
	s.SQL(`
		CREATE TABLE users (id int PRIMARY KEY, name text, email text);
		INSERT INTO users VALUES (42, 'Ada', 'ada@example.org'), (43, NULL, 'Zoë "z"');
		CREATE TABLE "Odd name" (a text, "b""c" uuid, v bytea, PRIMARY KEY ("b""c", a));
		INSERT INTO "Odd name" VALUES ('x', '00000000-0000-0000-0000-00000000000a', '\x00ff');
		CREATE TABLE sessions (id text PRIMARY KEY, data text, expires_at timestamptz);
		INSERT INTO sessions VALUES ('long', 'l', now() + '1 hour'), ('old', 'o', now() - '1 s'::interval), ('endless', 'e', NULL), ('infinite', 'i', 'infinity');
		CREATE TABLE loose (id int);
		CREATE VIEW seen AS SELECT * FROM users;`)
	for _, tt := range []struct {
		line config.Origin
		key  origin.Key
		want string
	}{
		{config.Origin{Table: "users"}, keyOf("42"), `{"id":42,"name":"Ada","email":"ada@example.org"}`},
		{config.Origin{Table: "users"}, keyOf("43"), `{"id":43,"name":null,"email":"Zoë \"z\""}`},
		{config.Origin{Table: "public.users"}, keyOf("44"), "absent"},
		{config.Origin{Table: "users"}, keyOf("042"), "absent"}, // otherwise one row would have two keys
		{config.Origin{Table: "users"}, keyOf(" 42"), "absent"},
		{config.Origin{Table: "users"}, keyOf("1'; drop table users"), "absent"},
		{config.Origin{Table: "users"}, keyOf("a\x00b"), "absent"},
		{config.Origin{Table: "users"}, keyOf("\xff"), "absent"},
		{config.Origin{Table: "users"}, keyOf(strings.Repeat("9", 1<<20)), "absent"},
		{config.Origin{Table: "users", As: "hash"}, keyOf("42"), `["id" "42" "name" "Ada" "email" "ada@example.org"]`},
		{config.Origin{Table: "users", As: "hash"}, keyOf("43"), `["id" "43" "email" "Zoë \"z\""]`},
		{config.Origin{Table: "users", As: "text"}, keyOf("42"), "refused: the query returns 3 columns; as text needs a single one"},
		{config.Origin{Table: `"Odd name"`, Pattern: "*:*"}, keyOf("00000000-0000-0000-0000-00000000000a", "x"), `{"a":"x","b\"c":"00000000-0000-0000-0000-00000000000a","v":"\\x00ff"}`},
		{config.Origin{Table: `"Odd name"`}, keyOf("x"), `refused: the primary key of the table "Odd name" has 2 columns, but the pattern has 1 stars`},
		{config.Origin{Table: "none"}, keyOf("x"), `refused: relation "none" does not exist`},
		{config.Origin{Table: "users; drop table users"}, keyOf("x"), "refused: invalid name syntax"},
		{config.Origin{Table: "loose"}, keyOf("x"), "refused: the table loose has no primary key; use get instead of table"},
		{config.Origin{Table: "sessions", Expires: "expires_at"}, keyOf("long"), `{"id":"long","data":"l"}`},
		{config.Origin{Table: "sessions", Expires: "expires_at"}, keyOf("old"), "absent"},
		{config.Origin{Get: "SELECT name FROM users WHERE id = $1"}, keyOf("42"), "Ada"},
		{config.Origin{Get: "SELECT name FROM users WHERE id = $1"}, keyOf("43"), "absent"}, // NULL
		{config.Origin{Get: `SELECT v FROM "Odd name" WHERE a = $1 -- bytes`}, keyOf("x"), "\x00\xff"},
		{config.Origin{Get: `SELECT a FROM "Odd name" WHERE a::bytea = $1;`}, keyOf("x"), "x"},
		{config.Origin{Get: "SELECT id, data AS \"d'\"\"\", expires_at FROM sessions WHERE id = $1 -- all", Expires: "expires_at"}, keyOf("endless"), `{"id":"endless","d'\"":"e"}`},
		{config.Origin{Get: "SELECT data, expires_at FROM sessions WHERE id = $1;", Expires: "expires_at"}, keyOf("infinite"), "i"},
		{config.Origin{Get: "SELECT json_agg(u ORDER BY id) FROM users u WHERE id > $1"}, keyOf("42"), `[{"id":43,"name":null,"email":"Zoë \"z\""}]`},
		{config.Origin{Get: "SELECT name FROM users ORDER BY id"}, keyOf("x"), "Ada"}, // the first row counts
		{config.Origin{Get: "SELECT name FROM users WHERE id = $2"}, keyOf("x"), "refused: could not determine data type of parameter $1"},
		{config.Origin{Get: "SELECT $1 || $2"}, keyOf("x"), "refused: the query has 2 parameters, but the pattern has 1 stars"},
		{config.Origin{Get: "SELEC"}, keyOf("x"), `refused: syntax error at or near "SELEC"`},
		{config.Origin{Get: "SELECT 1; SELECT 2"}, keyOf("x"), "refused: cannot insert multiple commands into a prepared statement"},
		{config.Origin{Get: "SELECT expires_at FROM sessions", Expires: "expires_at"}, keyOf("x"), "refused: the query returns no column with a value"},
		{config.Origin{Get: ""}, keyOf("x"), "refused: the query returns no column with a value"},
	} {
		tt.line.URL = s.URL("")
		got := loadAll(openOrigin(t, tt.line), tt.key)[0]
		assert.Equal(t, tt.want, got.String(), "%+v %.50q", tt.line, tt.key.Stars)
	}
	o := openOrigin(t, config.Origin{URL: s.URL(""), Table: "sessions", Expires: "expires_at"})
	for key, want := range map[string]time.Duration{"long": time.Hour, "endless": 0, "infinite": 0} {
		assert.InDelta(t, want, loadAll(o, keyOf(key))[0].found.TTL, float64(time.Minute), key)
	}
}

var record = flag.Bool("record", false, "write the conversations with PostgreSQL that the tests of package pgwire use")

// TestRecordedConversationsAreStillTrue repeats the conversations in the testdata of package pgwire.
func TestRecordedConversationsAreStillTrue(t *testing.T) {
	s := pgtest.Start(t)
	s.SQL(`CREATE USER ada; CREATE DATABASE shop OWNER ada;`)
	target, err := pgurl.Parse("postgres://ada@db/shop", func(string) string { return "" }, "")
	require.NoError(t, err)
	for _, method := range []string{"password", "md5", "scram-sha-256", "trust"} {
		encryption := "scram-sha-256"
		if method == "md5" {
			encryption = method
		}
		s.SQL("SET password_encryption = '" + encryption + "'; ALTER USER ada PASSWORD 'secret'")
		s.File("data/pg_hba.conf", "local shop ada "+method+"\nhost all postgres 127.0.0.1/32 scram-sha-256\n")
		s.SQL("SELECT pg_reload_conf()")
		login := func() pgwire.Talk {
			return &pgwire.Login{Target: target, Password: "secret", Nonce: []byte("a nonce of 24 bytes, yes")}
		}
		postgresTalks(t, s, "login-"+method, login())
	}
	opening := &pgwire.Login{Target: target}
	session := &pgwire.Session{Login: opening}
	postgresTalks(t, s, "login-trust session", opening, session)
	assert.Regexp(t, `^shop at the server started \d{4}-`, session.Server)
	assert.Equal(t, &pgwire.Session{Login: opening, Server: session.Server, Direct: true}, session)
	s.SQL(`\c shop
		CREATE TABLE users (id int PRIMARY KEY, name text); INSERT INTO users VALUES (42, 'Ada'), (43, 'Bob'); ALTER TABLE users OWNER TO ada`)
	prepare := func() *pgwire.Prepare {
		return &pgwire.Prepare{Source: pgwire.Source{Table: "users", Stars: 1, Name: "0"}}
	}
	prepared := prepare()
	postgresTalks(t, s, "prepare", prepared)
	loads := func(stars ...string) *pgwire.Loads {
		l := &pgwire.Loads{Statements: prepared.Statements}
		for _, star := range stars {
			l.Keys = append(l.Keys, keyOf(star))
		}
		return l
	}
	one, several := loads("42"), loads("42", "7", "x", "43", "y")
	postgresTalks(t, s, "load", prepare(), one)
	assert.Len(t, one.Answers, 1)
	postgresTalks(t, s, "loads", prepare(), several)
	assert.Len(t, several.Answers, 5)

	writer := prepare()
	writer.Source.Write = true
	postgresTalks(t, s, "prepare-writes", writer)
	for _, tt := range []struct {
		name     string
		from, to uint64
		writes   []origin.Write
	}{
		{"store", 0, 2, []origin.Write{set(`{"name":"Eve"}`, "7"), del("42")}},
		{"store-refused", 2, 4, []origin.Write{del("7"), set(`{"name":"Eve"}`, "x")}},
		{"store-again", 0, 2, []origin.Write{set(`{"name":"Eve"}`, "7"), del("42")}},
		{"store-elsewhere", 0, 1, []origin.Write{del("7")}},
	} {
		again := prepare()
		again.Source.Write = true
		postgresTalks(t, s, tt.name, again, &storesAfter{again, &pgwire.Stores{Outbox: "o", From: tt.from, To: tt.to, Writes: tt.writes}})
	}
	assert.Equal(t, "43|Bob\n7|Eve", s.SQL(`\c shop
		SELECT * FROM users ORDER BY name`))
}

// storesAfter are Stores with the statements of an earlier Talk on their connection.
type storesAfter struct {
	prepare *pgwire.Prepare
	*pgwire.Stores
}

func (s *storesAfter) Begin(out []byte) []byte {
	s.Statements = s.prepare.Statements
	return s.Stores.Begin(out)
}

// postgresTalks carries out Talks on a new connection, and writes the last ones to files of testdata, one for each word of names.
func postgresTalks(t *testing.T, s *pgtest.Server, names string, talks ...pgwire.Talk) {
	conn, err := net.Dial("unix", s.Dir+"/.s.PGSQL."+s.Port)
	require.NoError(t, err)
	defer conn.Close()
	if _, ok := talks[0].(*pgwire.Login); !ok {
		target, err := pgurl.Parse("postgres://ada@db/shop", func(string) string { return "" }, "")
		require.NoError(t, err)
		talks = append([]pgwire.Talk{&pgwire.Login{Target: target, Nonce: make([]byte, 24)}}, talks...)
	}
	files := strings.Fields(names)
	for i, talk := range talks {
		var text strings.Builder
		fmt.Fprintf(&text, "# PostgreSQL %s, recorded by TestRecordedConversationsAreStillTrue\n", s.SQL("SHOW server_version"))
		converse(t, conn, &text, talk)
		if at := i + len(files) - len(talks); *record && at >= 0 {
			require.NoError(t, os.WriteFile("../../origin/postgres/pgwire/testdata/"+files[at]+".txt", []byte(text.String()), 0o644))
		}
	}
}

func converse(t *testing.T, conn net.Conn, text io.Writer, talk pgwire.Talk) {
	out, in := talk.Begin(nil), []byte(nil)
	for done := false; !done; {
		_, err := conn.Write(out)
		require.NoError(t, err)
		fmt.Fprintf(text, "> %+q\n< ", out)
		var server []byte
		for out = out[:0]; len(out) == 0 && !done; {
			buf := make([]byte, 4096)
			n, err := conn.Read(buf)
			require.NoError(t, err, "%q", server)
			in, server = append(in, buf[:n]...), append(server, buf[:n]...)
			var used int
			used, out, done, err = pgwire.Continue(talk, in, out)
			require.NoError(t, err)
			in = in[used:]
		}
		fmt.Fprintf(text, "%+q\n", server)
	}
}
