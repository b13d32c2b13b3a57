package postgres

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"duva/cluster/internal/origincache/driver"
	"duva/cluster/internal/origincache/driver/postgres/catalog"
	"duva/cluster/internal/origincache/driver/postgres/pgoutput"
	"duva/cluster/internal/outbound"
	"duva/cluster/origin/pgwire"
)

// monitorSettings keep the statements of a monitor from waiting for a standby or a migration, and from being planned
// each time.
const monitorSettings = `SELECT set_config(name, value, false) FROM (VALUES ('synchronous_commit', 'local'),
('lock_timeout', '1s'), ('jit', 'off'), ('plan_cache_mode', 'force_generic_plan')) v (name, value)`

// monitor asks a database the questions that accompany its changes. It has the methods of driver.Source that are the
// same for the log and for triggers.
type monitor struct {
	conn   *conn
	broken error             // why the connection has failed; all further statements fail, too
	names  map[string]string // of the statements that the server keeps, by their SQL, which has no variable parts

	primary *driver.Primary // nil unless the monitor belongs to a driver.Source

	version     uint64 // the highest of all lines
	inspections map[*driver.Origin]inspection
	views       map[*driver.Origin]map[string]string // see catalog.Reads
	derivations map[*driver.Origin]derivation
	depended    map[*driver.Origin][]catalog.Table // those of the last dependsFault

	path, ownPath string                  // the search_path now and at first; "": it has not been read
	loaders       map[string]*loadSession // by the URLs of lines
}

// inspection is the last result of Inspect for a line.
type inspection struct {
	driver.Status
	fingerprint string
}

func newMonitor(c *conn) *monitor {
	return &monitor{
		conn: c, names: map[string]string{}, derivations: map[*driver.Origin]derivation{},
		inspections: map[*driver.Origin]inspection{}, views: map[*driver.Origin]map[string]string{},
		depended: map[*driver.Origin][]catalog.Table{}, loaders: map[string]*loadSession{},
	}
}

// run carries out a Talk.
func (m *monitor) run(t pgwire.Talk) error {
	if m.broken == nil {
		m.broken = m.conn.run(t, time.Now().Add(outbound.ConnectTime))
	}
	return m.broken
}

// query returns the rows of a statement. After an error, the connection still works unless m.broken is set.
func (m *monitor) query(sql string, args ...string) ([][][]byte, error) {
	q := &pgwire.Query{SQL: sql}
	for _, arg := range args {
		q.Args = append(q.Args, pgwire.Arg{Value: []byte(arg)})
	}
	if !m.conn.pooled {
		q.Name, q.Parsed = m.names[sql]
		q.Name = cmp.Or(q.Name, "monitor"+strconv.Itoa(len(m.names)))
	}
	if err := m.run(q); err != nil || q.Err != nil {
		return nil, cmp.Or(err, q.Err)
	}
	m.names[sql] = q.Name
	return q.Rows, nil
}

// text returns the only value of a statement. NULL is "".
func (m *monitor) text(sql string, args ...string) (string, error) {
	rows, err := m.query(sql, args...)
	if err != nil {
		return "", err
	}
	return onlyValue(rows)
}

func onlyValue(rows [][][]byte) (string, error) {
	if len(rows) != 1 || len(rows[0]) != 1 {
		return "", fmt.Errorf("the server sent %d rows; want a single value", len(rows))
	}
	return string(rows[0][0]), nil
}

// ask returns the only value of a statement, which is JSON or a number.
func ask[T any](m *monitor, sql string, args ...string) (result T, err error) {
	text, err := m.text(sql, args...)
	if err == nil {
		err = json.Unmarshal([]byte(text), &result)
	}
	return result, err
}

// statements returns the statements of a line for its tables as they are now. The server does not keep them.
func (m *monitor) statements(o *driver.Origin) (*pgwire.Statements, error) {
	prepare := &pgwire.Prepare{Source: source(o)}
	prepare.Source.Pooled = true
	err := m.run(prepare)
	return prepare.Statements, cmp.Or(err, prepare.Err)
}

// inspect returns the status of a line. It calls diagnose for the fault only if there was one, or if the result of the
// query for the fingerprint has changed for some table.
func (m *monitor) inspect(o *driver.Origin, query string, diagnose func(*driver.Origin) error) (driver.Status, error) {
	before := m.inspections[o]
	now := inspection{Status: driver.Status{Version: before.Version}}
	pathErr := m.adoptPath(o)
	derived, deriveErr := m.renew(o)
	namesakes, err := m.namesakes(o)
	now.fingerprint, now.Err = m.path+derived+namesakes, cmp.Or(pathErr, deriveErr, err)
	for _, d := range m.followed(o) {
		text, err := m.text(query, d.Table)
		now.fingerprint += text + " "
		now.Err = cmp.Or(now.Err, err)
	}
	changed := before.Version == 0 || now.fingerprint != before.fingerprint || m.viewReplaced(o)
	if now.Err == nil && (changed || before.Err != nil) {
		now.Err = cmp.Or(m.compareTables(o), diagnose(o))
		changed = m.applyDerivation(o) || changed
	}
	if changed || before.Err != nil && now.Err == nil {
		m.version++
		now.Version = m.version
	}
	m.inspections[o] = now
	return now.Status, m.broken
}

// Visible implements driver.Source.
func (m *monitor) Visible() (func(id uint64) bool, error) {
	text, err := m.text("SELECT pg_current_snapshot()")
	if err != nil {
		return nil, err
	}
	snapshot, err := pgoutput.ParseSnapshot(text)
	return snapshot.Sees, err
}

// Horizon implements driver.Source. The statement takes a transaction id, so that its commit soon flushes the log
// beyond the position.
func (m *monitor) Horizon(o *driver.Origin) (uint64, error) {
	if !m.conn.mayUseStandby(o) {
		return 0, nil
	}
	return ask[uint64](m, "SELECT pg_current_wal_insert_lsn() - '0/0' FROM txid_current()")
}
