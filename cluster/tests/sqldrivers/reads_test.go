//go:build interop

package sqldrivers

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const users = `CREATE TABLE users (id int PRIMARY KEY, name varchar(8) UNIQUE, visits int DEFAULT 7);
	INSERT INTO users VALUES (0, 'Zero', 0), (42, 'Ann', 1), (43, NULL, 2);`

func aRowHasOnlyOneKey(t *testing.T, db *database) {
	db.sql(users + "CREATE TABLE names (name varchar(8) PRIMARY KEY, n int); INSERT INTO names VALUES ('Ann', 1)")
	d := start(t, db.line("user:*", "table users write through"), db.line("name:*", "table names write through"))
	for _, key := range []string{
		"user:42x", "user:042", "user:42.0", "user: 42", "user:abc", "user:", "user:42\x00", "user:\xff",
		"user:" + strings.Repeat("9", 400), "name:ann", "name:Ann ", "name:Änn", "name:Ann\xff", "name:' OR ''='",
	} {
		assert.Equal(t, absent, d.do("GET", key), "GET %q", key)
		assert.Equal(t, "0", d.do("DEL", key), "DEL %q", key)
	}
	d.expectMatch(`SET user:42x {"visits":9}`, "^ORIGIN refused")
	d.expectMatch(`SET name:ann {"n":9}`, db.dialect("^OK", "^ORIGIN refused")) // MySQL's index ignores the case
	d.expect("MGET user:0 user:42", `{"id":0,"name":"Zero","visits":0} {"id":42,"name":"Ann","visits":1}`)
	d.expect("GET name:Ann", `{"name":"Ann","n":1}`)
}

func optionsShapeTheValue(t *testing.T, db *database) {
	db.sql(users)
	const from = " FROM users WHERE id >= $1 ORDER BY id"
	d := start(t,
		db.line("hash:*", "table users as hash"),
		db.line("some:*", "table users columns visits,id"),
		db.line("name:*", "table users columns name"),
		db.line("first:*", "get", "SELECT id, name"+from),
		db.line("stars:*:*", "get", "SELECT '$1?' FROM users WHERE id = $2 AND visits = $1 AND id >= $2"),
		db.line("names:*", "rows 2 get", "SELECT name"+from),
		db.line("objects:*", "rows 2 get", "SELECT id, visits"+from),
		db.line("list:*", "rows 3 as list get", "SELECT id"+from),
		db.line("set:*", "rows 3 as set get", "SELECT 'x'"+from),
		db.line("zset:*", "rows 3 as zset get", "SELECT id, -visits"+from))
	d.expect("HGETALL hash:43", "id 43 visits 2")
	d.expect("GET some:42", `{"visits":1,"id":42}`)
	d.expect("MGET name:42 name:43 name:44", "Ann (nil) (nil)")
	d.expect("GET first:1", `{"id":42,"name":"Ann"}`)
	d.expect("MGET first:42x first:abc", "(nil) (nil)")
	d.expect("MGET stars:1:42 stars:42:1", "$1? (nil)")
	d.expect("MGET names:1 names:99", `["Ann",null] []`)
	d.expectMatch("GET names:0", "^ORIGIN refused: the query returns more than 2 rows")
	d.expect("GET objects:43", `[{"id":43,"visits":2}]`)
	d.expect("LRANGE list:0 0 -1", "0 42 43")
	d.expect("LLEN list:99", "0")
	d.expect("SMEMBERS set:0", "x")
	d.expect("ZRANGE zset:1 0 -1 WITHSCORES", "43 -2 42 -1")
}

func fillLoadsAllRows(t *testing.T, db *database) {
	db.createCounters(2500)
	db.sql(`CREATE TABLE pairs (a int, b varchar(8), PRIMARY KEY (b, a));
		INSERT INTO pairs SELECT id, concat('x', id % 3) FROM counters`)
	d := start(t, db.line("pair:*:*", "table pairs ttl 0"))
	d.expect("ORIGIN FILL pair:x0:*", "833")
	d.expect("ORIGIN FILL *", "1667")
	d.expect("GET pair:x1:2500", `{"a":2500,"b":"x1"}`)
}

// The database counts the queries. A lock holds them until all clients wait.
func clientsShareOneQuery(t *testing.T, db *database) {
	db.createCounters(1)
	db.sql(db.dialect("CREATE SEQUENCE queries; SELECT nextval('queries')", ""))
	queries := func() int {
		row := db.sql(db.dialect("SELECT last_value FROM queries", "SHOW GLOBAL STATUS LIKE 'Com_stmt_execute'"))
		n, err := strconv.Atoi(strings.TrimPrefix(row, "Com_stmt_execute|"))
		require.NoError(t, err)
		return n
	}
	get := "SELECT n FROM counters WHERE id = $1" + db.dialect(" AND (SELECT nextval('queries')) > 0", "")
	d, holder, before := start(t, db.line("n:*", "get", get)), db.session(), queries()
	holder(db.dialect("BEGIN; LOCK counters", "LOCK TABLES counters WRITE"))
	clients := make([]*duva, 500)
	for i := range clients {
		clients[i] = d.connect()
		require.NoError(t, clients[i].client.Send([]string{"GET", "n:1"}))
	}
	d.await("INFO origin", fmt.Sprintf(`joined=%d\b`, len(clients)-1))
	holder(db.dialect("COMMIT", "UNLOCK TABLES"))
	for _, c := range clients {
		require.Equal(t, "0", text(c.client.Receive()))
	}
	assert.Equal(t, 1, queries()-before)
}

func loadsSurviveAMigration(t *testing.T, db *database) {
	db.createCounters(3)
	d := start(t, db.line("n:*", "table counters write through connections 1"))
	d.expect("GET n:1", `{"id":1,"n":0}`)
	db.sql("ALTER TABLE counters ADD m int DEFAULT 5")
	d.expect("GET n:2", `{"id":2,"n":0,"m":5}`)
	d.expect(`SET n:2 {"m":6}`, "OK")
	db.sql("ALTER TABLE counters DROP n")
	d.expect(`SET n:2 {"m":7}`, "OK")
	d.expect("GET n:3", `{"id":3,"m":5}`)
}

func anOutageEndsWithARestart(t *testing.T, db *database) {
	db.createCounters(3)
	d := start(t, db.line("n:*", "table counters as hash write through ttl 0"))
	d.expect("HGET n:1 n", "0")
	db.Stop()
	d.expect("HGET n:1 n", "0")
	d.expect("HGET n:2 n", "ORIGIN n:* is down: connection refused")
	d.expect("HSET n:3 n 9", "ORIGIN n:* is down: connection refused")
	db.Restart()
	d.await("HGET n:2 n", "^0$")
	d.expect("HINCRBY n:3 n 1", "1")
}
