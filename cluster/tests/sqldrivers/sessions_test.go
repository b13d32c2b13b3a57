//go:build interop

package sqldrivers

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

func aLockedTableTakesNoFurtherSessions(t *testing.T, db *database) {
	db.createCounters(1)
	migration := db.session()
	migration(db.dialect("BEGIN; LOCK counters", "LOCK TABLES counters WRITE"))
	waiting := func() int {
		n, err := strconv.Atoi(db.sql(db.dialect(
			"SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'",
			"SELECT count(*) FROM information_schema.processlist WHERE state LIKE 'Waiting for table%'")))
		require.NoError(t, err)
		return n
	}
	d := start(t, []string{"--origin", "n:*", db.url, "table", "counters", "timeout", "200ms", "connections", "1"})
	for id := range 4 {
		d.expectMatch(fmt.Sprint("GET n:", id), "no answer")
		require.LessOrEqual(t, waiting(), 1)
	}
	d.Kill()
	proctest.Await(t, func() error {
		if n := waiting(); n > 0 {
			return fmt.Errorf("%d sessions have outlived their node", n)
		}
		return nil
	})
}

func keysFollowTheTypeOfTheirColumn(t *testing.T, db *database) {
	db.createCounters(1)
	lines := [][]string{
		db.line("n:*", "table counters as hash write through connections 1"),
		db.line("n:*", "write through connections 1", "get", "SELECT n FROM counters WHERE id = $1",
			"set", "INSERT INTO counters VALUES ($1, $2)", "del", "DELETE FROM counters WHERE id = $1"),
	}
	table, query, writer := start(t, lines[0]), start(t, lines[1]), start(t, lines[1])
	for _, tt := range []struct{ kind, id string }{{"int", "3"}, {"bigint", "3000000000"}, {"varchar(20)", "x"}} {
		db.sql("ALTER TABLE counters " + db.dialect("ALTER id TYPE ", "MODIFY id ") + tt.kind)
		writer.expect("SET n:"+tt.id+" 7", "OK")
		query.expect("GET n:"+tt.id, "7")
		table.expect("HINCRBY n:"+tt.id+" n 1", "8")
		table.expect("HGET n:no"+tt.id+" n", absent)
	}
}
