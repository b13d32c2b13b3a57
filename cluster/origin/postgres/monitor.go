package postgres

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/postgres/catalog"
	"duva/cluster/origin/postgres/pgoutput"
	"duva/cluster/origin/postgres/pgwire"
)

// monitorSettings keep a monitor's statements from waiting for a standby, from waiting long for a migration's locks,
// and from being replanned on every run.
const monitorSettings = `SELECT set_config(name, value, false) FROM (VALUES ('synchronous_commit', 'local'),
('lock_timeout', '1s'), ('jit', 'off'), ('plan_cache_mode', 'force_generic_plan')) v (name, value)`

// monitor runs the control and catalog queries that following needs. It provides the driver.Source methods that are the
// same for logical replication and for triggers.
type monitor struct {
	conn   *conn
	broken error             // the connection's failure; all later statements return it
	names  map[string]string // prepared statement names by SQL; bounded, because the SQL is constant

	primary *driver.Primary // nil unless the monitor belongs to a driver.Source

	version     uint64 // highest Status.Version of any origin
	inspections map[*driver.Origin]inspection
	views       map[*driver.Origin]map[string]string // see catalog.Reads
	derivations map[*driver.Origin]derivation
	depended    map[*driver.Origin][]catalog.Table // tables passed to the last checkDepends

	path, ownPath string                  // the current and the initial search_path; empty until read
	loaders       map[string]*loadSession // by origin URL
}

// inspection is the latest result of Inspect for an origin.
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

// run runs an exchange, and records a connection failure in m.broken.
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

// text returns the result of a single-value query, with "" for NULL.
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

// ask decodes the result of a single-value query, which is JSON or a number.
func (m *monitor) ask[T any](sql string, args ...string) (result T, err error) {
	text, err := m.text(sql, args...)
	if err == nil {
		err = json.Unmarshal([]byte(text), &result)
	}
	return result, err
}

// statements returns o's statements for the current schema, without leaving them prepared on the server.
func (m *monitor) statements(o *driver.Origin) (*pgwire.Statements, error) {
	prepare := &pgwire.Prepare{Source: source(o)}
	prepare.Source.Pooled = true
	err := m.run(prepare)
	return prepare.Statements, cmp.Or(err, prepare.Err)
}

// inspect returns o's status. It runs the given query for each table to compute a fingerprint of its definition, and
// calls diagnose only if something changed or the previous inspection failed.
func (m *monitor) inspect(o *driver.Origin, query string, diagnose func(*driver.Origin) error) (driver.Status, error) {
	before := m.inspections[o]
	now := inspection{Version: before.Version}
	pathErr := m.adoptPath(o)
	derived, deriveErr := m.refreshDerivation(o)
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

// Horizon implements driver.Source. The statement allocates a transaction ID, so that its commit soon flushes the WAL
// past the returned position.
func (m *monitor) Horizon(o *driver.Origin) (uint64, error) {
	if !m.conn.mayUseStandby(o) {
		return 0, nil
	}
	return m.ask[uint64]("SELECT pg_current_wal_insert_lsn() - '0/0' FROM txid_current()")
}
