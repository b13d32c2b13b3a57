package netio

import (
	"bytes"
	"container/list"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"duva/cluster/console"
	"duva/cluster/importer/importio"
	"duva/cluster/level"
	"duva/cluster/node"
	"duva/config"
)

// httpConns is the maximum number of connections to one address of the HTTP port. A new connection replaces
// the one whose last request is the oldest, so that a health check always gets through.
const httpConns = 64

// HTTP serves /metrics, /healthz and /readyz, the console and its API, and the profiles of Go's pprof if http-pprof is on.
type HTTP struct {
	listeners Listeners
	routes    *console.Handler
	web       http.Server
}

// ListenHTTP opens the addresses for HTTP. There are none if http-port is 0.
func ListenHTTP(cfg *config.Config, log *slog.Logger) (Listeners, error) {
	ls, err := openAll(cfg.HTTPEndpoints(), cfg, log)
	for _, l := range ls {
		if t, ok := l.(*tlsListener); ok {
			t.keys.anybody = true
		}
	}
	return ls, err
}

// NewHTTP makes the HTTP part of a server. secret is that of the cluster; it may be empty.
func NewHTTP(server *Server, listeners Listeners, secret []byte, log *slog.Logger) *HTTP {
	listeners.follow(server.node)
	server.mu.Lock()
	server.web = listeners
	server.mu.Unlock()
	h := &HTTP{listeners: listeners, routes: console.New(server.node, backend{server}, secret, log)}
	server.console.Store(h.routes)
	h.web = http.Server{
		Handler:           h.routes,
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       10 * time.Second,
		WriteTimeout:      2 * time.Minute, // longer than a profile takes
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    16 << 10,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelDebug),
		ConnState: func(nc net.Conn, state http.ConnState) {
			if state == http.StateActive {
				transport(nc).(*boundedConn).asks()
			}
		},
	}
	return h
}

// Serve answers requests until Shutdown.
func (h *HTTP) Serve() {
	go h.routes.RecallLogouts()
	var all sync.WaitGroup
	for _, l := range h.listeners {
		all.Go(func() { _ = h.web.Serve(bound(l)) })
	}
	all.Wait()
}

// Shutdown stops accepting, and waits up to grace for requests to finish.
func (h *HTTP) Shutdown(grace time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), grace)
	defer cancel()
	h.listeners.Close() // Serve may not have started yet
	if h.web.Shutdown(ctx) != nil {
		_ = h.web.Close()
	}
}

// backend implements console.Backend.
type backend struct{ *Server }

func (b backend) Running() context.Context { return b.running }
func (b backend) HasPeers() bool           { return b.peers.Load() != nil }

func (b backend) Dial(ctx context.Context, id string) (net.Conn, error) {
	peers := b.peers.Load()
	if peers == nil || peers.addressOf(id) == "" {
		return nil, errors.New("the cluster has no other node " + id)
	}
	return peers.dialClient(ctx, peers.addressOf(id))
}

func (b backend) Restore(ctx context.Context, dump io.Reader, how importio.Existing, may node.Rights) (importio.Restored, error) {
	return b.imports.Restore(ctx, dump, how, may)
}

func (b backend) Diagnose(ctx context.Context, address string, key []byte, w io.Writer) error {
	if address == "" {
		return console.Diagnose(ctx, b.node, b.RecentLog, key, w)
	}
	return b.peers.Load().fetch(ctx, address, key, w)
}

func (b backend) AskForLogouts(ctx context.Context, request []byte) [][]byte {
	peers := b.peers.Load()
	if peers == nil {
		return nil
	}
	addresses := b.node.PeersFrom(level.Logouts)
	answers := make([][]byte, len(addresses))
	var all sync.WaitGroup
	for i, address := range addresses {
		all.Go(func() {
			var answer bytes.Buffer
			if peers.fetch(ctx, address, request, &answer) == nil {
				answers[i] = answer.Bytes()
			}
		})
	}
	all.Wait()
	return answers
}

// bounded is a listener that allows httpConns open connections.
type bounded struct {
	net.Listener
	mu   sync.Mutex
	open list.List // of *boundedConn; the connection with the oldest last request comes first
}

// bound limits the connections of l. They count from their beginning, so before the handshake of TLS.
func bound(l net.Listener) net.Listener {
	if t, ok := l.(*tlsListener); ok {
		return &tlsListener{&bounded{Listener: t.Listener}, t.keys}
	}
	return &bounded{Listener: l}
}

// Accept implements net.Listener.
func (l *bounded) Accept() (net.Conn, error) {
	nc, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &boundedConn{Conn: nc, listener: l}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open.Len() == httpConns {
		_ = l.open.Remove(l.open.Front()).(*boundedConn).Conn.Close()
	}
	c.place = l.open.PushBack(c)
	return c, nil
}

type boundedConn struct {
	net.Conn
	listener *bounded
	place    *list.Element
}

// asks records the start of a request.
func (c *boundedConn) asks() {
	c.listener.mu.Lock()
	defer c.listener.mu.Unlock()
	c.listener.open.MoveToBack(c.place) // does nothing if the connection was removed
}

// Close implements net.Conn.
func (c *boundedConn) Close() error {
	c.listener.mu.Lock()
	defer c.listener.mu.Unlock()
	c.listener.open.Remove(c.place)
	return c.Conn.Close()
}
