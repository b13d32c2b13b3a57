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
	List(l *Origin, glob string, after []byte, deadline time.Time) (keys [][]byte, next []byte, err error)
	// Follow reports the changes for the lines of a feed until the connection fails: see Feed.Relay.
	Follow(f *Feed) error
	// Triggers returns the SQL that makes the database report its changes, or origin.ErrNoTriggers.
	Triggers(l *Origin) (sql string, err error)
	// Ping asks for an answer that costs the server nearly nothing.
	Ping(deadline time.Time) error
	// Close may wait until the server has ended the session: see HangUp.
	Close() error
	Wire() *outbound.Conn
}

// Load is a key that waits for its value.
type Load struct {
	Origin   *Origin
	Key      origin.Key
	Deadline time.Time
	Done     func(origin.Found, error)

	// task takes the place of the key. After an error, the pool treats it like a load that has failed.
	task func(c Conn, deadline time.Time) error
}

// Asked returns the time at which the key began to wait.
func (l *Load) RequestedAt() time.Time { return l.Deadline.Add(-l.Origin.Settings.Timeout) }

// Store has the arguments of origin.Origin.Store.
type Store struct {
	Origin   *Origin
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
type Origin struct {
	*pool
	Settings config.Origin
	Index    int // of the line, from 0
	feed     *Feed
	lookups  atomic.Uint64                    // that have ended: see syncLookups
	outdated atomic.Pointer[freshness.Reason] // see OutdateAll
	exchange *exchange                        // nil: the node is no member of a cluster
	chain    atomic.Pointer[chain]
	resolved atomic.Pointer[autodepends.Result] // nil: the dependencies are those of the settings
	presets  atomic.Pointer[[]string]           // nil: no load has described the table yet

	spellings spellings

	// pool.mu protects the following.
	closed    bool
	batchSize int          // the most keys in the next pipeline
	store     func(*Store) // see DivertStores
	fence     changes.Fence
}

// Dialer opens a connection to a database.
type Dialer func() (Conn, error)

// Driver returns the Dialer for a URL. Its waits must end when running ends.
type Driver func(running context.Context, url string) (Dialer, error)

// Open returns the origin of a line. It shares the connections of an earlier line with the same URL.
func (d Driver) Open(settings config.Origin, earlier []origin.Origin) (_ origin.Origin, err error) {
	o := &Origin{Settings: settings, Index: len(earlier), batchSize: maxBatchKeys}
	o.SetViews("")
	for _, e := range earlier {
		if e, ok := e.(*Origin); ok && e.Settings.URL == settings.URL {
			o.pool = e.pool
		}
	}
	if o.pool == nil {
		o.pool = new(pool)
		o.running, o.stop = context.WithCancel(context.Background())
		if o.dial, err = d(o.running, settings.URL); err != nil {
			o.stop()
			return nil, err
		}
	}
	if err := d.join(o, earlier); err != nil {
		return nil, fmt.Errorf("follow: %w", err)
	}
	o.origins++
	o.maxConns = max(o.maxConns, settings.Connections)
	return o, nil
}

// Dial opens a connection like those for loads, outside the pool.
func (o *Origin) Dial() (Conn, error) { return o.dial() }

// Load implements origin.Origin.
func (o *Origin) Load(key origin.Key, done func(origin.Found, error)) {
	o.add(&Load{Key: key, Done: done}, o.Settings.Timeout)
}

// Check implements origin.Checker.
func (o *Origin) Check(_ origin.Key, done func(error)) {
	o.addTask(o.Settings.Timeout, Conn.Ping, done)
}

// addTask runs a function with a connection of the pool.
func (o *Origin) addTask(timeout time.Duration, task func(Conn, time.Time) error, done func(error)) {
	o.add(&Load{task: task, Done: func(_ origin.Found, err error) { done(err) }}, timeout)
}

// add adds a load to the queue.
func (o *Origin) add(w *Load, timeout time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := time.Now()
	if o.closed {
		go w.Done(origin.Found{}, origin.ErrClosed)
		return
	}
	w.Origin, w.Deadline = o, now.Add(timeout)
	o.waiting = append(o.waiting, w)
	o.expireAt(w.Deadline)
	o.start(now)
}

// Store implements origin.Origin.
func (o *Origin) Store(outbox string, from, to uint64, writes []origin.Write, done func(refused int, err error)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := time.Now()
	s := &Store{o, outbox, from, to, writes, now.Add(o.Settings.Timeout), done, false}
	switch {
	case o.closed:
		go done(-1, origin.ErrClosed)
	case o.store != nil:
		go o.store(s)
	default:
		o.stores = append(o.stores, s)
		o.expireAt(s.Deadline)
		o.start(now)
	}
}

// DivertStores passes the stores of the line to a function, each in a goroutine of its own. nil returns them to the pool.
func (o *Origin) DivertStores(to func(*Store)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.store = to
}

// Close implements origin.Origin. The last line of a database ends the connections.
func (o *Origin) Close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return
	}
	o.closed = true
	o.feed.leave(o)
	loads := remove(&o.waiting, func(w *Load) bool { return w.Origin == o })
	stores := remove(&o.stores, func(w *Store) bool { return w.Origin == o })
	go Fail(loads, stores, origin.ErrClosed)
	if o.origins--; o.origins > 0 {
		return
	}
	o.stop()
	for _, c := range o.idle {
		_ = c.Close()
	}
	o.idle = nil
}

// Reason returns the error for a load or store that failed because of a connection.
func (o *Origin) ClientError(err error) error {
	switch {
	case o.running.Err() != nil:
		return origin.ErrClosed
	case errors.Is(err, outbound.ErrNoAnswer):
		return fmt.Errorf("%w within %s", freshness.ErrTimeout, o.Settings.Timeout)
	}
	return err
}

// StoresRows implements origin.Tabular.
func (o *Origin) StoresRows() bool { return o.Settings.Table != "" }

// SetPresets notes the columns of the table for which sqlrows.IsPreset holds.
func (o *Origin) SetPresets(columns []string) { o.presets.Store(&columns) }

// HasPreset reports whether a column may be one of them.
func (o *Origin) HasPreset(column []byte) bool {
	columns := o.presets.Load()
	return columns == nil || slices.Contains(*columns, string(column))
}
