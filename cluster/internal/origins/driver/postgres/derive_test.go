//go:build interop

package postgres

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/internal/origins/driver"
	"duva/cluster/internal/origins/freshness"
	"duva/cluster/origin/pgwire/pgtest"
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
CREATE VIEW shown AS TABLE hidden;
CREATE ROLE reader LOGIN REPLICATION PASSWORD 'secret';
GRANT SELECT ON a, b, "Odd (", parted, guarded, shown TO reader`

func TestFollowDerivesOnlyWhatTheTreeProves(t *testing.T) {
	t.Parallel()
	db := pgtest.Start(t, "wal_level = logical")
	db.SQL(derivedSchema)
	const viaA = " SELECT k FROM a WHERE id = $1"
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
		{"a, pg_class WHERE k = $1", "a(k)the query may read tables without depends through the relation pg_class"},
	}
	var lines []string
	for i, tt := range tests {
		lines = append(lines, fmt.Sprintf("n%d:* %s follow log depends auto get 'SELECT 1 FROM %s'",
			i, strings.Replace(db.URL(""), "//postgres:", "//reader:", 1), tt.from))
	}
	origins := openLines(t, db, lines...)
	for i, fault := range driver.Examine(origins) {
		derived, warning := freshness.Dependencies(origins[i])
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
