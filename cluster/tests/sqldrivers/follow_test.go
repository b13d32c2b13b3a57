//go:build interop

package sqldrivers

import (
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// follow starts a server whose keys n:* only the log can outdate, and prepares the database as the manual says.
func follow(db *database, options string, more ...string) *duva {
	d := start(db.t, db.line("n:*", "follow log ttl 0 absent 1h lag 1h verify 0 "+options, more...))
	db.sql(d.do("ORIGIN", "SQL", "n:*"))
	d.await("ORIGIN SYNC 30000", "^OK$")
	return d
}

func syncLeavesNoOldRead(t *testing.T, db *database) {
	db.createCounters(2)
	d, writer := follow(db, "table counters columns n"), db.session()
	d.expect("MGET n:1 n:2", "0 0")
	rival := d.connect() // its loads may fall between the log's entry and the visible commit
	reloads := slices.Repeat([][]string{{"DEL", "n:1"}, {"GET", "n:1"}}, 3)
	for round := range 100 {
		n := strconv.Itoa(round + 1)
		require.NoError(t, rival.client.Send(reloads...))
		writer("UPDATE counters SET n = " + n + " WHERE id = 1")
		require.Equal(t, "OK", d.do("ORIGIN", "SYNC", "30000"))
		require.Equal(t, n, d.do("GET", "n:1"))
		for range reloads {
			require.Regexp(t, `^\d+$`, text(rival.client.Receive()))
		}
	}
	require.Equal(t, "1", d.do("EXISTS", "n:2"), "an unchanged row must stay in the cache")
}

func eachKindOfChangeIsFollowed(t *testing.T, db *database) {
	db.createCounters(1)
	d := follow(db, "table counters")
	for _, tt := range []struct{ change, want string }{
		{"", `{"id":1,"n":0} (nil)`},
		{"UPDATE counters SET id = 2", `(nil) {"id":2,"n":0}`},
		{"ALTER TABLE counters ADD m int DEFAULT 5", `(nil) {"id":2,"n":0,"m":5}`},
		{"ALTER TABLE counters DROP n", `(nil) {"id":2,"m":5}`},
		{db.dialect("SELECT pg_switch_wal()", "FLUSH BINARY LOGS"), `(nil) {"id":2,"m":5}`},
		{"INSERT INTO counters VALUES (1, 6)", `{"id":1,"m":6} {"id":2,"m":5}`},
		{"DELETE FROM counters WHERE id = 2", `{"id":1,"m":6} (nil)`},
		{"TRUNCATE counters", "(nil) (nil)"},
	} {
		db.sql(tt.change)
		require.Equal(t, "OK", d.do("ORIGIN", "SYNC", "30000"), tt.change)
		require.Equal(t, tt.want, d.do("MGET", "n:1", "n:2"), tt.change)
	}
	db.Restart()
	db.sql("INSERT INTO counters VALUES (1, 7)")
	d.await("ORIGIN SYNC 30000", "^OK$")
	d.expect("GET n:1", `{"id":1,"m":7}`)
}

func aJoinFollowsItsTables(t *testing.T, db *database) {
	db.sql(`CREATE TABLE actor (id int PRIMARY KEY, name text);
		CREATE TABLE part (film int, actor int, FOREIGN KEY (actor) REFERENCES actor (id) ON DELETE CASCADE);
		INSERT INTO actor VALUES (1, 'Ada'), (2, 'Bob'); INSERT INTO part VALUES (7, 1), (7, 2)`)
	d := follow(db, "rows 9 depends part(film) depends", "actor(id) SELECT film FROM part WHERE actor = $1",
		"get", "SELECT name FROM part JOIN actor ON actor.id = part.actor WHERE film = $1 ORDER BY name")
	d.expect("MGET n:07 n:7x", "(nil) (nil)") // no change would outdate these keys
	for _, tt := range []struct{ change, want string }{
		{"", `["Ada","Bob"] []`},
		{"UPDATE actor SET name = 'Eve' WHERE id = 1", `["Bob","Eve"] []`},
		{"UPDATE part SET film = 8 WHERE actor = 2", `["Eve"] ["Bob"]`},
		{"DELETE FROM actor WHERE id = 1", `[] ["Bob"]`},
	} {
		db.sql(tt.change)
		require.Equal(t, "OK", d.do("ORIGIN", "SYNC", "30000"), tt.change)
		require.Equal(t, tt.want, d.do("MGET", "n:7", "n:8"), tt.change)
	}
}
