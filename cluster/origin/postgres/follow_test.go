//go:build interop

package postgres

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/postgres/pgtest"
	"duva/config"
	"duva/resp/proctest"
)

// watcher is a line with a follower that records its reports.
type watcher struct {
	*driver.Origin
	t  *testing.T
	db *pgtest.Server

	mu      sync.Mutex
	reports []string // keys, and "all"
	lost    error
}

// watch follows lines of the settings, in which URL stands for that of the server.
func watch(t *testing.T, db *pgtest.Server, lines ...string) (all []*watcher) {
	for _, o := range openLines(t, db, lines...) {
		w := &watcher{Origin: o.(*driver.Origin), t: t, db: db, lost: errors.New("not begun")}
		o.Follow(w)
		all = append(all, w)
	}
	return all
}

func openLines(t *testing.T, db *pgtest.Server, lines ...string) (all []origin.Origin) {
	text := strings.ReplaceAll(strings.Join(lines, "\n"), "URL", db.URL(""))
	cfg, err := config.LoadFrom([]string{"--origin", text}, nil, config.Files{})
	require.NoError(t, err)
	for _, line := range cfg.Origins {
		o, err := driver.Driver(Driver).Open(line, all)
		require.NoError(t, err)
		t.Cleanup(o.Close)
		all = append(all, o)
	}
	return all
}

func (w *watcher) Began(done func()) {
	w.Lost(nil)
	w.ChangedAll(origin.ReasonConnect, done)
}

func (w *watcher) ChangedAll(_ origin.Reason, done func()) {
	w.Changed([][]byte{[]byte("all")}, done)
}

func (w *watcher) Changed(keys [][]byte, done func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, key := range keys {
		w.reports = append(w.reports, string(key))
	}
	done()
}

func (w *watcher) Lost(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lost = err
}

// take returns the different reports since the last call.
func (w *watcher) take() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	reports := slices.Compact(slices.Sorted(slices.Values(w.reports)))
	w.reports = nil
	return strings.Join(reports, " ")
}

func result(call func(done func(error))) error {
	done := make(chan error, 1)
	call(func(err error) { done <- err })
	return <-done
}

func (w *watcher) setupSQL() (sql string, err error) {
	err = result(func(done func(error)) {
		w.Triggers(func(text string, err error) {
			sql = text
			done(err)
		})
	})
	return sql, err
}

// setUp runs the SQL of all lines twice, and waits until they are followed.
func setUp(all ...*watcher) {
	for _, w := range all {
		sql, err := w.setupSQL()
		require.NoError(w.t, err)
		w.db.SQL(sql + sql)
	}
	for _, w := range all {
		w.awaitFollowed()
	}
}

// awaitFollowed returns the reports up to a successful Sync.
func (w *watcher) awaitFollowed() string {
	w.t.Helper()
	w.awaitLost("<nil>")
	proctest.Await(w.t, func() error { return result(w.Sync) })
	return w.take()
}

func (w *watcher) awaitLost(text string) {
	w.t.Helper()
	proctest.Await(w.t, func() error {
		w.mu.Lock()
		defer w.mu.Unlock()
		if !strings.Contains(fmt.Sprint(w.lost), text) {
			return fmt.Errorf("the fault of %s is %v; want %s", w.Settings.Pattern, w.lost, text)
		}
		return nil
	})
}

// after returns the reports that some statements have caused by the end of a Sync.
func (w *watcher) after(sql string) string {
	w.t.Helper()
	w.db.SQL(sql)
	require.NoError(w.t, result(w.Sync), sql)
	return w.take()
}

func (w *watcher) get(key string) (value string, err error) {
	stars, _ := origin.NewPattern(w.Settings.Pattern).Match(nil, []byte(key))
	err = result(func(done func(error)) {
		w.Load(origin.Key{Name: []byte(key), Stars: stars}, func(found origin.Found, err error) {
			value = string(found.Value)
			done(err)
		})
	})
	return value, err
}

func awaitRows(t *testing.T, db *pgtest.Server, query, want string) {
	t.Helper()
	proctest.Await(t, func() error {
		if got := db.SQL(query); got != want {
			return fmt.Errorf("%s returns %q; want %q", query, got, want)
		}
		return nil
	})
}

// startLogical starts a server with the table t.
func startLogical(t *testing.T, settings ...string) *pgtest.Server {
	t.Parallel()
	db := pgtest.Start(t, append([]string{"wal_level = logical", "max_prepared_transactions = 1"}, settings...)...)
	db.SQL("CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'old'), (2, 'old')")
	return db
}

func inBothModes(t *testing.T, test func(t *testing.T, db *pgtest.Server, mode string)) {
	t.Parallel()
	for _, mode := range []string{"log", "yes"} {
		t.Run(mode, func(t *testing.T) { test(t, startLogical(t), mode) })
	}
}

func TestFollowReportsEachChangeToItsLineBeforeSyncEnds(t *testing.T) {
	inBothModes(t, func(t *testing.T, db *pgtest.Server, mode string) {
		db.SQL(`CREATE TYPE state AS ENUM ('sent'); CREATE TYPE step AS (s state); CREATE DOMAIN steps AS step[];
			CREATE TABLE orders (id int PRIMARY KEY, steps steps);
			CREATE TABLE "O$$dd" (b bool, c char(4), i inet, d date, PRIMARY KEY (d, b, c, i));
			CREATE TABLE parts (id int PRIMARY KEY, v text) PARTITION BY RANGE (id);
			CREATE TABLE early (v text, id int NOT NULL);
			ALTER TABLE parts ATTACH PARTITION early FOR VALUES FROM (0) TO (10)`)
		all := watch(t, db, "t:* URL table t follow "+mode, "o:* URL table orders follow "+mode,
			`*,*,*,* URL table '"O$$dd"' follow `+mode, "p:* URL table parts follow "+mode)
		setUp(all...)
		plain, orders, odd, parts := all[0], all[1], all[2], all[3]
		for _, tt := range []struct {
			of        *watcher
			sql, want string
		}{
			{plain, "UPDATE t SET v = 'new'", "t:1 t:2"},
			{plain, "SET synchronous_commit = off; UPDATE t SET id = 3 WHERE id = 1", "t:1 t:3"},
			{plain, "BEGIN; DELETE FROM t WHERE id = 2; SAVEPOINT s; DELETE FROM t; ROLLBACK TO s; COMMIT", "t:2"},
			{plain, "VACUUM ANALYZE t; CREATE INDEX ON t (v); INSERT INTO t VALUES (4)", "t:4"},
			{plain, "TRUNCATE t", "all"},
			{orders, "ALTER TYPE state RENAME VALUE 'sent' TO 'shipped'", "all"},
			{odd, `SET datestyle = German; INSERT INTO "O$$dd" VALUES (true, 'a', '::1', '2026-01-02'),
				(false, '', '10.0.0.1', '2026-01-03')`, "2026-01-02,true,a,::1/128 2026-01-03,false,,10.0.0.1/32"},
			{parts, "INSERT INTO parts VALUES (1, 'x')", "p:1"},
			{parts, "CREATE TABLE late PARTITION OF parts DEFAULT", "all"},
			{parts, "UPDATE parts SET id = 11", "p:1 p:11"},
			{parts, "ALTER TABLE parts DETACH PARTITION late", "all"},
			{orders, "ALTER TYPE step RENAME ATTRIBUTE s TO state", "all"},
			{plain, "BEGIN; ALTER TABLE t RENAME v TO w; ALTER TABLE t RENAME w TO v; COMMIT", "all"},
			{plain, "BEGIN; ALTER TABLE t RENAME TO u; ALTER TABLE u RENAME TO t; COMMIT", "all"},
			{orders, `BEGIN; ALTER TYPE state RENAME VALUE 'shipped' TO 'x';
				ALTER TYPE state RENAME VALUE 'x' TO 'shipped'; COMMIT`, "all"},
			{orders, `BEGIN; ALTER TYPE step RENAME ATTRIBUTE state TO s;
				ALTER TYPE step RENAME ATTRIBUTE s TO state; COMMIT`, "all"},
			{parts, `BEGIN; ALTER TABLE parts DETACH PARTITION early;
				ALTER TABLE parts ATTACH PARTITION early FOR VALUES FROM (0) TO (10); COMMIT`, "all"},
		} {
			assert.Equal(t, tt.want, tt.of.after(tt.sql), tt.sql)
			for _, w := range all {
				require.NoError(t, result(w.CatchUp))
				assert.Empty(t, w.take(), "%s after %s", w.Settings.Pattern, tt.sql)
			}
		}
		const connections = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'duva'"
		awaitRows(t, db, connections, map[string]string{"yes": "1", "log": "2"}[mode])

		db.Restart()
		assert.Equal(t, "all", plain.awaitFollowed())
		orders.Close()
		assert.Equal(t, "t:5", plain.after("INSERT INTO orders VALUES (1); INSERT INTO t VALUES (5)"))
		db.SQL(map[string]string{
			"yes": "ALTER TABLE t DISABLE TRIGGER ALL", "log": "ALTER PUBLICATION duva DROP TABLE t",
		}[mode])
		assert.ErrorIs(t, result(plain.Sync), origin.ErrUnfollowed)
		assert.NoError(t, result(parts.Sync), "the fault of one line does not concern the others")
		for _, w := range all {
			w.Close()
		}
		awaitRows(t, db, connections+" UNION SELECT count(*) FROM pg_replication_slots", "0")
	})
}

func TestFollowKeepsAStandbyFromLoadingAnOldRow(t *testing.T) {
	db := startLogical(t)
	setUp(watch(t, db, "a:* URL table t follow yes", "b:* URL table t follow log")...)
	standby := db.Standby()
	rest := standby.URL("") + " table t timeout 500ms "
	all := watch(t, db, "a:* "+rest+"follow URL", "b:* "+rest+"follow log primary URL")
	load := func(w *watcher, id string) (value string) {
		proctest.Await(t, func() (err error) {
			value, err = w.get(w.Settings.Pattern[:2] + id)
			return err
		})
		return value
	}
	for _, w := range all {
		w.awaitFollowed()
		assert.Contains(t, load(w, "1"), "old")
	}
	standby.SQL("SELECT pg_wal_replay_pause()")
	awaitRows(t, standby, "SELECT pg_get_wal_replay_pause_state()", "paused")
	for _, w := range all {
		key := w.after("UPDATE t SET v = 'new' WHERE id = 1")
		proctest.Await(t, func() error { // a slow machine may run into the plain timeout
			_, err := w.get(key)
			require.Error(t, err)
			if errors.Is(err, errStandbyBehind) {
				return nil
			}
			return err
		})
		assert.Contains(t, load(w, "2"), "old", "other keys do not wait")
	}
	standby.SQL("SELECT pg_wal_replay_resume()")
	for _, w := range all {
		assert.Contains(t, load(w, "1"), "new")
	}
	assert.ErrorContains(t, driver.Examine(openLines(t, standby, "t:* URL table t follow log"))[0], "is a standby")
}
