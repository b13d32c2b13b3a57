package driver

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"duva/cluster/internal/outbound"
	"duva/cluster/origin"
)

const (
	// A pipeline has batchKeys keys at most, whose texts have some batchBytes bytes. So it fits into the buffers of the
	// two sockets. Otherwise each side could wait until the other one reads. PostgreSQL sends the answers at the end of a
	// pipeline, so it has fewer keys if the queries are slow: see resize.
	maxBatchKeys  = 256
	maxBatchBytes = 32 << 10

	maxAge    = 10 * time.Minute // older connections are replaced, and see new columns and addresses
	dialPause = time.Second      // after the server has refused a further connection
)

// pool has the connections to a database. The lines with its URL share them.
//
// Loads wait in a queue. A goroutine with a connection takes all those of one line and sends them in one pipeline. It
// repeats this until the queue is empty. The actor that calls Load bounds the queue.
//
// A goroutine closes its connection before it opens another one or ends, and Conn.Close waits for the server. So the
// server never has more sessions than the pool has goroutines and idle connections.
type pool struct {
	dial    Dialer
	running context.Context
	stop    context.CancelFunc

	mu            sync.Mutex
	origins       int // that are not closed
	maxConns      int // connections
	waiting       []*Load
	stores        []*Store
	timer         *time.Timer // calls expire; nil while nothing waits
	due           time.Time   // of the timer
	idle          []Conn      // the last used at the end
	busy          int         // goroutines; each has a connection, or opens or closes one
	open          int         // connections of the goroutines
	replaceBefore time.Time   // connections opened before are dead
	noDialUntil   time.Time   // until then no further connection is opened
}

// start makes an idle connection serve the queue, or opens another connection. The caller holds p.mu.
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

// watch starts the timer for the loads and stores that wait. The caller holds p.mu.
func (p *pool) armTimer() {
	for _, w := range p.waiting {
		p.expireAt(w.Deadline)
	}
	for _, w := range p.stores {
		p.expireAt(w.Deadline)
	}
}

// expireAt makes the timer call expire at a deadline or before. The caller holds p.mu.
func (p *pool) expireAt(deadline time.Time) {
	switch {
	case p.timer == nil:
		p.timer, p.due = time.AfterFunc(time.Until(deadline), p.expire), deadline
	case deadline.Before(p.due) && p.timer.Stop():
		p.timer.Reset(time.Until(deadline))
		p.due = deadline
	}
}

// expire ends the loads and stores that have waited too long for a connection.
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

// Fail reports an error as the result of loads and stores.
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

// usable returns c, or closes it and returns nil if the connection is too old.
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

// current reports whether a connection is young enough. The caller holds p.mu.
func (p *pool) current(c Conn) bool {
	opened := c.Wire().Opened
	return opened.After(p.replaceBefore) && time.Since(opened) < maxAge
}

// resign ends a goroutine without a connection if the queue is empty, and reports whether it did.
func (p *pool) retireIfIdle() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.waiting)+len(p.stores) > 0 {
		return false
	}
	p.busy--
	return true
}

// ReplaceConnections makes the pool close its present connections instead of using them again.
func (p *pool) ReplaceConnections() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.replaceBefore = time.Now()
	for len(p.idle) > 0 {
		p.start(p.replaceBefore)
	}
}

// makeRoom closes an idle connection unless it is the only one, and reports whether it did. The pool does not replace
// it at once.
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

// giveUp ends a goroutine that gets no connection. It returns the loads and stores that have to fail: none if other
// goroutines have connections and can take them.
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

// take returns the next store, or the next loads of one line, for a connection. If there are none, the connection becomes
// idle and its goroutine ends. outdated means that ReplaceConnections was called after usable.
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

// resize halves the number of keys in a pipeline if one has taken more than a tenth of the timeout, and doubles it
// otherwise. After a timeout each pipeline has a single key, so a slow query delays no other
// keys.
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

// repeat handles the failure of a connection with loads or a store that have no answer. It returns those that fail. The
// others wait again, at the head of the queue: all if the connection was an old one, which the server may have closed long
// ago, and the later loads if only the first has taken too long. A store may be repeated: see origin.Origin.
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
	if late > 0 && len(p.waiting) > 0 { // this goroutine has to wait for the end of its session
		p.start(time.Now())
	}
	return loads[:late], nil
}
