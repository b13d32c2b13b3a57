//go:build interop

package interop

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/cluster/origin/postgres/pgtest"
	"duva/config"
)

// usualTypes has types of columns, each followed by texts of values.
var usualTypes = [][]string{
	{"smallint", "0", "-32768"},
	{"bigint", "9223372036854775807", "-1"},
	{"numeric", "1.500", "NaN", "1e-30", "123456789012345678901234567890"},
	{"numeric(6,2)", "0.10", "-9999.99"},
	{"real", "0.1", "-0", "Infinity", "1.1754944e-38"},
	{"double precision", "0.30000000000000004", "NaN", "1e308"},
	{"money", "12.34", "-0.01"},
	{"boolean", "t", "f"},
	{"text", "", "null", "NULL", `a"b\c'`, " x\n\t\x01", "Zoë 😀", `\u0041`, "{1}", `{"a": 1}`},
	{"varchar(5)", "abcde", "a "},
	{"char(4)", "ab", ""},
	{"bytea", `\x`, `\x00ff`, `\x615c5c62`, `\x5c783431`},
	{"uuid", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"},
	{"date", "2024-02-29", "infinity", "0044-03-15 BC"},
	{"time", "24:00", "01:02:03.000004"},
	{"timetz", "01:02+05:30"},
	{"timestamp", "2026-01-02 03:04:05.678901", "-infinity"},
	{"timestamptz", "2026-10-25 00:30:00+00", "1890-01-01 00:00+00"},
	{"interval", "1 year -2 days 03:00:00.5", "0"},
	{"json", `{"b": 1,  "a": 2, "a": 3}`, "null", `"text"`, ` [1.0] `, `"\u0000"`},
	{"jsonb", `{"dark": true}`, "null", `"null"`, "1.10", `""`, "[]"},
	{"int[]", "{}", "{1,NULL}", "[0:1]={1,2}", "{{1,2},{3,4}}"},
	{"text[]", `{"a,b","",NULL,"NULL"}`},
	{"jsonb[]", `{"null",NULL,"{}","[1]"}`},
	{"bytea[]", `{"\\x00"}`},
	{"inet", "127.0.0.1", "::1/64"},
	{"macaddr", "08:00:2b:01:02:03"},
	{"bit(3)", "101"},
	{"varbit", "", "10"},
	{"point", "(0.1,2)"},
	{"int4range", "empty", "[1,5)"},
	{"tsvector", "a:1 'b c'"},
	{"xml", "<a>b</a>"},
	{"hstore", `a=>1, b=>NULL`},
	{"mood", "happy"},
	{"pair", "(1,x)", "(,)"},
	{"short", "abc"},
	{"blob", `\x5c00`},
	{"document", "null", `"a"`},
}

// randomTable creates a table with random columns and rows, whose keys are 1, 2, ...
func randomTable(s *pgtest.Server, r *rand.Rand, name string, rows int) {
	names := []string{"r", "q", "t", "x", "v", "line", "changed", "Mixed Case", `a"b`, "select", "é"}
	r.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	columns, values := "id int PRIMARY KEY", make([]string, rows)
	for _, column := range names[:2+r.IntN(len(names)-1)] {
		kind, required := usualTypes[r.IntN(len(usualTypes))], r.IntN(4) == 0
		columns += `, "` + strings.ReplaceAll(column, `"`, `""`) + `" ` + kind[0]
		if required {
			columns += " NOT NULL"
		}
		for i := range values {
			if !required && r.IntN(4) == 0 {
				values[i] += ", NULL"
			} else {
				values[i] += ", '" + strings.ReplaceAll(kind[1+r.IntN(len(kind)-1)], "'", "''") + "'"
			}
		}
	}
	for i := range values {
		values[i] = fmt.Sprintf("(%d%s)", i+1, values[i])
	}
	s.SQL(fmt.Sprintf("CREATE TABLE public.%s (%s); INSERT INTO public.%[1]s VALUES %[3]s", name, columns, strings.Join(values, ", ")))
}

func TestAKeyThatIsReadAndWrittenBackChangesNothing(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t, "timezone = 'Europe/Berlin'")
	s.SQL(`CREATE EXTENSION hstore; CREATE TYPE mood AS ENUM ('happy'); CREATE TYPE pair AS (a int, b text);
		CREATE DOMAIN short AS varchar(3); CREATE DOMAIN blob AS bytea; CREATE DOMAIN document AS jsonb`)
	const rows = 8
	urls := []string{s.URL(""), s.URL("options=-c%20extra_float_digits%3D0%20-c%20bytea_output%3Descape%20-c%20intervalstyle%3Dsql_standard")}
	for seed := range 40 {
		name := fmt.Sprint("table", seed)
		if odd := []string{"r", "q", "t", "line", "changed", "excluded"}; seed < len(odd) {
			name = odd[seed]
		}
		randomTable(s, rand.New(rand.NewPCG(uint64(seed), 0)), name, rows)
		content := "SELECT (whole.*)::text FROM public." + name + " whole ORDER BY id"
		before := s.SQL(content)
		for _, as := range []string{"json", "hash"} {
			o := openWriter(t, config.Origin{URL: urls[seed%2], Table: name, As: as, Connections: 1})
			var keys []origin.Key
			for i := range rows {
				keys = append(keys, keyOf(fmt.Sprint(i+1)))
			}
			var writes, deletions []origin.Write
			for i, l := range loadAll(o, keys...) {
				require.True(t, l.found.Exists, "seed %d, %s: %v", seed, as, l)
				writes = append(writes, origin.Write{Key: keys[i], Value: l.found.Value, Fields: l.found.Fields})
				deletions = append(deletions, origin.Write{Key: keys[i], Delete: true})
			}
			if as == "hash" && seed%2 == 0 { // the texts of a hash are complete, so they can make the rows again
				writes = slices.Concat(writes, deletions, writes)
			}
			_, err := store(o, name+as, 0, 1, writes...)
			require.NoError(t, err, "seed %d, %s", seed, as)
			require.Equal(t, before, s.SQL(content), "seed %d, %s", seed, as)
			o.Close()
		}
	}
}

// rowStep is a command with the beginning of its reply, or SQL with its rows.
type rowStep struct{ do, want string }

// runRowSteps runs steps. The words of a command are divided by a |.
func runRowSteps(t *testing.T, s *pgtest.Server, p *process, steps []rowStep) {
	t.Helper()
	for _, step := range steps {
		if sql, ok := strings.CutPrefix(step.do, "sql "); ok {
			require.Equal(t, ":0\r\n", p.ask("ORIGIN", "WAIT", "60000"), p.ask("ORIGIN", "REFUSED"))
			assert.Equal(t, step.want, s.SQL(sql), sql)
		} else {
			assert.Contains(t, p.ask(strings.Split(step.do, "|")...), step.want, step.do)
		}
	}
}

func TestAWriteChangesOnlyItsColumns(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	for _, write := range []string{"through", "behind"} {
		s.SQL(`DROP TABLE IF EXISTS users;
			CREATE TABLE users (id int PRIMARY KEY, name text NOT NULL, email text, visits int DEFAULT 0, prefs jsonb, token bytea);
			INSERT INTO users VALUES (1, 'Ada', 'old', 1, 'null', '\x00ff')`)
		p := startProcess(t, "--appendonly", "yes", "--origin", "user:*", s.URL(""), "table", "users", "as", "hash", "write", write, "timeout", "1m")
		runRowSteps(t, s, p, []rowStep{
			{"HGET|user:1|email", "old"},
			{"sql UPDATE users SET email = 'new', name = 'Bo'", ""},
			{"HINCRBY|user:1|visits|1", ":2"},
			{"sql TABLE users", `1|Bo|new|2|null|\x00ff`},
			{`HSET|user:1|name|Ada|prefs|{"a": 1}|token|\x41`, ":0"}, // the cache has this name already
			{"sql TABLE users", `1|Ada|new|2|{"a": 1}|\x5c783431`},
			{"HDEL|user:1|visits", ":1"},
			{"HSET|user:2|name|Cy", ":1"},
			{"sql SELECT id, email, visits FROM users ORDER BY id", "1|new|\n2||0"},
		})
	}
}

func TestTablesThatPeopleHave(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	s.SQL(`
		CREATE TABLE posts (id int, n bigint GENERATED ALWAYS AS IDENTITY, title varchar(5), made date NOT NULL DEFAULT '2020-01-01', body jsonb NOT NULL DEFAULT '{}',
			tags text[], PRIMARY KEY (id) INCLUDE (title));
		CREATE TABLE coupons (id int PRIMARY KEY, uses int, expires_at timestamptz);
		INSERT INTO coupons VALUES (1, 5, '2001-01-01 00:00+00');
		CREATE TABLE tokens (id int PRIMARY KEY, expires_at bigint); INSERT INTO tokens VALUES (1, 7);
		CREATE TABLE sessions (id int PRIMARY KEY, a text, admin bool DEFAULT false, ends timestamp);
		INSERT INTO sessions VALUES (1, 'old', true, '2001-01-01');
		CREATE TABLE big (id int PRIMARY KEY, n int); INSERT INTO big VALUES (1, 2147483647);
		CREATE TABLE pairs (a text, b text, PRIMARY KEY (a, b)); INSERT INTO pairs VALUES ('x', 'y'), ('x:1', 'y')`)
	var settings []string
	for _, line := range []string{"post:* table posts", "coupon:* table coupons as hash expires no", "token:* table tokens", "session:* table sessions as hash expires ends",
		"wrong:* table tokens expires expires_at", "pair:*:* table pairs"} {
		words := strings.Fields(line)
		settings = slices.Concat(settings, []string{"--origin", words[0], s.URL("options=-c%20timezone%3DUTC")}, words[1:], []string{"write", "through", "timeout", "1m"})
	}
	p := startProcess(t, append(settings, "--origin", "big:*", s.URL(""), "get", "SELECT n + 1 FROM big WHERE id = $1", "timeout", "1m")...)
	runRowSteps(t, s, p, []rowStep{
		{`SET|post:1|{"title":"a","tags":["x"]}`, "+OK"},
		{"sql UPDATE posts SET made = '2021-01-01' RETURNING *", "1|1|a|2021-01-01|{}|{x}"},
		{`SET|post:1|{"title":"\u00e9","body":null}`, "+OK"},
		{`SET|post:2|{}`, "+OK"},
		{"sql TABLE posts ORDER BY id", "1|1|é|2021-01-01|null|\n2|2||2020-01-01|{}|"},
		{`SET|post:1|{"n":9}`, `the column "n" of the table posts is GENERATED ALWAYS`},
		{`SET|post:1|{"title":"too long"}`, "value too long"},
		{`SET|post:1|{"title":"\ud800"}`, "-ORIGIN refused"},
		{`SET|post:1|{"n":1,"title":"b"}`, "+OK"},

		{"HINCRBY|coupon:1|uses|1", ":6"},
		{"HGET|coupon:1|expires_at", "2001-01-01"},
		{"sql SELECT uses, expires_at = '2001-01-01 00:00+00' FROM coupons", "6|t"},
		{"GET|token:1", `{"id":1,"expires_at":7}`},
		{"GET|wrong:1", "the option expires needs a column"},
		{"HLEN|session:1", ":0"},
		{"HSET|session:1|a|new", ":1"},
		{"sql TABLE sessions", "1|new|f|"},

		{"GET|big:1", "-ORIGIN refused: integer out of range"},
		{"GET|big:99999999999", "$-1"},
		{"ORIGIN|FILL|pair:*", `-ORIGIN the key "pair:x:1:y" does not lead back to its row, because a column contains a separator of the pattern; 1 keys were loaded`},
	})
}

func TestARowThatCannotBeReadIsNotAbsent(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	s.SQL(`CREATE DATABASE bytes ENCODING 'SQL_ASCII' LOCALE 'C' TEMPLATE template0;
		\c bytes
		CREATE TABLE t (id int PRIMARY KEY, name text); INSERT INTO t VALUES (1, E'\xe9')`)
	o := openOrigin(t, config.Origin{URL: strings.Replace(s.URL(""), "/postgres?", "/bytes?", 1), Table: "t", As: "hash"})
	got := loadAll(o, keyOf("1"), keyOf("\xe9"))
	assert.Contains(t, got[0].String(), "refused: invalid byte sequence")
	assert.Equal(t, "absent", got[1].String())
}

func TestErrorsOfOneValueAreRefusals(t *testing.T) { // origin:O9
	t.Parallel()
	s := pgtest.Start(t)
	s.SQL(`CREATE EXTENSION hstore;
		CREATE TABLE t (id int PRIMARY KEY, code text, words tsvector, many tsvector[], pairs hstore);
		CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
			IF TG_OP = 'DELETE' THEN PERFORM OLD.code::int; END IF;
			IF NEW.code IS NOT NULL THEN RAISE EXCEPTION 'no' USING ERRCODE = NEW.code; END IF;
			RETURN NEW;
		END$$;
		INSERT INTO t VALUES (2, 'x');
		CREATE TRIGGER f BEFORE INSERT OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION f()`)
	o := openWriter(t, config.Origin{URL: s.URL(""), Table: "t"})
	for _, value := range []string{`{"code":"U0001"}`, `{"code":"45000"}`, `{"code":"42501"}`, `{"code":"0A000"}`, `{"words":"a: b"}`, `{"many":["a: b"]}`, `{"pairs":"a"}`} {
		at, err := store(o, "t", 0, 2, set("{}", "3"), set(value, "1"))
		assert.ErrorAs(t, err, &origin.Refused{}, value)
		assert.Equal(t, 1, at, value)
	}
	_, err := store(o, "t", 0, 1, del("2"))
	assert.ErrorAs(t, err, &origin.Refused{}, "the error is not about the key, so the row exists")
	_, err = store(o, "t", 0, 1, set(`{"code":"40001"}`, "1"))
	assert.True(t, origin.IsOutage(err), "the transaction may succeed later")
}

func TestLoadsAndStoresWorkBehindPgBouncer(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	url, tables := s.Pooler("transaction"), []string{"users", "orders"}
	done := make(chan struct{})
	for _, table := range tables {
		s.SQL("CREATE TABLE " + table + " (id int PRIMARY KEY, v text)")
		o := openWriter(t, config.Origin{URL: url, Table: table, Connections: 3})
		go func() {
			defer func() { done <- struct{}{} }()
			for i := range 50 {
				id := fmt.Sprint(i)
				value := fmt.Sprintf(`{"id":%d,"v":"%s"}`, i, table)
				_, err := store(o, table, uint64(i), uint64(i+1), del("x"), set(value, id))
				assert.NoError(t, err)
				assert.Equal(t, "[absent "+value+" absent "+value+"]", fmt.Sprint(loadAll(o, keyOf("x"), keyOf(id), keyOf("y"), keyOf(id))))
			}
		}()
	}
	for range tables {
		<-done
	}

	o := openWriter(t, config.Origin{URL: url, Table: "users", As: "hash", Connections: 1})
	assert.Equal(t, `["id" "1" "v" "users"]`, loadAll(o, keyOf("1"))[0].String())
	s.SQL("ALTER TABLE users DROP v, ADD w text DEFAULT 'new'")
	assert.Equal(t, `["id" "1" "w" "new"]`, loadAll(o, keyOf("1"))[0].String(), "the server does not notice that the columns of an unnamed statement have changed")

	slow := openOrigin(t, config.Origin{URL: url, Get: slowQuery, Timeout: time.Second})
	assert.Equal(t, "no answer within 1s", loadAll(slow, keyOf("3600"))[0].String())
}
