package postgres

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/driver/changes"
	"duva/cluster/origin/postgres/catalog"
	"duva/cluster/origin/postgres/pgoutput"
	"duva/cluster/origin/postgres/pgwire"
)

const (
	slotTimeout = 40 * time.Second // for creating a slot; the server gives up sooner (see pgoutput.Options)
	// A stream that is silent for this long is dead, because Guard requests a reply every second.
	silenceTimeout = 20 * time.Second
)

var (
	errPooledLog = errors.New("the log cannot be followed through a pooler such as PgBouncer: " +
		"give the option primary a URL that leads to the database itself")
	errOpenWriters = errors.New("following begins when the transactions that have already written end: " +
		"look for a long one in pg_stat_activity and pg_prepared_xacts")
)

// logSource is the driver.Source for logical replication. The stream uses a separate connection from the monitor.
type logSource struct {
	*monitor
	slot        string
	fingerprint string // see catalog.Fingerprint
	origins     map[*driver.Origin]*publishedOrigin

	stream   *conn
	decoder  pgoutput.Decoder                // owned by Read
	tables   atomic.Pointer[pgoutput.Tables] // set by Inspect, used by Read
	received atomic.Uint64                   // stream position; set by Read, used by Guard
}

// followLog follows a feed's origins through a temporary replication slot.
func (c *conn) followLog(f *driver.Feed, primary *driver.Primary) error {
	s := &logSource{monitor: newMonitor(c), origins: map[*driver.Origin]*publishedOrigin{}}
	s.primary, s.slot = primary, catalog.SlotPrefix+strings.ToLower(rand.Text())
	server, err := s.suitableServer()
	if err != nil {
		return err
	}
	if err := s.run(pgwire.Run(monitorSettings)); err != nil {
		return err
	}
	s.fingerprint = catalog.Fingerprint(server)
	for _, o := range f.Origins {
		s.origins[o] = new(publishedOrigin)
		if _, err := s.Inspect(o); err != nil {
			return err
		}
	}
	if s.stream, err = c.dialStream(); err != nil {
		return err
	}
	defer s.stream.Close()
	if err := s.start(f); err != nil {
		return err
	}
	return f.RelayFrom(primary, s)
}

// suitableServer describes the server, and returns an error if its WAL cannot be followed.
func (m *monitor) suitableServer() (*catalog.Server, error) {
	server, err := m.ask[catalog.Server](catalog.ServerQuery, "")
	if err = cmp.Or(err, server.Check()); err == nil && server.FreeSlots <= 0 {
		err = catalog.ErrNoSlot
	}
	if err == nil {
		err = m.checkSenders("")
	}
	if err == nil && m.conn.pooled {
		err = m.conn.tryProxy()
	}
	return &server, err
}

// checkSenders returns an error if our stream would take a WAL sender or slot that another replication client needs.
// slot names the stream's slot, or is "" if the stream has yet to start.
func (m *monitor) checkSenders(slot string) error {
	senders, err := m.ask[catalog.Senders](catalog.SendersQuery, slot)
	if err != nil {
		// Ignore the error unless the connection has failed: a server that hides its senders can still be followed.
		return m.broken
	}
	db := m.conn.db
	db.mu.Lock()
	defer db.mu.Unlock()
	return db.reserve.Add(senders, time.Now()).Check()
}

// tryProxy checks that the proxy in front of the server supports replication, and gives each client its own session.
// Otherwise the monitor's settings would leak into the application's transactions.
func (c *conn) tryProxy() error {
	if err := c.tryStream(); err != nil {
		return fmt.Errorf("%w; %w", err, errPooledLog)
	}
	err := c.tryNotices()
	if errors.Is(err, errPooledNotices) {
		return errPooledLog
	}
	return err
}

// tryStream checks that the server accepts a replication connection.
func (c *conn) tryStream() error {
	stream, err := c.dialStream()
	if err == nil {
		_ = stream.Close()
	}
	return err
}

// dialStream opens a replication connection to c's server.
func (c *conn) dialStream() (*conn, error) {
	target := *c.db.target
	target.Options += " " + pgoutput.Options
	db := &database{target: &target, running: c.db.running, replication: true}
	ctx, cancel := db.connectContext()
	defer cancel()
	stream, err := db.logIn(ctx, c.at, c.secure())
	return stream, c.withAdvice(err)
}

// withAdvice adds advice to an error from logging in for a stream or starting it.
func (c *conn) withAdvice(err error) error {
	if e, ok := errors.AsType[*pgwire.Error](err); ok {
		switch e.Code {
		case "42501": // insufficient privilege
			return fmt.Errorf("%w: run ALTER ROLE %q REPLICATION", e, c.db.target.User)
		case "53300", "53400": // too many connections, configuration limit exceeded
			return fmt.Errorf("%w: %w", e, catalog.ErrNoSlot)
		case "55P03": // lock not available
			return errOpenWriters
		}
	}
	return err
}

// start creates the slot and starts the stream. A slot retains WAL while its creation waits for open transactions, so
// start calls checkSlot periodically.
func (s *logSource) start(f *driver.Feed) error {
	started := make(chan error, 1)
	talk := pgoutput.Start{Slot: s.slot, Publication: catalog.Publication}
	go func() { started <- s.stream.run(talk, time.Now().Add(slotTimeout)) }()
	for {
		var err error
		select {
		case err = <-started:
			if !errors.Is(err, outbound.ErrNoAnswer) {
				return s.conn.withAdvice(err)
			}
		case <-time.After(driver.PingPeriod):
			f.Lost(errOpenWriters)
			err = s.checkSlot()
		}
		if err != nil {
			s.stream.Abandoned.Store(true)
			return err
		}
	}
}

func (s *logSource) checkSlot() error {
	server, err := s.monitor.ask[catalog.Server](catalog.ServerQuery, s.slot)
	return cmp.Or(err, server.CheckSlot(), s.checkSenders(s.slot))
}

// Guard implements driver.Source. It runs checkSlot, and then confirms the position that had been received before the
// check. The check fails if the server counts us as a synchronous standby. This order keeps us from acknowledging a
// commit that was made after the server gave us that role, even right after its settings change.
//
// Nothing else writes to the stream, so the server drops the slot if Guard stops running.
func (s *logSource) Guard() error {
	position := s.received.Load()
	if err := s.checkSlot(); err != nil {
		return err
	}
	now := time.Now()
	_ = s.stream.SetWriteDeadline(now.Add(outbound.ConnectTime))
	_, err := s.stream.Write(pgoutput.AppendConfirmation(nil, position, now.UnixMicro()))
	return outbound.Reason(err)
}

// Read implements driver.Source.
func (s *logSource) Read() (commits []changes.Commit, more bool, err error) {
	_ = s.stream.SetReadDeadline(time.Now().Add(silenceTimeout))
	more, err = driver.ReadStream(s.stream.Conn, func(in []byte) (used int, err error) {
		commits, used, err = s.decoder.Decode(in, s.tables.Load())
		return used, err
	})
	if n := len(commits); n > 0 && err == nil {
		s.received.Store(max(s.received.Load(), commits[n-1].End))
	}
	return commits, more, err
}

// Mark implements driver.Source.
func (s *logSource) Mark(token string) (refused, err error) {
	return s.mark("pg_logical_emit_message(true, $1::text, $2::text)", pgoutput.Prefix, token)
}

// Flushed implements driver.Source.
func (s *logSource) Flushed() (uint64, error) {
	return s.monitor.ask[uint64]("SELECT pg_current_wal_flush_lsn() - '0/0'")
}
