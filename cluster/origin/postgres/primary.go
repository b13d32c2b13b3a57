package postgres

import (
	"errors"
	"slices"

	"duva/cluster/origin/driver"
	"duva/cluster/origin/postgres/pgwire"
)

// demoted is an SQL condition that is true if the server's configuration file makes transactions read-only by default.
// A setting for our role or database doesn't count.
const demoted = `CASE WHEN current_setting('default_transaction_read_only')::bool THEN (
SELECT source = 'configuration file' FROM pg_settings WHERE name = 'default_transaction_read_only') ELSE false END`

const lineageQuery = `SELECT json_build_object('System', system_identifier || ' ' || current_database(),
'Timeline', CASE WHEN pg_is_in_recovery() THEN (pg_control_recovery()).min_recovery_end_timeline
	ELSE ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int END) FROM pg_control_system()`

// lineage identifies the WAL history that a server writes or replays. It is zero if the server doesn't reveal it.
type lineage struct {
	System   string // the same on a primary and its standbys
	Timeline int    // increases with each promotion
}

// excludes reports whether standby is known to replay the WAL of an unrelated server, or of a server that was promoted
// after this one.
func (l lineage) excludes(standby lineage) bool {
	return l.System != "" && standby.System != "" && (standby.System != l.System || standby.Timeline > l.Timeline)
}

// askLineage sets c.lineage. It returns an error only if the connection has failed.
func (c *conn) askLineage() error {
	m := newMonitor(c)
	c.lineage, _ = m.ask[lineage](lineageQuery)
	return m.broken
}

// Server implements driver.Located.
func (c *conn) Server() string { return c.server }

// primary describes c's server, which is about to be followed.
func (c *conn) primary() (*driver.Primary, error) {
	err := c.askLineage()
	hasStandby := func(origin *driver.Origin, other driver.Conn) bool {
		o, ok := other.(*conn)
		return ok && o.standby && c.mayUseStandby(origin) && !c.lineage.excludes(o.lineage)
	}
	return &driver.Primary{Server: c.server, HasStandby: hasStandby, TooManyConns: isTooManyConns}, err
}

// mayUseStandby reports whether o's settings allow its loads to reach a standby.
func (c *conn) mayUseStandby(o *driver.Origin) bool {
	return o.Settings.FollowURL != "" || len(c.db.target.Hosts) > 1
}

func isTooManyConns(err error) bool {
	errs, _ := errors.AsType[hostErrors](err)
	return slices.ContainsFunc(errs, func(f hostError) bool {
		e, ok := errors.AsType[*pgwire.Error](f.err)
		return ok && e.Code == "53300" // too many connections
	})
}

// mark implements driver.Source.Mark. call is the SQL function call that commits the token.
func (m *monitor) mark(call string, args ...string) (refused, err error) {
	text, refused := m.text("SELECT "+demoted+" FROM "+call, args...)
	m.primary.Demoted.Store(text == "t")
	return refused, m.broken
}
