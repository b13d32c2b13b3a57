package mysql

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/netio/outbound"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/driver/keyvariants"
	"duva/cluster/origin/mysql/binlog"
	"duva/cluster/origin/mysql/binlogcheck"
	"duva/cluster/origin/mysql/mytable"
	"duva/cluster/origin/mysql/mywire"
)

var errReset = errors.New("the binlog was reset; following resumes automatically")

// monitor runs the control and catalog queries that following needs.
type monitor struct {
	binlogcheck.Inspector
	session
	account  string
	unlogged string // replication position from CheckRole when the stream started
	lastEnd  uint64 // position last returned by end, or 0
	resets   string // the server's count of RESET statements, as last read by checkReset

	derived map[*driver.Origin]string // fingerprint for which the current dependencies were derived
	numeric map[*driver.Origin][]int  // numeric parameters; see binlogcheck.Inspector.Derive
}

// place is a binlog position, with the name of its file.
type place struct {
	file     string
	position uint64
}

// newMonitor takes over c. It makes the session read-only, and limits how long it waits for a migration's locks.
func newMonitor(c *conn) (*monitor, error) {
	m := &monitor{conn: c, derived: map[*driver.Origin]string{}, numeric: map[*driver.Origin][]int{}}
	m.Ask = m.ask
	for _, sql := range []string{"SET SESSION TRANSACTION READ ONLY", "SET lock_wait_timeout = 1"} {
		if _, err := m.ask(0, sql); err != nil {
			return nil, err
		}
	}
	row, err := m.row(2, "SELECT DATABASE(), CURRENT_USER()")
	if err == nil {
		m.Schema, m.account = row[0], row[1]
		m.Server, err = m.Ask.DescribeServer()
	}
	return m, err
}

// queryEach runs sql once for each argument list, and returns all rows. Each result must have at least the given number
// of columns.
func (m *monitor) queryEach(columns int, sql string, args ...[][]byte) (rows [][][]byte, err error) {
	requests := make([]mytable.Request, len(args))
	for i := range args {
		requests[i] = mytable.Request{SQL: sql, Args: args[i]}
	}
	m.deadline = time.Now().Add(outbound.ConnectTime)
	results, err := m.run(requests...)
	if err != nil {
		return nil, err
	}
	for _, result := range results {
		if len(result.Columns) < columns {
			return nil, fmt.Errorf("%s returned %d columns; want %d", sql, len(result.Columns), columns)
		}
		rows = append(rows, result.Rows...)
	}
	return rows, nil
}

// ask implements binlogcheck.Ask.
func (m *monitor) ask(columns int, sql string, args ...string) ([][]string, error) {
	return texts(m.queryEach(columns, sql, sliceutil.Bytes(args...)))
}

// noteFailure returns err, which came from a request that bypassed m.session. It marks the session as broken unless the
// server sent the error.
func (m *monitor) noteFailure(err error) error {
	if !refusedByServer(err) {
		m.broken = cmp.Or(m.broken, err)
	}
	return err
}

// texts converts a query's rows to strings.
func texts(rows [][][]byte, err error) ([][]string, error) {
	return sliceutil.Map(rows, sliceutil.Strings), err
}

// row returns a statement's only row. On error, it returns empty columns.
func (m *monitor) row(columns int, sql string) ([]string, error) {
	rows, err := m.ask(columns, sql)
	if len(rows) != 1 {
		return make([]string, columns), cmp.Or(err, fmt.Errorf("%s returned %d rows; want one", sql, len(rows)))
	}
	return rows[0], err
}

// withGrant adds the required GRANT to an error about missing binlog privileges.
func (m *monitor) withGrant(err error) error {
	const accessDenied, privilegeNeeded = 1045, 1227
	if mywire.HasCode(err, accessDenied, privilegeNeeded) {
		return fmt.Errorf("%w: run %s", err, binlogcheck.Grant(m.account))
	}
	return err
}

// end returns the binlog's end position, and records its schema filters.
func (m *monitor) end() (place, error) {
	row, err := m.row(4, m.Server.StatusQuery())
	if err != nil {
		return place{}, m.withGrant(err)
	}
	m.Only, m.Ignored = row[2], row[3]
	position, err := binlog.Position(row[0], row[1])
	if err == nil {
		err = m.checkReset(position)
	}
	return place{row[0], position}, err
}

// checkReset returns errReset if the binlog was reset since the last call. The server doesn't notify a stream when its
// file is replaced by one with the same name. That can happen to the first file, whose replacement may already be just
// as long, so while in the first file we also compare the count of RESET statements.
func (m *monitor) checkReset(end uint64) error {
	const secondFile = 2 << 32
	resets := m.resets
	if cmp.Or(m.lastEnd, end) < secondFile {
		rows, err := m.ask(0, "SHOW GLOBAL STATUS LIKE 'Com_reset'")
		if err != nil {
			return err
		}
		resets = fmt.Sprint(rows)
	}
	if end < m.lastEnd || m.lastEnd != 0 && resets != m.resets {
		return errReset
	}
	m.lastEnd = end
	m.resets = resets
	return nil
}

// snapshot returns a function that reports whether the commit with a given ID is visible.
func (m *monitor) snapshot() (func(id uint64) bool, error) {
	if !m.Server.MariaDB() {
		row, err := m.row(1, "SELECT @@global.gtid_executed")
		executed, bad := binlog.ParseExecuted(row[0])
		return executed.Has, cmp.Or(err, bad)
	}
	rows, err := m.ask(2, "SHOW STATUS LIKE 'Binlog_snapshot_%'")
	status := map[string]string{}
	for _, row := range rows {
		status[row[0]] = row[1]
	}
	position, bad := binlog.Position(status["Binlog_snapshot_file"], status["Binlog_snapshot_position"])
	return func(id uint64) bool { return id <= position }, cmp.Or(err, bad)
}

// preparedXIDs returns MariaDB's prepared XA transactions, formatted like binlog.Transaction.XID. With MySQL, the GTID
// is enough.
func (m *monitor) preparedXIDs() (xids []string, err error) {
	if !m.Server.MariaDB() {
		return nil, nil
	}
	rows, err := m.ask(4, "XA RECOVER")
	for _, row := range rows {
		length, _ := strconv.ParseUint(row[1], 10, 8)
		n := min(int(length), len(row[3]))
		xids = append(xids, fmt.Sprintf("X'%x',X'%x',%s", row[3][:n], row[3][n:], row[0]))
	}
	return xids, err
}

// dialSame opens another connection, which must reach the same server.
func (m *monitor) dialSame() (*conn, error) {
	dialed, err := m.conn.db.dial()
	if err != nil {
		return nil, err
	}
	c := dialed.(*conn)
	if c.server != m.conn.server {
		_ = c.Close()
		return nil, fmt.Errorf("one connection reaches %s, and another %s: let the URL lead to the primary",
			m.conn.server, c.server)
	}
	return c, nil
}

// checkRole returns an error if the server has been demoted since openStream.
func (m *monitor) checkRole() error {
	unlogged, err := m.Ask.CheckRole(m.Server)
	if err == nil && unlogged != m.unlogged {
		return binlogcheck.ErrUnlogged
	}
	return err
}

// inspect describes o's tables, and checks its dependencies.
func (m *monitor) inspect(o *driver.Origin) binlogcheck.Description {
	desc := m.inspectTables(o)
	o.SetViews(desc.Views)
	for _, d := range o.Depends() {
		if desc.Err == nil && d.Query != "" {
			desc.Err = m.checkLookup(o, &d)
		}
	}
	if desc.Err == nil && o.Depends() != nil {
		desc.Err = m.addCoercions(o, &desc)
	}
	for i := range desc.Spelling {
		if desc.Err != nil && o.Depends() != nil && !slices.Contains(m.numeric[o], i+1) {
			// The inspection failed, so assume that the wildcard is used as both a number and a string.
			desc.Spelling[i] |= keyvariants.Coerced
		}
	}
	return desc
}
