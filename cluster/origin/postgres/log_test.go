//go:build interop

package postgres

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/driver"
	"duva/resp/proctest"
)

const slots = "SELECT count(*) FROM pg_replication_slots"

func TestFollowLogAwaitsAHeldCommitAndNeverReleasesIt(t *testing.T) {
	db := startLogical(t, "synchronous_standby_names = 'missing'", "synchronous_commit = local")
	w := watch(t, db, "t:* URL table t follow log")[0]
	setUp(w)
	const held = " FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
	hold := func() {
		proctest.Start(t, db.Psql(db.URL(""), "SET synchronous_commit = on; UPDATE t SET v = 'new' WHERE id = 1"))
		awaitRows(t, db, "SELECT count(*)"+held, "1")
	}
	hold()
	synced := make(chan error, 1)
	w.Sync(func(err error) { synced <- err })
	position := db.SQL("SELECT pg_current_wal_flush_lsn()")
	awaitRows(t, db, slots+" WHERE confirmed_flush_lsn >= '"+position+"'", "1")
	assert.Empty(t, w.take(), "the commit has arrived, but is not visible")
	assert.Empty(t, synced)
	db.SQL("SELECT pg_cancel_backend(pid)" + held)
	require.NoError(t, <-synced)
	assert.Equal(t, "t:1", w.take())

	db.SQL("ALTER SYSTEM SET synchronous_standby_names = '*'; SELECT pg_reload_conf()")
	awaitRows(t, db, "SHOW synchronous_standby_names", "*")
	hold()
	w.awaitLost("would count as a synchronous standby")
	awaitRows(t, db, slots, "0")
	assert.Equal(t, "1", db.SQL("SELECT count(*)"+held))
}

func TestFollowLogAwaitsEarlierWriters(t *testing.T) {
	db := startLogical(t)
	db.SQL(`CREATE TABLE u (id int PRIMARY KEY); CREATE PUBLICATION duva FOR TABLE t;
		BEGIN; DELETE FROM t; PREPARE TRANSACTION 'before the slot'`)
	all := watch(t, db, "t:* URL table t follow log", "u:* URL table u follow log")
	all[0].awaitLost(errOpenWriters.Error())
	db.SQL("COMMIT PREPARED 'before the slot'")
	assert.Equal(t, "all", all[0].awaitFollowed())

	db.SQL("BEGIN; INSERT INTO u VALUES (1); PREPARE TRANSACTION 'unpublished'; ALTER PUBLICATION duva ADD TABLE u")
	require.Error(t, result(all[1].Sync))
	all[1].awaitLost(errOpenWriters.Error())
	all[1].take()
	db.SQL("COMMIT PREPARED 'unpublished'")
	assert.Equal(t, "all", all[1].awaitFollowed())
}

func TestFollowLogMakesNoUpdateFail(t *testing.T) {
	db := startLogical(t)
	db.SQL(`CREATE TABLE bare (id int, k int);
		CREATE TABLE deferred (id int PRIMARY KEY DEFERRABLE, k int);
		CREATE TABLE ignored (id int PRIMARY KEY, k int); ALTER TABLE ignored REPLICA IDENTITY NOTHING;
		CREATE TABLE derived (id int PRIMARY KEY, k int, twice int GENERATED ALWAYS AS (2 * k) STORED);
		CREATE TABLE listed (id int PRIMARY KEY, k int); CREATE PUBLICATION theirs FOR TABLE listed (id);
		CREATE TABLE filtered (id int PRIMARY KEY, k int);
		CREATE PUBLICATION duva FOR TABLE filtered WHERE (id > 5) WITH (publish = 'insert');
		CREATE TABLE parent (id int PRIMARY KEY, k int); CREATE TABLE heir () INHERITS (parent);
		CREATE TABLE parts (id int, k int) PARTITION BY LIST (id);
		CREATE TABLE one PARTITION OF parts FOR VALUES IN (1)`)
	tables := strings.Fields("parts bare deferred ignored derived listed filtered parent")
	var lines []string
	for _, name := range tables {
		const line = `@:* URL get 'SELECT id FROM @ WHERE k = $1' depends @(k) follow log`
		lines = append(lines, strings.ReplaceAll(line, "@", name))
		db.SQL("INSERT INTO " + strings.Replace(name, "parent", "heir", 1) + " VALUES (1, 1)")
	}
	all := watch(t, db, lines...)
	setUp(all...)
	for i, name := range tables {
		want := name + ":1 " + name + ":2"
		if name == "derived" || name == "listed" {
			want = "all"
		}
		assert.Equal(t, want, all[i].after("UPDATE "+name+" SET k = 2"), name)
	}
	db.SQL("CREATE TABLE two PARTITION OF parts DEFAULT; INSERT INTO parts VALUES (2, 1); UPDATE parts SET k = 3")
	all[0].awaitLost("the table public.two is not in the publication duva: see ORIGIN SQL")
}

func TestFollowLogNamesTheCureOfEachFault(t *testing.T) {
	db := startLogical(t, "max_replication_slots = 1")
	const plain = "URL table t"
	asApp := strings.Replace(db.URL(""), "postgres:secret", "app:secret", 1) + " table t"
	for _, tt := range []struct{ sql, line, want string }{
		{"", plain, "the publication duva does not exist: see ORIGIN SQL"},
		{"CREATE PUBLICATION duva WITH (publish_via_partition_root)", plain, "hide some changes"},
		{"ALTER PUBLICATION duva SET (publish_via_partition_root = false)", plain, "t is not in the publication"},
		{"ALTER PUBLICATION duva ADD TABLE t WHERE (id > 1)", plain, "filters the rows or columns"},
		{"ALTER PUBLICATION duva SET TABLE t; ALTER TABLE t REPLICA IDENTITY NOTHING", plain, "no replica identity"},
		{"ALTER TABLE t REPLICA IDENTITY DEFAULT", plain, ""},
		{"CREATE USER app PASSWORD 'secret'; GRANT SELECT ON t TO app", asApp, `run ALTER ROLE "app" REPLICATION`},
		{"ALTER ROLE app REPLICATION", asApp, ""},
		{"", db.Pooler("session") + " table t", "give the option primary a URL"},
		{"", "URL table nowhere", "does not exist"},
		{"CREATE UNLOGGED TABLE u (id int PRIMARY KEY)", "URL table u", "SET LOGGED"},
		{"CREATE TABLE g (a int, id int GENERATED ALWAYS AS (a) STORED PRIMARY KEY)", "URL table g", "generated col"},
		{"CREATE VIEW v AS SELECT 1 id", "URL get 'SELECT id FROM v WHERE id = $1' depends v", "view"},
		{
			"CREATE TABLE z (at timestamptz PRIMARY KEY); ALTER PUBLICATION duva ADD TABLE z",
			db.URL("options=-ctimezone%3DAsia/Tokyo") + " table z primary URL", "give both URLs the same options",
		},
		{"SELECT pg_create_physical_replication_slot('other')", plain, "raise max_replication_slots"},
	} {
		db.SQL(tt.sql)
		fault := driver.Examine(openLines(t, db, "k:* "+tt.line+" follow log"))[0]
		if tt.want == "" {
			assert.NoError(t, fault, tt.sql)
		} else {
			assert.ErrorContains(t, fault, tt.want, tt.sql)
		}
	}
}

// The line lacks a right here. With triggers, the same happens when the lock of NOTIFY is busy.
func TestFollowKeepsTheKeysAfterARefusedBarrier(t *testing.T) {
	db := startLogical(t)
	db.SQL(`CREATE USER app REPLICATION PASSWORD 'secret'; GRANT SELECT ON t TO app;
		SELECT 'REVOKE ALL ON FUNCTION ' || oid::regprocedure || ' FROM public' FROM pg_proc
		WHERE proname = 'pg_logical_emit_message' \gexec
		CREATE PUBLICATION duva FOR TABLE t`)
	w := watch(t, db, "t:* "+strings.Replace(db.URL(""), "postgres:secret", "app:secret", 1)+" table t follow log")[0]
	proctest.Await(t, func() error { return result(w.CatchUp) })
	w.take()
	require.ErrorContains(t, result(w.Sync), "permission denied for function pg_logical_emit_message")
	assert.Equal(t, "t:1", w.after("ALTER ROLE app SUPERUSER; DELETE FROM t WHERE id = 1"))
}
