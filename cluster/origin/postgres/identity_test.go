//go:build interop

package postgres

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestOriginSQLChoosesTheCheapestIdentity(t *testing.T) {
	db := startLogical(t)
	tables := []struct{ name, columns, sql, want string }{
		{"plain", "k int NOT NULL", "whole old row", "f|1"},
		{"indexed", "k text NOT NULL, UNIQUE (k, id)", `USING INDEX "indexed_k_id_key"`, "i|2"},
		{"derived", "k int NOT NULL, UNIQUE (k, id), g int GENERATED ALWAYS AS (id) STORED", "USING INDEX", "i|2"},
		{"nullable", "k int, UNIQUE (k, id)", "whole old row", "f|2"},
		{"blind", "k int, g int GENERATED ALWAYS AS (id) STORED", "RAISE WARNING", "d|1"},
	}
	var lines []string
	for _, tt := range tables {
		named := strings.NewReplacer("@", tt.name).Replace
		db.SQL(named("CREATE TABLE @ (id int PRIMARY KEY, " + tt.columns + "); INSERT INTO @ VALUES (1, 1)"))
		lines = append(lines, named(`@:* URL get 'SELECT id FROM @ WHERE k = $1' depends @(k) follow log`))
	}
	all := watch(t, db, lines...)
	for i, tt := range tables {
		sql, err := all[i].setupSQL()
		require.NoError(t, err)
		assert.Contains(t, sql, tt.sql)
	}
	setUp(all...)
	for i, tt := range tables {
		assert.Equal(t, tt.want, db.SQL("SELECT concat(relreplident, '|', count(*)) FROM pg_class JOIN pg_index "+
			"ON indrelid = oid WHERE relname = '"+tt.name+"' GROUP BY relreplident"), tt.name)
		if tt.name != "blind" {
			assert.Equal(t, tt.name+":1 "+tt.name+":2", all[i].after("UPDATE "+tt.name+" SET k = 2 WHERE id = 1"))
		}
	}
}

func TestOriginSQLKeepsTheIdentityOfOtherLines(t *testing.T) {
	db := startLogical(t)
	db.SQL("CREATE TABLE u (id int PRIMARY KEY, a int NOT NULL, b int NOT NULL, UNIQUE (a, id), UNIQUE (b, id))")
	db.SQL("INSERT INTO u VALUES (1, 1, 1)")
	all := watch(t, db, "a:* URL get 'SELECT id FROM u WHERE a = $1' depends u(a) follow log",
		"b:* URL get 'SELECT id FROM u WHERE b = $1' depends u(b) follow log")
	both := ""
	for _, w := range all {
		sql, err := w.setupSQL()
		require.NoError(t, err)
		both += sql
	}
	db.SQL(both + both)
	all[0].awaitFollowed()
	all[1].awaitFollowed()
	assert.Equal(t, "a:1 a:2", all[0].after("UPDATE u SET a = 2, b = 3"))
	assert.Equal(t, "b:1 b:3", all[1].after(""))
}

func TestPoliciesAndRightsCountAsTheSchema(t *testing.T) {
	db := startLogical(t)
	const function = "CREATE OR REPLACE FUNCTION shown(int) RETURNS bool LANGUAGE sql RETURN "
	db.SQL(`CREATE USER app REPLICATION PASSWORD 'secret'; GRANT SELECT ON t TO app; CREATE ROLE staff;
		CREATE PUBLICATION duva FOR TABLE t;` + function + "true")
	w := watch(t, db, "t:* "+strings.Replace(db.URL(""), "postgres:secret", "app:secret", 1)+" table t follow log")[0]
	w.awaitFollowed()
	assert.Empty(t, w.after("GRANT SELECT ON t TO staff; ANALYZE t"))
	for _, sql := range []string{
		"ALTER TABLE t ENABLE ROW LEVEL SECURITY", "CREATE POLICY p ON t TO staff USING (shown(id))",
		"GRANT staff TO app", function + "false", "ALTER ROLE app BYPASSRLS",
	} {
		assert.Equal(t, "all", w.after(sql), sql)
	}
}

func TestFunctionsOfAQueryCountAsTheSchema(t *testing.T) {
	db := startLogical(t)
	const function = "CREATE OR REPLACE FUNCTION price(int) RETURNS int IMMUTABLE LANGUAGE sql RETURN "
	db.SQL(function + "1")
	w := watch(t, db, "t:* URL get 'SELECT price(id) FROM t WHERE id = $1' depends auto follow log")[0]
	setUp(w)
	assert.Empty(t, w.after("CREATE FUNCTION other() RETURNS int LANGUAGE sql RETURN 0"))
	for _, sql := range []string{function + "2", "BEGIN; DROP FUNCTION price;" + function + "3; END", function + "4"} {
		assert.Equal(t, "all", w.after(sql), sql)
	}
}
