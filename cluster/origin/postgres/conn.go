// Package postgres is the origin driver for PostgreSQL. It does the I/O; package pgwire implements the protocol.
package postgres

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/postgres/pgwire"
	"duva/config"
)

// conn is a connection to a PostgreSQL server.
type conn struct {
	*outbound.Conn
	at     endpoint
	login  *pgwire.Login
	pooled bool // the connection may go through a pooler such as PgBouncer; see pgwire.Session
	ready  map[pgwire.Source]*prepared
	db     *database

	server   string  // see driver.Located
	lineage  lineage // only set for a standby or a followed server
	standby  bool    // the server was a standby at login
	replayed uint64  // the last result of askReplayed
}

// secure reports whether the connection has TLS.
func (c *conn) secure() bool {
	_, ok := c.Conn.Conn.(*tls.Conn)
	return ok
}

// source describes an origin's table or queries for package pgwire.
func source(o *driver.Origin) pgwire.Source {
	s := &o.Settings
	name := strconv.Itoa(o.Index)
	canonical := slices.ContainsFunc(o.Depends(), func(d config.Dependency) bool { return d.Columns != nil })
	// An origin's derived dependencies can change at run time, so one connection may prepare both the canonical and the
	// plain statements. They need different names.
	if canonical {
		name += "c"
	}
	return pgwire.Source{
		Table: s.Table, Get: s.Get, Set: s.Set, Del: s.Del, As: s.As, Expires: s.Expires,
		Stars: strings.Count(s.Pattern, "*"), Name: name,
		Columns: strings.Join(s.Columns, ","), Rows: s.Rows,
		Canonical: canonical, Public: s.PublicSchema,
	}
}

// prepare returns the prepared statements for source. refused is set if the server rejects them, and err if the
// connection failed.
func (c *conn) prepare(source pgwire.Source, deadline time.Time) (ready *prepared, refused, err error) {
	source.Pooled = c.pooled
	if ready = c.ready[source]; ready != nil {
		return ready, nil, nil
	}
	began, prepare := time.Now(), &pgwire.Prepare{Source: source}
	if err = c.run(prepare, deadline); err != nil {
		return nil, nil, err
	}
	if prepare.Err == nil {
		c.ready[source] = &prepared{prepare.Statements, source, began}
	}
	return c.ready[source], prepare.Err, nil
}

// run runs a request-response exchange with a fixed deadline.
func (c *conn) run(t pgwire.Talk, deadline time.Time) error {
	return c.talk(t, func() time.Time { return deadline })
}

// Ping implements driver.Conn. It runs a real statement, because a pooler answers other requests itself.
func (c *conn) Ping(deadline time.Time) error { return c.run(pgwire.Run("SELECT 1"), deadline) }

// load is like Load, for keys that don't have to wait for a standby to catch up.
func (c *conn) load(batch []*driver.Load) (rest []*driver.Load, err error) {
	ready, refused, err := c.prepare(source(batch[0].Origin), batch[0].Deadline)
	if refused == nil && err == nil {
		batch[0].Origin.SetPresets(ready.Presets())
	}
	if refused != nil {
		if r, ok := errors.AsType[origin.Refused](refused); ok {
			refused = origin.Unreadable(r)
		}
		driver.Fail(batch, nil, refused)
		return nil, nil
	}
	if err != nil {
		return batch, err
	}
	l := &pgwire.Loads{Statements: ready.Statements}
	for _, b := range batch {
		l.Keys = append(l.Keys, b.Key)
	}
	n := 0
	var doubtful []int // loads whose answers may be due to stale parameter types, as indexes into batch
	err = c.talk(l, func() time.Time {
		for ; n < len(l.Answers); n++ {
			if a := l.Answers[n]; ready.mayBeStale(batch[n], a, l.Failed) {
				doubtful = append(doubtful, n)
			} else {
				batch[n].Done(a.Found, a.Err)
			}
		}
		return batch[min(n, len(batch)-1)].Deadline
	})
	c.Used = c.Used || err == nil
	if err == nil && doubtful != nil {
		err = c.checkTypes(ready, batch[doubtful[0]].Deadline)
	}
	rest = slices.Clip(batch[n:])
	for _, i := range doubtful {
		if err == nil {
			batch[i].Done(l.Answers[i].Found, l.Answers[i].Err)
		} else {
			rest = append(rest, batch[i])
		}
	}
	return rest, err
}

// Store implements driver.Conn. Stores are prepared separately, so that loads still work if the database's setup
// doesn't allow writes.
func (c *conn) Store(s *driver.Store) error {
	writer := source(s.Origin)
	writer.Write, writer.Name = true, writer.Name+"w"
	ready, refused, err := c.prepare(writer, s.Deadline)
	if refused != nil {
		if r, ok := errors.AsType[origin.Refused](refused); ok { // the setup is at fault, not any one write
			refused = origin.Unwritable(r)
		}
		driver.Fail(nil, []*driver.Store{s}, refused)
		return nil
	}
	if err != nil {
		return err
	}
	talk := &pgwire.Stores{
		Statements: ready.Statements, Outbox: s.Outbox, From: s.From, To: s.To, Writes: s.Writes, Now: time.Now(),
	}
	err = c.run(talk, s.Deadline)
	c.Used = c.Used || err == nil
	// The user's set and del statements may have failed because of stale parameter types. For a table, pgwire.Stores
	// checks the types itself.
	if err == nil && writer.Table == "" && !origin.IsOutage(talk.Err) && talk.Err != nil {
		if err := c.checkTypes(ready, s.Deadline); err != nil {
			return err
		}
	}
	if err == nil && talk.ReadOnly { // after a failover, new connections reach another server
		s.Origin.ReplaceConnections()
	}
	// This attempt stored nothing, so don't set s.Sent. An earlier attempt may already have set it.
	if err == nil && origin.IsUnwritable(talk.Err) {
		driver.Fail(nil, []*driver.Store{s}, talk.Err)
		return nil
	}
	s.Sent = true
	if err == nil && talk.Err == nil {
		c.readBack(ready.Statements, s)
	}
	if err == nil {
		s.Done(talk.Refused, talk.Err)
	}
	return err
}

// talk runs a request-response exchange. It calls the deadline function at the start and after each piece of input, so
// the caller can process partial results and move the deadline.
func (c *conn) talk(t pgwire.Talk, deadline func() time.Time) error {
	c.Out = t.Begin(c.Out[:0])
	for {
		if err := c.Send(c.Out, deadline()); err != nil {
			return err
		}
		if err := c.fill(); err != nil {
			return err
		}
		used, out, done, err := pgwire.Continue(t, c.In, c.Out[:0])
		c.Out = out
		if c.In = append(c.In[:0], c.In[used:]...); len(c.In) == 0 && cap(c.In) > outbound.IdleBytes {
			c.In = nil
		}
		if err != nil || done {
			deadline()
			return err
		}
	}
}

// fill reads more input into c.In.
func (c *conn) fill() error {
	c.In = slices.Grow(c.In, max(4096, len(c.In)/2))
	return c.Fill()
}

// Close implements driver.Conn.
func (c *conn) Close() error {
	const terminate = "X\x00\x00\x00\x04"
	return driver.HangUp(c.Conn, []byte(terminate), c.cancel)
}

// cancel cancels the connection's running statement; see driver.HangUp.
func (c *conn) cancel(ctx context.Context) (alive bool) {
	message := c.login.Cancel()
	if message == nil {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, outbound.ConnectTime)
	defer cancel()
	nc, _, err := c.db.connect(ctx, c.at, c.secure())
	if err != nil {
		return false
	}
	defer outbound.Interrupt(ctx, nc)()
	_, _ = nc.Write(message)
	_, _ = nc.Read(make([]byte, 1)) // PgBouncer drops the request if we disconnect before it has forwarded it
	_ = nc.Close()
	return true
}

// readBack loads the row of each key that has a write with Differs set, and sets Row and Differs on all writes to that
// key. It loads the rows after the commit, because the replies within a transaction must stay small; see pgwire.Stores.
// The writes remain stored even if this fails.
func (c *conn) readBack(ready *pgwire.Statements, s *driver.Store) {
	loads, places := &pgwire.Loads{Statements: ready}, map[string]int{}
	for i := range s.Writes {
		w := &s.Writes[i]
		if _, known := places[string(w.Name)]; w.Differs && !known {
			places[string(w.Name)], loads.Keys = len(loads.Keys), append(loads.Keys, w.Key)
		}
	}
	if loads.Keys == nil {
		return
	}
	if c.run(loads, s.Deadline) != nil {
		c.Opened = time.Time{} // so the pool closes the connection
		return
	}
	rows := make([]*origin.Found, len(loads.Answers))
	for i, a := range loads.Answers {
		if a.Err == nil {
			rows[i] = &a.Found
		}
	}
	for i := range s.Writes {
		if at, ok := places[string(s.Writes[i].Name)]; ok {
			s.Writes[i].Differs, s.Writes[i].Row = true, rows[at]
		}
	}
}

// List implements driver.Conn by paging through the table's primary key.
func (c *conn) List(o *driver.Origin, _ string, after []byte,
	deadline time.Time) (keys [][]byte, next []byte, err error) {
	ready, refused, err := c.prepare(source(o), deadline)
	if refused != nil || err != nil {
		return nil, nil, errors.Join(refused, err)
	}
	talk := pgwire.NewList(ready.Statements, after, driver.PageKeys)
	if talk == nil {
		return nil, nil, origin.ErrNoList
	}
	if err = c.run(talk, deadline); err != nil {
		return nil, nil, err
	}
	if talk.Err != nil {
		if err = c.checkTypes(ready, deadline); err != nil {
			return nil, nil, err
		}
	}
	keys, err = o.KeysOf(talk.Rows)
	return keys, talk.Next, cmp.Or(talk.Err, err)
}
