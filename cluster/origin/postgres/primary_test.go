//go:build interop

package postgres

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/driver"
	"duva/cluster/origin/postgres/pgtest"
	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

func addressOf(db *pgtest.Server) string { return "127.0.0.1:" + db.Port }

func (w *watcher) awaitValue(key, part string) {
	w.t.Helper()
	proctest.Await(w.t, func() error {
		value, err := w.get(key)
		if err == nil && !strings.Contains(value, part) {
			err = errors.New("the value is " + value)
		}
		return err
	})
}

func TestFollowMovesWithItsAddress(t *testing.T) {
	inBothModes(t, func(t *testing.T, former *pgtest.Server, mode string) {
		proxy := porttest.NewProxy(t, addressOf(former))
		line := "t:* postgres://postgres:secret@" + proxy.Address + "/postgres table t timeout 1m follow "
		w := watch(t, former, line+mode)[0]
		setUp(w)
		pinned := watch(t, former, line+map[string]string{"log": "log primary URL", "yes": "URL"}[mode])[0]
		pinned.awaitFollowed()
		w.awaitValue("t:1", "old")

		w.db = former.Standby()
		w.db.SQL("SELECT pg_promote(); UPDATE t SET v = 'new'")
		proxy.Switch(addressOf(w.db))
		w.awaitValue("t:1", "new") // although the former primary still accepts writes
		assert.Equal(t, "all", w.awaitFollowed())
		assert.Equal(t, "t:2", w.after("DELETE FROM t WHERE id = 2"))
		pinned.awaitLost("another server than the followed one")
		assert.Error(t, result(pinned.Sync))
		pinned.awaitValue("t:1", "new")

		w.db.SQL("ALTER SYSTEM SET default_transaction_read_only = on; SELECT pg_reload_conf()")
		awaitRows(t, w.db, "SHOW default_transaction_read_only", "on")
		require.NoError(t, result(w.Sync), "loads still come from the followed server")
		proxy.Switch(addressOf(former))
		if result(w.Sync) == nil {
			assert.Equal(t, "all", w.take(), "the first Sync must notice the switch")
		}
		assert.Contains(t, pinned.awaitFollowed(), "all")
		pinned.awaitValue("t:1", "old")
	})
}

// A proxy that hands out its own keys for cancel requests looks like a pooler at the login.
func TestFollowLogAcceptsAProxyThatKeepsSessions(t *testing.T) {
	db := startLogical(t)
	db.SQL("CREATE PUBLICATION duva FOR TABLE t")
	line := openLines(t, db, "t:* URL table t follow log")[0].(*driver.Origin)
	dialed, err := line.Dial()
	require.NoError(t, err)
	c := dialed.(*conn)
	defer c.Close()
	c.pooled = true
	assert.NoError(t, c.Examine(line))
}

func TestFollowLogLeavesASenderForEachStandby(t *testing.T) {
	db := startLogical(t, "max_wal_senders = 1")
	db.SQL("CREATE USER app REPLICATION PASSWORD 'secret'; GRANT SELECT ON t TO app")
	url := strings.Replace(db.URL(""), "postgres:secret", "app:secret", 1)
	w := watch(t, db, "t:* "+url+" table t follow log")[0]
	setUp(w)
	db.SQL("SELECT pg_create_physical_replication_slot('standby')")
	w.awaitLost("left to standbys")
	awaitRows(t, db, "SELECT count(*) FROM pg_stat_replication", "0")
	assert.ErrorContains(t, driver.Examine(openLines(t, db, "t:* URL table t follow log"))[0], "left to standbys")
	db.SQL("SELECT pg_drop_replication_slot('standby')")
	assert.Equal(t, "all", w.awaitFollowed())
}

func TestFollowRefusesTheStandbyOfAStranger(t *testing.T) {
	db := startLogical(t)
	db.SQL("CREATE PUBLICATION duva FOR TABLE t")
	line := "t:* " + pgtest.Start(t).Standby().URL("") + " table t follow log primary URL"
	assert.ErrorContains(t, driver.Examine(openLines(t, db, line))[0], "another server than the followed one")
}
