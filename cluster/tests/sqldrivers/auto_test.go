//go:build interop

package sqldrivers

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
)

var shopRounds = flag.Int("shop.rounds", 20, "the number of random transactions beside depends auto")

// shopIDs is the number of rows in each table of the shop. At first, each column of a row has its id.
const shopIDs = 5

// shopTables are the tables of the shop, each with its columns after the id.
var shopTables = [][]string{
	{"customer", "referrer", "credit"}, {"orders", "customer", "state"}, {"item", "ord", "product"},
	{"product", "category", "price"}, {"category", "parent", "tax"}, {"review", "product", "customer"},
}

const shopViews = `
CREATE VIEW sale AS SELECT so.customer, si.product FROM orders so JOIN item si ON si.ord = so.id;
CREATE VIEW demand AS SELECT product, count(*) AS n FROM item GROUP BY product;`

// shopQueries return one column that is never NULL. whole are the tables that must invalidate all keys.
var shopQueries = []struct{ whole, sql string }{
	{"", "SELECT state FROM orders WHERE customer = $1"},
	{"", "SELECT credit FROM orders o, customer c WHERE c.id = o.customer AND o.id = $1"},
	{"", `SELECT price * 10 + tax FROM orders o JOIN item i ON i.ord = o.id JOIN product p ON p.id = i.product
		JOIN category c ON c.id = p.category WHERE o.customer = $1`},
	{"", `SELECT coalesce(product, -state, 0) FROM customer c LEFT JOIN orders o ON o.customer = c.id
		LEFT JOIN item i ON i.ord = o.id WHERE c.id = $1`},
	{"", "SELECT coalesce(tax, 0) FROM category c RIGHT JOIN product p ON c.id = p.category WHERE p.id = $1"},
	{"", "SELECT b.credit FROM customer a JOIN customer b ON b.id = a.referrer WHERE a.id = $1"},
	{"", "SELECT price FROM sale JOIN product p ON p.id = sale.product WHERE customer = $1"},
	{"", "SELECT n FROM product p JOIN demand d ON d.product = p.id WHERE category = $1"},
	{"", "SELECT (SELECT count(*) FROM review r WHERE r.product = p.id) AS n FROM product p WHERE category = $1"},
	{"", "SELECT price FROM product WHERE id IN (SELECT product FROM item WHERE ord = $1)"},
	{"", "SELECT price FROM product p WHERE EXISTS (SELECT 1 FROM review WHERE product = p.id AND customer = $1)"},
	{"", "SELECT id FROM orders o WHERE customer = $1 AND NOT EXISTS (SELECT 1 FROM item WHERE ord = o.id)"},
	{"", "SELECT tax FROM category WHERE id = (SELECT category FROM product WHERE id = $1)"},
	{"", `SELECT n FROM (SELECT customer, state AS n FROM orders UNION ALL SELECT customer, -product FROM review) u
		WHERE customer = $1`},
	{"", `WITH latest AS (SELECT id FROM orders WHERE customer = $1 ORDER BY id DESC LIMIT 1)
		SELECT product FROM latest JOIN item ON ord = latest.id`},
	{"", "SELECT count(*) FROM item JOIN review USING (product) WHERE ord = $1"},
	{"", "SELECT state FROM orders o LEFT JOIN customer c ON c.id = o.customer WHERE o.id = $1"},
	{"", "SELECT state FROM orders o LEFT JOIN customer c ON c.id = o.customer WHERE c.id = $1"},
	{"", `SELECT product FROM item i LEFT JOIN orders o ON o.id = i.ord LEFT JOIN customer c ON c.id = o.customer
		WHERE c.referrer = $1`},
	{"", "SELECT price FROM item i JOIN product p ON p.id = i.product WHERE ord = $1 AND p.id = $2"},
	{"", `SELECT count(*) + (SELECT count(*) FROM review WHERE customer = $1) AS n FROM orders WHERE customer = $1
		AND state BETWEEN 1 AND 3`},
	{"product", "SELECT id FROM (SELECT * FROM product ORDER BY price, id LIMIT 3) p WHERE category = $1"},
	{"product", "SELECT n FROM (SELECT id, rank() OVER (ORDER BY price) AS n FROM product) p WHERE id = $1"},
	{"customer", "SELECT credit FROM customer WHERE referrer = $1 AND credit > 1 OR id = 2"},
	{"product", "SELECT price FROM item i JOIN product p ON p.id = i.product + 1 WHERE ord = $1"},
	{"item", "SELECT id FROM product WHERE category = $1 AND id NOT IN (SELECT product FROM item)"},
	{"orders", "SELECT coalesce(credit, 0) FROM orders o LEFT JOIN customer c ON c.id = o.customer AND c.id = $1"},
	{"item orders", "SELECT state FROM orders o JOIN item ON ord = o.id WHERE customer = $1 AND product = $2"},
	{"review", `SELECT count(*) + (SELECT count(*) FROM review WHERE customer = $1) AS n FROM orders
		WHERE customer = $1 AND state = $2`},
	{"orders", "SELECT id FROM orders WHERE CASE WHEN id > 1 AND customer = $1 AND id < 9 THEN 0 ELSE 1 END = 1"},
	{"category", `WITH RECURSIVE up AS (SELECT id, parent FROM category WHERE id = $1
		UNION SELECT c.id, c.parent FROM category c JOIN up ON c.id = up.parent) SELECT id FROM up`},
}

// shop is a server that follows some of shopQueries with derived dependencies.
type shop struct {
	*duva
	db        *database
	keys, sql []string // each key, and the query for its value
	ids       []int    // the first star of each key
}

// openShop creates the tables, and follows either the queries with exact keys or the others.
func openShop(t *testing.T, db *database, exact bool) *shop {
	var setup string
	for _, table := range shopTables {
		setup += fmt.Sprintf("CREATE TABLE %s (id int PRIMARY KEY, %s int, %s int);", table[0], table[1], table[2])
		for id := 1; id <= shopIDs; id++ {
			setup += fmt.Sprintf("INSERT INTO %s VALUES (%d, %[2]d, %[2]d);", table[0], id)
		}
	}
	db.sql(setup + shopViews)
	s := &shop{db: db}
	var lines [][]string
	var whole []string
	for i, q := range shopQueries {
		if exact == (q.whole == "") {
			pattern := s.addKeys(fmt.Sprint("q", i), q.sql)
			lines = append(lines, db.line(pattern, "follow log ttl 0 absent 1h lag 1h verify 0 rows 999 depends auto",
				"get", q.sql))
			whole = append(whole, q.whole)
		}
	}
	s.duva, setup = start(t, lines...), ""
	for _, line := range lines {
		setup += s.do("ORIGIN", "SQL", line[1])
	}
	db.sql(setup)
	s.await("ORIGIN SYNC 30000", "^OK$")
	list, err := s.client.Do("ORIGIN", "LIST")
	require.NoError(t, err)
	for i, line := range list.List {
		assert.ElementsMatch(t, strings.Fields(whole[i]), wholeTables(string(line.Text)), "%s", line.Text)
	}
	return s
}

// wholeTables returns the tables of the shop that a line of ORIGIN LIST names without columns.
func wholeTables(line string) (names []string) {
	for _, table := range shopTables {
		if strings.Contains(strings.ReplaceAll(line, "`", ""), "depends '"+table[0]+"'") {
			names = append(names, table[0])
		}
	}
	return names
}

// addKeys adds all keys of a query, and returns their pattern.
func (s *shop) addKeys(prefix, sql string) (pattern string) {
	pattern, seconds := prefix+":*", 1
	if strings.Contains(sql, "$2") {
		pattern, seconds = prefix+":*:*", shopIDs
	}
	for i := range shopIDs * seconds {
		first, second := strconv.Itoa(1+i%shopIDs), strconv.Itoa(1+i/shopIDs)
		s.keys = append(s.keys, strings.Replace(strings.Replace(pattern, "*", first, 1), "*", second, 1))
		s.sql = append(s.sql, strings.NewReplacer("$1", first, "$2", second).Replace(sql))
		s.ids = append(s.ids, 1+i%shopIDs)
	}
	return pattern
}

// change runs some SQL, and compares each key with its query after ORIGIN SYNC. It returns the first stars of the keys
// that were invalidated.
func (s *shop) change(sql string) (invalidated []int) {
	results := strings.Split(s.db.sql(sql+strings.Join(s.sql, ";\nSELECT 'next';\n")), "next")
	require.Equal(s.t, "OK", s.do("ORIGIN", "SYNC", "30000"))
	cached := strings.Fields(s.do("KEYS", "*"))
	values := strings.Fields(s.do(append([]string{"MGET"}, s.keys...)...))
	require.Len(s.t, values, len(s.keys))
	for i, key := range s.keys {
		got := strings.FieldsFunc(values[i], func(r rune) bool { return strings.ContainsRune("[,]", r) })
		require.ElementsMatch(s.t, strings.Fields(results[i]), got, "%s after %s", s.sql[i], sql)
		if !slices.Contains(cached, key) && !slices.Contains(invalidated, s.ids[i]) {
			invalidated = append(invalidated, s.ids[i])
		}
	}
	return invalidated
}

// changeAtRandom calls change with transactions of up to so many writes.
func (s *shop) changeAtRandom(rounds, writes int) {
	r := rand.New(rand.NewPCG(1, 2))
	id := func() int { return 1 + r.IntN(shopIDs) }
	for range rounds {
		sql := "BEGIN;"
		for range 1 + r.IntN(writes) {
			table, row, kind := shopTables[r.IntN(len(shopTables))], id(), r.IntN(8)
			if kind > 3 {
				sql += fmt.Sprintf("UPDATE %s SET %s = %d WHERE id = %d;", table[0], table[1+kind%2], id(), row)
				continue
			}
			if sql += fmt.Sprintf("DELETE FROM %s WHERE id = %d;", table[0], row); kind > 0 {
				sql += fmt.Sprintf("INSERT INTO %s VALUES (%d, %d, %d);", table[0], row, id(), id())
			}
		}
		s.change(sql + "COMMIT;")
	}
}

func derivedKeysAreExact(t *testing.T, db *database) {
	s := openShop(t, db, true)
	s.change("")
	for _, table := range shopTables {
		sql := fmt.Sprintf("DELETE FROM %s WHERE id = 2; INSERT INTO %[1]s VALUES (2, 2, 2);", table[0])
		assert.Equal(t, []int{2}, s.change(sql), sql)
	}
	s.changeAtRandom(*shopRounds, 5)
}

func unprovenTablesInvalidateAllKeys(t *testing.T, db *database) {
	s := openShop(t, db, false)
	s.change("")
	s.changeAtRandom(*shopRounds/10, 12) // each round takes a second
}

const (
	castTables = `CREATE TABLE actor (id int PRIMARY KEY, name text);
		CREATE TABLE part (id int PRIMARY KEY, film int, actor int);
		INSERT INTO actor VALUES (1, 'Ada'), (2, 'Bob'); INSERT INTO part VALUES (2, 7, 1);`
	castQuery = "SELECT name FROM part JOIN actor ON actor.id = part.actor WHERE film = $1"
)

func dependenciesAreDerivedAgain(t *testing.T, db *database) {
	const view = "CREATE OR REPLACE VIEW roles AS SELECT film, name FROM part JOIN actor ON actor.id = "
	db.sql(castTables)
	for way := range strings.FieldsSeq(db.dialect("log yes", "log")) {
		db.sql(view + "part.actor")
		d := start(t, db.line("n:*", "ttl 0 lag 1h verify 0 depends auto follow "+way,
			"get", "SELECT name FROM roles WHERE film = $1"))
		for id, column := range []string{"part.actor", "part.id"} {
			db.sql(view + column)
			db.sql(d.do("ORIGIN", "SQL", "n:*"))
			d.await("ORIGIN SYNC 30000", "^OK$")
			d.expect("MGET n:7 n:07", db.sql("SELECT name FROM roles")+" "+absent)
			db.sql(fmt.Sprintf("UPDATE actor SET name = '%s' WHERE id = %d", way+column, id+1))
			d.expect("ORIGIN SYNC 30000", "OK")
			d.expect("GET n:7", way+column)
		}
	}
}

func aWideIDInvalidatesOnlyItsKeys(t *testing.T, db *database) {
	db.sql(strings.Replace(castTables, "id int", "id "+db.dialect("bigint", "bigint unsigned"), 1))
	d := follow(db, "depends auto get", castQuery)
	d.expect("GET n:7", "Ada")
	db.sql("INSERT INTO actor VALUES (3000000000, 'Cy'), (" + db.dialect("-9", "18") + "000000000000000000, 'Di')")
	d.expect("ORIGIN SYNC 30000", "OK")
	d.expect("KEYS *", "n:7")
	db.sql("UPDATE actor SET name = 'Eve'")
	d.expect("ORIGIN SYNC 30000", "OK")
	d.expect("GET n:7", "Eve")
}

func theFindingNamesTheCureForANewPartition(t *testing.T, db *database) {
	if db.product != postgres {
		t.Skip("only PostgreSQL has a replica identity for each partition")
	}
	db.sql("CREATE TABLE part (id int PRIMARY KEY, film int) PARTITION BY LIST (id)")
	d := follow(db, "depends auto get", "SELECT id FROM part WHERE film = $1")
	db.sql("CREATE TABLE late PARTITION OF part DEFAULT; INSERT INTO part VALUES (1, 1)")
	update := func() (invalidations float64) {
		d.expect("ORIGIN SYNC 30000", "OK")
		db.sql("UPDATE part SET film = film + 1")
		d.expect("ORIGIN SYNC 30000", "OK")
		return d.info("invalidated_unkeyed=")
	}
	for range 5 {
		update()
	}
	d.await("HEALTH FINDINGS", "origin-invalidated")
	d.expectMatch("HEALTH FINDINGS", "adding a partition.* ORIGIN SQL again")
	db.sql(d.do("ORIGIN", "SQL", "n:*"))
	assert.EqualValues(t, 5, update())
}

// check returns the output of --check, without MySQL's quotes.
func check(t *testing.T, lines ...[]string) string {
	args := append([]string{"--check", "--dir", t.TempDir()}, slices.Concat(lines...)...)
	return strings.ReplaceAll(output(t, exec.Command(porttest.Program(t), args...), ""), "`", "")
}

func wrongDependenciesAreReported(t *testing.T, db *database) {
	const part, actor = "part(film)", "actor(id) SELECT film FROM part WHERE actor = $1"
	db.sql(castTables)
	tests := []struct{ ofPart, ofActor, want string }{
		{part, actor, ""},
		{"part", "actor(id) SELECT DISTINCT p.film FROM actor a JOIN part p ON p.actor = a.id WHERE a.id = $1", ""},
		{"part(id)", actor, part},
		{"part(actor)", actor, part},
		{"part(id) SELECT film FROM part WHERE id = $1", actor, part},
		{part, "actor(id)", actor},
		{part, "actor(id) SELECT id FROM part WHERE actor = $1", actor},
		{part, "actor(id) SELECT film FROM part WHERE id = $1", actor},
		{part, "actor(id) SELECT actor FROM part WHERE film = $1", actor},
	}
	lines := [][]string{
		db.line("auto:*", "follow log depends auto get", castQuery),
		db.line("two:*:*", "follow log depends part(actor,film) depends actor get", castQuery+" AND actor = $2"),
	}
	for i, tt := range tests {
		lines = append(lines, db.line(fmt.Sprint("n", i, ":*"), "follow log get", castQuery,
			"depends", tt.ofPart, "depends", tt.ofActor))
	}
	out := check(t, lines...)
	assert.Contains(t, out, "origin auto:*: depends '"+part+"' depends '"+actor+"'\n")
	assert.Contains(t, out, "needs depends 'part(film,actor)'")
	for i, tt := range tests {
		_, warning, _ := strings.Cut(out, fmt.Sprint("warning: origin n", i, ":*: "))
		warning, _, _ = strings.Cut(warning, "'\n")
		_, needed, _ := strings.Cut(warning, "needs depends '")
		assert.Equal(t, tt.want, needed, "%+v", tt)
	}
	d := follow(db, "depends part(id) depends actor get", castQuery)
	d.expectMatch("ORIGIN LIST", "  up  .*warning: depends for .?part")
	d.await("HEALTH FINDINGS", "origin-depends")
}

func functionsAreReportedAndAutoMayBeATable(t *testing.T, db *database) {
	const get = "SELECT name_of(actor) FROM part WHERE film = $1"
	db.sql(castTables + "CREATE FUNCTION name_of(a int) RETURNS text " + db.dialect("STABLE", "READS SQL DATA") +
		" RETURN (SELECT name FROM actor WHERE id = a)")
	out := check(t, db.line("a:*", "follow log depends auto get", get),
		db.line("b:*", "follow log depends auto depends actor get", get))
	assert.Regexp(t, `warning: origin a:\*: .* the function name_of`, out)
	assert.Contains(t, out, "origin b:*: depends 'part(film)' depends 'actor'\n")
	assert.NotContains(t, out, "warning: origin b:*: ")

	db.sql("CREATE TABLE auto (id int PRIMARY KEY); INSERT INTO auto VALUES (7)")
	d := follow(db, "depends auto get", "SELECT id FROM auto WHERE id = $1")
	d.expect("GET n:07", "7")
	assert.NotContains(t, d.do("ORIGIN", "LIST"), "depends")
}
