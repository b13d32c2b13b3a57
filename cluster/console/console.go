// Package console implements the routes of the HTTP port. /metrics exposes the statistics from INFO in the Prometheus
// text format, and /healthz and /readyz report whether the node is alive and ready. They need no password, although
// some metric labels do (Handler.scraper).
//
// The routes under /api are for operators, who log in with a client's user name and password (Handler.authenticate).
// Besides the routes for backups, restores and support bundles, the main ones are:
//
//	POST /api/login   {"user": "default", "password": "..."}   204 and a cookie for 12 h
//	POST /api/logout                                           204: no node accepts the cookie again; see logouts
//	POST /api/unlock                                           204: the browser may make changes for 10 min
//	POST /api/look    {"nodes": [""], "commands": [["INFO"]]}  [[{"reply": "...", "us": 35}]]; see Handler.fanOut
//	POST /api/run     {"db": 0, "commands": [["GET", "k"]]}    [{"reply": "v", "us": 35}]
//	POST /api/shared                                           ["maxmemory-policy", ...]; see Handler.sharedSettings
//	POST /api/edit    {"key": "k", "expect": [{"command": ["GET", "k"], "reply": "v"}],
//	                   "commands": [["SET", "k", "w", "KEEPTTL"]]}
//	                                                           {}, {"unmet": 0} or {"error": "..."}; see edit
//	POST /api/copy    {"key": "k", "to": "l", "rename": true}  {} or {"error": "..."}; see keyCopy
//	POST /api/delete  {"keys": ["k", "l"]}                     {"deleted": 1, "failed": 1, "error": "..."}
//
// Each request runs its commands as a separate client, with its user's permissions. In a cluster, any node can serve
// any key. Requests with Basic authentication need neither login nor unlock:
//
//	curl -u default:s3cret -d '{"commands": [["SET", "k", "v"]]}' http://127.0.0.1:9121/api/run
//
// See jsonValue for the format of the replies.
//
// # Design
//
// The console polls once a second, using ordinary commands. An event stream would need limits for slow readers, and its
// own permissions.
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
	"time"

	"duva/cluster/importer/importio"
	"duva/cluster/node"
)

// Backend is the server that hosts the node, including its connections to other nodes.
type Backend interface {
	// Running returns a context that is canceled when the server starts shutting down.
	Running() context.Context
	// HasPeers reports whether the server is a node of a cluster.
	HasPeers() bool
	// Dial connects to the node with the given ID, as shown by CLUSTER NODES. That node treats the connection like a
	// client's.
	Dial(ctx context.Context, id string) (net.Conn, error)
	// Backup writes an RDB file with all shards.
	Backup(ctx context.Context, w io.Writer) (size int64, err error)
	// Restore loads the keys of an RDB file, and returns how many it restored and skipped.
	Restore(ctx context.Context, dump io.Reader, how importio.Existing, may node.Rights) (importio.Restored, error)
	// Diagnose runs the Diagnose function on the node with the given peer address, or on this node if address is "",
	// and writes the result to w.
	Diagnose(ctx context.Context, address string, key []byte, w io.Writer) error
	// AskForLogouts has the other nodes run Handler.AnswerLogouts, and returns the answers, with nil for a failure.
	AskForLogouts(ctx context.Context, request []byte) [][]byte
}

// Handler is the http.Handler for all routes.
type Handler struct {
	http.ServeMux
	node    *node.Node
	backend Backend
	log     *slog.Logger
	now     func() time.Time // the clock for logins and unlocks

	cookies  cookieCipher
	logouts  logouts
	machine  string // this machine's host name
	failures failures
	answers  fanOutCache
	backups  sync.Mutex // held during a backup
	bundles  sync.Mutex // held while a bundle is made
}

// New returns the handler for a node. secret is the cluster secret, and may be empty.
func New(n *node.Node, backend Backend, secret []byte, log *slog.Logger) *Handler {
	h := &Handler{node: n, backend: backend, log: log, now: time.Now, cookies: newCookieCipher(secret)}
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

// programName replaces pprof.Cmdline, which would reveal all flags, possibly including a password.
func programName(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, os.Args[0]) }

// healthz reports that the process is running and needs no restart.
func (h *Handler) healthz(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ok\n") }

// readyz reports whether clients should connect to this server and, if not, why.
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
