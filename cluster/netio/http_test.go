package netio

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/tests/certtest"
	"duva/cluster/tests/porttest"
	"duva/config"
)

// testHTTP is the HTTP part of a test's node.
type testHTTP struct {
	t    *testing.T
	addr string
	http *HTTP
}

func startHTTP(t *testing.T, n *testNode) *testHTTP {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	return serveHTTP(t, n, l)
}

func serveHTTP(t *testing.T, n *testNode, l net.Listener) *testHTTP {
	w := &testHTTP{t, l.Addr().String(), NewHTTP(n.server, Listeners{l}, nil, slog.New(slog.DiscardHandler))}
	w.http.web.ReadHeaderTimeout, w.http.web.ReadTimeout = patience, patience // the machine may stop for seconds
	served := make(chan struct{})
	go func() {
		w.http.Serve()
		close(served)
	}()
	t.Cleanup(func() {
		w.http.Shutdown(patience)
		<-served
	})
	return w
}

func (w *testHTTP) get(path string) (status int, body string) {
	w.t.Helper()
	client := http.Client{Timeout: patience, Transport: &http.Transport{DisableKeepAlives: true}}
	r, err := client.Get("http://" + w.addr + path)
	require.NoError(w.t, err)
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	require.NoError(w.t, err)
	return r.StatusCode, string(text)
}

// sample returns the value of a sample in the text of /metrics, or "".
func sample(text, name string) string {
	for line := range strings.Lines(text) {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

func TestMetricsAreThoseOfRedisExporter(t *testing.T) {
	n := startNode(t, "tcp", "--maxclients", "77", "--requirepass", "p")
	n.ask("AUTH", "p")
	n.ask("MSET", "a", "1", "b", "2")
	n.ask("SET", "c", "3", "EX", "1000")
	n.ask("GET", "a")
	n.ask("GET", "none")
	n.ask("GET")
	w := startHTTP(t, n)
	status, text := w.get("/metrics")
	require.Equal(t, http.StatusOK, status)
	for name, want := range map[string]string{
		"redis_up":                                       "1",
		"redis_connected_clients":                        "1",
		"redis_max_clients":                              "77",
		"redis_commands_processed_total":                 "5",
		"redis_connections_received_total":               "1",
		"redis_keyspace_hits_total":                      "1",
		"redis_keyspace_misses_total":                    "1",
		"redis_memory_max_bytes":                         "0",
		"redis_expired_keys_total":                       "0",
		`redis_db_keys{db="db0"}`:                        "3",
		`redis_db_keys_expiring{db="db0"}`:               "1",
		`redis_commands_total{cmd="get"}`:                "2",
		`redis_commands_total{cmd="mset"}`:               "1",
		`redis_commands_rejected_calls_total{cmd="get"}`: "1",
		`redis_errors_total{err="ERR"}`:                  "1",
		"duva_shards":                                    "12",
	} {
		assert.Equal(t, want, sample(text, name), name)
	}
	assert.Contains(t, text, `redis_instance_info{role="master",redis_version="8.8.0",redis_mode="standalone",`)
	assert.Regexp(t, `(?m)^redis_memory_used_bytes [1-9]\d+$`, text)
	assert.Regexp(t, `(?m)^redis_db_avg_ttl_seconds\{db="db0"\} (9\d\d(\.\d+)?|1000)$`, text)
	assert.Regexp(t, `(?m)^redis_start_time_seconds 1\d{9}$`, text)
	_, later := w.get("/metrics")
	assert.Equal(t, sample(text, "redis_start_time_seconds"), sample(later, "redis_start_time_seconds"), "a change means a restart")
	assert.NotContains(t, n.ask("CLIENT", "LIST"), "cmd=info", "a request for metrics must not count as a client")
}

// TestMetricsAreWellFormed checks each line of the format. HELP and TYPE must come once, before the samples
// of their metric.
func TestMetricsAreWellFormed(t *testing.T) {
	n := startNode(t, "tcp")
	n.ask("SELECT", "1")
	n.ask("SET", "k", "v")
	n.ask("SELECT", "0")
	n.ask("SET", "k", "v")
	_, text := startHTTP(t, n).get("/metrics")
	line := regexp.MustCompile(`^([a-z_]+)(\{[a-z_]+="[^"]*"(,[a-z_]+="[^"]*")*\})? -?\d+(\.\d+)?$`)
	seen, current, suffix := map[string]bool{}, "", ""
	suffixes := map[string]string{"summary": "_(sum|count)", "histogram": "_(bucket|sum|count)"}
	require.True(t, strings.HasSuffix(text, "\n"))
	for l := range strings.Lines(text) {
		l = strings.TrimSuffix(l, "\n")
		if help, ok := strings.CutPrefix(l, "# HELP "); ok {
			current, _, _ = strings.Cut(help, " ")
			assert.False(t, seen[current], "twice: %s", l)
			seen[current] = true
			continue
		}
		if kind, ok := strings.CutPrefix(l, "# TYPE "); ok {
			assert.Regexp(t, "^"+current+" (gauge|counter|summary|histogram)$", kind)
			suffix = suffixes[strings.TrimPrefix(kind, current+" ")]
			assert.Equal(t, strings.HasSuffix(current, "_total"), strings.HasSuffix(kind, " counter"), l)
			continue
		}
		m := line.FindStringSubmatch(l)
		if assert.NotNil(t, m, l) {
			assert.Regexp(t, "^"+current+suffix+"$", m[1], l)
			assert.False(t, seen[m[1]+m[2]] && m[2] != "", "twice: %s", l)
			seen[m[1]+m[2]] = true
		}
	}
}

func TestReadyUntilTheServerStops(t *testing.T) {
	n := startNode(t, "tcp")
	w := startHTTP(t, n)
	for path, want := range map[string]string{"/healthz": "ok\n", "/readyz": "ready\n"} {
		status, text := w.get(path)
		assert.Equal(t, http.StatusOK, status)
		assert.Equal(t, want, text)
	}
	status, _ := w.get("/none")
	assert.Equal(t, http.StatusNotFound, status)
	n.server.Shutdown(0)
	status, _ = w.get("/healthz")
	assert.Equal(t, http.StatusOK, status)
	status, _ = w.get("/readyz")
	assert.Equal(t, http.StatusServiceUnavailable, status)
}

// TestOperatorsMayUseTLS has no certificate for the browser, though clients of the cache need one.
func TestOperatorsMayUseTLS(t *testing.T) {
	f, port := newTLSFiles(t), strconv.Itoa(porttest.Free(t, 1)[0])
	n := startNode(t, "tcp", append(f.settings(), "--http-port", port, "--http-tls", "yes", "--requirepass", "p")...)
	ls, err := ListenHTTP(n.node.Config(), slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	w := serveHTTP(t, n, ls[0])
	client := http.Client{Timeout: patience, Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: authority.Stranger()}}
	r, err := client.Post("https://"+w.addr+"/api/login", "application/json", strings.NewReader(`{"password": "p"}`))
	require.NoError(t, err)
	defer r.Body.Close()
	require.Len(t, r.Cookies(), 1)
	assert.True(t, r.Cookies()[0].Secure, "the browser must not send the password without TLS")
	assert.NotZero(t, n.node.CertificateEnds.Load())
	metrics, _ := n.node.Metrics()
	assert.Contains(t, metrics, "\nduva_certificate_expiry_time ")
	status, _ := w.get("/healthz")
	assert.Equal(t, http.StatusBadRequest, status, "without TLS")
}

func TestProfilesNeedTheSetting(t *testing.T) {
	n := startNode(t, "tcp")
	w := startHTTP(t, n)
	for _, path := range []string{"/debug/pprof/", "/debug/pprof/heap", "/debug/pprof/cmdline"} {
		for setting, want := range map[string]int{"no": http.StatusNotFound, "yes": http.StatusOK} {
			require.Equal(t, "+OK\r\n", n.ask("CONFIG", "SET", "http-pprof", setting))
			status, _ := w.get(path)
			assert.Equal(t, want, status, "%s with %s", path, setting)
		}
	}
	n.ask("CONFIG", "SET", "http-pprof", "yes")
	_, body := w.get("/debug/pprof/cmdline")
	assert.Equal(t, os.Args[0], body, "flags must not show: one may be a password")
}

func TestNoHTTPWithoutAPort(t *testing.T) {
	cfg, err := config.Load(nil, nil, nil)
	require.NoError(t, err)
	ls, err := ListenHTTP(cfg, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	assert.Empty(t, ls)
	h := NewHTTP(startNode(t, "tcp").server, ls, nil, slog.New(slog.DiscardHandler))
	h.Serve()
	h.Shutdown(time.Second)
}

// TestHealthIsAnsweredWhateverOthersDo opens more connections than the limit allows. The health check must
// still get a reply: a supervisor would restart a server that does not respond.
func TestHealthIsAnsweredWhateverOthersDo(t *testing.T) {
	simtest.Slow(t)
	w := startHTTP(t, startNode(t, "tcp"))
	for name, in := range map[string]string{
		"silent":         "",
		"half a request": "GET /healthz HTTP/1.1\r\nHost: x\r\n",
		"has asked":      "GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n",
		"never reads":    strings.Repeat("GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n", 1000),
	} {
		closed := make(chan struct{}, httpConns+1)
		for range httpConns + 1 {
			nc, err := net.Dial("tcp", w.addr)
			require.NoError(t, err)
			defer nc.Close()
			_, _ = io.WriteString(nc, in)
			if name == "never reads" {
				continue
			}
			go func() {
				_, _ = io.Copy(io.Discard, nc)
				closed <- struct{}{}
			}()
		}
		status, _ := w.get("/healthz")
		assert.Equal(t, http.StatusOK, status, name)
		if name == "never reads" {
			continue
		}
		select { // any of them: the server may serve them in another order than they were opened
		case <-closed:
		case <-time.After(patience):
			t.Errorf("the server must close a connection: %s", name)
		}
	}
}

func TestThePageIsServed(t *testing.T) {
	n := startNode(t, "tcp")
	w := startHTTP(t, n)
	total := 0
	for path, want := range map[string]string{"/": "<!doctype html>", "/console.css": ":root", "/console.js": "'use strict'"} {
		status, text := w.get(path)
		assert.Equal(t, http.StatusOK, status, path)
		assert.True(t, strings.HasPrefix(text, want), path)
		total += len(text)
	}
	assert.Less(t, total, 136<<10, "the page must stay small")
	status, _ := w.get("/favicon.ico")
	assert.Equal(t, http.StatusNoContent, status)
	n.ask("CONFIG", "SET", "http-console", "no")
	status, _ = w.get("/")
	assert.Equal(t, http.StatusNotFound, status)
}

func TestOperatorsAskOtherNodes(t *testing.T) {
	a, b := newTestPeer(t, 1), newTestPeer(t, 2)
	here, there := startNode(t, "tcp", "--requirepass", "p"), startNode(t, "tcp", "--requirepass", "p")
	a.SetServer(here.server)
	b.SetServer(there.server)
	a.keep(b)
	there.ask("AUTH", "p")
	there.ask("SET", "k", strings.Repeat("x", 1<<20))
	page := startHTTP(t, here)
	id := fmt.Sprintf("%x", b.id)
	status, answer := page.send(http.MethodPost, "/api/run", `{"node": "`+id+`", "commands": [["DBSIZE"], ["GET", "k"], ["STRLEN", "k"], ["SET", "k", "v"]]}`)
	assert.Equal(t, http.StatusOK, status)
	assert.Regexp(t, `^\[{"reply":1,.*{"reply":{"cut":1048588},.*{"reply":1048576,.*{"reply":"OK",`, answer)
	status, answer = page.send(http.MethodPost, "/api/run", `{"node": "`+id+`", "db": 1, "commands": [["DBSIZE"]]}`)
	assert.Equal(t, http.StatusOK, status)
	assert.Contains(t, answer, `"reply":0`)
	status, answer = page.send(http.MethodPost, "/api/run", `{"node": "x", "commands": []}`)
	assert.Equal(t, http.StatusBadGateway, status)
	assert.Equal(t, "the cluster has no other node x\n", answer)
	there.ask("CONFIG", "SET", "requirepass", "other")
	status, answer = page.send(http.MethodPost, "/api/run", `{"node": "`+id+`", "commands": []}`)
	assert.Equal(t, http.StatusBadGateway, status)
	assert.Contains(t, answer, "WRONGPASS", "the user has no rights there")
}

func must[T any](v T, err error) T { return certtest.Must(v, err) }
