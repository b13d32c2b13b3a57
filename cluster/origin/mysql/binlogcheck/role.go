package binlogcheck

import (
	"cmp"
	"errors"
	"slices"
)

var (
	errReadOnly = errors.New("the server is read-only, as a replica is: let the URL lead to the primary")

	// ErrUnlogged means that the server applies replicated changes without writing them to its binlog.
	ErrUnlogged = errors.New("the server is a replica, and its binlog lacks the replicated rows: " +
		"let the URL lead to the primary, or set log_slave_updates to ON")
)

func (s Server) logsReplicated() bool {
	return cmp.Or(s["log_replica_updates"], s["log_slave_updates"]) == "ON"
}

// CheckRole returns an error if the server is read-only, or is currently replicating rows without logging them. If the
// server doesn't log replicated rows, unlogged is the position at which its replication has stopped. By comparing
// positions, the caller can detect replication that ran between two calls.
func (ask Ask) CheckRole(s Server) (unlogged string, err error) {
	rows, err := ask(1, "SELECT @@global.read_only")
	switch {
	case err != nil:
		return "", err
	case slices.ContainsFunc(rows, func(row []string) bool { return row[0] != "0" && row[0] != "OFF" }):
		return "", errReadOnly
	case s.logsReplicated():
		return "", nil
	case s.MariaDB():
		return ask.replicatedByMariaDB()
	case s.before(8, 1):
		return ask.replicatedByMySQL("SHOW SLAVE STATUS")
	}
	return ask.replicatedByMySQL("SHOW REPLICA STATUS")
}

// replicatedByMariaDB avoids SHOW SLAVE STATUS, which needs an additional privilege.
func (ask Ask) replicatedByMariaDB() (position string, err error) {
	rows, err := ask(2, "SHOW STATUS LIKE 'Slaves_running'")
	if err != nil || len(rows) > 0 && rows[0][1] != "0" {
		return "", cmp.Or(err, ErrUnlogged)
	}
	rows, err = ask(1, "SELECT @@global.gtid_slave_pos")
	for _, row := range rows {
		position += row[0]
	}
	return position, err
}

func (ask Ask) replicatedByMySQL(query string) (position string, err error) {
	const file, running, offset = 9, 11, 21 // Relay_Source_Log_File, Replica_SQL_Running, Exec_Source_Log_Pos
	rows, err := ask(offset+1, query)
	for _, channel := range rows {
		if channel[running] == "Yes" {
			return "", ErrUnlogged
		}
		position += channel[file] + ":" + channel[offset] + " "
	}
	return position, err
}
