// Package mysql is the origin driver for MySQL and MariaDB. It does the I/O; package mywire implements the protocol,
// and package binlog the binary log format.
package mysql

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/mysql/mywire"
)

// maxStatements limits a connection's prepared statements, because the server has one limit for all its clients. At the
// limit, preparing another closes a random one.
const maxStatements = 128

// conn is a connection to a server. It stays usable after a *mywire.Error.
type conn struct {
	*outbound.Conn
	db         *database
	greeting   mywire.Greeting
	replies    mywire.Reader
	statements map[string]*mywire.Statement // by SQL

	server  string // see driver.Located
	direct  bool   // greeting.ID is the server's connection ID, not a proxy's
	greeted time.Time

	described map[*driver.Origin]*describedOrigin
	renewed   time.Time     // when described and statements were last cleared
	timeout   time.Duration // longest timeout of any origin described so far

	allowed  int  // the session's max_allowed_packet
	limit    int  // maximum size of a packet from the server
	taken    int  // bytes of In already consumed
	sequence byte // sequence number of the last packet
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

// buffered reports whether In holds unconsumed input.
func (c *conn) buffered() bool { return c.taken < len(c.In) }

// command sends a command. The deadline also applies to its reply.
func (c *conn) command(payload []byte, deadline time.Time) error {
	return c.Send(mywire.AppendPacket(nil, 0, payload), deadline)
}

// prepare returns the prepared statement for sql, which is valid until the next call. It fails if sql needs more than
// the given number of parameters.
func (c *conn) prepare(deadline time.Time, sql string, parameters int) (s *mywire.Statement, err error) {
	if s = c.statements[sql]; s == nil {
		c.keepStatements(maxStatements-1, deadline)
		rewritten, order := mywire.Rewrite(sql)
		if err := c.command(mywire.Prepare(rewritten), deadline); err != nil {
			return nil, err
		}
		if s, err = c.replies.Statement(order); err != nil {
			if s != nil {
				_ = c.command(s.Close(), deadline) // if this fails, so will the next request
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

// keepStatements closes all but n prepared statements.
func (c *conn) keepStatements(n int, deadline time.Time) {
	for sql, s := range c.statements {
		if len(c.statements) > n {
			delete(c.statements, sql)
			_ = c.command(s.Close(), deadline) // if this fails, so will the next request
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

// firstRow runs a statement without parameters, and returns its first row, which must have the given number of columns.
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
