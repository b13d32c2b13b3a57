// Package driver makes an origin.Origin of the connections to a database. It queues the loads and stores, shares the connections between
// the lines with one URL, and replaces dead ones. A driver supplies a Dialer and a Conn.
//
// The keys that wait at the same time share a round trip: the next free connection sends them in one pipeline. If an idle connection
// proves dead, its keys are loaded once more on another one.
//
// The lines that follow one database share a [Feed]. A driver supplies a [Source] of commits, and the feed decides when
// they are reported, and as which keys.
package driver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"duva/cluster/internal/origincache/driver/autodepends"
	"duva/cluster/internal/origincache/driver/changes"
	"duva/cluster/internal/origincache/freshness"
	"duva/cluster/internal/outbound"
	"duva/cluster/origin"
	"duva/config"
)

// Conn is a connection to a database. One goroutine at a time uses it. After an error of Load, Store or Ping the pool closes it.
type Conn interface {
	// Load loads keys of one line and reports the results. rest are the loads without a result after an error.
	Load(batch []*Load) (rest []*Load, err error)
	// Store stores writes and reports the result. If it returns an error, it has reported none.
	Store(s *Store) error
	// List returns the next keys of a line: see origin.Origin.
	List(l *Line, glob string, after []byte, deadline time.Time) (keys [][]byte, next []byte, err error)
	// Follow reports the changes for the lines of a feed until the connection fails: see Feed.Relay.
	Follow(f *Feed) error
	// Triggers returns the SQL that makes the database report its changes, or origin.ErrNoTriggers.
	Triggers(l *Line) (sql string, err error)
	// Ping asks for an answer that costs the server nearly nothing.
	Ping(deadline time.Time) error
	// Close may wait until the server has ended the session: see HangUp.
	Close() error
	Wire() *outbound.Conn
}

// Load is a key that waits for its value.
type Load struct {
	Line     *Line
	Key      origin.Key
	Deadline time.Time
	Done     func(origin.Found, error)

	// task takes the place of the key. After an error, the pool treats it like a load that has failed.
	task func(c Conn, deadline time.Time) error
}

// Asked returns the time at which the key began to wait.
func (l *Load) Asked() time.Time { return l.Deadline.Add(-l.Line.Settings.Timeout) }

// Store has the arguments of origin.Origin.Store.
type Store struct {
	Line     *Line
	Outbox   string
	From, To uint64
	Writes   []origin.Write
	Deadline time.Time
	Done     func(refused int, err error)
	Sent     bool // the server may have received the writes
}

// NotSent is the error of a store that the origin has certainly not received. It is also origin.ErrNotSent, but clients only see
// the reason.
type NotSent struct{ Reason error }

func (e NotSent) Error() string   { return e.Reason.Error() }
func (e NotSent) Unwrap() []error { return []error{e.Reason, origin.ErrNotSent} }

// Line is the origin of a line in the settings.
type Line struct {
	*pool
	Settings config.Origin
	Number   int // of the line, from 0
	feed     *Feed
	lookups  atomic.Uint64                    // that have ended: see syncLookups
	outdated atomic.Pointer[freshness.Reason] // see OutdateAll
	exchange *exchange                        // nil: the node is no member of a cluster
	chain    atomic.Pointer[chain]
	resolved atomic.Pointer[autodepends.Result] // nil: the dependencies are those of the settings
	presets  atomic.Pointer[[]string]           // nil: no load has described the table yet

	spellings spellings

	// pool.mu protects the following.
	closed bool
	size   int          // the most keys in the next pipeline
	store  func(*Store) // see DivertStores
	fence  changes.Fence
}

// Dialer opens a connection to a database.
type Dialer func() (Conn, error)

// Driver returns the Dialer for a URL. Its waits must end when running ends.
type Driver func(running context.Context, url string) (Dialer, error)

// Open returns the origin of a line. It shares the connections of an earlier line with the same URL.
func (d Driver) Open(settings config.Origin, earlier []origin.Origin) (_ origin.Origin, err error) {
	l := &Line{Settings: settings, Number: len(earlier), size: batchKeys}
	l.SetViews("")
	for _, e := range earlier {
		if e, ok := e.(*Line); ok && e.Settings.URL == settings.URL {
			l.pool = e.pool
		}
	}
	if l.pool == nil {
		l.pool = new(pool)
		l.running, l.stop = context.WithCancel(context.Background())
		if l.dial, err = d(l.running, settings.URL); err != nil {
			l.stop()
			return nil, err
		}
	}
	if err := d.join(l, earlier); err != nil {
		return nil, fmt.Errorf("follow: %w", err)
	}
	l.lines++
	l.most = max(l.most, settings.Connections)
	return l, nil
}

// Dial opens a connection like those for loads, outside the pool.
func (l *Line) Dial() (Conn, error) { return l.dial() }

// Load implements origin.Origin.
func (l *Line) Load(key origin.Key, done func(origin.Found, error)) {
	l.add(&Load{Key: key, Done: done}, l.Settings.Timeout)
}

// Check implements origin.Checker.
func (l *Line) Check(_ origin.Key, done func(error)) {
	l.addTask(l.Settings.Timeout, Conn.Ping, done)
}

// addTask runs a function with a connection of the pool.
func (l *Line) addTask(timeout time.Duration, task func(Conn, time.Time) error, done func(error)) {
	l.add(&Load{task: task, Done: func(_ origin.Found, err error) { done(err) }}, timeout)
}

// add adds a load to the queue.
func (l *Line) add(w *Load, timeout time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if l.closed {
		go w.Done(origin.Found{}, origin.ErrClosed)
		return
	}
	w.Line, w.Deadline = l, now.Add(timeout)
	l.waiting = append(l.waiting, w)
	l.expireAt(w.Deadline)
	l.start(now)
}

// Store implements origin.Origin.
func (l *Line) Store(outbox string, from, to uint64, writes []origin.Write, done func(refused int, err error)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	s := &Store{l, outbox, from, to, writes, now.Add(l.Settings.Timeout), done, false}
	switch {
	case l.closed:
		go done(-1, origin.ErrClosed)
	case l.store != nil:
		go l.store(s)
	default:
		l.stores = append(l.stores, s)
		l.expireAt(s.Deadline)
		l.start(now)
	}
}

// DivertStores passes the stores of the line to a function, each in a goroutine of its own. nil returns them to the pool.
func (l *Line) DivertStores(to func(*Store)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.store = to
}

// Close implements origin.Origin. The last line of a database ends the connections.
func (l *Line) Close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return
	}
	l.closed = true
	l.feed.leave(l)
	loads := remove(&l.waiting, func(w *Load) bool { return w.Line == l })
	stores := remove(&l.stores, func(w *Store) bool { return w.Line == l })
	go Fail(loads, stores, origin.ErrClosed)
	if l.lines--; l.lines > 0 {
		return
	}
	l.stop()
	for _, c := range l.idle {
		_ = c.Close()
	}
	l.idle = nil
}

// Reason returns the error for a load or store that failed because of a connection.
func (l *Line) Reason(err error) error {
	switch {
	case l.running.Err() != nil:
		return origin.ErrClosed
	case errors.Is(err, outbound.ErrNoAnswer):
		return fmt.Errorf("%w within %s", freshness.ErrTimeout, l.Settings.Timeout)
	}
	return err
}

// StoresRows implements origin.Tabular.
func (l *Line) StoresRows() bool { return l.Settings.Table != "" }

// SetPresets notes the columns of the table for which sqlrows.IsPreset holds.
func (l *Line) SetPresets(columns []string) { l.presets.Store(&columns) }

// HasPreset reports whether a column may be one of them.
func (l *Line) HasPreset(column []byte) bool {
	columns := l.presets.Load()
	return columns == nil || slices.Contains(*columns, string(column))
}
