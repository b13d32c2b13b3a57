package postgres

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/postgres/catalog"
	"duva/cluster/origin/postgres/pgwire"
)

// Follow implements driver.Conn.
func (c *conn) Follow(f *driver.Feed) error {
	primary, err := c.primary()
	if err != nil {
		return err
	}
	if f.Origins[0].Settings.FollowLog {
		return c.followLog(f, primary)
	}
	return c.followTriggers(f, primary)
}

// Examine implements driver.Examiner.
func (c *conn) Examine(o *driver.Origin) error {
	if err := c.examineSource(o); err != nil || o.Settings.FollowURL == "" {
		return err
	}
	primary, err := c.primary()
	if err != nil {
		return err
	}
	return primary.Examine(o)
}

// examineSource returns an error if the server would not report all of o's changes.
func (c *conn) examineSource(o *driver.Origin) error {
	m := newMonitor(c)
	err := m.checkServer(o)
	// Unless checkServer passed, a pooler may share this session, and would leak our search_path into the application's
	// transactions.
	if err == nil || !c.pooled {
		err = cmp.Or(err, m.adoptPath(o))
		// Restore the path for the next origin. If that fails, the next origin's check reports it.
		defer m.setPath(m.ownPath)
	}
	m.examineDepends(o)
	if err == nil {
		err = m.compareTables(o)
	}
	switch {
	case err != nil:
	case o.Settings.FollowLog:
		_, err = m.publishedTables(o)
	default:
		err = m.checkTriggers(o)
	}
	return err
}

// checkServer returns an error if the server can't deliver changes by o's follow method.
func (m *monitor) checkServer(o *driver.Origin) error {
	if !o.Settings.FollowLog {
		return m.conn.tryNotices()
	}
	if _, err := m.suitableServer(); err != nil {
		return err
	}
	return m.conn.tryStream()
}

var errPooledNotices = errors.New("notices do not arrive, as behind PgBouncer in transaction mode; give the option follow a URL that leads to the database itself")

// tryNotices returns an error unless c receives a NOTIFY from another connection. It skips the test if c is known not
// to go through a pooler.
func (c *conn) tryNotices() error {
	if !c.pooled {
		return nil
	}
	if err := c.run(pgwire.Run(pgwire.TrialListen), time.Now().Add(outbound.ConnectTime)); err != nil {
		return err
	}
	other, err := c.db.dialAddress(c.at, "any")
	if err != nil {
		return err
	}
	defer other.Close()
	if err := other.run(pgwire.Run(pgwire.TrialNotify), time.Now().Add(outbound.ConnectTime)); err != nil {
		return err
	}
	err = c.Until(time.Now().Add(driver.PingPeriod))
	for arrived := false; err == nil && !arrived; {
		if _, arrived, _, err = pgwire.Notices(c.In); err == nil && !arrived {
			err = c.fill()
		}
	}
	if errors.Is(err, outbound.ErrNoAnswer) {
		err = errPooledNotices
	}
	return cmp.Or(err, c.run(pgwire.Run(pgwire.TrialEnd), time.Now().Add(outbound.ConnectTime)))
}

// Triggers implements driver.Conn.
func (c *conn) Triggers(o *driver.Origin) (sql string, err error) {
	if o.Settings.FollowLog {
		server, tables, err := newMonitor(c).describe(o)
		if err != nil {
			return "", err
		}
		return catalog.Setup(&server, tables)
	}
	if o.Settings.Depends != nil {
		return newMonitor(c).watchSQL(o)
	}
	ready, err := newMonitor(c).statements(o)
	if err != nil {
		return "", err
	}
	if sql = pgwire.Triggers(ready, o.Settings.Pattern); sql == "" {
		return "", fmt.Errorf("%w; add depends, or send the keys with pg_notify('%s', key)",
			origin.ErrNoTriggers, pgwire.Channel)
	}
	return sql, nil
}
