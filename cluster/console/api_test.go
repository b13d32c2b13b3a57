package console

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/node"
	"duva/cluster/tests/testnode"
	"duva/raft"
)

// patience ends a test that hangs.
const patience = time.Minute

// testNode is a node without sockets, and the Backend of a server alone. The tests of package netio have the rest of that interface.
type testNode struct {
	Backend
	t       *testing.T
	node    *node.Node
	handler *Handler
	control *localClient
	log     bytes.Buffer // of the handler
}

func startNode(t *testing.T, settings ...string) *testNode {
	n := &testNode{t: t, node: testnode.Start(t, testnode.Config(t, settings...), node.Ports{}, nil)}
	n.handler = New(n.node, n, nil, slog.New(slog.NewTextHandler(&n.log, nil)))
	n.control = trustedClient(n.node)
	t.Cleanup(n.control.close)
	return n
}

func (n *testNode) Running() context.Context { return n.t.Context() }
func (n *testNode) HasPeers() bool           { return false }

func (n *testNode) AskForLogouts(context.Context, []byte) [][]byte { return nil }

func (n *testNode) Dial(_ context.Context, id string) (net.Conn, error) {
	return nil, errors.New("the cluster has no other node " + id)
}

// ask runs a command with all rights, and returns its reply in RESP2.
func (n *testNode) ask(args ...string) string {
	reply, _, err := n.control.ask(n.t.Context(), answerBytes, sliceutil.Bytes(args...)...)
	require.NoError(n.t, err)
	return string(reply)
}

func startBrowser(t *testing.T, n *testNode) *browser { return &browser{t: t, handler: n.handler} }

// browser sends requests to the HTTP part of a node as a browser on the same host, without a connection.
type browser struct {
	t       *testing.T
	handler http.Handler
	cookie  *http.Cookie
	change  func(*http.Request) // nil: none
}

func (b *browser) post(path, body string) (status int, answer string) {
	b.t.Helper()
	r := httptest.NewRequest("POST", "http://127.0.0.1:8080"+path, strings.NewReader(body))
	r.RemoteAddr = "127.0.0.1:5000"
	r.Header.Set("Sec-Fetch-Site", "same-origin")
	if b.cookie != nil {
		r.AddCookie(b.cookie)
	}
	if b.change != nil {
		b.change(r)
	}
	w := httptest.NewRecorder()
	b.handler.ServeHTTP(w, r)
	for _, c := range w.Result().Cookies() {
		b.cookie = c
	}
	return w.Code, strings.TrimSpace(w.Body.String())
}

// run runs commands, each written as JSON, and returns their replies as JSON.
func (b *browser) run(commands ...string) (replies []string) {
	b.t.Helper()
	status, answer := b.post("/api/run", `{"commands": [`+strings.Join(commands, ",")+`]}`)
	require.Equal(b.t, http.StatusOK, status, answer)
	var results []struct{ Reply json.RawMessage }
	require.NoError(b.t, json.Unmarshal([]byte(answer), &results))
	require.Len(b.t, results, len(commands))
	for _, r := range results {
		replies = append(replies, string(r.Reply))
	}
	return replies
}

func TestOperatorsRunCommands(t *testing.T) {
	n := startNode(t)
	n.ask("SET", "text", "<b>ü</b>")
	n.ask("SET", "b\xff", "\xfe")
	n.ask("HSET", "hash", "f", "v")
	n.ask("ZADD", "z", "1.5", "m")
	n.ask("SET", "n", "9007199254740992")
	b := startBrowser(t, n)
	assert.Equal(t, []string{`"\u003cb\u003eü\u003c/b\u003e"`, `{"bytes":"/g=="}`, `{"map":[["f","v"]]}`, `1.5`, `null`, `"9007199254740993"`, `1`,
		`{"error":"ERR unknown command 'NONE'"}`, `[]`, `{"error":"ERR the command is empty"}`}, b.unlocked().run(
		`["GET", "text"]`, `["GET", {"bytes": "Yv8="}]`, `["HGETALL", "hash"]`, `["ZSCORE", "z", "m"]`, `["GET", "none"]`, `["INCR", "n"]`, `["EXISTS", "n"]`,
		`["NONE"]`, `["KEYS", "none*"]`, `[]`))
	status, answer := b.post("/api/run", `{"db": 3, "commands": [["SET", "k", "v"], ["DBSIZE"]]}`)
	assert.Equal(t, http.StatusOK, status)
	assert.Regexp(t, `^\[{"reply":"OK","us":\d+},{"reply":1,"us":\d+}\]$`, answer)
	assert.Equal(t, ":0\r\n", n.ask("EXISTS", "k"))
	for body, want := range map[string]string{
		`{`:                          "not valid",
		`{"db": 99, "commands": []}`: "cannot select the database: ERR DB index is out of range",
		`{"commands": [` + strings.Repeat(`["PING"],`, maxCommands) + `["PING"]]}`: "more than 128 commands",
		`{"commands": [["` + strings.Repeat("x", bodyBytes) + `"]]}`:               "too large",
	} {
		status, answer := b.post("/api/run", body)
		assert.Equal(t, http.StatusBadRequest, status, answer)
		assert.Contains(t, answer, want)
	}
	assert.NotContains(t, n.ask("CLIENT", "LIST"), "127.0.0.1:5000 ", "the client of a request ends with it")
}

func (b *browser) unlocked() *browser {
	b.t.Helper()
	status, answer := b.post("/api/unlock", "")
	require.Equal(b.t, http.StatusNoContent, status, answer)
	return b
}

func TestRequestsAreBounded(t *testing.T) {
	n := startNode(t)
	n.ask("SET", "long", strings.Repeat("x", answerBytes))
	n.ask("SET", "half", strings.Repeat("x", answerBytes/2))
	b := startBrowser(t, n)
	replies := b.run(`["GET", "long"]`, `["STRLEN", "long"]`, `["GET", "half"]`, `["GET", "half"]`, `["PING"]`)
	replies[2] = replies[2][:3]
	assert.Equal(t, []string{`{"cut":1048588}`, `1048576`, `"xx`, `{"cut":524299}`, `"PONG"`}, replies)

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	v := n.handler.connect(httptest.NewRequest("POST", "/", nil))
	defer v.close()
	_, err := answer(ctx, v, "BLPOP", "list", "0")
	assert.ErrorIs(t, err, errOverdue)
	_, err = answer(ctx, v, "PING")
	assert.ErrorIs(t, err, errOverdue, "the client still waits")

	assert.Contains(t, b.run(`["SUBSCRIBE", "c"]`, `["CLIENT", "REPLY", "OFF"]`, `["PING"]`), `"PONG"`)
}

func TestOperatorsReceiveValuesForWhichTheyWait(t *testing.T) {
	n := startNode(t)
	replies := make(chan []string)
	b := startBrowser(t, n).unlocked()
	go func() { replies <- b.run(`["BLPOP", "list", "0"]`, `["PING"]`) }()
	for !n.node.Awaited() {
		n.ask("PING")
	}
	n.ask("RPUSH", "list", "v")
	assert.Equal(t, []string{`["list","v"]`, `"PONG"`}, <-replies)
}

func TestOperatorsLogIn(t *testing.T) {
	n := startNode(t, "--requirepass", "right")
	n.ask("AUTH", "right")
	b := startBrowser(t, n)
	status := func(path, body string) int {
		status, _ := b.post(path, body)
		return status
	}
	ping := `{"commands": [["PING"]]}`
	assert.Equal(t, http.StatusUnauthorized, status("/api/run", ping))
	assert.Equal(t, http.StatusUnauthorized, status("/api/unlock", ""))
	assert.Equal(t, http.StatusUnauthorized, status("/api/login", `{"password": "wrong"}`))
	assert.Nil(t, b.cookie)
	assert.Equal(t, http.StatusNoContent, status("/api/login", `{"password": "right"}`))
	assert.NotContains(t, b.cookie.String(), "right")
	assert.Contains(t, b.cookie.String(), "; HttpOnly; SameSite=Strict")
	assert.Equal(t, http.StatusOK, status("/api/run", ping))

	b.cookie.Value = b.cookie.Value[:20] + "AAAA" + b.cookie.Value[24:]
	assert.Equal(t, http.StatusUnauthorized, status("/api/run", ping), "a forged cookie")
	assert.Equal(t, http.StatusNoContent, status("/api/login", `{"password": "right"}`))
	n.ask("CONFIG", "SET", "requirepass", "new")
	assert.Equal(t, http.StatusUnauthorized, status("/api/run", ping), "a new password ends the login")
	assert.Equal(t, http.StatusNoContent, status("/api/login", `{"password": "new"}`))
	assert.Equal(t, http.StatusNoContent, status("/api/logout", ""))
	assert.Negative(t, b.cookie.MaxAge)

	b.cookie = nil
	b.change = func(r *http.Request) { r.SetBasicAuth("default", "new") }
	assert.Equal(t, []string{`"OK"`}, b.run(`["SET", "k", "v"]`), "scripts need no unlock")
}

func TestWrongPasswordsAreLimited(t *testing.T) {
	var f failures
	for range maxFailures {
		assert.True(t, f.allow("10.0.0.1:1", 1))
		f.add("10.0.0.1:1", 1)
	}
	assert.False(t, f.allow("10.0.0.1:2", 1), "another port")
	assert.True(t, f.allow("10.0.0.2:1", 1), "another host")
	assert.True(t, f.allow("10.0.0.1:1", 2), "the next second")

	n := startNode(t, "--requirepass", "right")
	b := startBrowser(t, n)
	require.Eventually(t, func() bool { // six attempts may take more than a second
		status, _ := b.post("/api/login", `{"password": "wrong"}`)
		return status == http.StatusTooManyRequests
	}, patience, time.Microsecond)
}

func TestChangesNeedAnUnlock(t *testing.T) {
	n := startNode(t)
	b := startBrowser(t, n)
	refused := `{"error":"LOCKED the console is read-only until changes are allowed"}`
	assert.Equal(t, []string{refused, `"OK"`, refused, `[]`, `null`}, b.run(`["SET", "k", "v"]`, `["MULTI"]`, `["SET", "k", "v"]`, `["EXEC"]`, `["GET", "k"]`))
	assert.Equal(t, []string{`"OK"`, `"v"`}, b.unlocked().run(`["SET", "k", "v"]`, `["GET", "k"]`))
	assert.Contains(t, n.log.String(), `command="set k"`)
	assert.Contains(t, b.run(`["FLUSHALL"]`)[0], "CONFIRM")
	status, answer := b.post("/api/run", `{"confirm": "127.0.0.1:8080", "commands": [["FLUSHALL"]]}`)
	assert.Equal(t, http.StatusOK, status)
	assert.Contains(t, answer, `"OK"`)
	status, _ = b.post("/api/lock", "")
	assert.Equal(t, http.StatusNoContent, status)
	assert.Equal(t, []string{refused}, b.run(`["SET", "k", "v"]`))
	b.unlocked()
	n.ask("CONFIG", "SET", "http-console", "readonly")
	assert.Equal(t, []string{refused}, b.run(`["SET", "k", "v"]`))
	status, _ = b.post("/api/unlock", "")
	assert.Equal(t, http.StatusForbidden, status)
	n.ask("CONFIG", "SET", "http-console", "no")
	status, _ = b.post("/api/run", "")
	assert.Equal(t, http.StatusNotFound, status)
}

// TestOtherSitesReachNothing sends what a page of another site can make a browser send, and requests of other hosts.
func TestOtherSitesReachNothing(t *testing.T) {
	n := startNode(t)
	b := startBrowser(t, n)
	for name, tt := range map[string]struct {
		change func(*http.Request)
		want   int
	}{
		"the page itself":        {func(*http.Request) {}, http.StatusOK},
		"another site":           {func(r *http.Request) { r.Header.Set("Sec-Fetch-Site", "cross-site") }, http.StatusForbidden},
		"a name of another site": {func(r *http.Request) { r.Host = "rebound.example:8080" }, http.StatusMisdirectedRequest},
		"with any password": {func(r *http.Request) {
			r.Host = "rebound.example"
			r.SetBasicAuth("default", "x")
		}, http.StatusMisdirectedRequest},
		"localhost":    {func(r *http.Request) { r.Host = "localhost:8080" }, http.StatusOK},
		"IPv6":         {func(r *http.Request) { r.Host = "[::1]" }, http.StatusOK},
		"another host": {func(r *http.Request) { r.RemoteAddr = "10.0.0.1:5000" }, http.StatusForbidden},
	} {
		b.change = tt.change
		status, answer := b.post("/api/run", `{"commands": [["PING"]]}`)
		assert.Equal(t, tt.want, status, "%s: %s", name, answer)
	}
	n.ask("CONFIG", "SET", "requirepass", "p")
	b.change = func(r *http.Request) {
		r.Host, r.RemoteAddr = "cache.example", "10.0.0.1:5000"
		r.SetBasicAuth("default", "p")
	}
	assert.Equal(t, []string{`"PONG"`}, b.run(`["PING"]`), "with a password, any name and any host will do")
}

// The answers cost much, so a page of another site must not cause them, and there is one at a time.
func TestBackupsAndBundlesAreRefused(t *testing.T) {
	n := startNode(t)
	h := n.handler
	h.backups.Lock()
	h.bundles.Lock()
	for _, path := range []string{"/api/backup", "/api/bundle"} {
		for site, want := range map[string]int{"cross-site": http.StatusForbidden, "same-site": http.StatusForbidden, "same-origin": http.StatusConflict, "": http.StatusConflict} {
			r := httptest.NewRequest("GET", "http://127.0.0.1:8080"+path, nil)
			r.RemoteAddr = "127.0.0.1:5000"
			r.Header.Set("Sec-Fetch-Site", site)
			w := httptest.NewRecorder()
			h.ServeHTTP(w, r)
			assert.Equal(t, want, w.Code, "%s %s: %s", path, site, w.Body)
		}
	}
}

func TestFewAnswersAreKept(t *testing.T) {
	var s fanOutCache
	for i := range 2 * maxShared {
		question := strconv.Itoa(i)
		assert.Equal(t, question, string(s.get(question, func() []byte { return []byte(question) })))
	}
	assert.LessOrEqual(t, len(s.answers), maxShared)
}

// TestViewersShareAnswers compares the numbers of the clients that have run the commands.
func TestViewersShareAnswers(t *testing.T) {
	defer func(d time.Duration) { shareTime = d }(shareTime)
	shareTime = time.Hour
	n := startNode(t)
	look := func(b *browser, command string) string {
		status, answer := b.post("/api/look", `{"nodes": ["", "0123"], "commands": [["`+command+`", "ID"]]}`)
		require.Equal(t, http.StatusOK, status, answer)
		return regexp.MustCompile(`"us":\d+`).ReplaceAllString(answer, "")
	}
	b := startBrowser(t, n)
	status, _ := b.post("/api/look", `{"nodes": [""`+strings.Repeat(`, ""`, raft.MaxMembers)+`], "commands": [["PING"]]}`)
	assert.Equal(t, http.StatusBadRequest, status, "more nodes than a cluster can have")
	first := look(b, "CLIENT")
	assert.Regexp(t, `^\[\[{"reply":\d+,}\],{"error":"the cluster has no other node 0123"}\]$`, first)
	assert.Equal(t, first, look(b, "CLIENT"))
	assert.NotEqual(t, first, look(b, "client"), "another question")
	assert.Contains(t, look(b.unlocked(), "DEL"), "LOCKED", "nobody knows how many viewers a change would have")
	n.ask("ACL", "SETUSER", "other", "on", ">p", "+client")
	b.change = func(r *http.Request) { r.SetBasicAuth("other", "p") }
	assert.NotEqual(t, first, look(b, "CLIENT"), "another user")
}

func TestARestoreWithAnotherMethodGetsAHint(t *testing.T) {
	n := startNode(t)
	for _, method := range []string{"POST", "GET"} {
		w := httptest.NewRecorder()
		n.handler.ServeHTTP(w, httptest.NewRequest(method, "/api/restore?replace", nil))
		assert.Equal(t, http.StatusMethodNotAllowed, w.Code)
		assert.Equal(t, "PUT", w.Header().Get("Allow"))
		assert.Contains(t, w.Body.String(), "requires PUT, not "+method+": upload the file with curl -T FILE")
	}
}
