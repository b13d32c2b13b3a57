package interop

import (
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/netio"
	"duva/cluster/node"
	"duva/cluster/tests/certtest"
	"duva/cluster/tests/porttest"
	"duva/cluster/tests/testnode"
	"duva/config"
	"duva/resp"
	"duva/resp/proctest"
)

// wallClock is the wall clock of the nodes that are started. nil: the machine's.
var wallClock func() time.Time

// authority is the signer that the tests' clients trust.
var authority = certtest.NewSigner("the tests' authority")

// onBothPaths runs a test over TCP and a Unix socket, which use the raw path, and over TLS, which does not.
func onBothPaths(t *testing.T, test func(t *testing.T, network string)) {
	for _, network := range []string{"tcp", "unix", "tls"} {
		t.Run(network, func(t *testing.T) { test(t, network) })
	}
}

// testNode is a server under test.
type testNode struct {
	t       testing.TB
	network string
	addr    net.Addr
	control *testClient // runs the test's own commands

	node    *node.Node // nil for a server in another process
	logFile string
}

// startNode starts a server in this process. The settings have the form of the command line.
func startNode(t testing.TB, network string, settings ...string) *testNode {
	t.Helper()
	dir := must(os.MkdirTemp("", "duva")) // t.TempDir is too long for the name of a socket
	file := must(os.Create(filepath.Join(dir, "log")))
	n, log := &testNode{t: t, network: network, logFile: file.Name()}, slog.New(slog.NewTextHandler(file, nil))
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the node's log:\n%.20000s", n.logged())
		}
		_, _ = file.Close(), os.RemoveAll(dir)
	})
	cfg := testnode.Config(t, recommended.Flags(t, settings)...)
	listener := listen(t, network, dir, *cfg, log)
	ports := node.Ports{Logger: log, Origins: must(netio.OpenOrigins(cfg.Origins)), CompressAll: recommended.Has(t)}
	n.addr, n.node = listener.Addr(), testnode.Start(t, cfg, ports, wallClock)
	testnode.Serve(t, netio.NewServer(n.node, netio.Listeners{listener}, log))
	return n
}

// listen opens the only listener of a server, and keeps its files in dir.
func listen(t testing.TB, network, dir string, cfg config.Config, log *slog.Logger) net.Listener {
	if network == "unix" {
		return must(net.Listen(network, filepath.Join(dir, "s")))
	}
	if network == "tls" {
		cert, key := authority.Issue("server")
		bundle := filepath.Join(dir, "bundle.pem")
		require.NoError(t, os.WriteFile(bundle, slices.Concat(cert, authority.PEM(), key), 0o600))
		cfg.TLSPort, cfg.TLSCertFile, cfg.TLSKeyFile, cfg.TLSCACertFile = porttest.Free(t, 1)[0], bundle, bundle, bundle
	}
	listeners := must(netio.Listen(&cfg, log))
	listeners[1:].Close()
	return listeners[0]
}

func listenAnywhere(t testing.TB) net.Listener {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func (n *testNode) logged() string { return string(must(os.ReadFile(n.logFile))) }

func (n *testNode) dial() *testClient { return dial(n.t, n.network, n.addr.String()) }

func (n *testNode) ask(args ...string) string {
	if n.control == nil {
		n.control = n.dial()
	}
	return n.control.do(args...)
}

// until polls until ok returns true. what describes the condition for the failure.
func (n *testNode) until(what string, ok func() bool) {
	n.t.Helper()
	proctest.Await(n.t, func() error {
		if !ok() {
			return errors.New("want: " + what)
		}
		return nil
	})
}

// testClient is a connection to any server. Its replies are raw bytes.
type testClient struct {
	*proctest.Client
	t testing.TB
}

func dial(t testing.TB, network, address string) *testClient {
	t.Helper()
	c, err := net.Dial(strings.Replace(network, "tls", "tcp", 1), address)
	require.NoError(t, err)
	if network == "tls" {
		c = tls.Client(c, authority.Client())
	}
	t.Cleanup(func() { _ = c.Close() })
	return &testClient{proctest.NewClient(c), t}
}

func (p *testClient) send(raw string) {
	_, err := io.WriteString(p, raw)
	require.NoError(p.t, err)
}

func (p *testClient) read() string {
	reply, err := proctest.ReadReply(p.In)
	require.NoError(p.t, err, "after %.100q", reply)
	return string(reply)
}

func (p *testClient) do(args ...string) string {
	p.send(request(args...))
	return p.read()
}

// rest returns everything that arrives until the server closes or resets the connection.
func (p *testClient) rest() string {
	b, err := io.ReadAll(p.In)
	require.NotErrorIs(p.t, err, os.ErrDeadlineExceeded, "the connection is still open")
	return string(b)
}

func (p *testClient) id() int64 {
	return must(strconv.ParseInt(strings.Trim(p.do("CLIENT", "ID"), ":\r\n"), 10, 64))
}

// exchange sends bytes on a new connection, closes the sending side, and returns everything that arrives.
func exchange(t testing.TB, network, address, in string) string {
	p := dial(t, network, address)
	defer p.Close()
	_, _ = io.WriteString(p, in) // the server may close the connection meanwhile
	_ = p.Conn.(interface{ CloseWrite() error }).CloseWrite()
	return p.rest()
}

func request(args ...string) string { return string(resp.AppendCommandString(nil, args...)) }

func decimal(n int64) string { return strconv.FormatInt(n, 10) }

func bulk(s string) string { return string(resp.AppendBulkString(nil, s)) }

func must[T any](v T, err error) T { return certtest.Must(v, err) }
