package mysql

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/mysql/mywire"
)

const unknownThread = 1094 // KILL's error code for a session that has ended

// Close implements driver.Conn.
func (c *conn) Close() error { return c.hangUp(c.kill) }

func (c *conn) hangUp(abort func(context.Context) bool) error {
	return driver.HangUp(c.Conn, mywire.AppendPacket(nil, 0, mywire.Quit()), abort)
}

// kill ends c's session from another connection; see driver.HangUp. If that is impossible, the timeouts from
// limitStatements end its statement.
func (c *conn) kill(ctx context.Context) (alive bool) {
	if !c.direct {
		return true
	}
	select {
	case c.db.killing <- struct{}{}:
		defer func() { <-c.db.killing }()
	case <-ctx.Done():
		return false
	}
	dialed, err := c.db.dial()
	if err != nil {
		return refusedByServer(err)
	}
	killer := dialed.(*conn)
	defer killer.hangUp(func(context.Context) bool { return true })
	deadline, _ := ctx.Deadline()
	return !killer.sharesIDs(c, deadline) || !mywire.HasCode(killer.killOther(c, deadline), unknownThread)
}

// killOther repeats KILL until it fails, because the server replies before the session has ended.
func (c *conn) killOther(other *conn, deadline time.Time) error {
	const maxPause = 100 * time.Millisecond
	for pause := time.Millisecond; ; pause = min(2*pause, maxPause) {
		if err := c.exec(deadline, fmt.Sprint("KILL ", other.greeting.ID)); err != nil {
			return err
		}
		outbound.Sleep(c.Running, pause)
	}
}

// closeStream closes a stream's connection. The server doesn't read from it, so without KILL it would keep the session
// for two more heartbeats.
func (m *monitor) closeStream(c *conn) {
	if m.broken == nil && m.conn.direct && c.direct {
		if err := m.conn.killOther(c, time.Now().Add(outbound.ConnectTime)); !refusedByServer(err) {
			m.broken = err
		}
	}
	_ = c.Conn.Close()
}

// sharesIDs reports whether the ID of an earlier connection still refers to the same session on c's server. After a
// switchover or a restart, the ID may belong to one of the application's sessions.
func (c *conn) sharesIDs(earlier *conn, deadline time.Time) bool {
	if !c.direct || c.server != earlier.server || c.greeting.ID <= earlier.greeting.ID {
		return false
	}
	age := time.Since(earlier.greeted)
	row, err := c.firstRow(deadline, 2, "SHOW STATUS LIKE 'Uptime'")
	if err != nil {
		return false
	}
	seconds, err := strconv.Atoi(row[1])
	return err == nil && time.Duration(seconds+1)*time.Second > age
}
