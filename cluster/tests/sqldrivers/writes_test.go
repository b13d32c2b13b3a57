//go:build interop

package sqldrivers

import (
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
)

const allUsers = "SELECT id, coalesce(name, '-'), visits FROM users ORDER BY id"

func writesChangeOnlyTheirColumns(t *testing.T, db *database) {
	db.sql(users)
	d := start(t, db.line("user:*", "table users write through"),
		db.line("hash:*", "table users as hash write through"),
		db.line("some:*", "table users columns id,visits write through"))
	d.expect(`SET user:1 {"name":"Eve"}`, "OK")
	d.expect(`SET user:1 {"name":"Eve"}`, "OK")
	d.expect("SET user:0 {}", "OK")
	d.expect(`SET some:42 {"visits":5}`, "OK")
	d.expectMatch(`SET some:42 {"name":"x"}`, `^ORIGIN refused: .*"name" is not in the option columns`)
	d.expect("HSET hash:2 name Bob", "1")
	d.expect("HINCRBY hash:2 visits 1", "8")
	d.expect("HDEL hash:2 name", "1")
	d.expect("DEL user:43 user:44", "1")
	assert.Equal(t, "0|-|0\n1|Eve|7\n2|-|8\n42|Ann|5", db.sql(allUsers))
}

func countersStartFromTheirDefaults(t *testing.T, db *database) {
	db.sql("CREATE TABLE accounts (id int PRIMARY KEY, plan text, credits int DEFAULT 100, uses int DEFAULT 0)")
	var d *duva
	pipeline := func(commands ...string) (last string) {
		var all [][]string
		for _, command := range commands {
			all = append(all, strings.Fields(command))
		}
		require.NoError(t, d.client.Send(all...))
		for range all {
			last = text(d.client.Receive())
		}
		return last
	}
	for _, write := range []string{"through", "behind --appendonly", "behind --replicated"} {
		db.sql("DELETE FROM accounts")
		d = start(t, db.line("a:*", "table accounts as hash write "+write))
		d.await("HLEN a:9", "0")
		assert.Equal(t, "99", pipeline("HSET a:1 plan free", "HINCRBY a:1 credits -1"), write)
		if write != "through" {
			assert.Equal(t, "1", pipeline("DEL a:1", "HSET a:1 plan free", "HDEL a:1 credits"), write)
		}
		assert.Equal(t, "0", pipeline("DEL a:1", "HSET a:1 plan free", "HLEN a:1", "HSETNX a:1 credits 5"), write)
		assert.Contains(t, pipeline("MULTI", "HSET a:2 plan free", "HINCRBY a:2 credits -1", "EXEC"), "its default")
		pipeline("MULTI", "HSET a:3 credits 7", "HINCRBY a:3 credits -1", "HINCRBY a:3 uses 1", "EXEC")
		d.expect("ORIGIN WAIT 60000", "0")
		assert.Equal(t, "1|100|0\n3|6|1", db.sql("SELECT id, credits, uses FROM accounts ORDER BY id"), write)
	}

	db.sql("DELETE FROM accounts")
	d = start(t, []string{"--appendonly", "yes"},
		[]string{"--origin", "a:*", db.url}, strings.Fields("table accounts as hash write behind timeout 3s"))
	d.await("HLEN a:5", "0")
	db.session()("BEGIN; INSERT INTO accounts (id) VALUES (4)") // the store of that row waits for this transaction
	assert.Contains(t, pipeline("HSET a:4 plan free", "HINCRBY a:4 credits -1"), "the row is not stored yet")
	d.expect("HINCRBY a:4 uses 1", "1")
}

func aRefusedWriteChangesNothing(t *testing.T, db *database) {
	db.sql(users)
	before := db.sql(allUsers)
	d := start(t, db.line("user:*", "table users write through"))
	for value, reason := range map[string]string{
		`{"name":"Ann","visits":9}`: "(?i)duplicate",
		`{"name":"more-than-8"}`:    "too long",
		`{"visits":"x"}`:            "integer",
		`{"visits":9999999999}`:     "(?i)out of range",
		`{"nmae":"Eve"}`:            `has no column "nmae"`,
		"[]":                        "no JSON object",
	} {
		d.expectMatch("MSET user:1 {} user:2 "+value+" user:3 {}", "^ORIGIN refused: .*"+reason)
	}
	d.expect("MGET user:1 user:2 user:3", "(nil) (nil) (nil)")
	d.expect("SET user:99 {}", "OK")
	assert.Equal(t, before+"\n99|-|7", db.sql(allUsers))
}

func ownStatementsWrite(t *testing.T, db *database) {
	db.createCounters(2)
	d := start(t, db.line("n:*", "write through get", "SELECT n FROM counters WHERE id = $1",
		"set", "UPDATE counters SET n = $2 WHERE id = $1", "del", "DELETE FROM counters WHERE id = $1"))
	d.expect("INCRBY n:1 5", "5")
	d.expect("SET n:1 5", "OK")
	d.expectMatch("SET n:1 x", "^ORIGIN refused")
	d.expectMatch("SET n:1x 6", "^ORIGIN refused")
	d.expectMatch("SET n:3 1", "^ORIGIN .*no row")
	d.expectMatch("DEL n:1x", db.dialect("^0$", "^ORIGIN refused")) // MySQL notices it only while it deletes
	d.expect("DEL n:2", "1")
	assert.Equal(t, "1|5", db.sql("SELECT * FROM counters"))
}

func rowsExpire(t *testing.T, db *database) {
	moment := db.dialect("timestamptz", "datetime(3)")
	db.sql("CREATE TABLE tokens (id int PRIMARY KEY, n int, expires_at " + moment + `);
		INSERT INTO tokens VALUES (1, 0, '2001-01-01'), (2, 0, '2100-01-01'), (3, 0, NULL)`)
	unclear := db.line("auto:*", "table tokens write through")
	unclearQuery := db.line("query:*", "get", "SELECT n, expires_at FROM tokens WHERE id = $1")
	d := start(t, db.line("token:*", "table tokens expires expires_at write through"),
		unclear, unclearQuery, db.line("plain:*", "table tokens expires no"))
	d.expect("MGET token:1 token:2 token:3", `(nil) {"id":2,"n":0} {"id":3,"n":0}`)
	for _, command := range []string{"GET auto:1", "GET auto:2", "SET auto:2 {} EX 9", "DEL auto:2", "GET query:1"} {
		d.expectMatch(command, "ORIGIN .*`expires no`")
	}
	d.expectMatch("GET plain:1", `"expires_at":"2001-01-01`)
	args := slices.Concat([]string{"--check", "--dir", t.TempDir()}, unclear, unclearQuery)
	report, err := exec.Command(porttest.Program(t), args...).CombinedOutput()
	assert.Error(t, err)
	assert.Regexp(t, `(?s)check failed.*auto:\*: the column expires_at.*query:\*: the column expires_at`, string(report))
	d.expect("SET token:1 {} NX EXAT 4102444800", "OK")
	d.expect("PERSIST token:2", "1")
	d.expect("EXPIREAT token:3 4102444800", "1")
	// The database adds the TTL to its own clock, so the time is not exact.
	assert.Equal(t, "1\n3", db.sql(`SELECT id FROM tokens
		WHERE expires_at BETWEEN '2099-12-31 23:50' AND '2100-01-01 00:10' ORDER BY id`))
	assert.Equal(t, "2|0", db.sql("SELECT id, n FROM tokens WHERE expires_at IS NULL"))
}

func noUpdateOfAnotherWriterIsLost(t *testing.T, db *database) {
	const servers, rounds = 2, 100
	db.createCounters(1)
	other := db.session()
	var writers []*duva
	for range servers {
		writers = append(writers, start(t, db.line("n:*", "table counters as hash write through")))
	}
	for range rounds {
		for _, d := range writers {
			require.NoError(t, d.client.Send([]string{"HINCRBY", "n:1", "n", "1"}))
		}
		other("UPDATE counters SET n = n + 1")
		for _, d := range writers {
			require.Regexp(t, `^\d+$`, text(d.client.Receive()))
		}
	}
	assert.Equal(t, strconv.Itoa((servers+1)*rounds), db.sql("SELECT n FROM counters"))
}

// Each client writes rising numbers to its row, and a trigger records them. The database crashes in the second life of
// the servers, and each life ends with a kill under load.
func writesAreStoredOnceThroughKills(t *testing.T, db *database) {
	const clients, lives, writes = 4, 3, 100
	db.createCounters(clients)
	const record = " INSERT INTO changes (id, n) VALUES (NEW.id, NEW.n); "
	const trigger = "CREATE TRIGGER record AFTER UPDATE ON counters FOR EACH ROW"
	db.sql("CREATE TABLE changes (at serial, id int, n int);" + db.dialect(
		"CREATE FUNCTION record() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN"+record+"RETURN NULL; END';"+
			trigger+" EXECUTE FUNCTION record()", trigger+record))
	dir, keys := t.TempDir(), [clients]string{"through:1", "through:2", "behind:3", "behind:4"}
	flags := slices.Concat([]string{"--appendonly", "yes"},
		db.line("through:*", "table counters write through"), db.line("behind:*", "table counters write behind"))
	var acknowledged [clients][]int
	for life := range lives {
		d := startIn(t, dir, flags)
		var halfway, ended sync.WaitGroup
		for i, key := range keys {
			c := d.connect()
			halfway.Add(1)
			ended.Go(func() {
				for n := life * writes; n < (life+1)*writes; n++ {
					if c.do("SET", key, fmt.Sprintf(`{"n":%d}`, n+1)) == "OK" {
						acknowledged[i] = append(acknowledged[i], n+1)
					}
					if n%writes == writes/2 {
						halfway.Done()
					}
				}
			})
		}
		halfway.Wait()
		if life == 1 {
			db.Crash()
		}
		d.Kill()
		ended.Wait()
	}
	startIn(t, dir, flags).expect("ORIGIN WAIT 30000", "0")
	for i, key := range keys {
		var stored []int
		rows := db.sql(fmt.Sprintf("SELECT n FROM changes WHERE id = %d ORDER BY at", i+1))
		for row := range strings.FieldsSeq(rows) {
			n, err := strconv.Atoi(row)
			require.NoError(t, err)
			stored = append(stored, n)
		}
		assert.Greater(t, len(acknowledged[i]), lives*writes/2, "%s: writes have failed before a fault", key)
		assert.IsIncreasing(t, stored, "%s: a write is stored twice, or too late", key)
		assert.Subset(t, stored, acknowledged[i], "%s: a write is lost", key)
	}
}
