package driver

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
)

const (
	// A pipeline holds at most maxBatchKeys keys, totaling about maxBatchBytes. That fits in the socket buffers;
	// otherwise both sides could block, each waiting for the other to read. PostgreSQL replies only at the end of a
	// pipeline, so pipelines shrink when queries are slow; see resize.
	maxBatchKeys  = 256
	maxBatchBytes = 32 << 10

	maxAge    = 10 * time.Minute // older connections are replaced, to pick up new columns and addresses
	dialPause = time.Second      // pause after the server refuses an additional connection
)

// pool holds the connections to one database, shared by all origins with its URL.
//
// Loads wait in a queue, which is bounded by the actor that calls Origin.Load. Each worker goroutine has a connection,
// takes a batch of one origin's loads, sends it in one pipeline, and repeats until the queue is empty.
//
// A worker closes its connection before it opens another, and Conn.Close waits for the server. So replaced connections
// don't pile up as sessions on the server; see HangUp.
type pool struct {
	dial    Dialer
	running context.Context
	stop    context.CancelFunc

	mu            sync.Mutex
	origins       int // number of origins not yet closed
	maxConns      int
	waiting       []*Load
	stores        []*Store
	timer         *time.Timer // calls expire; nil if not running
	due           time.Time   // when timer fires
	idle          []Conn      // most recently used last
	busy          int         // number of workers; each is using, opening or closing a connection
	open          int         // number of connections that workers hold
	replaceBefore time.Time   // connections opened before this must be replaced
	noDialUntil   time.Time   // no additional connection is opened before this
}

// start starts a worker on an idle connection, or on a new one if the limits allow. The caller holds p.mu.
func (p *pool) start(now time.Time) {
	switch c := p.popIdle(); {
	case c != nil:
		p.busy++
		p.open++
		go p.work(c)
	case p.busy == 0 || p.busy < p.maxConns && now.After(p.noDialUntil):
		p.busy++
		go p.work(nil)
	}
}

// popIdle returns the idle connection that was used last, or nil. The caller holds p.mu.
func (p *pool) popIdle() (c Conn) {
	if n := len(p.idle); n > 0 {
		c, p.idle = p.idle[n-1], p.idle[:n-1]
	}
	return c
}

// pushIdle makes a connection idle, or closes it if the pool is closed. The caller holds p.mu.
func (p *pool) pushIdle(c Conn) {
	if p.running.Err() != nil {
		_ = c.Close()
		return
	}
	c.Wire().Used = true
	p.idle = append(p.idle, c)
}

// armTimer sets the timer for the earliest deadline of the queued loads and stores. The caller holds p.mu.
func (p *pool) armTimer() {
	for _, w := range p.waiting {
		p.expireAt(w.Deadline)
	}
	for _, w := range p.stores {
		p.expireAt(w.Deadline)
	}
}

// expireAt makes sure that expire runs no later than deadline. The caller holds p.mu.
func (p *pool) expireAt(deadline time.Time) {
	switch {
	case p.timer == nil:
		p.timer, p.due = time.AfterFunc(time.Until(deadline), p.expire), deadline
	case deadline.Before(p.due) && p.timer.Stop():
		p.timer.Reset(time.Until(deadline))
		p.due = deadline
	}
}

// expire fails the loads and stores that have waited too long for a connection.
func (p *pool) expire() {
	p.mu.Lock()
	now := time.Now()
	loads := remove(&p.waiting, func(w *Load) bool { return !now.Before(w.Deadline) })
	stores := remove(&p.stores, func(w *Store) bool { return !now.Before(w.Deadline) })
	p.timer = nil
	p.armTimer()
	p.mu.Unlock()
	Fail(loads, stores, outbound.ErrNoAnswer)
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

// Fail completes loads and stores with err.
func Fail(loads []*Load, stores []*Store, err error) {
	for _, w := range loads {
		w.Done(origin.Found{}, w.Origin.ClientError(err))
	}
	for _, w := range stores {
		err := w.Origin.ClientError(err)
		if !w.Sent {
			err = NotSent{err}
		}
		w.Done(-1, err)
	}
}

// work serves the queue until it is empty. c may be nil.
func (p *pool) work(c Conn) {
	for {
		var err error
		if c = p.usable(c); c == nil {
			if p.retireIfIdle() {
				return
			}
			if c, err = p.dial(); err != nil {
				loads, stores := p.giveUp()
				Fail(loads, stores, err)
				return
			}
			p.mu.Lock()
			p.open++
			p.mu.Unlock()
		}
		batch, store, outdated := p.take(c)
		switch {
		case outdated:
		case store != nil:
			store.Origin.noteUse(c)
			err = c.Store(store)
		case batch != nil && batch[0].task != nil:
			if err = batch[0].task(c, batch[0].Deadline); err == nil {
				batch[0].Done(origin.Found{}, nil)
			}
		case batch != nil:
			o, start := batch[0].Origin, time.Now()
			o.noteUse(c)
			batch, err = c.Load(batch)
			o.resize(time.Since(start))
		default:
			return
		}
		if err != nil {
			loads, stores := p.requeue(c, batch, store, err)
			Fail(loads, stores, err)
			_ = c.Close()
			c = nil
		}
	}
}

// usable returns c if it is current. Otherwise it closes c and returns nil.
func (p *pool) usable(c Conn) Conn {
	if c == nil {
		return nil
	}
	p.mu.Lock()
	if p.current(c) {
		p.mu.Unlock()
		return c
	}
	p.open--
	p.mu.Unlock()
	_ = c.Close()
	return nil
}

// current reports whether c is younger than maxAge and not marked for replacement. The caller holds p.mu.
func (p *pool) current(c Conn) bool {
	opened := c.Wire().Opened
	return opened.After(p.replaceBefore) && time.Since(opened) < maxAge
}

// retireIfIdle reports whether the queue is empty. If so, the calling worker, which has no connection, must exit.
func (p *pool) retireIfIdle() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.waiting)+len(p.stores) > 0 {
		return false
	}
	p.busy--
	return true
}

// ReplaceConnections makes the pool close its existing connections instead of reusing them.
func (p *pool) ReplaceConnections() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.replaceBefore = time.Now()
	for len(p.idle) > 0 {
		p.start(p.replaceBefore)
	}
}

// makeRoom frees a server session by closing an idle connection, unless it is the pool's only one, and reports whether
// it did. The pool doesn't grow again for dialPause.
func (p *pool) makeRoom() bool {
	p.mu.Lock()
	if len(p.idle) == 0 || len(p.idle)+p.open < 2 {
		p.mu.Unlock()
		return false
	}
	c := p.popIdle()
	p.noDialUntil = time.Now().Add(dialPause)
	p.mu.Unlock()
	_ = c.Close()
	return true
}

// giveUp retires a worker that failed to connect. It returns the queued loads and stores for the caller to fail, unless
// other workers have connections to serve them.
func (p *pool) giveUp() ([]*Load, []*Store) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.busy--
	if p.open > 0 {
		p.noDialUntil = time.Now().Add(dialPause)
		return nil, nil
	}
	loads, stores := p.waiting, p.stores
	p.waiting, p.stores = nil, nil
	return loads, stores
}

// take returns the next store, or the next batch of one origin's loads. If the queue is empty, it makes c idle, and the
// worker must exit. The result outdated is true if c is a reused connection that stopped being current after the worker
// called usable.
func (p *pool) take(c Conn) (_ []*Load, _ *Store, outdated bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.Wire().Used && !p.current(c) {
		return nil, nil, true
	}
	if len(p.stores) > 0 {
		store := p.stores[0]
		p.stores = slices.Delete(p.stores, 0, 1)
		return nil, store, false
	}
	if len(p.waiting) == 0 {
		p.busy--
		p.open--
		p.pushIdle(c)
		return nil, nil, false
	}
	first, n, size := p.waiting[0], 0, 0
	return remove(&p.waiting, func(w *Load) bool {
		alone := w.task != nil || first.task != nil
		if w.Origin != first.Origin || n == first.Origin.batchSize || n > 0 && (size > maxBatchBytes || alone) {
			return false
		}
		size += len(w.Key.Name) + 64
		n++
		return true
	}), nil, false
}

// resize adapts the pipeline size to how long the last pipeline took. If it took less than a tenth of the timeout, the
// size doubles. If it took longer, but less than half the timeout, the size is halved. Otherwise the size drops to a
// single key, so that a slow query delays no other keys.
func (o *Origin) resize(taken time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case taken < o.Settings.Timeout/10:
		o.batchSize = min(2*o.batchSize, maxBatchKeys)
	case taken < o.Settings.Timeout/2:
		o.batchSize = max(o.batchSize/2, 1)
	default:
		o.batchSize = 1
	}
}

// requeue handles a connection failure. It puts retryable work back at the head of the queue, and returns the rest for
// the caller to fail. After a timeout, only the store or the first load fails. After any other error on a reused
// connection, which the server may have closed long ago, everything is retried. Retrying a store is allowed; see
// origin.Origin.
func (p *pool) requeue(c Conn, loads []*Load, store *Store, err error) ([]*Load, []*Store) {
	var stores []*Store
	if store != nil {
		stores = []*Store{store}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.open--
	late := 0
	switch {
	case p.running.Err() != nil:
		return loads, stores
	case errors.Is(err, outbound.ErrNoAnswer):
		if store != nil {
			return nil, stores
		}
		late = 1
	case c.Wire().Used:
		p.replaceBefore = time.Now()
	default:
		return loads, stores
	}
	p.waiting = slices.Insert(p.waiting, 0, loads[late:]...)
	p.stores = slices.Insert(p.stores, 0, stores...)
	p.armTimer()
	if late > 0 && len(p.waiting) > 0 { // start another worker while this one waits for its session to end
		p.start(time.Now())
	}
	return loads[:late], nil
}
