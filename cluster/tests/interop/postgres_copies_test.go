//go:build interop

package interop

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin/postgres/pgtest"
)

// withEachLog runs a scene without and with a log. Each run has a new schema, and a server with one origin.
func withEachLog(t *testing.T, s *pgtest.Server, schema, line string, scene func(t *testing.T, p *process)) {
	for _, log := range []string{"no", "yes"} {
		if log == "no" && strings.Contains(line, "write behind") {
			continue
		}
		t.Run("log "+log, func(t *testing.T) {
			s.SQL("DROP TABLE IF EXISTS t; " + schema)
			scene(t, startProcess(t, append(originsOf(s, line), "--dir", t.TempDir(), "--appendonly", log)...))
		})
	}
}

func TestAWrittenHashIsItsRow(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	const schema = `CREATE TABLE t (id int PRIMARY KEY, n int, price numeric(6, 2), note text,
		total numeric GENERATED ALWAYS AS (n * price) STORED); INSERT INTO t VALUES (1, 1, 10), (2, 1, 10)`
	for _, write := range []string{"through", "behind"} {
		withEachLog(t, s, schema, "t:* table t as hash write "+write, func(t *testing.T, p *process) {
			runRowSteps(t, s, p, []rowStep{
				{"HGET|t:1|total", "10.00"},
				{"sql UPDATE t SET note = 'theirs'", ""},
				{"HSET|t:1|n|3|price|8.499", ":0"},
				{"sql SELECT total FROM t WHERE id = 1", "25.50"},
				{"HMGET|t:1|price|total|note", "8.50\r\n$5\r\n25.50\r\n$6\r\ntheirs"},
			})
			assert.Equal(t, "*2\r\n:2\r\n:2\r\n", execAll(p.dial().do, "HINCRBY t:1 n -1", "HINCRBY t:2 n 1"))
			runRowSteps(t, s, p, []rowStep{
				{"sql SELECT total FROM t ORDER BY id", "17.00\n20.00"},
				{"HGET|t:1|total", "17.00"},
				{"HGET|t:2|total", "20.00"},
				{"DEL|t:1|t:2", ":2"},
				{"sql TABLE t", ""},
			})
		})
	}
}

func TestNoExistingRowReadsAsAbsent(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	schema := "CREATE TABLE t (at time, id text, PRIMARY KEY (at, id)); INSERT INTO t VALUES ('01:58:52', 'a')"
	withEachLog(t, s, schema, "t:*:* table t write through", func(t *testing.T, p *process) {
		const refusal = `-ORIGIN refused: the row ["01:58:52" "a"] has no key`
		runRowSteps(t, s, p, []rowStep{
			{"GET|t:01:58:52:a", refusal}, {"DEL|t:01:58:52:a", refusal}, {"GET|t:01:58:52:b", "$-1"},
		})
	})
	schema = "CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'b'), (2, 'a')"
	withEachLog(t, s, schema, "t:* table t as hash absent 1h", func(t *testing.T, p *process) {
		p.ask("RPUSH", "l", "1", "2")
		const rows = "\r\n$1\r\nb\r\n$1\r\na\r\n$-1\r\n"
		for i, sort := range []rowStep{
			{"SORT|l|BY|t:*->id|STORE|to", ":3"},
			{"EVAL|return redis.call('sort', 'l', 'get', 't:*->v')|0", "*4" + rows},
			{"EVAL_RO|return redis.call('sort_ro', 'l', 'get', 't:*->v')|0", "*5" + rows},
			{"SORT_RO|l|BY|t:*->v|ALPHA|LIMIT|4|2", "*2\r\n$1\r\n2\r\n$1\r\n1\r\n"},
			{"SORT|l|GET|t:*->v", "*7" + rows},
		} {
			runRowSteps(t, s, p, []rowStep{{"DEL|t:1|t:2", ":"}, {"RPUSH|l|" + strconv.Itoa(3+i), ":"}, sort})
		}
		assert.Equal(t, ":7\r\n", p.ask("SORT", "l", "GET", "other:*", "STORE", "to"))
	})
}

func TestASearchFindsChangedRows(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	const schema = "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t SELECT generate_series(1, 1000), 5"
	const line = "t:* table t as hash follow yes ttl 0"
	withEachLog(t, s, schema, line, func(t *testing.T, p *process) {
		p.addTriggers(s, "t:*")
		runRowSteps(t, s, p, []rowStep{
			{"FT.CREATE|i|PREFIX|1|t:|SCHEMA|n|NUMERIC", "+OK"},
			{"ORIGIN|FILL|t:*", ":1000"},
			{"sql UPDATE t SET n = 3; DELETE FROM t WHERE id <= 10; INSERT INTO t VALUES (0, 3)", ""},
		})
		findsAll := func() bool { return p.ask("FT.SEARCH", "i", "@n:[3 3]", "LIMIT", "0", "0") == "*1\r\n:991\r\n" }
		p.until("the changed rows", findsAll)
		assert.Equal(t, ":991\r\n", p.ask("ORIGIN", "STALE", "t:*"))
		p.until("the stale rows", findsAll)

		args := originsOf(s, line)
		for _, name := range []string{"dir", "appendonly"} {
			args = append(args, "--"+name, string(decoded(p.ask("CONFIG", "GET", name)).List[1].Text))
		}
		p.ask("SAVE")
		p.Kill()
		p = startProcess(t, args...)
		p.listed("t:*", " up  ")
		p.until("the rows after a restart", findsAll)
	})
}

func TestARevokedTokenLeavesAfterARestart(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	s.SQL("CREATE TABLE t (id int PRIMARY KEY, role text, expires_at timestamptz)")
	for _, log := range []string{"no", "yes"} {
		s.SQL("INSERT INTO t VALUES (1, 'admin', now() + '30 days')")
		args := append(originsOf(s, "t:* table t ttl 1s expires expires_at"), "--dir", t.TempDir(), "--appendonly", log)
		p := startProcess(t, args...)
		runRowSteps(t, s, p, []rowStep{{"GET|t:1", "admin"}, {"SAVE", "+OK"}})
		p.Kill()
		s.SQL("DELETE FROM t")
		p = startProcess(t, args...)
		p.until("the end of the token", func() bool { return p.ask("GET", "t:1") == "$-1\r\n" })
	}
}
