//go:build interop

package mysql

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/mysql/mytable"
	"duva/cluster/origin/mysql/mywire"
)

func (db *fixture) key(name string) origin.Key {
	stars, _ := origin.NewPattern(db.line.Settings.Pattern).Match(nil, []byte(name))
	return origin.Key{Name: []byte(name), Stars: stars}
}

func (db *fixture) load(key string) (found origin.Found) {
	done := make(chan error)
	db.line.Load(db.key(key), func(f origin.Found, err error) {
		found = f
		done <- err
	})
	require.NoError(db, <-done, key)
	return found
}

func (db *fixture) set(key, value string) origin.Write {
	return origin.Write{Key: db.key(key), Value: []byte(value)}
}

// store stores writes as the batch that follows a position.
func (db *fixture) store(from uint64, writes ...origin.Write) (refused int, err error) {
	done := make(chan error)
	db.line.Store("outbox", from, from+1, writes, func(at int, err error) {
		refused = at
		done <- err
	})
	err = <-done
	return refused, err
}

func (db *fixture) mustStore(from uint64, writes ...origin.Write) {
	db.Helper()
	_, err := db.store(from, writes...)
	require.NoError(db, err)
}

func aRowHasOneKey(db *fixture) {
	db.sql(`CREATE TABLE n (id bigint PRIMARY KEY, v int); INSERT n VALUES (0, 0), (42, 1), (9007199254740992, 2);
CREATE TABLE s (name varchar(9) CHARSET latin1 PRIMARY KEY); INSERT s VALUES ('Ann')`)
	const query = `get "SELECT v FROM n WHERE id = $1"`
	for options, keys := range map[string][]string{
		"table n":                           {"42", "42x", "042", "abc", "", "-0", "42.0", "9007199254740993"},
		"table s":                           {"Ann", "ann", "Ann ", "😀", "\xff"},
		query:                               {"42", "42x", "abc", "9007199254740993"},
		query + " follow log depends n(id)": {"42", "42x", "042", " 42"},
	} {
		db.open("k:*", options+" timeout 1m")
		for i, key := range keys {
			assert.Equal(db, i == 0, db.load("k:"+key).Exists, "%s: %q", options, key)
		}
	}
}

func aBatchIsStoredWholeAndOnce(db *fixture) {
	db.sql("CREATE TABLE t (id int PRIMARY KEY, mail varchar(9) UNIQUE, n int DEFAULT 7)")
	db.open("*", "table t write through timeout 1m")
	for _, wrong := range []string{`{"mail":"a"}`, `{"mail":"0123456789"}`,
		`{"x":1}`, `{"id":9}`, `{"mail":"\ud800"}`} {
		refused, err := db.store(0, db.set("1", `{"mail":"a"}`), db.set("2", wrong), db.set("3", "{}"))
		assert.ErrorAs(db, err, new(origin.Refused), wrong)
		assert.Equal(db, 1, refused, wrong)
		assert.False(db, db.load("1").Exists || db.load("3").Exists, wrong)
	}
	var writes []origin.Write
	for i := range origin.MostWrites {
		writes = append(writes, db.set(fmt.Sprint(i%600), fmt.Sprintf(`{"mail":"m%d"}`, i)))
	}
	db.mustStore(0, writes...)
	db.mustStore(0, db.set("1", "{}")) // the position says that it has been stored
	assert.Equal(db, `{"id":1,"mail":"m601","n":7}`, string(db.load("1").Value))
	_, err := db.store(5, db.set("1", "{}"))
	assert.Equal(db, origin.Elsewhere{Last: 1}, err)

	update := db.set("1", `{"n":8}`)
	update.Expects = &origin.Expected{Exists: true, Whole: true, Value: db.load("1").Value}
	db.sql("UPDATE t SET mail = 'M601' WHERE id = 1")
	_, err = db.store(1, update)
	assert.Equal(db, origin.ErrConflict, err)
}

func aRepeatedKeyTakesOneRoundTrip(db *fixture) {
	db.sql("CREATE TABLE t (id int PRIMARY KEY, n int)")
	db.open("*", "table t write through timeout 1m")
	db.deadline = time.Now().Add(time.Minute)
	line, err := db.conn.describe(db.line, 0, db.deadline)
	require.NoError(db, err)
	const writes, forTheTransaction = 50, 12
	trips, store := 0, mytable.Store{Mapping: line.Mapping, Outbox: "outbox", To: 1}
	store.Session = func(requests ...mytable.Request) ([]mywire.Result, error) {
		trips++
		return db.run(requests...)
	}
	for n := range writes {
		store.Writes = append(store.Writes, db.set("1", fmt.Sprintf(`{"n":%d}`, n)))
	}
	require.NoError(db, errors.Join(store.Run()))
	assert.Equal(db, `{"id":1,"n":49}`, string(db.load("1").Value))
	assert.LessOrEqual(db, trips, writes+forTheTransaction)
}

func eachTypeIsWrittenAsItIsRead(db *fixture) {
	db.sql(`CREATE TABLE t (id int PRIMARY KEY, a bigint unsigned, b decimal(30,2), c double, d bit(64), e text, f blob,
g json, h datetime(3), i time, j enum('x'), k text, l int, m int AS (id + 1)) CHARSET utf8mb4`)
	db.open("*", "table t write through timeout 1m")
	const value = `{"id":1,"a":18446744073709551615,"b":12345678901234567890.50,"c":0.1,"d":18446744073709551615,` +
		`"e":"😀\n\"\u0000","f":"\\x00ff","g":[1],"h":"2024-02-29 01:02:03.004","i":"-30:00:01","j":"x","k":"",` +
		`"l":null,"m":2}`
	writes := []origin.Write{db.set("1", value), db.set("2", `{"b":1.5}`)}
	db.mustStore(0, writes...)
	assert.Equal(db, value, string(db.load("1").Value))
	assert.False(db, writes[0].Differs)
	require.NotNil(db, writes[1].Row)
	assert.Contains(db, string(writes[1].Row.Value), `"b":1.50,`)
}

func rowsExpireAndAreRenewed(db *fixture) {
	db.sql(`CREATE TABLE t (id int PRIMARY KEY, n int DEFAULT 7, expires_at datetime);
INSERT t VALUES (1, 1, '2001-01-01')`)
	db.open("*", "table t write through timeout 1m")
	write := db.set("1", "{}")
	_, err := db.store(0, write)
	assert.ErrorContains(db, err, "`expires no`")
	assert.True(db, origin.IsUnwritable(err), "write-behind must keep the write")
	db.open("*", "table t write through timeout 1m expires expires_at")
	assert.False(db, db.load("1").Exists)
	write.TTL = 100 * time.Hour
	db.mustStore(0, write)
	found := db.load("1")
	assert.Equal(db, `{"id":1,"n":7}`, string(found.Value))
	assert.Equal(db, write.TTL, found.TTL.Round(time.Hour))
	db.mustStore(1, db.set("1", "{}"))
	assert.Equal(db, origin.Found{Exists: true, Value: found.Value}, db.load("1"))
}

func pagesListEachKeyOnce(db *fixture) {
	db.sql(`CREATE TABLE t (a int, b varchar(9), PRIMARY KEY (b, a));
INSERT t WITH RECURSIVE n (i) AS (SELECT 1 UNION SELECT i + 1 FROM n WHERE i < 45) SELECT x.i, y.i FROM n x, n y`)
	db.open("*:*", "table t timeout 1m")
	seen := map[string]bool{}
	for after, first := []byte(nil), true; first || after != nil; first = false {
		keys, next, err := db.conn.List(db.line, "*", after, time.Now().Add(time.Minute))
		require.NoError(db, err)
		for _, key := range keys {
			require.False(db, seen[string(key)])
			seen[string(key)] = true
		}
		after = next
	}
	assert.Len(db, seen, 45*45)
}

func neighbouringKeysStayApart(db *fixture) {
	for i, tt := range [][3]string{
		{"bigint", "9007199254740992", "9007199254740993"},
		{"bigint unsigned", "18446744073709551614", "18446744073709551615"},
		{"decimal(25,1)", "123456789012345678901.1", "123456789012345678901.2"},
		{"varbinary(9)", "\xff\x00", "ä"},
		{"varchar(9) COLLATE latin1_bin", "ä", "Ä"},
		{"datetime(6)", "2024-01-01 00:00:00.000001", "2024-01-01 00:00:00.000002"},
		{"enum('2', '1')", "1", "2"},
	} {
		db.sql("DROP TABLE IF EXISTS t; CREATE TABLE t (id " + tt[0] + " PRIMARY KEY, v int)")
		db.open("*", "table t write through timeout 1m")
		db.mustStore(uint64(i), db.set(tt[1], `{"v":1}`), db.set(tt[2], "{}"), db.set(tt[2], `{"v":2}`))
		db.open("*", `get "SELECT SUM(v) FROM t WHERE id = $1" timeout 1m`)
		assert.Equal(db, "1", string(db.load(tt[1]).Value), tt[0])
		assert.Equal(db, "2", string(db.load(tt[2]).Value), tt[0])
		assert.False(db, db.load("18446744073709551616").Exists, tt[0])
	}
}

func loadsAndStoresFollowAMigration(db *fixture) {
	db.sql("CREATE TABLE t (id int PRIMARY KEY, a int)")
	db.open("*", "table t write through timeout 1m connections 1")
	db.mustStore(0, db.set("1", `{"a":1}`))
	assert.Equal(db, `{"id":1,"a":1}`, string(db.load("1").Value))
	db.sql("ALTER TABLE t CHANGE a b text")
	assert.Equal(db, `{"id":1,"b":"1"}`, string(db.load("1").Value))
	db.sql("ALTER TABLE t ADD c int FIRST")
	db.mustStore(1, db.set("1", `{"b":"x","c":3}`))
	assert.Equal(db, `{"c":3,"id":1,"b":"x"}`, string(db.load("1").Value))
}

// During a split or a change of leader, several nodes use one outbox.
func storesOfOneOutboxDoNotDeadlock(db *fixture) {
	db.sql("CREATE TABLE t (id int PRIMARY KEY, n int)")
	db.open("*", "table t write through timeout 1m")
	db.mustStore(0, db.set("1", "{}"))
	var all sync.WaitGroup
	for range 100 {
		all.Go(func() {
			_, err := db.store(0, db.set("1", "{}"))
			assert.NoError(db, err)
		})
	}
	all.Wait()
}

func aKeyColumnCanBeRenamed(db *fixture) {
	db.sql("CREATE TABLE t (a int PRIMARY KEY, n int); INSERT t VALUES (1, 1)")
	db.open("*", "table t write through timeout 1m connections 1")
	require.True(db, db.load("1").Exists)
	db.sql("ALTER TABLE t RENAME COLUMN a TO b")
	assert.Equal(db, `{"b":1,"n":1}`, string(db.load("1").Value))
	db.sql("ALTER TABLE t RENAME COLUMN b TO c")
	db.mustStore(0, db.set("1", `{"n":2}`))
	assert.Equal(db, `{"c":1,"n":2}`, string(db.load("1").Value))
}

func theKeysOfABatchShareQueries(db *fixture) {
	db.sql(`CREATE TABLE t (id bigint, name varchar(9) CHARSET latin1, v int, PRIMARY KEY (id, name));
INSERT t VALUES (1, 'Ann', 1), (1, 'Bob', 2), (9007199254740992, 'Ann', 3), (9007199254740993, 'Ann', 4)`)
	db.open("*:*", "table t columns v timeout 1m")
	db.deadline = time.Now().Add(time.Minute)
	load := func(keys ...string) (values []string) {
		values, batch := make([]string, len(keys)), make([]*driver.Load, len(keys))
		for i, key := range keys {
			batch[i] = &driver.Load{Origin: db.line, Key: db.key(key), Deadline: db.deadline}
			batch[i].Done = func(f origin.Found, err error) {
				assert.NoError(db, err, key)
				values[i] += "=" + string(f.Value)
			}
		}
		rest, err := db.conn.Load(batch)
		require.NoError(db, err)
		require.Empty(db, rest)
		return values
	}
	queries := func() (n int) {
		results, err := db.run(mytable.Request{SQL: "SHOW SESSION STATUS LIKE 'Com_stmt_execute'"})
		require.NoError(db, err)
		_, _ = fmt.Sscan(string(results[0].Rows[0][1]), &n)
		return n
	}
	assert.Equal(db, []string{"=1", "=", "=", "=2", "=1"}, load("1:Ann", "1:😀", "1:\xff", "1:Bob", "1:Ann"))
	keys := []string{"1:ann", "1:Bob", "1:Ann ", "9007199254740993:Ann", "9007199254740994:Ann", "1x:Ann", "1:Ann"}
	want := []string{"=", "=2", "=", "=4", "=", "=", "=1"}
	for i := range mytable.MaxKeys {
		keys, want = append(keys, fmt.Sprint(i, ":Eve")), append(want, "=")
	}
	before := queries()
	assert.Equal(db, want, load(keys...))
	assert.Less(db, queries()-before, 5) // two, and the description of the table may be due
}
