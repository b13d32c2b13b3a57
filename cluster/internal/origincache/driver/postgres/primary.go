package postgres

import (
	"errors"
	"slices"

	"duva/cluster/internal/origincache/driver"
	"duva/cluster/origin/pgwire"
)

// demoted is the condition that the whole server is read-only, and not only the role.
const demoted = `CASE WHEN current_setting('default_transaction_read_only')::bool THEN (
SELECT source = 'configuration file' FROM pg_settings WHERE name = 'default_transaction_read_only') ELSE false END`

const lineageQuery = `SELECT json_build_object('System', system_identifier || ' ' || current_database(),
'Timeline', CASE WHEN pg_is_in_recovery() THEN (pg_control_recovery()).min_recovery_end_timeline
	ELSE ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int END) FROM pg_control_system()`

// lineage says whose log a server writes or replays. It is zero if the server does not tell.
type lineage struct {
	System   string // is the same at a primary and its standbys
	Timeline int    // rises with each promotion
}

// excludes reports whether a standby replays the log of a stranger, or of a successor of this server.
func (l lineage) excludes(standby lineage) bool {
	return l.System != "" && standby.System != "" && (standby.System != l.System || standby.Timeline > l.Timeline)
}

// askLineage sets c.lineage. It returns an error only if the connection has failed.
func (c *conn) askLineage() error {
	m := newMonitor(c)
	c.lineage, _ = ask[lineage](m, lineageQuery)
	return m.broken
}

// Server implements driver.Located.
func (c *conn) Server() string { return c.server }

// primary describes the server of a connection that follows it.
func (c *conn) primary() (*driver.Primary, error) {
	err := c.askLineage()
	hasStandby := func(origin *driver.Origin, other driver.Conn) bool {
		o, ok := other.(*conn)
		return ok && o.standby && c.mayUseStandby(origin) && !c.lineage.excludes(o.lineage)
	}
	return &driver.Primary{Server: c.server, HasStandby: hasStandby, TooManyConns: isTooManyConns}, err
}

// fences reports whether the settings of a line provide for loads from a standby.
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

// mark is driver.Source.Mark with the call of a function that commits a token.
func (m *monitor) mark(call string, args ...string) (refused, err error) {
	text, refused := m.text("SELECT "+demoted+" FROM "+call, args...)
	m.primary.Demoted.Store(text == "t")
	return refused, m.broken
}
