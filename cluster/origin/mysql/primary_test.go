//go:build interop

package mysql

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/mysql/mysqltest"
	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

func TestFollowMovesWithItsAddress(t *testing.T) {
	for _, product := range mysqltest.Products {
		t.Run(string(product), func(t *testing.T) {
			t.Parallel()
			start := func() *mysqltest.Database {
				db := mysqltest.Start(t, product, "--log-slave-updates=OFF").Database(t)
				db.SQL("CREATE TABLE t (id int PRIMARY KEY)")
				return db
			}
			former, next := start(), start()
			proxy := porttest.NewProxy(t, "127.0.0.1:"+former.Port)
			db := newFixture(t, "mysql://admin:secret@"+proxy.Address+"/"+former.Name)
			db.follow("*", "table t timeout 1m")
			require.False(t, db.load("1").Exists)

			next.SQL("INSERT t VALUES (1)")
			proxy.Switch("127.0.0.1:" + next.Port)
			proctest.Await(t, func() error {
				if !db.load("1").Exists {
					return errors.New("loads still reach the former primary")
				}
				_, err := db.sync()
				return err
			})
			next.SQL("INSERT t VALUES (2)")
			db.expect("DO 0", "2")
			anIDIsValidOnlyAtItsServer(db)

			next.SQL("SET GLOBAL read_only = ON")
			_, err := db.sync()
			assert.Error(t, err, "the first Sync must notice a demotion")
			db.line.ReplaceConnections()
			assert.True(t, db.load("2").Exists, "a read-only server serves loads")

			change := "CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = " + former.Port
			if product == mysqltest.MySQL {
				change = strings.NewReplacer("MASTER_", "SOURCE_", "MASTER", "REPLICATION SOURCE").Replace(change)
			}
			next.SQL("SET GLOBAL read_only = OFF;" + change + "; START REPLICA SQL_THREAD")
			assert.ErrorContains(t, db.examine("table t"), "lacks the replicated rows")
			next.SQL("STOP REPLICA")
			assert.NoError(t, db.examine("table t"))
		})
	}
}

// anIDIsValidOnlyAtItsServer needs a fixture whose URL has come to lead to another server.
func anIDIsValidOnlyAtItsServer(db *fixture) {
	victim, killer := newFixture(db.T, db.url).conn, newFixture(db.T, db.url).conn
	deadline := time.Now().Add(time.Minute)
	assert.True(db, killer.sharesIDs(victim, deadline))
	assert.False(db, killer.sharesIDs(db.conn, deadline))
	victim.greeted = victim.greeted.Add(-time.Hour)
	assert.False(db, killer.sharesIDs(victim, deadline), "the server has restarted since")
}
