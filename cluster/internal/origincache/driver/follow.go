package driver

import (
	"cmp"
	"crypto/tls"
	"errors"
	"slices"
	"time"

	"duva/cluster/internal/outbound"
)

const (
	PingPeriod     = 2 * time.Second // a silent connection is tested after this time, and dead after another one
	reconnectDelay = time.Second     // from the end of a connection to the next one
)

// Await calls a method of an origin.Follower and waits until it is done.
func Await(call func(done func())) {
	done := make(chan struct{})
	call(func() { close(done) })
	<-done
}

// ReadNotices calls read again and again until the connection fails. It calls ping if the connection is silent. until sets the
// deadline of the next read or ping.
func ReadNotices(setDeadline func(time.Time) error, read, ping func() error) error {
	for silent := false; ; {
		if err := setDeadline(time.Now().Add(PingPeriod)); err != nil {
			return err
		}
		err := read()
		switch {
		case err == nil:
			silent = false
		case !errors.Is(err, outbound.ErrNoAnswer) || silent:
			return err
		default:
			silent = true
			if err := setDeadline(time.Now().Add(PingPeriod)); err != nil {
				return err
			}
			if err := ping(); err != nil {
				return err
			}
		}
	}
}

// ReadUnasked waits for input, and removes the part that a function has used. more means that further input may be
// there. A read with TLS returns a single record, so its size does not tell.
func ReadStream(c *outbound.Conn, use func(in []byte) (used int, err error)) (more bool, err error) {
	c.In = slices.Grow(c.In, max(outbound.IdleBytes/2, len(c.In)/2))
	if err := c.Fill(); err != nil {
		return false, err
	}
	_, secure := c.Conn.(*tls.Conn)
	more = secure || len(c.In) == cap(c.In)
	used, err := use(c.In)
	if used > 0 {
		c.In = append(c.In[:0], c.In[used:]...)
	}
	if len(c.In) == 0 && cap(c.In) > outbound.IdleBytes {
		c.In = nil
	}
	return more, err
}

// Triggers implements origin.Origin. Its connection serves nothing afterwards, so a driver may change its settings.
func (o *Origin) Triggers(done func(sql string, err error)) {
	var sql string
	var refused error
	ask := func(c Conn, deadline time.Time) error {
		if err := c.Ping(deadline); err != nil { // the pool replaces a connection that has died while it was idle
			return err
		}
		sql, refused = c.Triggers(o)
		c.Wire().Opened = time.Time{}
		return nil
	}
	o.addTask(o.Settings.Timeout+2*outbound.ConnectTime, ask, func(err error) { done(sql, cmp.Or(err, refused)) })
}
