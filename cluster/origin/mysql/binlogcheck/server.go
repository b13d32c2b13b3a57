// Package binlogcheck decides whether a server's binlog includes all changes to an origin, and which rows to watch. It
// reads the catalog through an [Ask] function. Its errors say how to fix the problem.
package binlogcheck

import (
	"errors"
	"fmt"
	"strings"

	"duva/cluster/origin/mysql/binlog"
)

// Ask runs a statement and returns its rows, each with at least the given number of columns. NULL becomes "".
type Ask func(columns int, sql string, args ...string) ([][]string, error)

// Server holds the global variables that matter for following. Those that the server doesn't have are "".
type Server map[string]string

// DescribeServer reads the variables.
func (ask Ask) DescribeServer() (Server, error) {
	rows, err := ask(2, `SHOW GLOBAL VARIABLES WHERE Variable_name IN ('version', 'log_bin', 'binlog_format',
'binlog_row_image', 'gtid_mode', 'read_only', 'innodb_native_foreign_keys', 'wsrep_on', 'log_slave_updates',
'log_replica_updates')`)
	s := Server{}
	for _, row := range rows {
		s[row[0]] = row[1]
	}
	return s, err
}

// MariaDB reports whether the server is MariaDB.
func (s Server) MariaDB() bool { return strings.Contains(s["version"], "MariaDB") }

func (s Server) before(major, minor int) bool {
	var a, b int
	_, _ = fmt.Sscanf(s["version"], "%d.%d", &a, &b)
	return a < major || a == major && b < minor
}

func (s Server) logsCascades() bool { return s["innodb_native_foreign_keys"] == "OFF" }

// StatusQuery returns the statement that reports the binlog's end: its file and offset, and the do-db and ignore-db
// filters.
func (s Server) StatusQuery() string {
	if s.MariaDB() || s.before(8, 2) {
		return "SHOW MASTER STATUS"
	}
	return "SHOW BINARY LOG STATUS"
}

// Check returns an error if the binlog cannot be followed.
func (s Server) Check() error {
	switch {
	case s.before(8, 0) || s.MariaDB() && s.before(10, 6):
		return fmt.Errorf("the server has the version %s: follow log needs MySQL 8.0 or MariaDB 10.6", s["version"])
	case s["log_bin"] != "ON":
		return errors.New("the server has no binlog: add log_bin to its settings, and restart it")
	case s["binlog_format"] != "ROW":
		return fmt.Errorf("binlog_format is %s: set it to ROW, see ORIGIN SQL", s["binlog_format"])
	case !s.fullImages():
		return fmt.Errorf("binlog_row_image is %s: set it to FULL, see ORIGIN SQL", s["binlog_row_image"])
	case !s.MariaDB() && s["gtid_mode"] != "ON":
		return binlog.ErrNoGTID
	case s["read_only"] != "OFF":
		return errReadOnly
	case s["wsrep_on"] == "ON" && !s.logsReplicated():
		return errors.New("the binlog lacks the writes at other members of Galera: set log_slave_updates to ON")
	}
	return nil
}

func (s Server) fullImages() bool { return strings.HasPrefix(s["binlog_row_image"], "FULL") }

// Grant returns the statement that lets account read the binlog. account is formatted as by CURRENT_USER.
func Grant(account string) string {
	return "GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO " + quoteAccount(account)
}

func quote(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

func quoteAccount(account string) string {
	at := strings.LastIndexByte(account, '@')
	return quote(account[:max(at, 0)]) + "@" + quote(account[at+1:])
}

// Setup returns the SQL that lets account follow the binlog.
func (s Server) Setup(account string) string {
	sql, set := Grant(account)+";\n", "SET PERSIST %s;\n"
	if s.MariaDB() {
		set = "SET GLOBAL %s; -- add this to the server's settings, too\n"
	}
	if s["log_bin"] != "ON" {
		sql += "-- Add log_bin to the server's settings, and restart it.\n"
	}
	if s["binlog_format"] != "ROW" {
		sql += fmt.Sprintf(set, "binlog_format = 'ROW'")
	}
	if !s.fullImages() {
		sql += fmt.Sprintf(set, "binlog_row_image = 'FULL'")
	}
	if !s.MariaDB() && s["gtid_mode"] != "ON" {
		sql += gtidSetup
	}
	return sql
}

// gtidSetup is commented-out SQL, because running it all at once could stop replicas and make the application's
// statements fail.
const gtidSetup = `-- Turn on GTIDs. Take each step on all replicas, too, before the next one:
-- SET PERSIST enforce_gtid_consistency = WARN; -- go on if the application causes no warnings
-- SET PERSIST enforce_gtid_consistency = ON;
-- SET PERSIST gtid_mode = OFF_PERMISSIVE;
-- SET PERSIST gtid_mode = ON_PERMISSIVE; -- go on when the replicas have caught up
-- SET PERSIST gtid_mode = ON;
`
