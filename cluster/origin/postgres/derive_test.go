//go:build interop

package postgres

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/postgres/pgtest"
)

const derivedSchema = `
CREATE COLLATION loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
CREATE DOMAIN code AS varchar(9);
CREATE TABLE a (dropped int, id int PRIMARY KEY, k int, s code, n numeric(5, 2), l text COLLATE loose, c char(3),
	g int GENERATED ALWAYS AS (k + 1) STORED);
ALTER TABLE a DROP dropped;
CREATE TABLE b (id bigint PRIMARY KEY, a int);
CREATE TABLE "Odd (" (":x y" int);
CREATE TABLE parted (a int, year int) PARTITION BY LIST (year);
CREATE TABLE old PARTITION OF parted FOR VALUES IN (1);
CREATE TABLE guarded (id int, k int);
ALTER TABLE guarded ENABLE ROW LEVEL SECURITY;
CREATE POLICY p ON guarded USING (id IN (SELECT a FROM parted));
CREATE TABLE hidden (id int, k int);
CREATE EXTENSION tablefunc; CREATE EXTENSION unaccent; CREATE EXTENSION pg_trgm;
CREATE FUNCTION reads(int, int) RETURNS int STABLE LANGUAGE sql RETURN (SELECT max(a) FROM b);
CREATE FUNCTION lies() RETURNS int IMMUTABLE LANGUAGE sql RETURN (SELECT max(a) FROM b);
CREATE FUNCTION lazy(n int DEFAULT reads(1, 1)) RETURNS int IMMUTABLE LANGUAGE sql RETURN n;
CREATE FUNCTION quoted(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT a FROM b WHERE id = $1';
CREATE FUNCTION block() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT max(k) FROM SHOWN); END';
CREATE FUNCTION passes() RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT reads(1, 1)';
CREATE FUNCTION honest(a text, b date) RETURNS text IMMUTABLE LANGUAGE sql AS $$SELECT concat(
	public.unaccent('public.unaccent', a), extract(year FROM b), NULL IS DISTINCT FROM b) FROM unnest(ARRAY[a]) reads$$;
CREATE AGGREGATE total(int) (sfunc = int4pl, stype = int, combinefunc = reads);
CREATE VIEW shown AS TABLE hidden;
CREATE ROLE reader LOGIN REPLICATION PASSWORD 'secret';
GRANT SELECT ON a, b, "Odd (", parted, guarded, shown TO reader`

// harmless has many kinds of expressions that read no table.
const harmless = `unaccent(s), s % s, now() - make_interval(k), current_date, to_char(now(), s), concat(s, k), s || k,
json_agg(json_build_object(s, a)), count(*) FILTER (WHERE k > 0), rank() OVER (ORDER BY k), grouping(id), random(),
CASE k WHEN 1 THEN 2 END, coalesce(k, 0), nullif(k, 0), least(k, 0), (ARRAY[k])[1], ARRAY[k]::text[], k::text::code,
(k, id) < (1, 2), (ROW(1, k)::b).a, (k IN (1, 2)) IS TRUE, s COLLATE loose, make_interval(days => k), current_user,
to_tsvector(s) @@ websearch_to_tsquery(s), to_jsonb(a), array_to_string(ARRAY[k], s), date_trunc(s, now())::date,
(SELECT max(v) FROM (VALUES (1), (2)) x (v)), (SELECT max(v) FROM generate_series(1, k) v), current_setting(s)`

func TestFollowDerivesOnlyWhatTheTreeProves(t *testing.T) {
	t.Parallel()
	db := pgtest.Start(t, "wal_level = logical")
	db.SQL(derivedSchema)
	const viaA = " SELECT k FROM a WHERE id = $1"
	const through = "a(k)the query may read tables without depends through "
	const optional = "b LEFT JOIN a ON a.id = b.a AND k = $1 WHERE "
	tests := []struct{ from, want string }{
		{"a LEFT JOIN b USING (id) WHERE id = $1", "a(id); b(id)"},
		{"a FULL JOIN b ON b.a = a.id WHERE k = $1", "a(k); b"},
		{"a FULL JOIN b ON b.a = a.id AND k = $1", "a; b"},
		{"a, LATERAL (SELECT FROM b WHERE b.a = a.id LIMIT 3) x WHERE a.id = $1", "a(id); b(a)"},
		{"a, unnest(ARRAY(SELECT id FROM b WHERE b.a = a.id)) x WHERE k = $1", "a(k); b(a)" + viaA},
		{"a WHERE (id, k) IN (SELECT a, $1::int FROM b)", "a(k); b(a)" + viaA},
		{"a WHERE k = $1 AND id = ALL (SELECT a FROM b)", "a(k); b"},
		{"a WHERE k = $1 AND id = (SELECT a FROM b)", "a(k); b"},
		{"a WHERE k = $1 GROUP BY (SELECT max(k) FROM a)", "a"},
		{"a WHERE k = $1 LIMIT (SELECT max(k) FROM a)", "a"},
		{"a JOIN parted p ON p.a = id WHERE k = $1 AND year = 2", "a(k); parted(a)" + viaA},
		{"(SELECT DISTINCT ON (s) k FROM a) x WHERE k = $1", "a"},
		{"(SELECT k FROM a OFFSET 1) x WHERE k = $1", "a"},
		{"(SELECT k, count(*) FROM a GROUP BY k) x WHERE k = $1", "a(k)"},
		{"(SELECT k, count(*) FROM a GROUP BY ROLLUP (k)) x WHERE k = $1", "a"},
		{"(SELECT k FROM a EXCEPT SELECT a FROM b) x WHERE k = $1", "a(k); b(a)"},
		{"b WHERE EXISTS (SELECT count(*) FROM a WHERE a.id = b.a AND k = $1)", "b; a(k)"},
		{"a WHERE s = $1", "a(s)"},
		{"a WHERE n = $1", "a(n) SELECT $1::numeric"},
		{"a WHERE l = $1", "a"},
		{"a WHERE s = $1 COLLATE loose", "a"},
		{"a WHERE s::bpchar = $1", "a"},
		{"a WHERE g = $1", "a"},
		{"a WHERE k = $1::text::int", "a"},
		{"a WHERE k >= $1", "a"},
		{"a WHERE k = ANY ($1)", "a"},
		{`"Odd (" AS ":rtekind" WHERE ":x y" = $1`, `"Odd ("(:x y)`},
		{"guarded JOIN b USING (id) WHERE k = $1", "guarded(k); parted; b"},
		{"shown JOIN b USING (id) WHERE k = $1", "hidden(k); b"},
		{"b LEFT JOIN a ON a.id = b.a WHERE a.id = $1", "b(a); a(id)"},
		{"a RIGHT JOIN b ON a.id = b.a WHERE k = $1", "b(a)" + viaA + "; a(k)"},
		{optional + "s IS NOT NULL", "b(a)" + viaA + "; a(k)"},
		{optional + "n > 0", "b(a)" + viaA + "; a(k)"},
		{optional + "s IS NULL", "b; a(k)"},
		{optional + "n IS DISTINCT FROM 0", "b; a(k)"},
		{optional + "ARRAY[n] || n <> ARRAY[0.]", "b; a(k)"},
		{"a JOIN b USING (id) WHERE k = $1", "a(k); b(id)" + viaA + "::bigint"},
		{"(WITH unused AS (TABLE a) TABLE a) x WHERE k = $1", "a(k)"},
		{"(SELECT " + harmless + " FROM a WHERE k = $1 GROUP BY id) x", "a(k)"},
		{"a, pg_class WHERE k = $1", through + "the relation pg_class"},
		{"a, crosstab(s) x (id int, n int) WHERE k = $1", through + "the function crosstab(text)"},
		{"a, currval(id) WHERE k = $1", through + "the function currval(regclass)"},
		{"a, pg_relation_size(id, s) WHERE k = $1", through + "the function pg_relation_size(regclass,text)"},
		{"a, lies() WHERE k = $1", through + "the function lies()"},
		{"a, quoted(id) WHERE k = $1", through + "the function quoted(integer)"},
		{"a, block() WHERE k = $1", through + "the function block()"},
		{"a, passes() WHERE k = $1", through + "the function passes()"},
		{"a, honest(s, current_date) WHERE k = $1", "a(k)"},
		{"a, lazy() WHERE k = $1", through + "the function reads(integer,integer)"},
		{"(SELECT total(id) FROM a WHERE k = $1) x", through + "the function reads(integer,integer)"},
	}
	var lines []string
	for i, tt := range tests {
		lines = append(lines, fmt.Sprintf("n%d:* %s follow log depends auto get 'SELECT 1 FROM %s'",
			i, strings.Replace(db.URL(""), "//postgres:", "//reader:", 1), strings.ReplaceAll(tt.from, "\n", " ")))
	}
	origins := openLines(t, db, lines...)
	for i, fault := range driver.Examine(origins) {
		derived, warning := origin.Dependencies(origins[i])
		derived = strings.NewReplacer("' depends '", "; ", "depends '", "", "'", "").Replace(derived)
		assert.Equal(t, tests[i].want, derived+warning, tests[i].from)
		assert.ErrorContains(t, fault, "ORIGIN SQL", tests[i].from)
	}
}

func TestFollowDerivesAgainForASwappedTableOrANewPolicy(t *testing.T) {
	t.Parallel()
	db := pgtest.Start(t, "wal_level = logical")
	db.SQL(derivedSchema)
	reader := strings.Replace(db.URL(""), "//postgres:", "//reader:", 1)
	const options = " follow log depends auto get 'SELECT 1 FROM b JOIN shown USING (id) WHERE id = $1'"
	all := watch(t, db, "n:* "+reader+options, "m:* "+reader+options+" primary URL")
	w := all[0]
	setUp(all...)
	assert.Equal(t, "n:1", w.after("INSERT INTO hidden VALUES (1)"))
	assert.Equal(t, "all", w.after("ALTER TABLE hidden RENAME TO former; CREATE TABLE hidden (id int)"))
	assert.Equal(t, "n:2", w.after("INSERT INTO former VALUES (2); INSERT INTO hidden VALUES (3)"))

	db.SQL("ALTER TABLE b ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON b USING (EXISTS (TABLE parted))")
	w.awaitLost("ORIGIN SQL")
	setUp(all...)
	assert.Equal(t, "all", w.after("INSERT INTO parted VALUES (1, 1)"))
	_, warning := all[1].Dependencies()
	assert.Contains(t, warning, "different roles")
}

func TestFollowJudgesAReplacedFunctionAgain(t *testing.T) {
	db := startLogical(t)
	const replace = "CREATE OR REPLACE FUNCTION "
	db.SQL(replace + "rate() RETURNS int IMMUTABLE LANGUAGE sql RETURN 1;" +
		replace + "gross(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 * RATE()'")
	const line = " URL follow log get 'SELECT gross(id), upper(v::varchar) FROM t WHERE id = $1' depends "
	all := watch(t, db, "a:*"+line+"auto", "b:*"+line+"t(id)")
	setUp(all...)
	for _, tt := range []struct{ sql, warning string }{
		{"rate() RETURNS int IMMUTABLE LANGUAGE sql RETURN 2", "^$"},
		{"gross(int) RETURNS int STABLE LANGUAGE sql AS 'SELECT max(id) FROM t'", "the function gross"},
		{"gross(int) RETURNS int IMMUTABLE LANGUAGE sql RETURN 3", "^$"},
		{"upper(varchar) RETURNS text STABLE LANGUAGE sql AS 'SELECT max(v) FROM t'", "the function upper"},
	} {
		db.SQL(replace + tt.sql)
		for _, w := range all {
			assert.Equal(t, "all", w.after(""), tt.sql)
			_, warning := w.Dependencies()
			assert.Regexp(t, tt.warning, warning, tt.sql)
		}
	}
}

func TestFollowNoticesAChangeOfTextSearch(t *testing.T) {
	db := startLogical(t)
	db.SQL(`CREATE TEXT SEARCH CONFIGURATION my (COPY = english); CREATE TEXT SEARCH DICTIONARY own (TEMPLATE = simple);
		CREATE FUNCTION words(text) RETURNS tsvector IMMUTABLE LANGUAGE sql AS $$SELECT to_tsvector('my', $1)$$`)
	line := func(pattern, value string) string {
		return pattern + ` URL follow log depends auto get "SELECT ` + value + ` FROM t WHERE id = $1"`
	}
	all := watch(t, db, line("a:*", "to_tsvector('my', v)"), line("b:*", "words(v)"),
		line("c:*", "to_tsvector('english', v)"), line("d:*", "v"))
	setUp(all...)
	for _, change := range []string{
		"CONFIGURATION my ALTER MAPPING FOR asciiword WITH own",
		"DICTIONARY own (STOPWORDS = english)",
		"CONFIGURATION my DROP MAPPING FOR asciiword",
	} {
		db.SQL("ALTER TEXT SEARCH " + change)
		for i, want := range []string{"all", "all", "all", ""} {
			assert.Equal(t, want, all[i].after(""), change)
		}
	}
	db.SQL("UPDATE t SET v = 'cats' WHERE id = 1")
	for i, want := range []string{"a:1", "b:1", "c:1", "d:1"} {
		assert.Equal(t, want, all[i].after(""))
		_, warning := all[i].Dependencies()
		assert.Empty(t, warning)
	}
}

func TestFollowLooksUpValuesThatAreTooWideForTheirPartner(t *testing.T) {
	db := startLogical(t)
	db.SQL("CREATE TABLE wide (id bigint PRIMARY KEY); ALTER TABLE t ADD narrow smallint DEFAULT 7")
	const get = "SELECT 1 FROM t JOIN wide ON wide.id = narrow WHERE t.id = $1"
	w := watch(t, db, "t:* URL follow log depends auto get '"+get+"'")[0]
	setUp(w)
	assert.Empty(t, w.after("INSERT INTO wide VALUES (3000000000)"))
	assert.Equal(t, "t:1 t:2", w.after("INSERT INTO wide VALUES (7)"))
}

func TestFollowLooksUpOnlyTimesThatTheServerReadsBack(t *testing.T) {
	db := startLogical(t, "timezone = 'Asia/Kolkata'")
	db.SQL(`ALTER TABLE t ADD at timestamptz DEFAULT '2026-03-04 05:00+00', ADD day date DEFAULT '2026-03-04';
		CREATE TABLE ats (at timestamptz PRIMARY KEY); CREATE TABLE days (day date PRIMARY KEY)`)
	tests := []struct{ style, column, want string }{
		{"ISO,DMY", "at", "k:1 k:2"}, {"SQL,DMY", "at", "all"}, {"SQL,DMY", "day", "k:1 k:2"},
		{"German,MDY", "day", "all"},
	}
	for _, tt := range tests {
		named := strings.NewReplacer("@", tt.column).Replace
		line := db.URL("options=-cdatestyle%3D"+tt.style) +
			named(" follow log get 'SELECT 1 FROM t JOIN @s USING (@) WHERE id = $1' depends ")
		for _, depends := range []string{"auto", "t(id) depends '@s(@) SELECT id FROM t WHERE @ = $1'"} {
			w := watch(t, db, "k:* "+line+named(depends))[0]
			setUp(w)
			assert.Equal(t, tt.want, w.after(named("DELETE FROM @s; INSERT INTO @s SELECT min(@) FROM t")), "%v", tt)
			w.Close()
		}
	}
}

func TestFollowKeepsTheTriggerOfAWholeTableUntilItHasABetterOne(t *testing.T) {
	db := startLogical(t)
	db.SQL("CREATE TABLE post (id int, author int)")
	const line = "t:* URL follow yes get 'SELECT 1 FROM post LEFT JOIN t ON t.id = author WHERE t.id = $1' depends "
	former := watch(t, db, line+"post depends t(id)")[0] // as release 0.5.0 derives them
	setUp(former)
	former.Close()
	w := watch(t, db, line+"auto")[0]
	w.awaitFollowed()
	assert.Equal(t, "all", w.after("INSERT INTO post VALUES (1, 1)"))
	setUp(w)
	assert.Equal(t, "t:2", w.after("INSERT INTO post VALUES (2, 2)"))
}
