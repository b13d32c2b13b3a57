//go:build interop

package mysql

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/mysql/binlog"
	"duva/cluster/origin/mysql/mysqltest"
	"duva/config"
	"duva/resp/proctest"
)

// fixture is a session of the administrator in a database, and a follower that records its reports.
type fixture struct {
	*testing.T
	*monitor
	url  string
	line *driver.Origin

	mu      sync.Mutex
	reports []string // keys, and "all"
	lost    error
}

func newFixture(t *testing.T, url string) *fixture {
	dial, err := Driver(t.Context(), url)
	require.NoError(t, err)
	c, err := dial()
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	m, err := newMonitor(c.(*conn))
	require.NoError(t, err)
	db := &fixture{T: t, monitor: m, url: url, lost: errors.New("not begun")}
	db.sql("SET SESSION TRANSACTION READ WRITE; SET lock_wait_timeout = 60")
	return db
}

func TestTheDriverWithEachProduct(t *testing.T) {
	for _, product := range mysqltest.Products {
		t.Run(string(product), func(t *testing.T) {
			t.Parallel()
			server := mysqltest.Start(t, product)
			run := func(name string, test func(*fixture)) {
				t.Run(name, func(t *testing.T) { test(newFixture(t, server.Database(t).URL(""))) })
			}
			run("spellings", aRowHasOneKey)
			run("shared queries", theKeysOfABatchShareQueries)
			run("batches", aBatchIsStoredWholeAndOnce)
			run("hot key", aRepeatedKeyTakesOneRoundTrip)
			run("values", eachTypeIsWrittenAsItIsRead)
			run("deadlines", rowsExpireAndAreRenewed)
			run("neighbours", neighbouringKeysStayApart)
			run("migration", loadsAndStoresFollowAMigration)
			run("stars", dependenciesAgreeOnTheSpellingOfKeys)
			run("pages", pagesListEachKeyOnce)
			run("rivals", storesOfOneOutboxDoNotDeadlock)
			run("renames", aKeyColumnCanBeRenamed)
			run("types", theLogHasKeysOfEachTypeBehindColumnsOfEachType)
			run("transactions", eachKindOfTransactionIsFollowed)
			if product == mysqltest.MySQL {
				run("partial JSON", partialJSONUpdatesInvalidateOnlyTheirRows)
			}
			run("cascades", cascadesAreFollowed)
			run("versioned cascades", cascadesFromVersionedTablesAreFollowed)
			run("depends", dependenciesAreFollowed)
			run("auto", aReaderDerivesTheKeysOfORMs)
			run("auto by key", harmlessQueriesAreFollowedByKey)
			run("auto as a whole", otherQueriesAreFollowedAsAWholeOrReported)
			run("auto with hidden bodies", aHiddenBodyMayReadTables)
			run("auto runs nothing", derivingRunsNoPartOfTheQuery)
			run("replacements", aReplacedFunctionOrViewOutdatesAllKeys)
			run("slugs", aStarMayBeANumberOrASlug)
			run("slugs in one condition", aConditionMayCompareAStarWithAnIDAndASlug)
			run("two numbers", aStarThatMeetsOnlyNumbersIsNotCut)
			run("locked lookup", aLockIsNotBlamedOnTheLookup)
			run("ORM keys", theKeysOfORMsAreFollowedInEachSpelling)
			run("key type", aNewTypeOfTheKeyAppliesAtOnce)
			run("statements", aStatementOutdatesOnlyTheTablesThatItMayReach)
			run("audit", aMigrationAfterAStatementVoidsItsAudit)
			run("refusals", aLineThatTheLogCannotServeIsRefusedWithTheCure)
			run("grants", originSQLLetsAReaderFollow)
			run("visibility", aHeldCommitIsNeitherVisibleNorAcknowledged)
		})
	}
}

func (db *fixture) sql(statements string) {
	db.Helper()
	for sql := range strings.SplitSeq(strings.TrimSuffix(statements, ";\n"), ";") {
		_, err := db.ask(0, sql)
		require.NoError(db, err, sql)
	}
}

func (db *fixture) open(pattern, options string) {
	line := pattern + " " + db.url + " " + options
	cfg, err := config.LoadFrom([]string{"--origin", line}, nil, config.Files{})
	require.NoError(db, err)
	o, err := driver.Driver(Driver).Open(cfg.Origins[0], nil)
	require.NoError(db, err)
	db.Cleanup(o.Close)
	db.line = o.(*driver.Origin)
}

func (db *fixture) examine(options string) error {
	db.open("*", "follow log "+options)
	return driver.Examine([]origin.Origin{db.line})[0]
}

func (db *fixture) follow(pattern, options string) {
	db.open(pattern, "follow log "+options)
	require.NoError(db, driver.Examine([]origin.Origin{db.line})[0])
	db.line.Follow(db)
	proctest.Await(db, func() error {
		_, err := db.sync()
		return err
	})
}

// sync returns the different reports since the last call.
func (db *fixture) sync() (string, error) {
	done := make(chan error, 1)
	db.line.Sync(func(err error) { done <- err })
	err := <-done
	db.mu.Lock()
	defer db.mu.Unlock()
	reports := slices.Compact(slices.Sorted(slices.Values(db.reports)))
	db.reports = nil
	return strings.Join(reports, " "), errors.Join(err, db.lost)
}

func (db *fixture) expect(statements, want string) {
	db.Helper()
	db.sql(statements)
	got, err := db.sync()
	require.NoError(db, err, statements)
	assert.Equal(db, want, got, statements)
}

func (db *fixture) Began(done func()) {
	db.Lost(nil)
	db.ChangedAll(origin.ReasonConnect, done)
}

func (db *fixture) ChangedAll(_ origin.Reason, done func()) {
	db.Changed([][]byte{[]byte("all")}, done)
}

func (db *fixture) Changed(keys [][]byte, done func()) {
	db.mu.Lock()
	defer db.mu.Unlock()
	for _, key := range keys {
		db.reports = append(db.reports, string(key))
	}
	done()
}

func (db *fixture) Lost(err error) {
	db.mu.Lock()
	defer db.mu.Unlock()
	db.lost = err
}

func theLogHasKeysOfEachTypeBehindColumnsOfEachType(db *fixture) {
	db.sql(`CREATE TABLE t (a float, b double, c decimal(25,11), d bit(11), e year, f time(3), g json,
h enum('x'), i set('x'), j mediumblob, k point, l char(200), m int, n int AS (m + 1),
k1 mediumint, k2 bigint unsigned, k3 varchar(99), k4 binary(3), k5 date, k6 datetime(3), k7 timestamp(6), k8 char(5),
PRIMARY KEY (k2, k1, k3, k4, k5, k6, k7, k8)) CHARSET utf8mb4`)
	db.follow("*/*/*/*/*/*/*/*", "table t")
	const key = "18446744073709551615/-5/Ä😀/a\x00\x00/2024-02-29/2024-12-31 23:59:58.012/2001-02-03 04:05:06.000007/c"
	db.expect(`INSERT t VALUES (1, 2, 3, 4, 2005, 6, '[7]', 'x', 'x', '', POINT(1, 1), 'l', NULL, DEFAULT,
-5, ~0, 'Ä😀', 'a', '2024-02-29', '2024-12-31 23:59:58.012', '2001-02-03 04:05:06.000007', 'c ')`, key)
	db.expect("UPDATE t SET j = REPEAT('x', 9000000)", key)
	db.expect("UPDATE t SET m = 1", "all") // the two images exceed a packet
	db.expect("DELETE FROM t", key)
}

func eachKindOfTransactionIsFollowed(db *fixture) {
	db.sql("CREATE TABLE t (id int PRIMARY KEY, v int) PARTITION BY HASH (id) PARTITIONS 2")
	db.follow("*", "table t")
	db.expect("BEGIN; INSERT t VALUES (1, 0); SAVEPOINT a; INSERT t VALUES (2, 0); COMMIT", "1 2")
	db.expect("FLUSH BINARY LOGS", "")
	db.expect("UPDATE t SET id = 3 WHERE id = 2", "2 3")
	db.expect("CREATE TABLE other SELECT 1 a; TRUNCATE other", "")
	const branch = "XA START 'z', 'k'; UPDATE t SET v = v + 1; XA END 'z', 'k';"
	db.expect(branch+"XA PREPARE 'z', 'k'", "")
	db.expect("XA COMMIT 'z', 'k'", "1 3")
	db.expect(branch+"XA COMMIT 'z', 'k' ONE PHASE", "1 3")
	db.expect(branch+"XA PREPARE 'z', 'k'; XA ROLLBACK 'z', 'k'", "")
	db.expect("ALTER TABLE t ADD w int DEFAULT 9 FIRST", "all")
	db.expect("SET binlog_row_image = MINIMAL; UPDATE t SET v = 7", "1 3")
	if _, lacksTags := db.ask(0, "SET gtid_next = 'AUTOMATIC:tag'"); lacksTags == nil {
		db.expect("UPDATE t SET v = 8", "1 3")
	}
	if !db.Server.MariaDB() {
		db.expect("SET binlog_transaction_compression = ON; UPDATE t SET v = 9", "all")
		db.sql("SET binlog_transaction_compression = OFF")
	}
	db.sql("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ") // which the next format needs
	db.expect("SET binlog_format = STATEMENT; DELETE FROM t", "all")
}

// Nine JSON columns need a bitmap of two bytes, even if the after image contains only one of them.
func partialJSONUpdatesInvalidateOnlyTheirRows(db *fixture) {
	db.sql(`CREATE TABLE t (a JSON, b JSON, c JSON, d JSON, e JSON, f JSON, g JSON, h JSON, j JSON,
id int PRIMARY KEY, v int);
INSERT t (id, j) VALUES (1, JSON_OBJECT('n', 1, 'pad', REPEAT('x', 200))), (2, NULL), (3, NULL);
SET binlog_row_value_options = PARTIAL_JSON`)
	db.follow("*", "table t")
	db.expect("UPDATE t SET v = 1 WHERE id = 2", "2")
	db.expect("UPDATE t SET j = JSON_SET(j, '$.n', 2), v = 2 WHERE id < 3", "1 2")
	db.expect("UPDATE t SET j = JSON_SET(j, '$.n', 3), id = 4 WHERE id = 1", "1 4")
	db.expect("SET binlog_row_image = MINIMAL; UPDATE t SET j = JSON_REMOVE(j, '$.n'), id = 5 WHERE id = 4", "4 5")
}

func cascadesAreFollowed(db *fixture) {
	db.sql(`CREATE TABLE a (id int PRIMARY KEY, v int);
CREATE TABLE b (id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES a (id) ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE c (id int PRIMARY KEY, b int, FOREIGN KEY (b) REFERENCES b (id) ON DELETE SET NULL ON UPDATE CASCADE)`)
	db.follow("*", "table c")
	want := "all"
	if db.Server["innodb_native_foreign_keys"] == "OFF" {
		want = "7"
	}
	db.expect("INSERT a VALUES (1, 0); INSERT b VALUES (1); INSERT c VALUES (7, 1); UPDATE a SET v = 1", "7")
	db.expect("UPDATE a SET id = 2", want)
	db.expect("DELETE FROM a", want)
}

const (
	films = `CREATE TABLE actor (id int PRIMARY KEY, name varchar(9) COLLATE utf8mb4_roman_ci, fee float);
CREATE TABLE part (film int, actor int); CREATE VIEW credits AS SELECT film, name FROM part JOIN actor ON id = actor`
	credits = `rows 9 get "SELECT name FROM credits WHERE film = $1" depends "part(film)" `
)

func dependenciesAreFollowed(db *fixture) {
	db.sql(films)
	db.follow("*", credits+`depends "actor(id) SELECT film FROM part WHERE actor = $1;"`)
	db.expect("INSERT part VALUES (10, 1), (20, 1), (30, 2), (40, 3), (50, 4), (NULL, 1)", "10 20 30 40 50")
	db.expect("INSERT actor (id) VALUES (1), (2), (3)", "10 20 30 40")
	db.expect("UPDATE part SET film = 31 WHERE film = 30", "30 31")
	db.expect("ALTER VIEW credits AS SELECT film, 'x' name FROM part", "all")
}

func aLineThatTheLogCannotServeIsRefusedWithTheCure(db *fixture) {
	db.sql(films + "; CREATE TABLE heap (id int PRIMARY KEY) ENGINE MEMORY")
	for options, want := range map[string]string{
		"table absent": "check the name", "table credits": "is a view", "table part": "no primary key",
		"table heap": "ENGINE = InnoDB", credits: "`actor`: add an option depends",
		credits + "depends actor(absent)":                                    "no column absent",
		credits + "depends actor(fee)":                                       "the type float",
		credits + "depends actor(name)":                                      "binary collation",
		credits + `depends "actor(id) SELECT $1, 2"`:                         "one column for each star",
		credits + `depends "actor(id) SELECT name FROM actor WHERE id = $1"`: "binary collation",
	} {
		assert.ErrorContains(db, db.examine(options), want, options)
	}
}

func originSQLLetsAReaderFollow(db *fixture) {
	user := "reader_" + db.Schema
	db.sql(films + fmt.Sprintf("; CREATE USER %s; GRANT SELECT ON actor TO %[1]s", user))
	db.url = "mysql://" + user + db.url[strings.IndexByte(db.url, '@'):]
	assert.ErrorContains(db, db.examine("table actor"), "run GRANT REPLICATION SLAVE")
	db.sql("GRANT REPLICATION CLIENT ON *.* TO " + user)
	assert.ErrorContains(db, db.examine("table actor"), "run GRANT REPLICATION SLAVE")
	setup := make(chan string)
	db.line.Triggers(func(sql string, _ error) { setup <- sql })
	db.sql(<-setup)
	db.follow("*", "table actor")
	second := newFixture(db.T, db.url) // which must not evict the first
	second.follow("*", "table actor")
	db.expect("INSERT actor (id) VALUES (1)", "1")
	second.expect("DO 0", "1")
}

func aHeldCommitIsNeitherVisibleNorAcknowledged(db *fixture) {
	db.sql("CREATE TABLE t (id int PRIMARY KEY)")
	set := "SET GLOBAL rpl_semi_sync_master_"
	if !db.Server.MariaDB() {
		db.sql("INSTALL PLUGIN rpl_semi_sync_source SONAME 'semisync_source.so'")
		set = "SET GLOBAL rpl_semi_sync_source_"
	}
	db.sql(set + "wait_point = AFTER_SYNC;" + set + "timeout = 600000;" + set + "enabled = ON")
	s, err := db.openStream()
	require.NoError(db, err)
	defer s.Close()
	writer, written := newFixture(db.T, db.url), make(chan error, 1)
	go func() {
		_, err := writer.ask(0, "INSERT t VALUES (1)")
		written <- err
	}()
	var id uint64
	for id == 0 {
		ended, _, err := s.read(func() *binlog.Tables { return new(binlog.Tables) })
		require.NoError(db, err)
		for _, t := range ended {
			id = t.ID
		}
	}
	held, err := db.heldCommits()
	require.NoError(db, err)
	expect := func(visible bool) {
		sees, err := db.snapshot()
		require.NoError(db, err)
		assert.Equal(db, visible, sees(id))
		still, err := held()
		require.NoError(db, err)
		assert.Equal(db, !visible, still)
	}
	expect(false)
	replicas, err := db.row(2, "SHOW STATUS LIKE 'Rpl_semi_sync_%_clients'")
	require.NoError(db, err)
	assert.Equal(db, "0", replicas[1])
	db.sql(set + "enabled = OFF")
	require.NoError(db, <-written)
	expect(true)
}

func dependenciesAgreeOnTheSpellingOfKeys(db *fixture) {
	db.sql(`CREATE TABLE s (name varchar(9) COLLATE utf8mb4_bin, day date, b binary(2));
CREATE TABLE n (id bigint, at datetime, b binary(2)); INSERT n VALUES (42, NULL, x'ff00')`)
	const query = `timeout 1m get "SELECT id FROM n LEFT JOIN s ON name = $1 WHERE id = $1" `
	assert.ErrorContains(db, db.examine(query+"depends s(day) depends n(at)"), "convert it in a query")
	db.follow("*", query+`depends s(name) depends n(id) depends "s(b) SELECT id FROM n WHERE b = $1"`)
	assert.True(db, db.load("42").Exists)
	assert.False(db, db.load("042").Exists)
	db.expect("INSERT s (b) VALUES (x'ff')", "42")
	db.expect("INSERT s (name) VALUES ('42 ')", "42")
	db.line.Close()
	db.follow("*", `get "SELECT 1 FROM s WHERE name = $1" depends s(name) depends "n(id) SELECT name FROM s WHERE $1"`)
	db.expect("DELETE FROM n", "42")
}
