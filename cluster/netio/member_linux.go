package netio

import (
	"crypto/tls"
	"net"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"duva/cluster/netio/turn"
)

// This file moves clients between goroutines and loops.

// member is the part of a conn that belongs to its loop. The zero value is that of a connection with a goroutine.
type member struct {
	never      bool // no loop may serve the client
	joins      bool // a loop has to continue
	left       bool // the client has just left its loop
	calm       int  // reads until the client may return to a loop
	subscribed bool // the client has had a subscription while it had a goroutine

	timed bool        // a timer will set due, or has done so
	due   atomic.Bool // see overstays

	turn    turn.Client
	shares  bool  // the client's command is in a shared round
	buffers bool  // the client may hold buffers
	seat    *seat // nil: none yet
	next    *loop // not nil: the client leaves its loop for this one, which finds unread input by itself

	sealed  *tls.Conn   // nil: the client speaks no TLS, or has never been in a loop
	records *tlsRecords // of sealed
}

// seat is the place of a client in one loop. The client keeps it while it has a goroutine, and gets a new one if it changes the loop:
// other goroutines may still call the old one.
type seat struct {
	loop *loop
	conn *conn
	fd   int // only for the loop

	called   atomic.Bool // the seat is in loop.calls
	complete atomic.Bool // the client's round is complete, for which it has waited
	call     func()      // calls the loop
	done     func()      // the same, when the round is complete
}

func newSeat(l *loop, c *conn) *seat {
	s := &seat{loop: l, conn: c}
	s.call = func() { l.call(s) }
	s.done = func() { s.complete.Store(true); l.call(s) }
	return s
}

// hungUp reports whether the client has ended the connection, while a loop has it.
func (m *member) hungUp() bool { return hungUp(uintptr(m.seat.fd)) }

// calmRounds is the number of reads with short commands after which a client returns to its loop.
const calmRounds = 64

// adoptTries bounds the attempts to make a net.Conn, 10 ms apart, for a client that leaves its loop.
const adoptTries = 100

// mayJoin reports whether a loop can serve a client that waits for input.
func (c *conn) mayJoin() bool {
	m := &c.member
	if m.never || c.srv.stopping.Load() || c.srv.node.RunsScript() { // the script may occupy the loop
		return false
	}
	if _, tcp := transport(c.nc).(*net.TCPConn); !tcp {
		return false
	}
	if c.stranger || c.special() {
		m.calm = calmRounds
		return false
	}
	if !m.subscribed && c.client.Subscribed() { // most subscribers send nothing more
		m.subscribed, m.calm = true, 0
	}
	if m.calm > 0 && !c.overstays() {
		m.calm--
		return false
	}
	m.calm = 0
	return true
}

// calmTime is the time after which a TLS client returns to its loop without calmRounds.
const calmTime = time.Second

// overstays reports whether a TLS client has had a goroutine for calmTime without need, and wakes the client then. A
// goroutine that waits in crypto/tls keeps a stack of 8 KB, and an idle client would never complete calmRounds.
func (c *conn) overstays() bool {
	m := &c.member
	switch {
	case m.due.Load():
		m.due.Store(false)
		m.timed = false
		return true
	case c.out.sealed && !m.timed:
		m.timed = true
		time.AfterFunc(calmTime, func() {
			m.due.Store(true)
			c.client.Wake()
		})
	}
	return false
}

// calmed counts a write of messages to a subscriber as a read, and reports whether it may now return to a loop.
func (c *conn) calmed() bool {
	m := &c.member
	if m.calm == 0 || !c.client.OnlySubscribes() {
		return false
	}
	m.calm--
	return m.calm == 0
}

// special reports whether the client needs a goroutine of its own.
func (c *conn) special() bool {
	client := c.client
	return client.Postponed() && (!client.Blocked() || c.ahead != nil && c.ahead.bytes > 0) ||
		client.Listens() && !client.OnlySubscribes() || client.Obstructed() || client.Observes() || c.done
}

// join passes the client to its loop. It returns false if that is impossible. Then the goroutine has to continue.
func (c *conn) join() bool {
	m := &c.member
	m.joins = false
	fd := -1
	if c.srv.loops.choose(c) {
		if raw, err := transport(c.nc).(*net.TCPConn).SyscallConn(); err == nil {
			fd = duplicate(raw) // the runtime's poller must not watch the socket any more, so net.Conn gets closed
		}
	}
	if fd < 0 {
		m.calm = calmRounds
		return false
	}
	nc := c.nc
	if sealed, ok := nc.(*tls.Conn); ok {
		m.sealed, m.records = sealed, sealed.NetConn().(*tlsRecords)
		m.records.fd = fd
	}
	c.setSocket(nil)
	_ = transport(nc).Close()
	m.seat.loop.add(joining{c, fd})
	return true
}

func (c *conn) setSocket(nc net.Conn) {
	c.srv.mu.Lock()
	defer c.srv.mu.Unlock()
	c.nc, c.out.nc, c.socket = nc, nc, nil
}

// loops are the loops of a server, one for each processor. They start with the first client or peer.
type loops struct {
	srv    *Server
	number int // of loops

	mu      sync.Mutex
	all     []*loop
	stopped bool
	began   time.Time
	last    int          // the loop that has got the last client, if all are busy
	moves   atomic.Int64 // how often clients have changed the loop; for tests
	wg      sync.WaitGroup
}

func (s *loops) prepare(srv *Server) {
	s.srv, s.number, s.began = srv, runtime.GOMAXPROCS(0), time.Now()
}

// start starts the loops, unless they have been started. It returns false if there are none. The caller holds mu.
func (s *loops) start() bool {
	if s.all != nil || s.stopped {
		return s.all != nil
	}
	for range s.number {
		l, err := newLoop(s.srv)
		if err != nil {
			s.srv.log.Warn("cannot start an event loop; falling back to one goroutine per client", "error", err)
			break
		}
		l.first = s.all == nil
		s.all = append(s.all, l)
	}
	for _, l := range s.all {
		s.wg.Go(l.run)
	}
	return s.all != nil
}

// first returns the loop that reads the messages of other nodes, or nil if there are no loops.
func (s *loops) first() *loop {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.start() {
		return nil
	}
	return s.all[0]
}

// choose gives a client a seat in a loop, unless it has one. It returns false if there are no loops.
func (s *loops) choose(c *conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.member.seat != nil {
		return true
	}
	if !s.start() {
		return false
	}
	if s.srv.node.HasLog() { // the more clients a loop has, the more of them share an entry. It passes clients on when it is full
		c.member.seat = newSeat(s.all[0], c)
		return true
	}
	l := s.resting(nil, time.Since(s.began))
	if l == nil {
		s.last = (s.last + 1) % len(s.all)
		l = s.all[s.last]
	}
	c.member.seat = newSeat(l, c)
	return true
}

// idle returns a loop other than l that has little to do, or nil.
func (s *loops) idle(l *loop, now time.Duration) *loop {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.resting(l, now)
}

func (s *loops) resting(but *loop, now time.Duration) *loop {
	for _, l := range s.all {
		if worked := time.Duration(l.worked.Load()); l != but && (worked == 0 || now-worked > turn.RestTime) {
			return l
		}
	}
	return nil
}

// stop ends the loops. They have no clients any more.
func (s *loops) stop() {
	s.mu.Lock()
	all := s.all
	s.all, s.stopped = nil, true
	s.mu.Unlock() // before the wait: a busy loop may still call idle
	for _, l := range all {
		l.mu.Lock()
		l.over = true
		l.mu.Unlock()
		l.ring()
	}
	s.wg.Wait()
}

// leave passes a client on to another loop, or to a goroutine.
func (l *loop) leave(c *conn) {
	fd := c.member.seat.fd
	_ = syscall.EpollCtl(l.poll, syscall.EPOLL_CTL_DEL, fd, &syscall.EpollEvent{})
	l.conns[fd] = nil
	m := &c.member
	if to := m.next; to != nil {
		l.rest(c)
		m.seat, m.next = newSeat(to, c), nil
		l.srv.loops.moves.Add(1)
		to.add(joining{c, fd})
		return
	}
	m.left, m.calm = true, calmRounds
	go c.resume(fd)
}

// resume serves a client that has left its loop.
func (c *conn) resume(fd int) {
	f := os.NewFile(uintptr(fd), "")
	nc, err := net.FileConn(f)
	for tries := 0; err != nil && tries < adoptTries; tries++ { // probably there are too many open files
		time.Sleep(acceptPause)
		nc, err = net.FileConn(f)
	}
	_ = f.Close()
	if err != nil {
		c.err, c.out.err = err, err
		c.rounds() // completes the round under way, but writes nothing
		c.gone()
		return
	}
	_ = nc.(*net.TCPConn).SetKeepAliveConfig(keepAlive(c.srv.node.Config()))
	if m := &c.member; m.sealed != nil {
		m.records.use(nc)
		nc = m.sealed
	}
	c.setSocket(nc)
	c.client.OnWake(c.waker())
	if c.member.sealed != nil {
		c.sendUnsent()
	}
	c.drive()
}
