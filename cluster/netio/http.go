package netio

import (
	"container/list"
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/pprof"
	"os"
	"sync"
	"time"

	"duva/config"
)

// httpConns is the maximum number of connections to one address of the HTTP port. A new connection replaces
// the one whose last request is the oldest, so that a health check always gets through.
const httpConns = 64

// HTTP serves /metrics, /healthz and /readyz, the console and its API, and the profiles of Go's pprof if http-pprof is on.
type HTTP struct {
	server    *Server
	listeners Listeners
	web       http.Server
	log       *slog.Logger

	seals    seals
	machine  string // the name of this machine
	failures failures
	sights   sights
	backups  sync.Mutex // held during a backup
	bundles  sync.Mutex // held while a bundle is made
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
	h := &HTTP{server: server, listeners: listeners, log: log, seals: newSeals(secret)}
	h.machine, _ = os.Hostname()
	h.web = http.Server{
		Handler:           h.routes(),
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

func (h *HTTP) routes() http.Handler {
	m := http.NewServeMux()
	m.HandleFunc("GET /metrics", h.metrics)
	m.HandleFunc("GET /healthz", h.healthz)
	m.HandleFunc("GET /readyz", h.readyz)
	h.api(m)
	h.console(m)
	for path, profile := range map[string]http.HandlerFunc{
		"/debug/pprof/": pprof.Index, "/debug/pprof/cmdline": programName, "/debug/pprof/profile": pprof.Profile,
		"/debug/pprof/symbol": pprof.Symbol, "/debug/pprof/trace": pprof.Trace,
	} {
		m.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
			if !h.server.node.Config().HTTPPprof {
				http.NotFound(w, r)
				return
			}
			profile(w, r)
		})
	}
	return m
}

// Serve answers requests until Shutdown.
func (h *HTTP) Serve() {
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

func (h *HTTP) metrics(w http.ResponseWriter, _ *http.Request) {
	text, ok := h.server.node.Metrics()
	if !ok {
		http.Error(w, "stopped", http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	_, _ = io.WriteString(w, text)
}

// programName replaces pprof.Cmdline, which would show all flags, and a password may be among them.
func programName(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, os.Args[0]) }

// healthz reports that the process runs and needs no restart.
func (h *HTTP) healthz(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ok\n") }

// readyz reports whether clients should connect to this server, or the reason why not.
func (h *HTTP) readyz(w http.ResponseWriter, _ *http.Request) {
	obstacle := "the server is stopping"
	if !h.server.stopping.Load() {
		obstacle = h.server.node.Obstacle()
	}
	if obstacle != "" {
		http.Error(w, obstacle, http.StatusServiceUnavailable)
		return
	}
	_, _ = io.WriteString(w, "ready\n")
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
