//go:build interop

package interop

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/postgres/pgtest"
	"duva/resp/proctest"
)

// execAll sends commands in a transaction, and returns the reply to EXEC.
func execAll(do func(...string) string, commands ...string) string {
	do("MULTI")
	for _, command := range commands {
		do(strings.Fields(command)...)
	}
	return do("EXEC")
}

func TestAWriteThroughLosesNoUpdateOfOthers(t *testing.T) { // origin:O5
	t.Parallel()
	s := pgtest.Start(t)
	for _, log := range []string{"no", "yes"} {
		s.SQL(`DROP TABLE IF EXISTS t;
			CREATE TABLE t (id int PRIMARY KEY, n int, v text, f numeric(9, 2), b bool DEFAULT true,
				c char(3) DEFAULT 'a', j json DEFAULT '{"a":  1}', z jsonb DEFAULT 'null', y bytea DEFAULT '\x00ff',
				a int[] DEFAULT '[0:1]={1,2}', i inet DEFAULT '::1', p point DEFAULT '(1,2)',
				s timestamptz DEFAULT now(), g int GENERATED ALWAYS AS (n * 2) STORED);
			INSERT INTO t (id, n) SELECT generate_series(1, 4), 100`)
		lines := originsOf(s, "{h}:* table t as hash write through absent 1h", "j:* table t write through absent 1h")
		p := startProcess(t, append(lines, "--dir", t.TempDir(), "--appendonly", log)...)
		runRowSteps(t, s, p, []rowStep{
			{"HGET|{h}:1|n", "100"},
			{"sql UPDATE t SET n = 90 WHERE id = 1", ""},
			{"HINCRBY|{h}:1|n|-1", ":89"},
			{"sql UPDATE t SET v = 'theirs' WHERE id = 1", ""},
			{"HSETNX|{h}:1|v|ours", ":0"},
			{"HINCRBYFLOAT|{h}:1|f|1.5", "1.5"},
			{"sql UPDATE t SET f = f + 1 WHERE id = 1", ""},
			{"HINCRBYFLOAT|{h}:1|f|1", "3.5"},
			{"sql UPDATE t SET v = 'last' WHERE id = 1", ""},
			{"RENAME|{h}:1|{h}:1", "+OK"},
			{"HGETDEL|{h}:1|FIELDS|1|v", "last"},

			{"GET|j:2", `"n":100`},
			{"sql UPDATE t SET n = 7 WHERE id = 2", ""},
			{"GETDEL|j:2", `"n":7`},
			{"GET|j:2", "$-1"},
			{"sql INSERT INTO t (id, n) VALUES (2, 8)", ""},
			{`SET|j:2|{"n":9}|NX`, "$-1"},
			{"sql DELETE FROM t WHERE id = 2", ""},
			{`SET|j:2|{"n":9}|XX`, "$-1"},
			{`SET|j:2|{"f":1}`, "+OK"},
			{`SET|j:2|{"f":2}|IFEQ|{"f":1}`, "+OK"}, // the row has 1.00
			{"sql UPDATE t SET v = 'theirs' WHERE id = 2", ""},
			{`SET|j:2|{"f":3}|IFEQ|{"f":2}`, "$-1"},
		})
		c := p.dial()
		for _, tt := range [][2]string{{"50", "*-1\r\n"}, {"n", "*1\r\n:0\r\n"}, {"n", "*1\r\n:0\r\n"}} {
			c.do("WATCH", "{h}:3")
			c.do("HGET", "{h}:3", "n")
			s.SQL("UPDATE t SET n = " + tt[0] + " WHERE id = 3")
			assert.Equal(t, tt[1], execAll(c.do, "HSET {h}:3 n 99"))
		}
		for _, tt := range []struct{ sql, key, want string }{
			{"UPDATE t SET n = n - 10 WHERE id = 4", "{h}:4", ":89\r\n"},
			{"DELETE FROM t WHERE id = 4", "{h}:4", ":-1\r\n"},
			{"INSERT INTO t (id, n) VALUES (5, 10)", "{h}:5", ":9\r\n"},
		} {
			other := s.Psql(s.URL(""), "BEGIN; "+tt.sql)
			other.Args = append(other.Args, "-f", "-")
			in, err := other.StdinPipe()
			require.NoError(t, err)
			require.NoError(t, other.Start())
			await := func(state string) {
				p.until(state, func() bool { return s.SQL("SELECT count(*) FROM pg_stat_activity WHERE "+state) == "1" })
			}
			await("state = 'idle in transaction' AND application_name = 'psql'")
			_, err = io.WriteString(c, "HINCRBY "+tt.key+" n -1\r\n")
			require.NoError(t, err)
			await("wait_event = 'transactionid'")
			_, err = io.WriteString(in, "COMMIT;\n\\q\n")
			require.NoError(t, err)
			require.NoError(t, other.Wait())
			reply, err := proctest.ReadReply(c.In)
			require.NoError(t, err)
			assert.Equal(t, tt.want, string(reply), tt.sql)
		}
		assert.Equal(t, "-1\n9", s.SQL("SELECT n FROM t WHERE id > 3 ORDER BY id"))
	}
}

func TestExpireSetsTheColumnThatTheLineNames(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	for _, tt := range [][2]string{{"through", "no"}, {"through", "yes"}, {"behind", "yes"}} {
		t.Run(tt[0]+", log "+tt[1], func(t *testing.T) {
			s.SQL(`DROP TABLE IF EXISTS t; CREATE TABLE t (id text PRIMARY KEY, v text, expires_at timestamptz)`)
			line := " table t write " + tt[0]
			lines := originsOf(s, "h:* as hash expires expires_at"+line, "{j}:* expires expires_at"+line,
				"g:* as hash expires no"+line)
			p := startProcess(t, append(lines, "--dir", t.TempDir(), "--appendonly", tt[1])...)
			const hours = "sql SELECT id, v, round(extract(epoch FROM expires_at - now()) / 3600) FROM t"
			runRowSteps(t, s, p, []rowStep{
				{"EXPIRE|h:a|3600", ":0"},
				{"HSET|h:a|v|ours", ":1"},
				{"sql UPDATE t SET v = 'theirs'", ""},
				{"PERSIST|h:a", ":0"}, // only the copy has a TTL
				{"EXPIRE|h:a|3600|XX", ":0"},
				{"EXPIRE|h:a|3600|NX", ":1"},
				{hours, "a|theirs|1"},
				{"HSET|h:a|v|x", ":0"},
				{"EXPIRE|h:a|7200|NX", ":0"},
				{"FLUSHALL", "+OK"},
				{"EXPIRE|h:a|3500|GT", ":0"},
				{"PEXPIRE|h:a|7200000|GT", ":1"},
				{"HGET|g:a|v", "x"},
				{"PERSIST|g:a", ":1"},
				{"EXPIRE|g:a|0", ":1"},
				{hours, "a|x|2"},
				{"PERSIST|h:a", ":1"},
				{hours, "a|x|"},
				{"GETEX|{j}:a|EX|3600", `"x"`},
				{hours, "a|x|1"},
				{"FLUSHALL", "+OK"},
				{`SET|{j}:a|{"v":"y"}|KEEPTTL`, "+OK"},
				{hours, "a|y|1"},
				{"GETEX|{j}:a|PERSIST", `"y"`},
				{hours, "a|y|"},
				{"RENAME|{j}:a|{j}:b", "+OK"},
				{hours, "b|y|"},
				{"EXPIREAT|h:b|1", ":1"},
				{"HGET|h:b|v", "$-1"},
				{hours, "b|y|0"},
				{"FLUSHALL", "+OK"},
				{"PERSIST|h:b", ":0"},
			})
			assert.Equal(t, "*2\r\n:1\r\n:1\r\n", execAll(p.dial().do, "HSET h:b v z", "EXPIRE h:b 0"))
			runRowSteps(t, s, p, []rowStep{{hours, "b|z|0"}, {"HLEN|h:b", ":0"}})
		})
	}
}

func TestWriteBehindRefusesValuesThatAreNoRows(t *testing.T) { // origin:O9
	t.Parallel()
	s := pgtest.Start(t)
	s.SQL(`CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'x')`)
	lines := originsOf(s, "h:* table t as hash write behind", "j:* table t write behind")
	const refused = "-ORIGIN refused: "
	runRowSteps(t, s, startProcess(t, append(lines, "--appendonly", "yes")...), []rowStep{
		{"SET|h:1|{}", refused},
		{"HSET|j:2|v|y", refused},
		{"SETEX|j:1|10|[]", refused},
		{"MSET|j:1|{}|j:2|text", refused},
		{"APPEND|j:1|x", refused},
		{"SETRANGE|j:1|0|x", refused},
		{"INCR|j:2", refused},
		{"RENAME|j:1|h:2", refused},
		{"SETRANGE|j:1|13|y", ":16"},
		{`MSETEX|1|j:2|{"v":"z"}|NX`, ":1"},
		{"sql SELECT * FROM t ORDER BY id", "1|y\n2|z"},
	})
}
