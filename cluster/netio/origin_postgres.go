package netio

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"syscall"
	"time"

	"duva/cluster/origin"
	"duva/cluster/origin/pgwire"
)

// postgresConn is a connection to a PostgreSQL server.
type postgresConn struct {
	wire
	at     endpoint
	login  *pgwire.Login
	pooled bool // a pooler such as PgBouncer may stand between: see pgwire.Session
	ready  map[pgwire.Source]*pgwire.Statements
	pool   *postgres
}

// secure reports whether the connection has TLS.
func (c *postgresConn) secure() bool {
	_, ok := c.Conn.(*tls.Conn)
	return ok
}

// prepare returns the statements of a line. refused is set if the server does not accept them, and err if the connection has
// failed.
func (c *postgresConn) prepare(source pgwire.Source, deadline time.Time) (ready *pgwire.Statements, refused, err error) {
	source.Pooled = c.pooled
	if ready = c.ready[source]; ready != nil {
		return ready, nil, nil
	}
	prepare := &pgwire.Prepare{Source: source}
	if err = c.talk(prepare, func() time.Time { return deadline }); err != nil {
		return nil, nil, err
	}
	if prepare.Err == nil {
		c.ready[source] = prepare.Statements
	}
	return prepare.Statements, prepare.Err, nil
}

// run runs a statement whose result does not matter.
func (c *postgresConn) run(sql pgwire.Run, deadline time.Time) error {
	return c.talk(sql, func() time.Time { return deadline })
}

// ping implements originConn. It needs a statement, because a pooler answers other requests without the database.
func (c *postgresConn) ping(deadline time.Time) error { return c.run("SELECT 1", deadline) }

// load implements originConn.
func (c *postgresConn) load(batch []*originLoad) (rest []*originLoad, err error) {
	ready, refused, err := c.prepare(batch[0].line.source, batch[0].deadline)
	if refused != nil {
		if r, ok := errors.AsType[origin.Refused](refused); ok {
			refused = origin.Unreadable(r)
		}
		fail(batch, nil, refused)
		return nil, nil
	}
	if err != nil {
		return batch, err
	}
	l := &pgwire.Loads{Statements: ready}
	for _, b := range batch {
		l.Keys = append(l.Keys, b.key)
	}
	n := 0
	err = c.talk(l, func() time.Time {
		for ; n < len(l.Answers); n++ {
			batch[n].done(l.Answers[n].Found, l.Answers[n].Err)
		}
		return batch[min(n, len(batch)-1)].deadline
	})
	c.used = c.used || err == nil
	if errors.Is(err, errNoAnswer) {
		go c.cancel()
	}
	return batch[n:], err
}

// store implements originConn. Stores have statements of their own, so that loads work while the setup allows no writes.
func (c *postgresConn) store(s *originStore) error {
	source := s.line.source
	source.Write, source.Name = true, source.Name+"w"
	ready, refused, err := c.prepare(source, s.deadline)
	if refused != nil {
		if r, ok := errors.AsType[origin.Refused](refused); ok { // the database has not seen a write yet, so it has refused none
			refused = origin.Unwritable(r)
		}
		fail(nil, []*originStore{s}, refused)
		return nil
	}
	if err != nil {
		return err
	}
	talk := &pgwire.Stores{Statements: ready, Outbox: s.outbox, From: s.from, To: s.to, Writes: s.writes, Now: time.Now()}
	err = c.talk(talk, func() time.Time { return s.deadline })
	c.used = c.used || err == nil
	if err == nil && talk.ReadOnly { // after a failover, new connections lead to another server
		s.line.replaceConnections()
	}
	if err == nil && origin.IsUnwritable(talk.Err) { // the writes count as sent only if an earlier attempt may have stored them
		fail(nil, []*originStore{s}, talk.Err)
		return nil
	}
	s.sent = true
	if err == nil && talk.Err == nil {
		c.readBack(ready, s)
	}
	if err == nil {
		s.done(talk.Refused, talk.Err)
	} else if errors.Is(err, errNoAnswer) {
		go c.cancel()
	}
	return err
}

// talk carries out a Talk. It calls deadline at the beginning and after each piece of input. The result is the time at which the
// next read must end.
func (c *postgresConn) talk(t pgwire.Talk, deadline func() time.Time) error {
	c.out = t.Begin(c.out[:0])
	var until time.Time
	for {
		if d := deadline(); d != until {
			until = d
			_ = c.SetDeadline(until)
		}
		if c.running.Err() != nil {
			return net.ErrClosed // SetDeadline may have replaced the deadline that ends the connection
		}
		if len(c.out) > 0 {
			if _, err := c.Write(c.out); err != nil {
				return originReason(err)
			}
		}
		if err := c.more(); err != nil {
			return err
		}
		used, out, done, err := pgwire.Continue(t, c.in, c.out[:0])
		c.out = out
		if c.in = append(c.in[:0], c.in[used:]...); len(c.in) == 0 && cap(c.in) > peakBytes {
			c.in = nil
		}
		if err != nil || done {
			deadline()
			return err
		}
	}
}

// more reads more input.
func (c *postgresConn) more() error {
	c.in = slices.Grow(c.in, max(4096, len(c.in)/2))
	return c.fill()
}

// peakBytes is the size of the input buffer that an idle connection may keep.
const peakBytes = 64 << 10

// cancel ends the statement that the server still runs for a closed connection.
func (c *postgresConn) cancel() {
	message := c.login.Cancel()
	if message == nil {
		return
	}
	ctx, cancel := context.WithTimeout(c.running, originConnect)
	defer cancel()
	nc, _, err := c.pool.reach(ctx, c.at, c.secure())
	if err != nil {
		return // the server notices the end of the connection itself, later
	}
	defer interrupt(ctx, nc)()
	_, _ = nc.Write(message)
	_, _ = nc.Read(make([]byte, 1)) // PgBouncer drops the request if the connection ends before it has passed the request on
	_ = nc.Close()
}

func originReason(err error) error {
	if errors.Is(err, syscall.ECONNREFUSED) {
		return syscall.ECONNREFUSED
	}
	return reasonOf(err)
}
