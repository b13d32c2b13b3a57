//go:build interop

package postgres

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin/driver"
	"duva/cluster/origin/postgres/pgtest"
)

const tenantSchema = `CREATE SCHEMA acme; CREATE TABLE acme.t (LIKE t INCLUDING ALL);
CREATE TABLE link (id int PRIMARY KEY, t int); CREATE TABLE acme.link (LIKE link INCLUDING ALL);
INSERT INTO link VALUES (1, 7); INSERT INTO acme.link VALUES (2, 7)`

const linkQuery = " get 'SELECT v FROM link JOIN t ON t.id = link.t WHERE link.id = $1' depends auto"

func TestFollowResolvesNamesAsTheLoadsDo(t *testing.T) {
	inBothModes(t, func(t *testing.T, db *pgtest.Server, mode string) {
		db.SQL(tenantSchema)
		follow := map[string]string{"log": " follow log primary URL", "yes": " follow URL"}[mode]
		acme := db.URL("schema=acme")
		lines := []string{
			"a:* " + acme + linkQuery + follow, "p:* URL" + linkQuery + follow, "t:* " + acme + " table t" + follow,
		}
		all := watch(t, db, lines...)
		setUp(all...)
		assert.Equal(t, []error{nil, nil, nil}, driver.Examine(openLines(t, db, lines...)))
		db.SQL("INSERT INTO acme.t VALUES (7)")
		for i, want := range []string{"a:2", "", "t:7"} {
			assert.Equal(t, want, all[i].after(""))
		}
		db.SQL("INSERT INTO public.t VALUES (7)")
		for i, want := range []string{"", "p:1", ""} {
			assert.Equal(t, want, all[i].after(""))
		}
	})
}

func TestFollowNoticesANewSearchPathOfTheRole(t *testing.T) {
	db := startLogical(t)
	db.SQL(tenantSchema + "; CREATE PUBLICATION duva FOR TABLE acme.t, acme.link")
	w := watch(t, db, "n:* URL follow log"+linkQuery)[0]
	setUp(w)
	assert.Equal(t, "all", w.after("ALTER ROLE postgres SET search_path = acme"))
	assert.Equal(t, "n:2", w.after("INSERT INTO acme.t VALUES (7, 'new')"))
	w.awaitValue("n:2", "new")
}

func TestFollowRefusesAnotherRoleThatLoadsOtherTables(t *testing.T) {
	db := startLogical(t)
	db.SQL(`CREATE USER app PASSWORD 'secret'; CREATE SCHEMA AUTHORIZATION app;
		CREATE TABLE link (id int PRIMARY KEY, t int); GRANT SELECT ON t, link TO app`)
	app := strings.Replace(db.URL(""), "postgres:secret", "app:secret", 1) + " follow log primary URL"
	lines := []string{"n:* " + app + linkQuery, "t:* " + app + " table t"}
	all := watch(t, db, lines...)
	setUp(all...)
	db.SQL("CREATE TABLE app.t (LIKE t INCLUDING ALL); GRANT SELECT ON app.t TO app")
	for i, fault := range driver.Examine(openLines(t, db, lines...)) {
		assert.ErrorContains(t, fault, "loads read app.t")
		all[i].awaitLost("loads read app.t")
	}
}
