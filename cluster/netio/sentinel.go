package netio

import (
	"cmp"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"duva/actor/logs"
	"duva/cluster/member/view"
	"duva/cluster/netio/sentinel"
	"duva/cluster/node"
	"duva/config"
	"duva/resp"
)

// Limits for connections to sentinel-port, whose clients are unauthenticated. A connection that exceeds any of them is
// closed.
const (
	sentinelArgBytes     = 1 << 10  // bytes per argument
	sentinelCommand      = 16 << 10 // bytes in an incomplete command
	sentinelBacklog      = 64       // messages queued for the client
	sentinelWriteTimeout = 10 * time.Second
)

// Sentinel serves sentinel-port. It implements cluster.SentinelPort.
type Sentinel struct {
	listeners Listeners
	log       *slog.Logger
	view      atomic.Pointer[view.View]
	wg        sync.WaitGroup
	failures  logs.Seldom

	mu     sync.Mutex
	conns  map[*sentinelConn]struct{}
	lastID int64
	closed bool
}

// sentinelConn is a connection to sentinel-port. One goroutine reads and answers its commands, and another writes its
// pub/sub messages.
type sentinelConn struct {
	nc       net.Conn
	messages chan sentinelMessage

	mu      sync.Mutex // held while output is produced and written, so that replies and messages stay in order
	session sentinel.Session
}

// ListenSentinel opens sentinel-port. If none is configured, the returned Sentinel has no listeners.
func ListenSentinel(cfg *config.Config, log *slog.Logger) (*Sentinel, error) {
	ls, err := openAll(cfg.SentinelEndpoints(), cfg, log)
	if err != nil {
		return nil, err
	}
	return &Sentinel{listeners: ls, log: log, conns: map[*sentinelConn]struct{}{}}, nil
}

// Show replaces the cluster view that replies are based on.
func (s *Sentinel) Show(v *view.View) { s.view.Store(v) }

type sentinelMessage struct {
	channel string
	text    []byte
}

// Switched announces a message on view.SwitchChannel.
func (s *Sentinel) Switched(message []byte) { s.Announce(view.SwitchChannel, message) }

// Announce passes a message to all connections.
func (s *Sentinel) Announce(channel string, message []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.conns {
		select {
		case c.messages <- sentinelMessage{channel, message}:
		default: // the queue is full; the client will ask for the master again after reconnecting
			_ = transport(c.nc).Close()
		}
	}
}

// Start starts accepting connections. Call Show first. n decides which clients may connect.
func (s *Sentinel) Start(n *node.Node) {
	s.listeners.follow(n)
	failed := func(err error) {
		if count := s.failures.Count(time.Now()); count > 0 {
			s.log.Warn("cannot accept a connection to the sentinel-port", "error", err, "failures", count)
		}
	}
	for _, l := range s.listeners {
		s.log.Info("listening as a Sentinel", "address", l.Addr().String())
		s.wg.Go(func() { acceptAll(l, func() bool { return false }, func(nc net.Conn) { s.admit(n, nc) }, failed) })
	}
}

// admit serves or rejects a new connection. The port is limited to a quarter of maxclients (at least 16, and 10,000 if
// maxclients is 0), to leave file descriptors for the other ports.
func (s *Sentinel) admit(n *node.Node, nc net.Conn) {
	refusal := n.Admit(nc.RemoteAddr().String())
	if refusal == "" && !s.enter(nc, max(16, cmp.Or(n.Config().MaxClients, 40_000)/4)) {
		refusal = "-ERR max number of clients reached\r\n"
	}
	if refusal != "" {
		refuse(nc, refusal)
	}
}

// enter starts a connection's goroutines. It returns false if the port already has limit connections, or is closed.
func (s *Sentinel) enter(nc net.Conn, limit int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || len(s.conns) >= limit {
		return false
	}
	s.lastID++
	c := &sentinelConn{nc: nc, messages: make(chan sentinelMessage, sentinelBacklog),
		session: sentinel.Session{ID: s.lastID, Version: node.RedisVersion}}
	s.conns[c] = struct{}{}
	s.wg.Go(func() {
		for message := range c.messages {
			c.step(func(out *resp.Reply) { c.session.Announce(message.channel, message.text, out) })
		}
	})
	s.wg.Go(func() {
		s.read(c)
		_ = transport(nc).Close()
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.conns, c)
		close(c.messages)
	})
	return true
}

// read runs a connection's commands until it closes.
func (s *Sentinel) read(c *sentinelConn) {
	var in resp.Parser
	in.SetLimits(resp.Limits{MaxBulk: sentinelArgBytes})
	for open := true; open; {
		switch args, err := in.Next(); {
		case err != nil:
			c.step(func(out *resp.Reply) { out.Error("ERR " + err.Error()) })
			return
		case args != nil:
			open = c.step(func(out *resp.Reply) { c.session.Run(s.view.Load(), args, out) })
		case in.Buffered()+in.Table() > sentinelCommand:
			return
		default:
			n, err := c.nc.Read(in.Buffer())
			in.Filled(n)
			open = err == nil
		}
	}
}

// step runs call under c.mu and writes its output. It reports whether the connection stays open.
func (c *sentinelConn) step(call func(*resp.Reply)) (open bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var out resp.Reply
	if call(&out); out.Len() == 0 {
		return true
	}
	_ = c.nc.SetWriteDeadline(time.Now().Add(sentinelWriteTimeout))
	if _, err := c.nc.Write(out.AppendTo(nil)); err != nil || c.session.Closing() {
		_ = transport(c.nc).Close()
		return false
	}
	return true
}

// Close closes the port and its connections.
func (s *Sentinel) Close() {
	s.listeners.Close()
	s.mu.Lock()
	s.closed = true
	for c := range s.conns {
		_ = transport(c.nc).Close()
	}
	s.mu.Unlock()
	s.wg.Wait()
}
