package netio

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/importer/importio"
	"duva/cluster/netio/outbound"
	"duva/cluster/node"
	"duva/cluster/tests/testnode"
	"duva/config"
	"duva/resp"
	"duva/resp/proctest"
)

// patience ends a test that hangs. The tests assert nothing about time.
const patience = 60 * time.Second

// The machine of a test may stop for seconds. These limits would then end connections that work.
func init() {
	handshakeTime, unackedTime, forwardTime, handshakeLimit, outbound.ConnectTime = patience, patience, patience, patience, patience
	stalledWrite = patience
	importio.CatchUpTime, importio.ReconnectPause = patience, time.Millisecond
}

// onBothPaths runs a test over TCP and a Unix socket, which use the raw path, and over TLS, which does not. "loop" is TCP with
// loops that pass their clients on to each other.
func onBothPaths(t *testing.T, test func(t *testing.T, network string)) {
	for _, network := range []string{"tcp", "loop", "unix", "tls"} {
		t.Run(network, func(t *testing.T) { test(t, network) })
	}
}

// testNode is a node in this process. It serves clients at a free port of the loopback address or at a Unix
// socket.
type testNode struct {
	t        testing.TB
	node     *node.Node
	server   *Server
	network  string // tcp, loop, unix or tls
	addr     net.Addr
	log      *logBook
	shutdown chan struct{} // gets a value for each SHUTDOWN
	control  *testClient   // connection for the test's own commands
	turns    actor.Ref[func()]
}

// startNode starts a node. The settings have the form of the command line.
func startNode(t testing.TB, network string, settings ...string) *testNode {
	t.Helper()
	log := newLogBook()
	n := startNodeWith(t, network, logger(log), settings...)
	n.log = log
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the node's log:\n%.20000s", log)
		}
	})
	return n
}

// wallClock is the wall clock of the nodes that are started. nil: the machine's.
var wallClock func() time.Time

func startNodeWith(t testing.TB, network string, log *slog.Logger, settings ...string) *testNode {
	t.Helper()
	cfg := testnode.Config(t, settings...)
	n := &testNode{t: t, shutdown: make(chan struct{}, 1)}
	listeners := listen(t, network, cfg, log)
	n.addr = listeners.Addrs()[0]
	n.network = network
	origins, err := OpenOrigins(cfg.Origins)
	require.NoError(t, err)
	ports := node.Ports{Logger: log, Origins: origins, Shutdown: func() { n.shutdown <- struct{}{} }}
	ports.MemoryNow = func(bool) int64 { return testRAM.Load() }
	n.node = testnode.Start(t, cfg, ports, wallClock)
	n.server = NewServer(n.node, listeners, log)
	if network == "loop" {
		n.server.fullLoad = 0 // busy loops pass clients on
	}
	n.turns = actor.Spawn(n.node.System(), "test", 1024, turns{})
	testnode.Serve(t, n.server)
	return n
}

// turns is an actor that runs functions.
type turns struct{}

func (turns) Receive(f func()) { f() }

// push sends a message to a client in a turn, because the node writes the messages of a turn after its end. It returns false if the
// client is being disconnected.
func (n *testNode) push(c *node.Client, message string) bool {
	ok := make(chan bool, 1)
	require.True(n.t, n.turns.Tell(func() { ok <- c.Push([]byte(message)) }))
	return <-ok
}

func listen(t testing.TB, network string, cfg *config.Config, log *slog.Logger) Listeners {
	switch network {
	case "tcp", "loop":
		listeners, err := Listen(cfg, log)
		require.NoError(t, err)
		return listeners
	case "tls":
		return Listeners{listenTLS(t, cfg, log)}
	}
	dir, err := os.MkdirTemp("", "duva") // t.TempDir is too long for a socket's name
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	l, err := net.Listen(network, filepath.Join(dir, "s"))
	require.NoError(t, err)
	return Listeners{l}
}

// listenAnywhere listens on a free TCP port until the end of the test.
func listenAnywhere(t testing.TB) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return l
}

// testClient is the test's end of a connection. It sends bytes and reads replies.
type testClient struct {
	net.Conn
	t  testing.TB
	in *bufio.Reader
}

func (n *testNode) dial() *testClient {
	n.t.Helper()
	return dial(n.t, n.network, n.addr.String())
}

func dial(t testing.TB, network, address string) *testClient {
	t.Helper()
	p, err := tryDial(t, network, address)
	require.NoError(t, err)
	return p
}

func tryDial(t testing.TB, network, address string) (*testClient, error) {
	var c net.Conn
	var err error
	switch network {
	case "tls":
		c, err = tls.Dial("tcp", address, clientTLS())
	case "loop":
		c, err = net.Dial("tcp", address)
	default:
		c, err = net.Dial(network, address)
	}
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { _ = c.Close() })
	p := &testClient{Conn: c, t: t}
	p.in = bufio.NewReader(p)
	return p, c.SetDeadline(time.Now().Add(patience))
}

// Read waits up to patience each time, because a conversation may take longer in all.
func (p *testClient) Read(b []byte) (int, error) {
	_ = p.SetReadDeadline(time.Now().Add(patience))
	return p.Conn.Read(b)
}

// send writes raw bytes.
func (p *testClient) send(raw string) {
	p.t.Helper()
	_ = p.SetWriteDeadline(time.Now().Add(patience))
	_, err := io.WriteString(p, raw)
	require.NoError(p.t, err, "send")
}

// read returns the next reply as raw bytes.
func (p *testClient) read() string {
	p.t.Helper()
	reply, err := proctest.ReadReply(p.in)
	require.NoError(p.t, err, "after %.100q", reply)
	return string(reply)
}

// begins waits for the first byte of the next reply.
func (p *testClient) begins() {
	p.t.Helper()
	_, err := p.in.Peek(1)
	require.NoError(p.t, err)
}

// rest returns everything that arrives until the server closes the connection.
func (p *testClient) rest() string {
	p.t.Helper()
	b, err := io.ReadAll(p.in)
	require.NoError(p.t, err, "after %.100q", b)
	return string(b)
}

// ended waits until the server has closed or reset the connection. It drops data that arrives before.
func (p *testClient) ended() {
	p.t.Helper()
	_, err := io.Copy(io.Discard, p.in)
	if err != nil {
		require.NotErrorIs(p.t, err, os.ErrDeadlineExceeded, "the connection is still open")
	}
}

// closeWrite closes the sending side. The server can still read everything that was sent.
func (p *testClient) closeWrite() {
	p.t.Helper()
	require.NoError(p.t, p.Conn.(interface{ CloseWrite() error }).CloseWrite())
}

// do sends a command and returns the raw reply.
func (p *testClient) do(args ...string) string {
	p.t.Helper()
	p.send(request(args...))
	return p.read()
}

// id returns the client's id.
func (p *testClient) id() int64 {
	p.t.Helper()
	reply := p.do("CLIENT", "ID")
	id, err := strconv.ParseInt(strings.TrimSpace(reply[1:]), 10, 64)
	require.NoError(p.t, err, reply)
	return id
}

func request(args ...string) string { return string(resp.AppendCommandString(nil, args...)) }

func decimal(n int64) string { return strconv.FormatInt(n, 10) }

func bulk(s string) string { return string(resp.AppendBulkString(nil, s)) }

// ask runs a command on the test's own connection.
func (n *testNode) ask(args ...string) string {
	n.t.Helper()
	if n.control == nil {
		n.control = n.dial()
	}
	return n.control.do(args...)
}

// until polls until ok returns true. what describes the condition for the failure.
func (n *testNode) until(what string, ok func() bool) {
	n.t.Helper()
	for end := time.Now().Add(patience); !ok(); runtime.Gosched() {
		require.True(n.t, time.Now().Before(end), "timeout; want: %s", what)
	}
}

// line returns the client's line of CLIENT LIST, or "".
func (n *testNode) line(id int64) string {
	n.t.Helper()
	v, _, err := resp.Decode([]byte(n.ask("CLIENT", "LIST", "ID", decimal(id))))
	require.NoError(n.t, err)
	return string(v.Text)
}

// field returns a number from the client's line, or -1.
func (n *testNode) field(id int64, name string) int {
	n.t.Helper()
	return n.fields(id, name)[0]
}

// fields returns several numbers from the same line of a client, or -1 for those it lacks.
func (n *testNode) fields(id int64, names ...string) (numbers []int) {
	n.t.Helper()
	line := " " + n.line(id)
	for _, name := range names {
		_, value, ok := strings.Cut(line, " "+name+"=")
		if !ok {
			numbers = append(numbers, -1)
			continue
		}
		value, _, _ = strings.Cut(value, " ")
		number, err := strconv.Atoi(value)
		require.NoError(n.t, err, name)
		numbers = append(numbers, number)
	}
	return numbers
}

// received waits until the node has read the given number of bytes from a client.
func (n *testNode) received(id int64, bytes int) {
	n.t.Helper()
	n.until("read "+strconv.Itoa(bytes)+" bytes of the client", func() bool { return n.field(id, "tot-net-in") >= bytes })
}

// alone waits until only the test's own connection is left.
func (n *testNode) alone() {
	n.t.Helper()
	n.until("forget the clients", func() bool {
		return strings.Contains(n.ask("INFO", "clients"), "connected_clients:1\r\n") && n.server.count.Load() == 1
	})
}

// client returns the node's end of a connection.
func (n *testNode) client(id int64) (found *node.Client) {
	n.server.each(func(c *conn) {
		if c.client.ID() == id {
			found = c.client
		}
	})
	require.NotNil(n.t, found, "client %d", id)
	return found
}

// logBook stores the log.
type logBook struct {
	mu   sync.Mutex
	news sync.Cond
	text bytes.Buffer
}

func newLogBook() *logBook {
	l := &logBook{}
	l.news.L = &l.mu
	return l
}

// logger returns a logger that writes to a logBook.
func logger(l *logBook) *slog.Logger { return slog.New(slog.NewTextHandler(l, nil)) }

func (l *logBook) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.news.Broadcast()
	return l.text.Write(p)
}

func (l *logBook) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// wait waits for a line that contains all words, and returns it.
func (l *logBook) wait(t testing.TB, words ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	defer context.AfterFunc(ctx, l.news.Broadcast)()
	l.mu.Lock()
	defer l.mu.Unlock()
	for ctx.Err() == nil {
		for line := range strings.Lines(l.text.String()) {
			if containsAll(line, words) {
				return line
			}
		}
		l.news.Wait()
	}
	require.Fail(t, "not logged", "%q in\n%s", words, l.text.String())
	return ""
}

func containsAll(s string, words []string) bool {
	for _, w := range words {
		if !strings.Contains(s, w) {
			return false
		}
	}
	return true
}
