//go:build processes

package processes

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/postgres/pgtest"
	"duva/resp/proctest"
)

func TestProcessesRunEachLookupOnce(t *testing.T) {
	const rows = 20
	for _, follow := range followModes {
		t.Run(follow, func(t *testing.T) {
			t.Parallel()
			db := pgtest.Start(t, "wal_level = logical", "shared_preload_libraries = pg_stat_statements")
			db.SQL(fmt.Sprintf(`CREATE EXTENSION pg_stat_statements; CREATE TABLE t (id int PRIMARY KEY, n int);
				INSERT INTO t SELECT generate_series(1, %d), 0`, rows))
			s := startInMode(t, "sharded", "--redirect", "forward", "--origin", "n:*", db.URL(""), "follow", follow,
				"ttl", "1h", "timeout", "1m", "lag", "0", "verify", "0", "get", "SELECT n FROM t WHERE id = $1",
				"depends", "t(id) SELECT id AS looked_up FROM t WHERE id = $1")
			s.followCounters(db)
			round := 0
			sharesAll := func() bool { // a node that has waited too long rightly runs its own lookups
				round++
				db.SQL("SELECT pg_stat_statements_reset(); UPDATE t SET n = n + 1")
				s.await(func() bool {
					_, err := proctest.Ask(s.addresses[0], "ORIGIN", "SYNC", "30000")
					return err == nil
				}, "ORIGIN SYNC fails")
				for id := 1; id <= rows; id++ {
					got, err := proctest.Ask(s.addresses[0], "GET", fmt.Sprint("n:", id))
					require.NoError(t, err)
					assert.Equal(t, fmt.Sprint(round), string(got.Text))
				}
				calls := db.SQL("SELECT sum(calls) FROM pg_stat_statements WHERE query LIKE '%looked_up%'")
				return round > 2 && strings.TrimSpace(calls) == fmt.Sprint(rows)
			}
			s.await(sharesAll, "several nodes run the lookups")
		})
	}
}
