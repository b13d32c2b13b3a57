package netio

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"duva/cluster/origin"
	"duva/cluster/origin/pgwire"
	"duva/config"
)

const (
	// A pipeline has batchKeys keys at most, whose texts have some batchBytes bytes. So it fits into the buffers of the
	// two sockets. Otherwise each side could wait until the other one reads. PostgreSQL sends the answers at the end of a
	// pipeline, so it has fewer keys if the queries are slow: see resize.
	batchKeys  = 256
	batchBytes = 32 << 10

	originAge   = 10 * time.Minute // older connections are replaced, and see new columns and addresses
	originPause = time.Second      // after the server has refused a further connection
)

// originConnect is the longest time to open a connection. The tests raise it.
var originConnect = 5 * time.Second

// originPool has the connections to a database. The lines with its URL share them.
//
// Loads wait in a queue. A goroutine with a connection takes all those of one line and sends them in one pipeline. It
// repeats this until the queue is empty. The actor that calls Load bounds the queue.
type originPool struct {
	url     string
	dial    dialer
	running context.Context
	stop    context.CancelFunc

	mu      sync.Mutex
	lines   int // that are not closed
	most    int // connections
	waiting []*originLoad
	stores  []*originStore
	timer   *time.Timer  // calls expire; nil while nothing waits
	idle    []originConn // the last used at the end
	busy    int          // goroutines; each has a connection, or opens one
	open    int          // connections of the goroutines
	broken  time.Time    // connections opened before are dead
	pause   time.Time    // until then no further connection is opened
}

// originConn is a connection of an originPool. One goroutine at a time uses it.
type originConn interface {
	// load loads keys of one line and reports the results. rest are the loads without a result after an error.
	load(batch []*originLoad) (rest []*originLoad, err error)
	// store stores writes and reports the result. If it returns an error, it has reported none.
	store(s *originStore) error
	// list returns the next keys of a line: see origin.Origin.
	list(line *originLine, glob string, after []byte, deadline time.Time) (keys [][]byte, next []byte, err error)
	// follow reports changes until the connection fails: see origin.Follower.
	follow(line *originLine, f origin.Follower) error
	// ping asks for an answer that costs the server nearly nothing.
	ping(deadline time.Time) error
	close()
	state() *wire
}

// wire is the part of a connection that is the same for all kinds of databases.
type wire struct {
	net.Conn
	running context.Context // its end ends all waits
	forget  func() bool     // see interrupt
	opened  time.Time
	used    bool // the connection has answered a pipeline, or was idle

	in  []byte // input that is not used yet
	out []byte
}

func newWire(running context.Context, nc net.Conn) wire {
	return wire{Conn: nc, running: running, forget: interrupt(running, nc), opened: time.Now()}
}

func (w *wire) state() *wire { return w }

// send writes requests. deadline is also that of their answers.
func (w *wire) send(requests []byte, deadline time.Time) error {
	if err := w.until(deadline); err != nil || len(requests) == 0 {
		return err
	}
	_, err := w.Write(requests)
	return originReason(err)
}

// until sets the time at which the next answers must be there.
func (w *wire) until(deadline time.Time) error {
	_ = w.SetDeadline(deadline)
	if w.running.Err() != nil {
		return net.ErrClosed // SetDeadline may have replaced the deadline that ends the connection
	}
	return nil
}

// fill reads further input into the room behind in.
func (w *wire) fill() error {
	n, err := w.Read(w.in[len(w.in):cap(w.in)])
	if n == 0 && err != nil {
		return originReason(err)
	}
	w.in = w.in[:len(w.in)+n]
	return nil
}

func (w *wire) close() {
	w.forget()
	_ = w.Conn.Close()
}

// originLine is the origin of a line in the settings.
type originLine struct {
	*originPool
	source  pgwire.Source // for PostgreSQL
	timeout time.Duration
	text    string // of the pattern
	pattern origin.Pattern
	listen  dialer // for the connection of Follow

	// originPool.mu protects the following.
	closed bool
	size   int        // the most keys in the next pipeline
	link   *redisLink // takes the stores; nil: the pool does
}

type originLoad struct {
	line     *originLine
	key      origin.Key
	deadline time.Time
	done     func(origin.Found, error)
	check    bool // it is a ping, and has no key
}

// dialer opens a connection to a database.
type dialer func() (originConn, error)

// openLine returns the origin of a line. If no earlier line has its URL, open returns the dialer for its database. The dialer must end when
// running ends.
func openLine(line config.Origin, earlier []origin.Origin, open func(running context.Context, url string) (dialer, error)) (*originLine, error) {
	l := &originLine{timeout: line.Timeout, text: line.Pattern, pattern: origin.NewPattern(line.Pattern), size: batchKeys}
	l.source = pgwire.Source{
		Table: line.Table, Get: line.Get, Set: line.Set, Del: line.Del, As: line.As, Stars: strings.Count(line.Pattern, "*"),
		Name: strconv.Itoa(len(earlier)), Expires: line.Expires,
	}
	for _, e := range earlier {
		if e, ok := e.(*originLine); ok && e.url == line.URL {
			l.originPool = e.originPool
		}
	}
	if l.originPool == nil {
		l.originPool = &originPool{url: line.URL}
		l.running, l.stop = context.WithCancel(context.Background())
		var err error
		if l.dial, err = open(l.running, line.URL); err != nil {
			l.stop()
			return nil, fmt.Errorf("origin %s: %w", line.Pattern, err)
		}
	}
	if l.listen = l.dial; line.FollowURL != "" {
		var err error
		if l.listen, err = open(l.running, line.FollowURL); err != nil {
			return nil, fmt.Errorf("origin %s: follow: %w", line.Pattern, err)
		}
	}
	l.lines++
	l.most = max(l.most, line.Connections)
	return l, nil
}

// Load implements origin.Origin.
func (l *originLine) Load(key origin.Key, done func(origin.Found, error)) {
	l.add(&originLoad{key: key, done: done})
}

// Check implements origin.Checker.
func (l *originLine) Check(_ origin.Key, done func(error)) {
	l.add(&originLoad{check: true, done: func(_ origin.Found, err error) { done(err) }})
}

// add adds a load to the queue.
func (l *originLine) add(w *originLoad) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if l.closed {
		go w.done(origin.Found{}, origin.ErrClosed)
		return
	}
	w.line, w.deadline = l, now.Add(l.timeout)
	l.waiting = append(l.waiting, w)
	l.start(now)
}

// Close implements origin.Origin. The last line of a database ends the connections.
func (l *originLine) Close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return
	}
	l.closed = true
	loads := remove(&l.waiting, func(w *originLoad) bool { return w.line == l })
	stores := remove(&l.stores, func(w *originStore) bool { return w.line == l })
	go fail(loads, stores, origin.ErrClosed)
	if l.lines--; l.lines > 0 {
		return
	}
	l.stop()
	for _, c := range l.idle {
		c.close()
	}
	l.idle = nil
}

// start makes an idle connection serve the queue, or opens another connection. The caller holds p.mu.
func (p *originPool) start(now time.Time) {
	p.watch()
	switch n := len(p.idle); {
	case n > 0:
		c := p.idle[n-1]
		p.idle = p.idle[:n-1]
		p.busy++
		p.open++
		go p.work(c)
	case p.busy == 0 || p.busy < p.most && now.After(p.pause):
		p.busy++
		go p.work(nil)
	}
}

// watch starts the timer for the loads and stores that wait. The caller holds p.mu.
func (p *originPool) watch() {
	if p.timer != nil || len(p.waiting)+len(p.stores) == 0 {
		return
	}
	var first time.Time
	earliest := func(t time.Time) {
		if first.IsZero() || t.Before(first) {
			first = t
		}
	}
	for _, w := range p.waiting {
		earliest(w.deadline)
	}
	for _, w := range p.stores {
		earliest(w.deadline)
	}
	p.timer = time.AfterFunc(time.Until(first), p.expire)
}

// expire ends the loads and stores that have waited too long for a connection.
func (p *originPool) expire() {
	p.mu.Lock()
	now := time.Now()
	loads := remove(&p.waiting, func(w *originLoad) bool { return !now.Before(w.deadline) })
	stores := remove(&p.stores, func(w *originStore) bool { return !now.Before(w.deadline) })
	p.timer = nil
	p.watch()
	p.mu.Unlock()
	fail(loads, stores, errNoAnswer)
}

// remove removes the chosen elements from a queue, and returns them.
func remove[T any](queue *[]T, chosen func(T) bool) (removed []T) {
	*queue = slices.DeleteFunc(*queue, func(w T) bool {
		if !chosen(w) {
			return false
		}
		removed = append(removed, w)
		return true
	})
	return removed
}

// fail reports an error as the result of loads and stores.
func fail(loads []*originLoad, stores []*originStore, err error) {
	for _, w := range loads {
		w.done(origin.Found{}, w.line.reason(err))
	}
	for _, w := range stores {
		err := w.line.reason(err)
		if !w.sent {
			err = notSent{err}
		}
		w.done(-1, err)
	}
}

// reason returns the error for a load or store that failed because of a connection.
func (l *originLine) reason(err error) error {
	switch {
	case l.running.Err() != nil:
		return origin.ErrClosed
	case errors.Is(err, errNoAnswer):
		return fmt.Errorf("no answer within %s", l.timeout)
	}
	return err
}

// work serves the queue until it is empty. c may be nil.
func (p *originPool) work(c originConn) {
	for {
		var err error
		if c = p.usable(c); c == nil {
			if c, err = p.dial(); err != nil {
				loads, stores := p.giveUp()
				fail(loads, stores, err)
				return
			}
			p.mu.Lock()
			p.open++
			p.mu.Unlock()
		}
		batch, store := p.take(c)
		switch {
		case store != nil:
			err = c.store(store)
		case batch != nil && batch[0].check:
			if err = c.ping(batch[0].deadline); err == nil {
				batch[0].done(origin.Found{}, nil)
			}
		case batch != nil:
			line, start := batch[0].line, time.Now()
			batch, err = c.load(batch)
			line.resize(time.Since(start))
		default:
			return
		}
		if err != nil {
			c.close()
			loads, stores := p.repeat(c, batch, store, err)
			fail(loads, stores, err)
			c = nil
		}
	}
}

// usable returns c, or nil if the connection is too old.
func (p *originPool) usable(c originConn) originConn {
	if c == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if opened := c.state().opened; opened.After(p.broken) && time.Since(opened) < originAge {
		return c
	}
	p.open--
	c.close()
	return nil
}

// replaceConnections makes the pool close its present connections instead of using them again.
func (p *originPool) replaceConnections() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.broken = time.Now()
}

// giveUp ends a goroutine that gets no connection. It returns the loads and stores that have to fail: none if other
// goroutines have connections and can take them.
func (p *originPool) giveUp() ([]*originLoad, []*originStore) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.busy--
	if p.open > 0 {
		p.pause = time.Now().Add(originPause)
		return nil, nil
	}
	loads, stores := p.waiting, p.stores
	p.waiting, p.stores = nil, nil
	return loads, stores
}

// take returns the next store, or the next loads of one line, for a connection. If there are none, the connection becomes
// idle and its goroutine ends.
func (p *originPool) take(c originConn) ([]*originLoad, *originStore) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.stores) > 0 {
		store := p.stores[0]
		p.stores = slices.Delete(p.stores, 0, 1)
		return nil, store
	}
	if len(p.waiting) == 0 {
		p.busy--
		p.open--
		if p.running.Err() != nil {
			c.close()
		} else {
			c.state().used = true
			p.idle = append(p.idle, c)
		}
		return nil, nil
	}
	first, n, size := p.waiting[0], 0, 0
	return remove(&p.waiting, func(w *originLoad) bool {
		if w.line != first.line || n == first.line.size || n > 0 && (size > batchBytes || w.check || first.check) {
			return false
		}
		size += len(w.key.Name) + 64
		n++
		return true
	}), nil
}

// resize halves the number of keys in a pipeline if one has taken more than a tenth of the timeout, and doubles it
// otherwise. After a timeout each pipeline has a single key, so a slow query delays no other
// keys.
func (l *originLine) resize(taken time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case taken < l.timeout/10:
		l.size = min(2*l.size, batchKeys)
	case taken < l.timeout/2:
		l.size = max(l.size/2, 1)
	default:
		l.size = 1
	}
}

// repeat handles the failure of a connection with loads or a store that have no answer. It returns those that fail. The
// others wait again, at the head of the queue: all if the connection was an old one, which the server may have closed long
// ago, and the later loads if only the first has taken too long. A store may be repeated: see pgwire.Stores.
func (p *originPool) repeat(c originConn, loads []*originLoad, store *originStore, err error) ([]*originLoad, []*originStore) {
	var stores []*originStore
	if store != nil {
		stores = []*originStore{store}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.open--
	late := 0
	switch {
	case p.running.Err() != nil:
		return loads, stores
	case errors.Is(err, errNoAnswer):
		if store != nil {
			return nil, stores
		}
		late = 1
	case c.state().used:
		p.broken = time.Now()
	default:
		return loads, stores
	}
	p.waiting = slices.Insert(p.waiting, 0, loads[late:]...)
	p.stores = slices.Insert(p.stores, 0, stores...)
	p.watch()
	return loads[:late], nil
}
