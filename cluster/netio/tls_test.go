package netio

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/certtest"
	"duva/config"
)

// authority is the signer that the tests' clients trust.
var authority = certtest.NewSigner("the tests' authority")

// clientTLS returns the settings of most clients. They have the same certificate, because a new one takes longer than a
// handshake.
var clientTLS = sync.OnceValue(authority.Client)

// tlsFiles has a server's certificate files. Tests replace their content.
type tlsFiles struct {
	t                testing.TB
	cert, key, roots string
	writes           int
}

func newTLSFiles(t testing.TB) *tlsFiles {
	dir := t.TempDir()
	f := &tlsFiles{t: t, cert: filepath.Join(dir, "cert.pem"), key: filepath.Join(dir, "key.pem"), roots: filepath.Join(dir, "ca.pem")}
	f.issue("server")
	f.write(f.roots, authority.PEM())
	return f
}

func (f *tlsFiles) issue(name string) {
	cert, key := authority.Issue(name)
	f.write(f.cert, cert)
	f.write(f.key, key)
}

// write gives each content a different modification time, even if the clock of the file system is coarse.
func (f *tlsFiles) write(name string, text []byte) {
	require.NoError(f.t, os.WriteFile(name, text, 0o600))
	f.writes++
	at := time.Unix(1_000_000_000+int64(f.writes), 0)
	require.NoError(f.t, os.Chtimes(name, at, at))
}

func (f *tlsFiles) settings() []string {
	return []string{"--tls-port", "1", "--tls-cert-file", f.cert, "--tls-key-file", f.key, "--tls-ca-cert-file", f.roots}
}

// listenTLS listens with TLS at a free port, and ignores the ports in cfg.
func listenTLS(t testing.TB, cfg *config.Config, log *slog.Logger) *tlsListener {
	f := newTLSFiles(t)
	with := *cfg
	if with.TLSCertFile == "" {
		with.TLSCertFile, with.TLSKeyFile, with.TLSCACertFile = f.cert, f.key, f.roots
	}
	l, err := open(config.Endpoint{Network: "tcp", Address: "127.0.0.1:0", TLS: true}, &with, log)
	require.NoError(t, err)
	return l.(*tlsListener)
}

// greet connects with the given TLS settings. It returns the reply to a PING, or the error, and the name in
// the server's certificate.
func (n *testNode) greet(c *tls.Config) (reply, server string, err error) {
	nc, err := tls.Dial("tcp", n.addr.String(), c)
	if err != nil {
		return "", "", err
	}
	defer nc.Close()
	if _, err := io.WriteString(nc, request("PING")); err != nil {
		return "", "", err
	}
	b := make([]byte, 7)
	_, err = io.ReadFull(nc, b)
	return string(b), nc.ConnectionState().PeerCertificates[0].Subject.CommonName, err
}

func TestTLSAsksClientsForCertificates(t *testing.T) {
	n := startNode(t, "tls")
	known, strange, foreign := authority.Client(), authority.Stranger(), authority.Stranger()
	foreign.Certificates = []tls.Certificate{must(tls.X509KeyPair(certtest.NewSigner("another").Issue("client")))}
	foreign.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &foreign.Certificates[0], nil }
	for _, tt := range []struct {
		setting                 string
		known, strange, foreign bool
	}{
		{"yes", true, false, false},
		{"optional", true, true, false},
		{"no", true, true, true},
		{"yes", true, false, false},
	} {
		require.Equal(t, "+OK\r\n", n.ask("CONFIG", "SET", "tls-auth-clients", tt.setting))
		for _, c := range []struct {
			name   string
			config *tls.Config
			served bool
		}{{"with a certificate", known, tt.known}, {"without", strange, tt.strange}, {"with another's", foreign, tt.foreign}} {
			reply, _, err := n.greet(c.config)
			if c.served {
				assert.NoError(t, err, "%s: %s", tt.setting, c.name)
				assert.Equal(t, "+PONG\r\n", reply)
			} else {
				assert.ErrorContains(t, err, "remote error: tls: ", "%s: %s", tt.setting, c.name)
			}
		}
	}
	n.log.wait(t, "TLS handshake failed", "reason=") // only the first failure; later ones are only counted
	n.alone()
}

func TestOldProtocolsAreRefused(t *testing.T) {
	n := startNode(t, "tls")
	for version, served := range map[uint16]bool{tls.VersionTLS11: false, tls.VersionTLS12: true, tls.VersionTLS13: true} {
		c := authority.Client()
		c.MinVersion, c.MaxVersion = version, version
		_, _, err := n.greet(c)
		assert.Equal(t, served, err == nil, "%s: %v", tls.VersionName(version), err)
	}
}

func TestNewCertificatesAreLoadedAutomatically(t *testing.T) {
	files := newTLSFiles(t)
	n := startNode(t, "tls", append(files.settings(), "--tls-auth-clients", "no")...)
	k := n.server.listeners[0].(*tlsListener).keys
	var clock sync.Mutex // the test and the server use the time
	now := time.Unix(2_000_000_000, 0)
	k.mu.Lock()
	k.now = func() time.Time {
		clock.Lock()
		defer clock.Unlock()
		return now
	}
	k.mu.Unlock()
	pass := func(d time.Duration) {
		clock.Lock()
		defer clock.Unlock()
		now = now.Add(d)
	}
	served := func() string {
		t.Helper()
		reply, name, err := n.greet(authority.Stranger())
		require.NoError(t, err)
		require.Equal(t, "+PONG\r\n", reply)
		return name
	}
	logged := func(words string) int { return strings.Count(n.log.String(), words) }
	const taken, kept = "loaded new TLS files", "keeping the old ones"

	assert.Equal(t, "server", served())
	old := n.dial()
	assert.Equal(t, "+PONG\r\n", old.do("PING"))

	files.issue("second")
	assert.Equal(t, "server", served(), "the files must be checked once a second only")
	pass(keysPeriod)
	assert.Equal(t, "second", served())
	assert.Equal(t, "+PONG\r\n", old.do("PING"), "open connections must stay")

	cert, key := authority.Issue("third")
	files.write(files.cert, cert) // the key follows later
	for range 3 {
		pass(keysPeriod)
		assert.Equal(t, "second", served())
	}
	assert.Equal(t, 1, logged(kept), "want one line, not one for each check")
	files.write(files.key, key)
	pass(keysPeriod)
	assert.Equal(t, "third", served())

	require.NoError(t, os.Remove(files.cert))
	pass(keysPeriod)
	assert.Equal(t, "third", served())
	assert.Equal(t, 2, logged(kept))
	files.write(files.cert, []byte("junk"))
	pass(keysPeriod)
	assert.Equal(t, "third", served())
	files.issue("fourth")
	pass(keysPeriod)
	assert.Equal(t, "fourth", served())

	n.ask("CONFIG", "SET", "tls-auth-clients", "yes")
	other := certtest.NewSigner("another")
	files.write(files.roots, other.PEM())
	pass(keysPeriod)
	_, _, err := n.greet(authority.Client())
	assert.ErrorContains(t, err, "remote error: tls: ", "the new roots must apply")
	assert.Equal(t, 4, logged(taken))
}

// A certificate that root has copied becomes readable by a chown, which changes neither its time nor its size.
func TestUnusableFilesAreTriedAgain(t *testing.T) {
	files := newTLSFiles(t)
	cfg, err := config.Load(files.settings(), nil, nil)
	require.NoError(t, err)
	k, err := loadKeys(cfg, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	cert, key := authority.Issue("renewed")
	files.write(files.key, key)
	for _, tt := range []struct {
		text []byte
		want string
	}{{make([]byte, len(cert)), "server"}, {cert, "renewed"}} {
		require.NoError(t, os.WriteFile(files.cert, tt.text, 0o600))
		require.NoError(t, os.Chtimes(files.cert, time.Unix(1000, 0), time.Unix(1000, 0)))
		k.checked = time.Time{}
		assert.Equal(t, tt.want, k.current().pair.Leaf.Subject.CommonName)
	}
}

func TestBrokenFilesKeepAServerFromStarting(t *testing.T) {
	for what, spoil := range map[string]func(*tlsFiles){
		"no certificate": func(f *tlsFiles) { _ = os.Remove(f.cert) },
		"another key":    func(f *tlsFiles) { _, key := authority.Issue("x"); f.write(f.key, key) },
		"no roots":       func(f *tlsFiles) { f.write(f.roots, []byte("junk")) },
	} {
		f := newTLSFiles(t)
		spoil(f)
		cfg, err := config.Load(append([]string{"--port", "0"}, f.settings()...), nil, nil)
		require.NoError(t, err)
		_, err = open(config.Endpoint{Network: "tcp", Address: "127.0.0.1:0", TLS: true}, cfg, slog.New(slog.DiscardHandler))
		assert.Error(t, err, what)
	}
}

func TestAClientWithoutTLSIsCutOffAtATLSPort(t *testing.T) {
	n := startNode(t, "tls")
	p := dial(t, "tcp", n.addr.String())
	p.send(request("PING"))
	p.ended()
	n.log.wait(t, "TLS handshake failed", "first record does not look like a TLS handshake")
	n.until("forget it", func() bool { return n.ask("PING") != "" && n.server.count.Load() == 1 })
	assert.NotContains(t, n.ask("CLIENT", "LIST"), p.LocalAddr().String())
}

func TestEachKindOfFailedHandshakeIsLoggedWithAdvice(t *testing.T) {
	n := startNode(t, "tls")
	p := dial(t, "tcp", n.addr.String())
	p.send(request("PING"))
	p.ended()
	_, _, err := n.greet(authority.Stranger())
	require.Error(t, err)
	n.log.wait(t, "TLS handshake failed", "enable TLS in the client")
	n.log.wait(t, "TLS handshake failed", "set tls-auth-clients no")
}

// When the certificate has ended, clients break off the handshake in many ways. The log names the cause.
func TestAFailedHandshakeNamesACertificateThatHasEnded(t *testing.T) {
	n := startNode(t, "tls")
	ends := &n.server.node.CertificateEnds
	n.until("know the end of the certificate", func() bool { return ends.Load() != 0 })
	ends.Store(1)
	p := dial(t, "tcp", n.addr.String())
	p.send(request("PING"))
	p.ended()
	n.log.wait(t, "TLS handshake failed", "the certificate of this server or of its CA has expired")
}

// TestUnfinishedHandshakesHoldUpNobody has clients that are silent before or during the handshake. They
// must delay neither other clients nor the shutdown.
func TestUnfinishedHandshakesHoldUpNobody(t *testing.T) {
	n := startNode(t, "tls", "--maxclients", "21")
	var silent []*testClient
	for i := range 20 {
		p := dial(t, "tcp", n.addr.String())
		p.send("\x16\x03\x01\x02\x00\x01"[:i%7])
		silent = append(silent, p)
	}
	assert.Equal(t, "+PONG\r\n", n.ask("PING"))
	n.until("accept all", func() bool { return n.server.count.Load() == 21 })
	assert.Contains(t, n.ask("INFO", "clients"), "connected_clients:1\r\n")
	n.server.Shutdown(patience)
	for _, p := range silent {
		p.ended()
	}
	assert.NotContains(t, n.log.String(), "TLS handshake failed")
}

func TestShutdownEndsHandshakesAtOnce(t *testing.T) {
	n := startNode(t, "tls")
	server, client := net.Pipe()
	defer client.Close()
	ended := make(chan error, 1)
	go func() {
		ended <- n.server.shake(tls.Server(server, &tls.Config{GetConfigForClient: n.server.listeners[0].(*tlsListener).keys.forClient}))
	}()
	n.server.Shutdown(patience)
	assert.ErrorIs(t, <-ended, context.Canceled, "want the end by the shutdown, not by the time limit")
}
