package mysql

import (
	"errors"
	"slices"
	"strings"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/mysql/binlog"
	"duva/cluster/origin/mysql/mywire"
)

var errHeldCommits = errors.New("following begins when the commits in progress end: " +
	"look at gtid_owned, and for a missing semi-synchronous replica")

// Follow implements driver.Conn.
func (c *conn) Follow(f *driver.Feed) error {
	m, err := newMonitor(c)
	if err != nil {
		return err
	}
	s := &logSource{monitor: m, origins: map[*driver.Origin]inspection{}, special: map[uint64]string{}}
	if s.stream, err = m.openStream(); err != nil {
		return err
	}
	defer m.closeStream(s.stream.owner)
	if err := m.awaitLogged(); err != nil {
		return err
	}
	for _, o := range f.Origins {
		if _, err := s.Inspect(o); err != nil {
			return err
		}
	}
	return f.RelayFrom(c.primary(), s)
}

// primary describes c's server as the one to follow.
func (c *conn) primary() *driver.Primary {
	const ofServer, ofEachUser, ofThisUser = 1040, 1203, 1226 // error codes for too many connections
	tooManyConns := func(err error) bool { return mywire.HasCode(err, ofServer, ofEachUser, ofThisUser) }
	return &driver.Primary{Server: c.server, TooManyConns: tooManyConns}
}

// Examine implements driver.Examiner.
func (c *conn) Examine(o *driver.Origin) error {
	m, err := newMonitor(c)
	if err != nil {
		return err
	}
	s, err := m.openStream()
	if err != nil {
		return err
	}
	m.closeStream(s.owner)
	if err := m.inspect(o).Err; err != nil || o.Settings.FollowURL == "" {
		return err
	}
	return c.primary().Examine(o)
}

// Triggers implements driver.Conn.
func (c *conn) Triggers(*driver.Origin) (sql string, err error) {
	m, err := newMonitor(c)
	if err != nil {
		return "", err
	}
	return m.Server.Setup(m.account), nil
}

// openStream starts a binlog stream, or returns the reason why the binlog cannot be followed.
func (m *monitor) openStream() (*stream, error) {
	if err := m.Server.Check(); err != nil {
		return nil, err
	}
	from, err := m.end()
	if err != nil {
		return nil, err
	}
	if m.unlogged, err = m.Ask.CheckRole(m.Server); err != nil {
		return nil, err
	}
	c, err := m.dialSame()
	if err != nil {
		return nil, err
	}
	s, err := c.startStream(from)
	if err == nil {
		// Read once to see whether the server accepted the request. It is safe to drop any commits that this read
		// returns: Follow waits in awaitLogged until they are visible, and the relay then starts by invalidating all
		// keys.
		_, _, err = s.read(func() *binlog.Tables { return new(binlog.Tables) })
	}
	if err != nil {
		m.closeStream(c)
		return nil, m.withGrant(err)
	}
	return s, nil
}

// awaitLogged waits until every commit that is already in the binlog is visible. It gives up after
// outbound.ConnectTime.
func (m *monitor) awaitLogged() error {
	const poll = 10 * time.Millisecond
	held, err := m.heldCommits()
	for deadline := time.Now().Add(outbound.ConnectTime); err == nil; outbound.Sleep(m.conn.Running, poll) {
		if still, err := held(); !still || err != nil {
			return err
		}
		if time.Now().After(deadline) {
			return errHeldCommits
		}
	}
	return err
}

// heldCommits returns a function that reports whether any commit that is in the binlog now may still be invisible.
func (m *monitor) heldCommits() (func() (bool, error), error) {
	if m.Server.MariaDB() {
		end, err := m.end()
		return func() (bool, error) {
			sees, err := m.snapshot()
			return err == nil && !sees(end.position), err
		}, err
	}
	first, err := m.ownedGTIDs()
	return func() (bool, error) {
		now, err := m.ownedGTIDs()
		return slices.ContainsFunc(now, func(gtid string) bool { return slices.Contains(first, gtid) }), err
	}, err
}

// ownedGTIDs returns MySQL's commits in progress, each as number#thread.
func (m *monitor) ownedGTIDs() ([]string, error) {
	row, err := m.row(1, "SELECT @@global.gtid_owned")
	parts := strings.FieldsFunc(row[0], func(r rune) bool { return r == ':' || r == ',' })
	return slices.DeleteFunc(parts, func(part string) bool { return !strings.Contains(part, "#") }), err
}
