// Package driver implements origin.Origin on top of database connections. An origin is a data source behind the cache:
// a load reads a key's value from it, and a store writes changes to it. The package queues loads and stores, pools the
// connections of origins that have the same URL, and replaces dead ones. Each database driver supplies a [Dialer] and a
// [Conn].
//
// Queued loads share a round trip: the next free connection sends them in one pipeline. If an idle connection turns out
// to be dead, its loads are retried on another one.
//
// Origins that follow the same database share a [Feed]. The driver supplies a [Source] of commits, and the feed decides
// which keys each commit invalidates, and when.
package driver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
	"duva/cluster/origin/driver/autodepends"
	"duva/cluster/origin/driver/changes"
	"duva/config"
)

// Conn is a database connection. It is not safe for concurrent use. The pool closes it if Load, Store or Ping fails.
type Conn interface {
	// Load loads keys of one origin and calls each Load.Done. On error, rest holds the unfinished loads.
	Load(batch []*Load) (rest []*Load, err error)
	// Store sends the writes and calls s.Done. If it returns an error, it has not called s.Done.
	Store(s *Store) error
	// List returns the next page of an origin's keys; see origin.Origin.
	List(l *Origin, glob string, after []byte, deadline time.Time) (keys [][]byte, next []byte, err error)
	// Follow reports changes to the feed's origins until the connection fails; see Feed.Relay.
	Follow(f *Feed) error
	// Triggers returns the SQL that makes the database report its changes, or origin.ErrNoTriggers.
	Triggers(l *Origin) (sql string, err error)
	// Ping checks the connection with a cheap request.
	Ping(deadline time.Time) error
	// Close may wait until the server has ended the session: see HangUp.
	Close() error
	Wire() *outbound.Conn
}

// Load is a pending request for a key's value.
type Load struct {
	Origin   *Origin
	Key      origin.Key
	Deadline time.Time
	Done     func(origin.Found, error)

	// task, if set, runs instead of loading Key. The pool retries or fails it like any other load.
	task func(c Conn, deadline time.Time) error
}

// RequestedAt returns when the load was queued.
func (l *Load) RequestedAt() time.Time { return l.Deadline.Add(-l.Origin.Settings.Timeout) }

// Store is a pending call to origin.Origin.Store.
type Store struct {
	Origin   *Origin
	Outbox   string
	From, To uint64
	Writes   []origin.Write
	Deadline time.Time
	Done     func(refused int, err error)
	Sent     bool // the server may have received the writes
}

// NotSent is the error for a store that definitely never reached the origin. It matches origin.ErrNotSent, but its
// message is only that of Reason.
type NotSent struct{ Reason error }

func (e NotSent) Error() string   { return e.Reason.Error() }
func (e NotSent) Unwrap() []error { return []error{e.Reason, origin.ErrNotSent} }

// Origin implements origin.Origin for one origin setting.
type Origin struct {
	*pool
	Settings config.Origin
	Index    int // position among the origin settings, from 0
	feed     *Feed
	lookups  atomic.Uint64                 // number of finished lookups; see syncLookups
	outdated atomic.Pointer[origin.Reason] // see InvalidateAll
	exchange *exchange                     // nil unless the node is in a cluster
	chain    atomic.Pointer[chain]
	resolved atomic.Pointer[autodepends.Result] // nil if Settings.Depends applies
	presets  atomic.Pointer[[]string]           // see SetPresets; nil until a load has described the table

	spellings spellings

	// pool.mu protects the following.
	closed    bool
	batchSize int          // maximum keys in the next pipeline
	store     func(*Store) // see DivertStores
	fence     changes.Fence
}

// Dialer opens a connection to a database.
type Dialer func() (Conn, error)

// Driver returns the Dialer for a URL. Canceling running must interrupt the Dialer and its connections.
type Driver func(running context.Context, url string) (Dialer, error)

// Open returns the origin for settings. If an earlier origin has the same URL, the two share a connection pool.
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

// Dial opens a connection to the origin's URL, outside the pool.
func (o *Origin) Dial() (Conn, error) { return o.dial() }

// Load implements origin.Origin.
func (o *Origin) Load(key origin.Key, done func(origin.Found, error)) {
	o.add(&Load{Key: key, Done: done}, o.Settings.Timeout)
}

// Check implements origin.Checker.
func (o *Origin) Check(_ origin.Key, done func(error)) {
	o.addTask(o.Settings.Timeout, Conn.Ping, done)
}

// addTask queues task to run on a pooled connection.
func (o *Origin) addTask(timeout time.Duration, task func(Conn, time.Time) error, done func(error)) {
	o.add(&Load{task: task, Done: func(_ origin.Found, err error) { done(err) }}, timeout)
}

// add queues a load.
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
	if slices.ContainsFunc(writes, func(w origin.Write) bool { return w.Export != nil }) {
		go o.exportAndStore(outbox, from, to, slices.Clone(writes), done)
		return
	}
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

// exportAndStore converts the writes to Redis's form before their timeout starts.
func (o *Origin) exportAndStore(outbox string, from, to uint64, writes []origin.Write, done func(int, error)) {
	for i, w := range writes {
		if w.Export == nil {
			continue
		}
		dump, err := w.Export(w.Dump)
		if err != nil {
			done(i, origin.Refused{Reason: err.Error()})
			return
		}
		writes[i].Dump, writes[i].Export = dump, nil
	}
	o.Store(outbox, from, to, writes, done)
}

// DivertStores makes the given function handle the origin's stores instead of the pool, each on its own goroutine.
// Passing nil undoes this.
func (o *Origin) DivertStores(to func(*Store)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.store = to
}

// Close implements origin.Origin. The last origin in a pool closes its connections.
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

// ClientError converts a connection error into the error to report for a load or store.
func (o *Origin) ClientError(err error) error {
	switch {
	case o.running.Err() != nil:
		return origin.ErrClosed
	case errors.Is(err, outbound.ErrNoAnswer):
		return fmt.Errorf("%w within %s", origin.ErrTimeout, o.Settings.Timeout)
	}
	return err
}

// StoresRows implements origin.Tabular.
func (o *Origin) StoresRows() bool { return o.Settings.Table != "" }

// SetPresets records the table's columns that have a nonzero default; see sqlrows.IsPreset.
func (o *Origin) SetPresets(columns []string) { o.presets.Store(&columns) }

// HasPreset reports whether column may have a nonzero default.
func (o *Origin) HasPreset(column []byte) bool {
	columns := o.presets.Load()
	return columns == nil || slices.Contains(*columns, string(column))
}
