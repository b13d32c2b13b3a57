// Package mysql is the driver for MySQL and MariaDB. It has the sockets and clocks. Package mywire has the protocol,
// and package binlog the format of the log.
package mysql

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"duva/cluster/internal/origincache/driver"
	"duva/cluster/internal/origincache/driver/mysql/mywire"
	"duva/cluster/internal/outbound"
)

// mostStatements is the number of prepared statements of a connection. For a further one, it closes a random one. The
// server has one limit for the statements of all its clients.
const maxStatements = 128

// conn is a connection to a server. It stays usable after a *mywire.Error.
type conn struct {
	*outbound.Conn
	db         *database
	greeting   mywire.Greeting
	replies    mywire.Reader
	statements map[string]*mywire.Statement // by their SQL

	server  string // see driver.Located
	direct  bool   // the ID in the greeting is that of the server, and not of a proxy
	greeted time.Time

	described map[*driver.Origin]*describedOrigin
	renewed   time.Time     // no description and no statement is older
	timeout   time.Duration // the longest timeout of those lines

	allowed  int  // the session's max_allowed_packet
	limit    int  // of a packet from the server
	taken    int  // bytes of In
	sequence byte // of the last packet
}

// packet returns the next packet, which is valid until the next call.
func (c *conn) packet() ([]byte, error) {
	for {
		payload, sequence, used, err := mywire.Scan(c.In[c.taken:], c.limit)
		if used > 0 || err != nil {
			c.taken, c.sequence = c.taken+used, sequence
			if !c.buffered() && cap(c.In) > outbound.IdleBytes {
				c.In, c.taken = nil, 0
			}
			return payload, err
		}
		if c.taken > 0 {
			c.In, c.taken = append(c.In[:0], c.In[c.taken:]...), 0
		}
		c.In = slices.Grow(c.In, max(outbound.IdleBytes/4, len(c.In)/2))
		if err := c.Fill(); err != nil {
			return nil, err
		}
	}
}

// buffered reports whether input after the last packet has arrived.
func (c *conn) buffered() bool { return c.taken < len(c.In) }

// command sends a command. deadline is also that of its reply.
func (c *conn) command(payload []byte, deadline time.Time) error {
	return c.Send(mywire.AppendPacket(nil, 0, payload), deadline)
}

// prepare returns the statement for SQL with at most so many parameters. It is valid until the next call.
func (c *conn) prepare(deadline time.Time, sql string, parameters int) (s *mywire.Statement, err error) {
	if s = c.statements[sql]; s == nil {
		c.keepStatements(maxStatements-1, deadline)
		rewritten, order := mywire.Rewrite(sql)
		if err := c.command(mywire.Prepare(rewritten), deadline); err != nil {
			return nil, err
		}
		if s, err = c.replies.Statement(order); err != nil {
			if s != nil {
				_ = c.command(s.Close(), deadline) // the next request notices a failure
			}
			return nil, err
		}
		c.statements[sql] = s
	}
	if s.Arity > parameters {
		message := fmt.Sprintf("the statement has %d parameters; want at most %d", s.Arity, parameters)
		return nil, &mywire.Error{State: "42000", Message: message}
	}
	return s, nil
}

// keepStatements closes all but n statements.
func (c *conn) keepStatements(n int, deadline time.Time) {
	for sql, s := range c.statements {
		if len(c.statements) > n {
			delete(c.statements, sql)
			_ = c.command(s.Close(), deadline) // the next request notices a failure
		}
	}
}

// exec runs a statement without parameters, and drops its rows.
func (c *conn) exec(deadline time.Time, sql string) error {
	err := c.command(mywire.Query(sql), deadline)
	if err == nil {
		_, err = c.replies.Result(nil, 0)
	}
	return err
}

// firstRow returns the first row of a statement without parameters, which must have so many columns.
func (c *conn) firstRow(deadline time.Time, columns int, sql string) ([]string, error) {
	if err := c.command(mywire.Query(sql), deadline); err != nil {
		return nil, err
	}
	result, err := c.replies.Result(nil, 1)
	rows, err := texts(result.Rows, err)
	if err != nil || len(rows) == 0 || len(rows[0]) != columns {
		return nil, cmp.Or(err, fmt.Errorf("%s returned no row with %d columns", sql, columns))
	}
	return rows[0], nil
}

// Server implements driver.Located.
func (c *conn) Server() string { return c.server }

// Ping implements driver.Conn.
func (c *conn) Ping(deadline time.Time) error { return c.exec(deadline, "SELECT 1") }
