//go:build interop

package postgres

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// The tables t0, t1 and so on have the columns id, a, b and z. Ids and stars have randomValues values, from 1.
const (
	randomTables  = 4
	randomValues  = 3
	randomQueries = 40
)

// maker makes a random schema, and queries and writes for it.
type maker struct {
	*rand.Rand
	aliases int
	wide    [randomTables]bool // the column b is a bigint
}

func (m *maker) pick(texts ...string) string { return texts[m.IntN(len(texts))] }

func (m *maker) column(aliases ...string) string { return m.pick(aliases...) + m.pick(".a", ".b") }

// schema creates the tables in the schema acme. Each has a namesake in public.
func (m *maker) schema() string {
	sql := `CREATE EXTENSION tablefunc; CREATE EXTENSION unaccent; CREATE SCHEMA acme; SET search_path = acme, public;`
	for i := range randomTables {
		b := m.pick("smallint", "int", "bigint")
		m.wide[i] = b == "bigint"
		table := fmt.Sprintf("CREATE TABLE t%d (id int PRIMARY KEY, a int, b %s, z timestamptz)", i, b)
		sql += strings.Replace(table, "TABLE ", "TABLE public.", 1) + ";" + table
		if m.IntN(3) == 0 {
			sql += fmt.Sprintf(" PARTITION BY HASH (id); CREATE TABLE part%d PARTITION OF t%[1]d "+
				"FOR VALUES WITH (MODULUS 1, REMAINDER 0)", i)
		}
		sql += ";"
		for id := 1; id <= randomValues; id++ {
			sql += m.insertion(i, id)
		}
	}
	return sql + `CREATE FUNCTION pure(n bigint) RETURNS bigint IMMUTABLE LANGUAGE sql RETURN n + 1;
		CREATE FUNCTION later(n bigint) RETURNS bigint IMMUTABLE LANGUAGE sql RETURN n;
		CREATE FUNCTION reads(n bigint) RETURNS bigint STABLE LANGUAGE sql AS 'SELECT b FROM t0 WHERE id = n';
		CREATE VIEW v AS SELECT x.a, y.b, y.z FROM t1 x LEFT JOIN t2 y ON y.a = x.b;`
}

func (m *maker) insertion(table, id int) string {
	b := m.pick("1", "2", "3", "1", "2", "3", "NULL")
	if m.wide[table] && m.IntN(6) == 0 {
		b = "3000000000"
	}
	return fmt.Sprintf("INSERT INTO t%d VALUES (%d, %s, %s, '2026-03-04 0%d:00+00');",
		table, id, m.pick("1", "2", "3", "1", "2", "3", "NULL"), b, m.IntN(randomValues))
}

// writes returns a transaction. Most change one table, so that the keys of other tables do not hide a missed one.
func (m *maker) writes() string {
	sql, table := "BEGIN;", m.IntN(randomTables)
	for range 1 + m.IntN(2) {
		id := 1 + m.IntN(randomValues)
		if sql += fmt.Sprintf("DELETE FROM t%d WHERE id = %d;", table, id); m.IntN(5) > 0 {
			sql += m.insertion(table, id)
		}
		if m.IntN(3) == 0 {
			table = m.IntN(randomTables)
		}
	}
	return sql + "COMMIT;"
}

// source returns an item of a FROM clause, and its alias.
func (m *maker) source(depth int) (sql, alias string) {
	switch kind := m.IntN(30); {
	case kind == 0:
		sql = "(SELECT *, NULL::timestamptz z " +
			"FROM crosstab('SELECT id, 1, b::bigint FROM t3 ORDER BY 1') c (a int, b bigint))"
	case kind < 3:
		sql = "v"
	case depth == 0 || kind > 10:
		sql = fmt.Sprint("t", m.IntN(randomTables))
	case kind < 6:
		sql = "(" + m.query(0, m.IntN(2) == 0) + m.pick(" UNION ", " UNION ALL ", " EXCEPT ") + m.query(0, true) + ")"
	default:
		form := m.pick("(%s)", "(%s ORDER BY 1, 2, 3 LIMIT 2)", "(%s GROUP BY 1, 2, 3)", "(WITH w AS (%s) TABLE w)")
		sql = fmt.Sprintf(form, m.query(0, m.IntN(3) == 0))
	}
	m.aliases++
	alias = fmt.Sprint("x", m.aliases)
	return sql + " " + alias, alias
}

// condition returns a condition for some aliases.
func (m *maker) condition(depth int, aliases []string) string {
	column := m.column(aliases...)
	if depth > 0 && m.IntN(3) == 0 {
		form := m.pick("%s IN (SELECT a FROM (%s) q)", "%s NOT IN (SELECT a FROM (%s) q)",
			"EXISTS (SELECT FROM (%[2]s) q WHERE q.b = %[1]s)", "NOT EXISTS (SELECT FROM (%[2]s) q WHERE q.b = %[1]s)")
		return fmt.Sprintf(form, column, m.query(0, m.IntN(3) == 0))
	}
	return fmt.Sprintf(m.pick("%s IS NULL", "%s IS NOT NULL", "%s < 3", "%s IS DISTINCT FROM 1", "coalesce(%s, 0) < 3",
		"(%s = 1) IS NOT TRUE", "pure(%s) > 2", "later(%s) > 1", "reads(%s) > 1", "unaccent(%s::text) <> '1'"), column)
}

// query returns a query for the columns a, b and z. If starred is set, it compares a column with $1.
func (m *maker) query(depth int, starred bool) string {
	from, first := m.source(depth)
	aliases, where := []string{first}, "true"
	for range depth + m.IntN(2) {
		source, alias := m.source(depth)
		on := m.column(alias) + " = " + m.column(aliases...)
		if m.IntN(6) == 0 {
			on = alias + ".z = " + m.pick(aliases...) + ".z"
		}
		if aliases = append(aliases, alias); m.IntN(4) == 0 {
			on += " AND " + m.column(aliases...) + " = $1::int"
		}
		kind := m.pick("INNER", "INNER", "LEFT", "LEFT", "LEFT", "LEFT", "RIGHT", "FULL")
		from += " " + kind + " JOIN " + source + " ON " + on
	}
	if starred && (!strings.Contains(from, "$1") || m.IntN(2) == 0) {
		where = m.column(aliases...) + " = $1::int"
	}
	if m.IntN(2) == 0 {
		where += m.pick(" AND ", " AND ", " AND ", " AND ", " OR ") + m.condition(depth, aliases)
	}
	return fmt.Sprintf("SELECT %s a, %s b, %s.z FROM %s WHERE %s",
		m.column(aliases...), m.column(aliases...), m.pick(aliases...), from, where)
}

func TestFollowKeepsRandomQueriesFreshOrWarns(t *testing.T) {
	t.Parallel()
	for i := range uint64(simtest.Seeds(2)) {
		seed := *simtest.FirstSeed + i
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { followRandomQueries(t, seed) })
	}
}

func followRandomQueries(t *testing.T, seed uint64) {
	const path = "SET search_path = acme, public;"
	m := &maker{Rand: rand.New(rand.NewPCG(seed, 0))}
	db := startLogical(t, "jit = off", "timezone = 'Asia/Kolkata'", "datestyle = "+m.pick("ISO", "ISO", "SQL"))
	db.SQL(m.schema())
	follow := []string{"follow URL", "follow log primary URL"}[seed%2]
	var lines []string
	var everything string // returns the value of each key
	for i := range randomQueries {
		get := "SELECT concat('=', string_agg(concat(a, ':', b), ',' ORDER BY a, b)) FROM (" + m.query(1, true) + ") q"
		lines = append(lines, fmt.Sprintf(`q%d:* %s %s timeout 1m depends auto get "%s"`,
			i, db.URL("options=-csearch_path%3Dacme,public"), follow, get))
		for star := 1; star <= randomValues; star++ {
			everything += strings.ReplaceAll(get, "$1", strconv.Itoa(star)) + ";"
		}
	}
	all, setup := watch(t, db, lines...), ""
	for _, w := range all {
		sql, err := w.setupSQL()
		require.NoError(t, err, w.Settings.Get)
		setup += sql
	}
	db.SQL(setup)
	for _, w := range all {
		w.awaitLost("<nil>")
	}

	cache, hits, reading := map[string]string{}, 0, regexp.MustCompile("crosstab|reads")
	rounds := 4 + simtest.Rounds(12) // a round takes a second, because all keys are invalidated no more often
	for round := range rounds {
		change := m.writes()
		if round == rounds/2 {
			change += "CREATE OR REPLACE FUNCTION later(n bigint) RETURNS bigint STABLE LANGUAGE sql RETURN reads(n);"
			reading = regexp.MustCompile("crosstab|reads|later")
		}
		values := strings.Split(db.SQL(path+change+everything), "\n")
		synced := make(chan error, len(all))
		for _, w := range all {
			w.Sync(func(err error) { synced <- err })
		}
		for range all {
			require.NoError(t, <-synced)
		}
		for i, w := range all {
			derived, warning := w.Dependencies()
			reads := reading.MatchString(w.Settings.Get)
			require.Equal(t, reads, warning != "", "%s has the warning %q", w.Settings.Get, warning)
			require.NotContains(t, derived, "unknown", w.Settings.Get)
			reports := strings.Fields(w.take())
			for star := 0; star < randomValues && !reads; star++ {
				key := fmt.Sprintf("q%d:%d", i, star+1)
				if cache[key] == "" || slices.Contains(reports, key) || slices.Contains(reports, "all") {
					value, err := w.get(key)
					require.NoError(t, err, w.Settings.Get)
					cache[key] = value
				} else if len(reports) > 0 {
					hits++
				}
				require.Equal(t, values[i*randomValues+star], cache[key],
					"%s after %s\n%s\n%s\nrepeat with -sim.from %d", key, change, w.Settings.Get, derived, seed)
			}
		}
	}
	assert.Positive(t, hits, "some changes must spare some keys of their lines")
}
