//go:build processes

package processes

import (
	"os/exec"
	"testing"

	"duva/cluster/origin/mysql/mysqltest"
	"duva/cluster/origin/postgres/pgtest"
)

// databasePair is a primary and its standby, with the statements that differ between products.
type databasePair struct {
	primary, standby databaseServer
	url              string // of the user cacher, with %s for the address
	sessionsPerNode  int    // as the manual states for follow log with connections 4

	lockSQL     string // locks the table item for %v seconds
	widenSQL    string
	swapSQL     string // replaces item by draft
	promoteSQL  string
	sessionsSQL string // counts those of the user cacher
}

type databaseServer struct {
	address string
	sql     func(text string) string
	client  func() *exec.Cmd // reads statements
	restart func()
}

func startPostgresPair(t *testing.T) *databasePair {
	server := func(s *pgtest.Server) databaseServer {
		client := func() *exec.Cmd { return exec.Command("psql", s.URL(""), "-Xq", "-v", "ON_ERROR_STOP=1") }
		return databaseServer{"127.0.0.1:" + s.Port, s.SQL, client, s.Restart}
	}
	primary := pgtest.Start(t, "wal_level = logical", "wal_retrieve_retry_interval = 200ms", "wal_keep_size = 1GB")
	primary.SQL("CREATE USER cacher SUPERUSER PASSWORD 'secret'")
	return &databasePair{
		primary:         server(primary),
		standby:         server(primary.Standby()),
		url:             "postgres://cacher:secret@%s/postgres",
		sessionsPerNode: 4 + 3,

		lockSQL:     "BEGIN; LOCK item; SELECT pg_sleep(%v); COMMIT",
		widenSQL:    "ALTER TABLE item ALTER id TYPE bigint",
		swapSQL:     "BEGIN; ALTER TABLE item RENAME TO former; ALTER TABLE draft RENAME TO item; COMMIT",
		promoteSQL:  "SELECT pg_promote()",
		sessionsSQL: "SELECT count(*) FROM pg_stat_activity WHERE usename = 'cacher'",
	}
}

func startMariaDBPair(t *testing.T) *databasePair {
	start := func() *mysqltest.Database {
		db := mysqltest.Start(t, mysqltest.MariaDB, "--log-slave-updates").Database(t)
		db.SQL("CREATE USER cacher IDENTIFIED BY 'secret'; GRANT ALL ON *.* TO cacher; RESET MASTER")
		return db
	}
	server := func(db *mysqltest.Database) databaseServer {
		return databaseServer{"127.0.0.1:" + db.Port, db.SQL, db.Client, db.Restart}
	}
	primary, standby := start(), start()
	standby.SQL("CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = " + primary.Port +
		", MASTER_USER = 'admin', MASTER_PASSWORD = 'secret', MASTER_CONNECT_RETRY = 1; START SLAVE")
	return &databasePair{
		primary:         server(primary),
		standby:         server(standby),
		url:             "mysql://cacher:secret@%s/" + primary.Name,
		sessionsPerNode: 4 + 5,

		lockSQL:     "LOCK TABLES item WRITE; DO sleep(%v); UNLOCK TABLES",
		widenSQL:    "ALTER TABLE item MODIFY id bigint",
		swapSQL:     "RENAME TABLE item TO former, draft TO item",
		promoteSQL:  "STOP SLAVE; RESET SLAVE ALL",
		sessionsSQL: "SELECT count(*) FROM information_schema.processlist WHERE user = 'cacher'",
	}
}
