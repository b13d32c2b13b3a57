package driver

import (
	"cmp"
	"crypto/tls"
	"errors"
	"slices"
	"time"

	"duva/cluster/netio/outbound"
)

const (
	// ReadNotices pings a connection after PingPeriod of silence, and treats it as dead if it stays silent for another
	// PingPeriod.
	PingPeriod     = 2 * time.Second
	reconnectDelay = time.Second // pause before a feed reconnects
)

// Await calls an asynchronous origin.Follower method, and waits for it to call done.
func Await(call func(done func())) {
	done := make(chan struct{})
	call(func() { close(done) })
	<-done
}

// ReadNotices calls read in a loop until the connection fails, and calls ping whenever the connection is idle.
// setDeadline sets the deadline for the next read or ping.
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

// ReadStream waits for input, passes it to the use callback, and discards the bytes that the callback consumed. The
// result more is true if further input may be ready. It is always true with TLS, where a read returns only one record
// at a time.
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

// Triggers implements origin.Origin. The connection is discarded afterwards, so a driver may change its session
// settings.
func (o *Origin) Triggers(done func(sql string, err error)) {
	var sql string
	var refused error
	ask := func(c Conn, deadline time.Time) error {
		if err := c.Ping(deadline); err != nil { // lets the pool replace a connection that died while idle
			return err
		}
		sql, refused = c.Triggers(o)
		c.Wire().Opened = time.Time{}
		return nil
	}
	o.addTask(o.Settings.Timeout+2*outbound.ConnectTime, ask, func(err error) { done(sql, cmp.Or(err, refused)) })
}
