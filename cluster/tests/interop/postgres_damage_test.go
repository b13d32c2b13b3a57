//go:build interop

package interop

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/postgres/pgtest"
	"duva/resp"
	"duva/resp/proctest"
)

// originsOf returns the settings for lines with a database. Each line is a pattern and options.
func originsOf(s *pgtest.Server, lines ...string) (settings []string) {
	for _, line := range lines {
		words := strings.Fields(line)
		settings = slices.Concat(settings, []string{"--origin", words[0], s.URL("options=-c%20timezone%3DUTC")}, words[1:], []string{"timeout", "1m"})
	}
	return settings
}

func TestTheCacheHasTheRowsThatWritesLeave(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	for _, tt := range []struct{ write, log string }{{"through", "no"}, {"through", "yes"}, {"behind", "yes"}} {
		t.Run(tt.write+", log "+tt.log, func(t *testing.T) {
			s.SQL(`DROP TABLE IF EXISTS acct; CREATE TABLE acct (id int PRIMARY KEY, name text, credits int DEFAULT 100, note text);
				INSERT INTO acct VALUES (5, 'Old', 7, 'old'), (6, 'Old', 7, 'old'), (7, 'Old', 7, 'old'), (8, 'Old', NULL, NULL)`)
			p := startProcess(t, append(originsOf(s, "a:* table acct as hash absent 1h write "+tt.write), "--dir", t.TempDir(), "--appendonly", tt.log)...)
			runRowSteps(t, s, p, []rowStep{
				{"HSET|a:1|name|N", ":1"},
				{"sql SELECT * FROM acct WHERE id = 1", "1|N|100|"},
				{"EXISTS|a:1", ":1"},
				{"HSETNX|a:1|credits|1", ":0"},
				{"HINCRBY|a:1|credits|5", ":105"},
				{"sql SELECT credits FROM acct WHERE id = 1", "105"},

				{"HSET|a:3|name|N", ":1"},
				{"sql UPDATE acct SET note = 'direct' WHERE id = 3", ""},
				{"HDEL|a:3|name", ":1"},
				{"sql SELECT * FROM acct WHERE id = 3", "3||100|direct"},

				{"HLEN|a:8", ":2"},
				{"sql UPDATE acct SET note = 'direct' WHERE id = 8", ""},
				{"HDEL|a:8|id|name", ":2"}, // all fields that the cache knows
				{"sql SELECT * FROM acct WHERE id = 8", "8|||direct"},
				{"HGET|a:8|note", "direct"},

				{"HLEN|a:5", ":4"},
				{"HLEN|a:6", ":4"},
				{"sql DELETE FROM acct WHERE id IN (5, 6)", ""},
				{"HSET|a:5|name|New", ":0"},
				{"HDEL|a:6|name", ":1"},
				{"sql SELECT * FROM acct WHERE id IN (5, 6)", "5|New|100|"},
				{"HMGET|a:5|credits|note", "$3\r\n100\r\n$-1"},
				{"HLEN|a:6", ":0"},
				{"HLEN|a:7", ":4"},
			})
			c, pipeline := p.dial(), []byte(nil)
			for id := range 10 { // without a pause for the database
				key := fmt.Sprint("a:", 100+id)
				assert.Equal(t, ":1\r\n:105\r\n", c.do("HSET", key, "name", "N")+c.do("HINCRBY", key, "credits", "5"))
			}
			if tt.write == "behind" {
				return
			}
			for _, command := range []string{"DEL a:7", "HSET a:7 name N", "HINCRBY a:7 credits 5"} {
				pipeline = resp.AppendCommandString(pipeline, strings.Fields(command)...)
			}
			_, err := c.Write(pipeline)
			require.NoError(t, err)
			for _, want := range []string{":1\r\n", ":1\r\n", ":105\r\n"} {
				reply, err := proctest.ReadReply(c.In)
				require.NoError(t, err)
				assert.Equal(t, want, string(reply))
			}
		})
	}
}

func TestOnlyTheExpiresOptionMakesAColumnALifetime(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	s.SQL(`CREATE TABLE coupons (code text PRIMARY KEY, pct int, expires_at timestamptz);
		INSERT INTO coupons VALUES ('next', 10, '2100-01-01 00:00+00'), ('past', 20, '2001-01-01 00:00+00'), ('s', 1, '2001-01-01 00:00+00')`)
	p := startProcess(t, originsOf(s, "c:* table coupons write through", "h:* table coupons as hash write through expires no", "n:* table coupons expires expires_at write through")...)
	row := func(code string) string {
		return "sql SELECT pct, extract(year FROM expires_at AT TIME ZONE 'UTC') FROM coupons WHERE code = '" + code + "'"
	}
	runRowSteps(t, s, p, []rowStep{
		{`SET|c:next|{"pct":1}|EX|3600`, "add `expires expires_at`"},
		{row("next"), "10|2100"},
		{"HINCRBY|h:past|pct|1", ":21"},
		{row("past"), "21|2001"},

		{`SET|n:s|{"pct":2}|EX|3600`, "+OK"},
		{"sql SELECT pct, expires_at BETWEEN now() AND now() + '1 hour' FROM coupons WHERE code = 's'", "2|t"},
		{`SET|n:s|{"pct":3}`, "+OK"},
		{row("s"), "3|"},
	})
}

func TestAWriteThatStoresNothingIsRefused(t *testing.T) { // origin:O5
	t.Parallel()
	s := pgtest.Start(t)
	s.SQL(`CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'fixed'), (2, 'free');
		CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
			RETURN CASE WHEN 'fixed' IN (OLD.v, NEW.v) THEN NULL WHEN TG_OP = 'DELETE' THEN OLD ELSE NEW END;
		END$$;
		CREATE TRIGGER skip BEFORE INSERT OR UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION skip();
		CREATE TRIGGER z BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
		CREATE TABLE ruled (id int PRIMARY KEY, v text); INSERT INTO ruled VALUES (1, 'x');
		CREATE RULE noted AS ON DELETE TO ruled DO ALSO NOTIFY gone`)
	p := startProcess(t, append(originsOf(s, "t:* table t write through", "r:* table ruled write through"), "--origin", "{own}:*", s.Pooler("transaction"), "write", "through", "timeout", "1m",
		"get", "SELECT v FROM t WHERE id = $1", "set", "UPDATE t SET v = $2 WHERE id = $1", "del", "DELETE FROM t WHERE id = $1")...)
	const skipped, none = "-ORIGIN refused: the table t has not changed", "-ORIGIN refused: the statement set has changed no row"
	runRowSteps(t, s, p, []rowStep{
		{`SET|r:2|{"v":"ours"}`, "+OK"},
		{"sql UPDATE ruled SET v = 'theirs' WHERE id = 2", ""},
		{"GETDEL|r:2", "theirs"},
		{`SET|t:1|{"v":"new"}`, skipped},
		{`SET|t:3|{"v":"fixed"}`, skipped},
		{"DEL|t:1", skipped},
		{`SET|t:2|{"v":"free"}`, "+OK"}, // the row has this value
		{"DEL|t:9", ":0"},
		{"DEL|r:1", ":1"},
		{"SET|{own}:9|x", none},
		{"MSET|{own}:2|x|{own}:9|x", none},
		{"SET|{own}:x|x", "-ORIGIN refused: invalid input"},
		{"GET|{own}:9", "$-1"},
		{"DEL|{own}:9|{own}:x", ":0"},
		{"sql TABLE t ORDER BY id", "1|fixed\n2|free"},
		{"SET|{own}:2|x", "+OK"},
		{"sql SELECT v FROM t WHERE id = 2", "x"},
	})
}

func TestTheTriggersOutliveTheirColumns(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	s.SQL("CREATE TABLE f (id int PRIMARY KEY, v text); INSERT INTO f VALUES (1, 'old')")
	p := startProcess(t, originsOf(s, "f:* table f as hash follow yes ttl 0")...)
	create := func() {
		sql, _, err := resp.Decode([]byte(p.ask("ORIGIN", "SQL", "f:*")))
		require.NoError(t, err)
		s.SQL(string(sql.Text))
		p.until("notices", func() bool { return strings.Contains(p.ask("ORIGIN", "LIST"), " up  ") })
	}
	create()
	require.Equal(t, bulk("old"), p.ask("HGET", "f:1", "v"))
	s.SQL("UPDATE f SET v = 'x'; ALTER TABLE f ALTER id TYPE bigint; UPDATE f SET v = 'y'; ALTER TABLE f RENAME id TO fid; UPDATE f SET v = 'new'")
	p.until("the finding", func() bool { return strings.Contains(p.ask("ORIGIN", "LIST"), "another primary key") })
	p.until("the new value", func() bool { return p.ask("HGET", "f:1", "v") == bulk("new") })
	create()
	assert.Equal(t, "0", s.SQL(`SET client_min_messages = warning; DROP FUNCTION "duva f:*"() CASCADE; SELECT count(*) FROM pg_trigger WHERE tgrelid = 'f'::regclass`))
}

func TestARetryOverwritesNoNewerWrite(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	s.SQL("CREATE TABLE t (id int PRIMARY KEY, n int CONSTRAINT small CHECK (n < 10))")
	settings := append(originsOf(s, "{t}:* table t write behind"), "--dir", t.TempDir(), "--appendonly", "yes")
	p := startProcess(t, settings...)
	for _, write := range []string{`1 {"n":11}`, `1 {"n":1}`, `2 {"n":12}`, `2 {"n":13}`} {
		id, value, _ := strings.Cut(write, " ")
		require.Equal(t, "+OK\r\n", p.ask("SET", "{t}:"+id, value))
	}
	require.Equal(t, ":3\r\n", p.ask("ORIGIN", "WAIT", "60000"))
	refused, _, err := resp.Decode([]byte(p.ask("ORIGIN", "REFUSED")))
	require.NoError(t, err)
	id := func(i int) string { return strings.Fields(string(refused.List[i].Text))[0] }
	s.SQL("ALTER TABLE t DROP CONSTRAINT small")
	assert.Contains(t, p.ask("ORIGIN", "RETRY", id(0)), "newer write")
	for _, i := range []int{1, 2} {
		assert.Equal(t, "+OK\r\n", p.ask("ORIGIN", "RETRY", id(i)))
		p.ask("ORIGIN", "WAIT", "60000")
	}
	assert.Equal(t, "1|1\n2|13", s.SQL("TABLE t ORDER BY id"))
	assert.Equal(t, "+OK\r\n", p.ask("ORIGIN", "DROP", id(0)))
}

func TestLinesThatCannotWorkSaySo(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	s.SQL(`CREATE TABLE "Order" (id int PRIMARY KEY, v text); INSERT INTO "Order" VALUES (1, 'x')`)
	web := httptest.NewServer(http.NotFoundHandler())
	defer web.Close()
	p := startProcess(t, append(originsOf(s, "no:* table nope", "o:* table Order", `ro:* table "Order"`), "--origin", "web:*", web.URL+"/$1")...)
	runRowSteps(t, s, p, []rowStep{
		{"GET|no:1", `-ORIGIN refused: relation "nope" does not exist`},
		{"ORIGIN|LIST", `up, but no key can be loaded: relation "nope" does not exist`},
		{"GET|o:1", `table '"Order"'`},
		{"ORIGIN|FILL|web:*", "-ORIGIN the origin cannot list its keys"},
		{"EVAL|return redis.call('get', 'ro:1')|0", "only if the key is in KEYS"},
		{"EVAL_RO|return redis.call('mget', 'other', 'ro:1')|0", "only if the key is in KEYS"},
		{"EVAL|return redis.call('get', KEYS[1])|1|ro:1", `"v":"x"`},
		{"EVAL|return redis.call('get', 'ro:1')|0", `"v":"x"`},
		{`sql CREATE TABLE nope (id int PRIMARY KEY); CREATE TABLE "order" (id int PRIMARY KEY)`, ""},
		{"MGET|no:2|o:2", "$-1\r\n$-1"},
	})
	assert.NotContains(t, p.ask("ORIGIN", "LIST"), "no key can be loaded")
}
