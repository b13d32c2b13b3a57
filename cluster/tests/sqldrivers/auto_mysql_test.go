//go:build interop

package sqldrivers

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	forumSeed  = flag.Uint64("forum.seed", 1, "the first seed of the random queries for MariaDB and MySQL")
	forumSeeds = flag.Uint64("forum.seeds", 1, "the number of those seeds")
)

const (
	forumTables  = 3
	forumIDs     = 5 // the highest value of each column with numbers
	forumQueries = 24
)

// forumSlugs are values of the column slug. The database also reads each as a number.
var forumSlugs = []string{"about", "news", "2", "03", "4x"}

// forum is a random schema with the tables t0, t1, ..., a view of each, and some functions.
type forum struct {
	*rand.Rand
	t  *testing.T
	db *database
}

// forumQuery returns one column with numbers. A ~ in its SQL stands for a space or a comment.
type forumQuery struct {
	sql    string
	stars  []string
	whole  bool // a table may invalidate all keys
	hidden bool // a function reads a table
}

// TestRandomQueriesOfMySQLEqualSQLOrHaveAFinding also checks that harmless ones are followed by key, without a finding.
func TestRandomQueriesOfMySQLEqualSQLOrHaveAFinding(t *testing.T) {
	for _, product := range []string{mariadb, mysql} {
		t.Run(product, func(t *testing.T) {
			t.Parallel()
			createDatabase := startServer(t, product)
			for seed := *forumSeed; seed < *forumSeed+*forumSeeds; seed++ {
				t.Run(fmt.Sprint("forum.seed=", seed), func(t *testing.T) {
					f := &forum{rand.New(rand.NewPCG(seed, 0)), t, createDatabase(t)}
					f.create()
					var all []forumQuery
					for range forumQueries {
						all = append(all, f.query())
					}
					f.run(all, 4, true) // each round takes a second, because it invalidates all keys of some queries
					f.run(slices.DeleteFunc(all, func(q forumQuery) bool { return q.whole || q.hidden }), 20, false)
				})
			}
		})
	}
}

func (f *forum) pick(choices ...string) string { return choices[f.IntN(len(choices))] }
func (f *forum) number() int                   { return 1 + f.IntN(forumIDs) }

func (f *forum) row(table, id int) string {
	return fmt.Sprintf("REPLACE t%d VALUES (%d, %d, %d, '%s', '%s', '{\"a\": %d}');", table, id, f.number(), f.number(),
		f.pick(forumSlugs...), f.pick("apple", "cherry", "apple plum", "cherry plum"), f.number())
}

func (f *forum) user() string { return "u" + f.db.sql("SELECT DATABASE()") }

// create creates the schema, and a user who is the definer of only the functions that declare NO SQL.
func (f *forum) create() {
	user := f.user()
	sql := fmt.Sprintf(`CREATE USER %s IDENTIFIED BY 'secret'; GRANT ALL ON * TO %[1]s;
		GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO %[1]s;
		CREATE FUNCTION peek(x int) RETURNS int READS SQL DATA RETURN (SELECT count(*) FROM t0 WHERE ref = x);
		CREATE DEFINER = %[1]s FUNCTION liar(x int) RETURNS int NO SQL
		RETURN (SELECT count(*) FROM t1 WHERE k = x);`, user)
	collation := f.pick("utf8mb4_bin", "utf8mb4_general_ci")
	for table := range forumTables {
		sql += fmt.Sprintf(`CREATE TABLE t%d (id int PRIMARY KEY, k %s, ref int, slug varchar(9) COLLATE %s, body text,
			meta json, FULLTEXT (body)) STATS_AUTO_RECALC = 0;`,
			table, f.pick("int", "bigint", "smallint unsigned"), collation)
		for id := 1; id <= forumIDs; id++ {
			sql += f.row(table, id)
		}
		sql += f.view(table)
	}
	f.db.sql(sql + f.function())
	f.db = f.db.as(user, "secret", "")
}

// view creates or replaces the view of a table.
func (f *forum) view(table int) string {
	return fmt.Sprintf("CREATE OR REPLACE VIEW v%d (id, %s, slug, meta) AS "+
		"SELECT id, k, ref, slug, meta FROM t%[1]d %[3]s;",
		table, f.pick("k, ref", "ref, k"), f.pick("", "WHERE id > 1", `WHERE body <> 'it''s "plum"'`))
}

// function creates or replaces a function that reads no table.
func (f *forum) function() string {
	return fmt.Sprintf("DROP FUNCTION IF EXISTS pure; "+
		"CREATE DEFINER = %s FUNCTION pure(x int) RETURNS int NO SQL RETURN x + %d;", f.user(), f.IntN(1000))
}

func (f *forum) query() (q forumQuery) {
	for star := 1; star <= forumIDs; star++ {
		q.stars = append(q.stars, fmt.Sprint(star))
	}
	tables := f.Perm(forumTables)
	relation := func(i int) string { return fmt.Sprint(f.pick("t", "t", "v"), tables[i]) }
	first, second := relation(0), relation(1)
	from := f.pick("X a~JOIN Y b ON b.id = a.ref", "X a~LEFT JOIN~Y b ON b.ref = a.id",
		"X a~STRAIGHT_JOIN Y b ON b.k = a.ref", "{ OJ X a LEFT OUTER JOIN Y b ON b.id = a.ref }",
		"X a /*!50000 JOIN Y b USING (ref) */",
		"X a~JOIN (WITH w AS (SELECT id, ref FROM Y) SELECT * FROM w) b ON b.id = a.ref")
	value := f.pick("b.ref", "pure(b.ref)", "CASE WHEN b.ref > 2 THEN a.ref ELSE -b.id END", "b.ref * 10--1",
		"length(concat(b.ref, '\"', 'it''s -- '))+b.id", "{fn abs(b.ref)}")
	filter := f.pick("", "", `~AND json_extract(a.meta, '$."a"') > 1`, "~AND (a.ref > 2 OR b.ref IS NULL)")
	last := ""
	switch kind := f.IntN(12); {
	case kind == 0:
		value, q.hidden = f.pick("peek", "liar")+"(b.ref)", true
	case kind == 1:
		filter, q.whole = fmt.Sprintf("~AND a.id NOT IN (SELECT ref FROM t%d WHERE id < 3)", tables[2]), true
	case kind <= 4 && first[0] == 't':
		last, q.whole = "~ORDER BY MATCH (a.body) AGAINST ('apple cherry') DESC, a.id, b.id LIMIT 1", true
	case kind == 5 && first[0] == 't':
		filter = "~AND MATCH (a.body) AGAINST ('+plum' IN BOOLEAN MODE)"
	case kind >= 9:
		last, q.stars = "~UNION ALL SELECT -id FROM "+relation(2)+" WHERE slug = $1", append(q.stars, forumSlugs...)
	}
	from = strings.NewReplacer("X", first, "Y", second).Replace(from)
	q.sql = "SELECT coalesce(" + value + ", 0) AS n FROM " + from +
		"~WHERE a." + f.pick("id", "k") + " = $1" + filter + last
	if f.IntN(3) == 0 {
		q.sql = f.pick("WITH", "WITH RECURSIVE") + " own AS (" + q.sql + ")~SELECT n FROM own"
	}
	return q
}

// spaced returns some SQL with random spaces and comments.
func (f *forum) spaced(sql string) string {
	for strings.Contains(sql, "~") {
		sql = strings.Replace(sql, "~", f.pick(" ", "\n--\n", " --\r\n", " -- it's\n", " # FROM \"\n", " /* ' */ "), 1)
	}
	return sql
}

// run follows some queries, and compares their keys with SQL after each of some random changes.
func (f *forum) run(queries []forumQuery, rounds int, migrates bool) {
	var lines [][]string
	var keys, selects []string
	for i, q := range queries {
		lines = append(lines, f.db.line(fmt.Sprint("q", i, ":*"),
			"follow log ttl 0 absent 1h lag 1h verify 0 connections 1 rows 999 depends auto", "get", f.spaced(q.sql)))
		if q.hidden {
			continue
		}
		for _, star := range q.stars {
			keys = append(keys, fmt.Sprint("q", i, ":", star))
			selects = append(selects, strings.NewReplacer("~", " ", "$1", "'"+star+"'").Replace(q.sql))
		}
	}
	d := start(f.t, lines...)
	defer d.Kill()
	d.await("ORIGIN SYNC 30000", "^OK$")
	list, err := d.client.Do("ORIGIN", "LIST")
	require.NoError(f.t, err)
	for i, q := range queries {
		line := string(list.List[i].Text)
		assert.Equal(f.t, q.hidden, strings.Contains(line, "warning:"), "%s\n%s", q.sql, line)
		if !q.whole && !q.hidden {
			assert.NotContains(f.t, line, "`'", q.sql)
		}
	}
	if slices.ContainsFunc(queries, func(q forumQuery) bool { return q.hidden }) {
		d.await("HEALTH FINDINGS", "origin-depends")
	}
	for round, change := 0, ""; round <= rounds; round, change = round+1, f.change(migrates && round%2 == 1) {
		results := strings.Split(f.db.sql(change+strings.Join(selects, ";\nSELECT 'next';\n")), "next")
		require.Equal(f.t, "OK", d.do("ORIGIN", "SYNC", "30000"))
		values := strings.Fields(d.do(append([]string{"MGET"}, keys...)...))
		require.Len(f.t, values, len(keys), values)
		for i, value := range values {
			got := strings.FieldsFunc(value, func(r rune) bool { return strings.ContainsRune("[,]", r) })
			require.ElementsMatch(f.t, strings.Fields(results[i]), got, "%s after %s", selects[i], change)
		}
	}
}

// change returns a few writes, or else a migration.
func (f *forum) change(migration bool) (sql string) {
	if migration {
		return f.pick(f.function(), f.view(f.IntN(forumTables)))
	}
	for range 1 + f.IntN(3) {
		table := f.IntN(forumTables)
		sql += f.pick(f.row(table, f.number()), f.row(table, f.number()),
			fmt.Sprintf("DELETE FROM t%d WHERE id = %d;", table, f.number()),
			fmt.Sprintf("UPDATE t%d SET %s = %d WHERE id = %d;", table, f.pick("k", "ref"), f.number(), f.number()))
	}
	return sql
}
