//go:build interop

package mysql

import (
	"fmt"
	"strings"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// useReader lets further lines connect as a user who is not the definer of any view or function.
func (db *fixture) useReader() {
	user := "deriver_" + db.Schema
	db.sql(fmt.Sprintf(`CREATE USER %s; GRANT SELECT, SHOW VIEW, EXECUTE ON * TO %[1]s;
		GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO %[1]s`, user))
	db.url = "mysql://" + user + db.url[strings.IndexByte(db.url, '@'):]
}

// showBodies lets the user of useReader see the bodies of functions, as the manual says.
func (db *fixture) showBodies() {
	privilege := "SHOW_ROUTINE ON *.*"
	if db.Server.MariaDB() {
		privilege = "SELECT ON mysql.proc"
	}
	db.sql("GRANT " + privilege + " TO deriver_" + db.Schema)
}

// derived returns the dependencies of a query, and after a bar the warning, if there is one.
func (db *fixture) derived(query string) string {
	err := db.examine(fmt.Sprintf("depends auto get %q", query))
	defer db.line.Close()
	assert.NoError(db, err, query)
	derived, warning := db.line.Dependencies()
	short := strings.NewReplacer("' depends '", "; ", "depends '", "", "'", "", "`", "",
		"the query may read tables without depends through ", "")
	return short.Replace(strings.TrimSuffix(derived+" | "+warning, " | "))
}

func aReaderDerivesTheKeysOfORMs(db *fixture) {
	db.sql(`CREATE TABLE team (id binary(16) PRIMARY KEY, code varchar(9));
		CREATE TABLE player (team varchar(9), name text);
		CREATE VIEW squad (name, id) AS SELECT name AS id, id AS name FROM team JOIN player ON player.team = code;
		INSERT team VALUES (REPEAT('a', 16), 'red'), (REPEAT('b', 16), 'blue')`)
	db.useReader()
	db.follow("*", `depends auto get "SELECT name FROM squad JOIN team t USING (id) `+
		`WHERE id = UNHEX(REPLACE($1, '-', ''))"`)
	derived, warning := db.line.Dependencies()
	assert.Equal(db, "depends '`team`(id)' depends '`player`(team) SELECT `id` FROM `team` WHERE `code` = $1'",
		derived+warning)
	db.sql("INSERT player VALUES ('RED', 'Ada')")
	keys, err := db.sync()
	require.NoError(db, err)
	assert.Contains(db, keys, strings.Repeat("61", 16))
	assert.NotContains(db, keys, "62")
}

const posts = `CREATE TABLE a (id int PRIMARY KEY, k int, t varchar(99), d datetime, j json, FULLTEXT (t));
CREATE TABLE b (id int PRIMARY KEY, k int); CREATE VIEW v AS SELECT id, k FROM a WHERE t <> 'it''s';
CREATE VIEW days AS SELECT x.k, EXTRACT(DAY FROM x.d) AS n FROM a x;
CREATE FUNCTION pure(x int) RETURNS int NO SQL RETURN x + 1;
CREATE FUNCTION peek(x int) RETURNS int READS SQL DATA RETURN (SELECT k FROM b WHERE id = x)`

// harmless has expressions of one row or group that both products know.
var harmless = []string{
	"count(*), count(DISTINCT t), sum(k), avg(k), min(d), stddev(k), variance(k), bit_or(k), json_arrayagg(t)",
	"group_concat(DISTINCT t ORDER BY id DESC SEPARATOR ','), json_objectagg(t, k)",
	"rank() OVER (PARTITION BY t ORDER BY id), sum(k) OVER (ORDER BY id ROWS BETWEEN 1 PRECEDING AND CURRENT ROW)",
	"nth_value(k, 2) OVER (ORDER BY id), lag(k, 1) OVER (ORDER BY id), row_number() OVER ()",
	"cast(k AS char(3)) COLLATE utf8mb4_bin, convert(t USING latin1), cast(k AS decimal(5,2)), cast(t AS unsigned)",
	"BINARY t, cast(t AS date), cast(t AS datetime(3)), cast(t AS double), convert(t, signed), cast(t AS binary(2))",
	"d + INTERVAL 1 DAY_HOUR, date_sub(d, INTERVAL k WEEK), timestampdiff(MONTH, d, now()), extract(YEAR_MONTH FROM d)",
	"date(d), year(d), day(d), weekday(d), dayofweek(d), week(d), datediff(d, curdate()), last_day(d), time(d)",
	"date_format(d, get_format(DATE, 'ISO')), unix_timestamp(d), convert_tz(d, '+00:00', '+01:00'), timestamp(d, t)",
	"CURRENT_TIMESTAMP, UTC_DATE, sysdate(), rand(), uuid(), CURRENT_USER, @@version, database(), addtime(d, t)",
	"_latin1'x', x'ff', 0xfe, 1.5e3, .5, b'1', N'n', DATE '2030-01-01', {d '2030-01-02'}, TRUE, NULL, -k, ~k",
	"k IS NOT TRUE, t IS NULL, t LIKE 'x' ESCAPE '!', t NOT REGEXP 'a', k DIV 2, k MOD 2, k <=> 1, k XOR 1, NOT k",
	"k NOT BETWEEN 1 AND 2, (id, k) IN ((1, 2), (3, 4)), k << 1 | 1 & 2 ^ 3, t SOUNDS LIKE 'x', interval(k, 1, 2)",
	"CASE k WHEN 1 THEN 'a' ELSE t END, if(k, 1, 2), ifnull(k, 0), nullif(k, 1), coalesce(k, 1), greatest(k, 1)",
	"trim(LEADING 'a' FROM t), substring(t FROM 2 FOR 1), position('a' IN t), lower(t), upper(t), length(t), char(k)",
	"concat_ws('-', t, k), left(t, 1), lpad(t, 3, 'x'), replace(t, 'a', 'b'), format(k, 2), hex(t), sha2(t, 256)",
	"round(k, 1), ceil(k), power(k, 2), log(k), crc32(t), inet_ntoa(k), to_base64(t), regexp_replace(t, 'a', 'b')",
	`json_unquote(json_extract(j, '$."a"')), json_value(j, '$.a'), json_object('a', k), json_contains(j, '1'), 'a\\'`,
	"st_x(point(k, k)), st_astext(st_geomfromtext(t)), default(k), pure(k)",
}

func harmlessQueriesAreFollowedByKey(db *fixture) {
	const byKey, joined = "a(k)", "a(k); b(id) SELECT k FROM a WHERE id = $1"
	db.sql(posts)
	db.useReader()
	db.showBodies()
	queries := [][2]string{
		{"SELECT t FROM a\n--\n-- a comment\n--\nJOIN b USING (id) WHERE a.k = $1", joined},
		{"SELECT t FROM { OJ a LEFT OUTER JOIN b ON b.id = a.id } WHERE a.k = $1", joined},
		{"SELECT STRAIGHT_JOIN t FROM a /*!50000 JOIN b USING (id) */ WHERE a.k = $1", joined},
		{"SELECT t FROM a WHERE k = $1 AND id NOT IN (SELECT k FROM b)", "a(k); b"},
		{"SELECT t FROM a WHERE k = $1 AND (id > ALL (SELECT k FROM b) OR id < ANY (SELECT k FROM b))", "a(k); b"},
		{"WITH own AS (SELECT id FROM v WHERE k = $1) SELECT sum(id) AS n FROM own", byKey},
		{"SELECT n FROM (WITH RECURSIVE w (n) AS (SELECT id FROM v WHERE k = $1) SELECT n FROM w) x", byKey},
		{"WITH one AS (SELECT 1 AS n) SELECT id FROM v, one WHERE k = $1", byKey},
		{"SELECT n FROM days WHERE k = $1", byKey},
		{"SELECT t AS name, count(*) n FROM a WHERE k = $1 GROUP BY name, d HAVING n > 1 AND d ORDER BY n LIMIT 1, 2",
			byKey},
		{"SELECT sum(id) FROM a WHERE k = $1 GROUP BY t WITH ROLLUP", byKey},
		{"SELECT sum(id) OVER w, max(id) OVER (w ORDER BY d) FROM a WHERE k = $1 WINDOW w AS (PARTITION BY t)",
			byKey},
		{"(SELECT id FROM a USE INDEX (PRIMARY) WHERE k = $1) UNION (SELECT 1) ORDER BY id DESC LIMIT 2", byKey},
		{"SELECT x FROM a, JSON_TABLE(j, '$[*]' COLUMNS (x varchar(9) PATH '$')) q WHERE k = $1", byKey},
		{"SELECT id FROM a WHERE k = $1 AND MATCH (t) AGAINST ('+x' IN BOOLEAN MODE)", byKey},
		{"SELECT id FROM a WHERE k = $1 AND (id = 1 OR MATCH (t) AGAINST ('x')) ORDER BY id", byKey},
	}
	for _, outputs := range harmless {
		queries = append(queries, [2]string{"SELECT " + outputs + " FROM a WHERE k = $1", byKey})
	}
	for _, tt := range queries {
		assert.Equal(db, tt[1], db.derived(tt[0]), tt[0])
	}
}

func otherQueriesAreFollowedAsAWholeOrReported(db *fixture) {
	db.sql(posts + `; CREATE VIEW ranks AS SELECT k, MATCH (t) AGAINST ('x') AS n FROM a;
		CREATE FUNCTION liar() RETURNS int NO SQL RETURN (SELECT max(k) FROM b); CREATE PROCEDURE p() SELECT k FROM b`)
	for _, tt := range [][2]string{
		{"SELECT t FROM a WHERE k = $1 ORDER BY MATCH (t) AGAINST ('x') DESC LIMIT 1", `^a$`},
		{"SELECT t FROM a WHERE k = $1 AND MATCH (t) AGAINST ('x') LIMIT 1", `^a$`},
		{"SELECT t FROM a WHERE k = $1 AND MATCH (t) AGAINST ('x' WITH QUERY EXPANSION) ORDER BY id", `^a$`},
		{"SELECT n FROM ranks WHERE k = $1", `^a$`},
		{"SELECT @n := id AS n FROM a WHERE k = $1", `^a \(.*unknown\)$`},
		{"SELECT peek(id) FROM a WHERE k = $1", `\| the function peek$`},
		{"SELECT liar() FROM a WHERE k = $1", `\| the function liar$`},
		{"SELECT found_rows() FROM a WHERE k = $1", `\| the function found_rows$`},
		{"SELECT t FROM a JOIN /*!999999 x */ b USING (id) WHERE a.k = $1", `\| its use of b`},
		{"CALL p($1)", `\| .*the statement CALL$`},
	} {
		assert.Regexp(db, tt[1], db.derived(tt[0]), tt[0])
	}
}

func aHiddenBodyMayReadTables(db *fixture) {
	const wrapped = "SELECT wraps(id) FROM a WHERE k = $1"
	db.sql(posts + "; CREATE FUNCTION wraps(x int) RETURNS int NO SQL RETURN peek(x)")
	db.useReader()
	assert.Equal(db, "a(k) | the hidden body of wraps", db.derived(wrapped))
	db.follow("*", `depends auto get "SELECT pure(id) FROM a WHERE k = $1"`)
	_, warning := db.line.Dependencies()
	assert.Contains(db, warning, "the hidden body of pure")
	db.showBodies()
	db.expect("DO 0", "all")
	_, warning = db.line.Dependencies()
	assert.Empty(db, warning)
	assert.Equal(db, "a(k) | the function wraps", db.derived(wrapped))
}

func derivingRunsNoPartOfTheQuery(db *fixture) {
	db.sql(posts + "; INSERT b VALUES (1, 1)")
	assert.Equal(db, "a(k); b", db.derived("WITH usual AS (SELECT avg(k + SLEEP(600)) AS n FROM b) "+
		"SELECT id - n FROM a, usual WHERE k = $1"))
}

func aReplacedFunctionOrViewOutdatesAllKeys(db *fixture) {
	db.sql(posts + "; CREATE VIEW w (x, y) AS SELECT id, pure(k) FROM a")
	db.useReader()
	db.showBodies()
	db.follow("*", `depends auto get "SELECT y FROM w WHERE x = $1"`)
	const replace = "DROP FUNCTION pure; CREATE FUNCTION pure(x int) RETURNS int "
	db.expect(replace+"NO SQL RETURN 1", "all")
	db.expect(replace+"NO SQL RETURN 2", "all")
	db.expect(replace+"READS SQL DATA RETURN (SELECT max(k) FROM b)", "all")
	_, warning := db.line.Dependencies()
	assert.Contains(db, warning, "the function pure")
	db.expect("ALTER VIEW w (x, y) AS SELECT id, k FROM a", "all")
	db.expect("ALTER VIEW w (y, x) AS SELECT id, k FROM a", "all")
	db.expect("INSERT a (id, k) VALUES (1, 2)", "2")
}

func aStarMayBeANumberOrASlug(db *fixture) {
	const get = `timeout 1m get "SELECT n FROM page WHERE id = $1 UNION SELECT n FROM %s = $1" depends %s`
	db.sql(`CREATE TABLE page (id int PRIMARY KEY, slug varchar(9) COLLATE utf8mb4_bin, n int);
		CREATE TABLE alias (slug varchar(9), n int); INSERT alias VALUES ('About', 0), ('007', 0);
		INSERT page VALUES (1, 'about', 0), (2, '007', 0), (7, 'seven', 0)`)
	for _, tt := range []struct{ second, depends, keys string }{
		{"page WHERE slug", "auto", "007 7 seven"},
		{"page WHERE slug", "page(id) depends page(slug)", "007 7 seven"},
		{"alias WHERE lower(slug)", "auto", "007 7"},
	} {
		db.follow("*", fmt.Sprintf(get, tt.second, tt.depends))
		assert.Equal(db, []string{"1", "about", "007"}, db.existing([]string{"1", "about", "007", "other"}), tt)
		db.expect("UPDATE page SET n = n + 1 WHERE id = 7", tt.keys)
		db.line.Close()
	}
	db.follow("*", fmt.Sprintf(get, "page WHERE n", "auto"))
	assert.Equal(db, []string{"1"}, db.existing([]string{"1", "01", "1x"}))
}

func aConditionMayCompareAStarWithAnIDAndASlug(db *fixture) {
	db.sql(`CREATE TABLE page (id int PRIMARY KEY, slug varchar(9) UNIQUE, site int, n int);
		INSERT page VALUES (1, 'about', 5, 0), (7, '7up', 5, 0)`)
	keys := []string{"1:5", "about:5", "7up:5", "other:5", "1:5x", "about:5x"}
	for _, condition := range []string{"(id = $1 OR slug = $1)", "$1 IN (id, slug)", "lower($1) IN (id, slug)",
		"($1, $2) IN ((id, site), (slug, site))"} {
		found := keys[:3]
		get := `timeout 1m get "SELECT n FROM page WHERE site = $2 AND ` + condition + `"`
		db.open("*:*", get)
		assert.Equal(db, found, db.existing(keys), condition)
		db.line.Close()
		db.follow("*:*", get+" depends auto")
		assert.Equal(db, found, db.existing(keys), condition)
		db.expect("UPDATE page SET n = n + 1 WHERE id = 1", "all")
		db.line.Close()
	}
}

func aStarThatMeetsOnlyNumbersIsNotCut(db *fixture) {
	db.sql(`CREATE TABLE message (sender int, receiver int, n int); INSERT message VALUES (42, 7, 1), (0, 8, 2)`)
	db.open("*", `timeout 1m get "SELECT n FROM message WHERE sender = $1 OR receiver = $1"`)
	assert.Equal(db, []string{"42", "7"}, db.existing([]string{"42", "7", "42x", "undefined"}))
	db.line.Close()
	db.sql(`ALTER TABLE message MODIFY sender bigint; INSERT message VALUES (9007199254740992, 9, 3)`)
	db.open("*", `timeout 1m get "SELECT n FROM message WHERE $1 IN (sender, receiver)"`)
	assert.Equal(db, []string{"42", "7"}, db.existing([]string{"42", "7", "42x", "undefined", "9007199254740993"}))
}

func aLockIsNotBlamedOnTheLookup(db *fixture) {
	const hint = "one column for each star"
	const line = "get 'SELECT id FROM t WHERE id = $1' depends 't(id) SELECT %s FROM t WHERE id = $1'"
	db.sql("CREATE TABLE t (id int PRIMARY KEY)")
	assert.ErrorContains(db, db.examine(fmt.Sprintf(line, "id, 2")), hint)
	db.sql("LOCK TABLES t WRITE")
	defer db.sql("UNLOCK TABLES")
	assert.NotContains(db, fmt.Sprint(db.examine(fmt.Sprintf(line, "id"))), hint)
}
