// Package console has the routes of the HTTP port. /metrics shows the figures of INFO in Prometheus's text format, and /healthz and /readyz
// whether the node is alive and ready. They need no password, but some labels of the metrics do (Handler.scraper).
//
// The rest is for operators, who log in with the name and the password of a client (Handler.authenticate):
//
//	POST /api/login   {"user": "default", "password": "..."}   204 and a cookie for 12 h
//	POST /api/logout                                           204
//	POST /api/unlock                                           204: the browser may change something for 10 min
//	POST /api/look    {"nodes": [""], "commands": [["INFO"]]}  [[{"reply": "...", "us": 35}]]; see Handler.fanOut
//	POST /api/run     {"db": 0, "commands": [["GET", "k"]]}    [{"reply": "v", "us": 35}]
//	POST /api/edit    {"key": "k", "expect": [{"command": ["GET", "k"], "reply": "v"}], "commands": [["SET", "k", "w", "KEEPTTL"]]}
//	                                                           {}, {"unmet": 0} or {"error": "..."}; see edit
//	POST /api/copy    {"key": "k", "to": "l", "rename": true}  {} or {"error": "..."}; see keyCopy
//	POST /api/delete  {"keys": ["k", "l"]}                     {"deleted": 1, "failed": 1, "error": "..."}
//
// A request runs its commands as a client of its own, with the rights of its user. In a cluster, all nodes answer for all keys.
// Requests with Basic authentication need neither login nor unlock:
//
//	curl -u default:s3cret -d '{"commands": [["SET", "k", "v"]]}' http://127.0.0.1:9121/api/run
//
// Function shown has the form of the replies.
//
// # Design
//
// The console asks for news once a second, with ordinary commands. A stream of events would need limits for slow readers, and rights of
// its own.
package console

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/pprof"
	"os"
	"sync"

	"duva/cluster/internal/importio"
	"duva/cluster/node"
)

// Backend is the server around the node, with its connections to the other nodes.
type Backend interface {
	// Running ends when the server begins to stop.
	Running() context.Context
	// HasPeers reports whether the server is a node of a cluster.
	HasPeers() bool
	// Dial connects to the node with an id as in CLUSTER NODES, which serves the connection like that of a client.
	Dial(ctx context.Context, id string) (net.Conn, error)
	// Backup writes a dump of all shards.
	Backup(ctx context.Context, w io.Writer) (size int64, err error)
	// Restore writes the keys of a dump, and returns their number.
	Restore(ctx context.Context, dump io.Reader, how importio.Existing, may node.Rights) (importio.Restored, error)
	// Diagnose writes the result of the function Diagnose at the node with an address for peers; "": this node.
	Diagnose(ctx context.Context, address string, key []byte, w io.Writer) error
}

// Handler is the http.Handler of all routes.
type Handler struct {
	http.ServeMux
	node    *node.Node
	backend Backend
	log     *slog.Logger

	cookies  cookieCipher
	machine  string // the name of this machine
	failures failures
	answers  fanOutCache
	backups  sync.Mutex // held during a backup
	bundles  sync.Mutex // held while a bundle is made
}

// New returns the handler for a node. secret is that of the cluster; it may be empty.
func New(n *node.Node, backend Backend, secret []byte, log *slog.Logger) *Handler {
	h := &Handler{node: n, backend: backend, log: log, cookies: newCookieCipher(secret)}
	h.machine, _ = os.Hostname()
	m := &h.ServeMux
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
			if !h.node.Config().HTTPPprof {
				http.NotFound(w, r)
				return
			}
			profile(w, r)
		})
	}
	return h
}

// programName replaces pprof.Cmdline, which would show all flags, and a password may be among them.
func programName(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, os.Args[0]) }

// healthz reports that the process runs and needs no restart.
func (h *Handler) healthz(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ok\n") }

// readyz reports whether clients should connect to this server, or the reason why not.
func (h *Handler) readyz(w http.ResponseWriter, _ *http.Request) {
	obstacle := "the server is stopping"
	if h.backend.Running().Err() == nil {
		obstacle = h.node.Obstacle()
	}
	if obstacle != "" {
		http.Error(w, obstacle, http.StatusServiceUnavailable)
		return
	}
	_, _ = io.WriteString(w, "ready\n")
}
