package netio

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"io"
	"net"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/certtest"
	"duva/persist/rdb"
)

// sendWith sends inline commands over a new TLS connection, and returns all replies.
func (n *testNode) sendWith(c *tls.Config, lines string) string {
	nc, err := tls.Dial("tcp", n.addr.String(), c)
	require.NoError(n.t, err)
	defer nc.Close()
	must(io.WriteString(nc, lines+"\r\nQUIT\r\n"))
	return string(must(io.ReadAll(nc)))
}

func TestACertificateNamesItsUser(t *testing.T) {
	n := startNode(t, "tls")
	for _, line := range []string{"reports on", "urn:former off", "urn:present on"} {
		n.ask(strings.Fields("ACL SETUSER " + line + " ~* +@read +acl|whoami")...)
	}
	n.ask("CONFIG", "SET", "requirepass", "p")
	uris := []*url.URL{must(url.Parse("urn:former")), must(url.Parse("urn:present"))}
	for _, tt := range []struct{ field, auth, name, want string }{
		{"cn", "yes", "reports", "reports\r\n-NOPERM"},
		{"URI", "optional", "reports", "urn:present\r\n-NOPERM"},
		{"off", "yes", "reports", "-NOAUTH"},
		{"CN", "no", "reports", "-NOAUTH"},
		{"CN", "yes", "urn:former", "-NOAUTH"},
		{"CN", "yes", "reports\x00x", "-NOAUTH"},
	} {
		require.Equal(t, "+OK\r\n", n.ask("CONFIG", "SET", "tls-auth-clients-user", tt.field, "tls-auth-clients", tt.auth))
		c, template := authority.Stranger(), &x509.Certificate{Subject: pkix.Name{CommonName: tt.name}, URIs: uris}
		c.Certificates = []tls.Certificate{authority.Certify(template)}
		assert.Contains(t, n.sendWith(c, "ACL WHOAMI\r\nSET k v"), tt.want, tt)
	}
}

func TestConfigSetNamesNewCertificates(t *testing.T) {
	n, next := startNode(t, "tls", newTLSFiles(t).settings()...), newTLSFiles(t)
	next.issue("renewed")
	n.ask("PING") // the server has begun to serve
	assert.ErrorContains(t, n.server.Relisten(must(n.node.Config().Set("tls-cert-file", next.cert))), "Unable to update")
	assert.NoError(t, n.server.Relisten(must(n.node.Config().Set("tls-cert-file", next.cert, "tls-key-file", next.key))))
	n.ask("CONFIG", "SET", "tls-cert-file", next.cert, "tls-key-file", next.key)
	_, name, err := n.greet(clientTLS())
	require.NoError(t, err)
	assert.Equal(t, "renewed", name)
}

func TestADirectoryOfAuthoritiesCompletesTheChain(t *testing.T) {
	middle, stray, f, dir := certtest.NewSigner("middle"), certtest.NewSigner("stray"), newTLSFiles(t), t.TempDir()
	middle.Cert = must(x509.ParseCertificate(authority.Sign(middle.Cert, &middle.Key.PublicKey, authority.Cert)))
	cert, key := middle.Issue("server")
	f.write(f.cert, cert)
	f.write(f.key, key)
	for name, s := range map[string]*certtest.Signer{"0123abcd.0": authority, "4567abcd.0": middle, "stray.pem": stray} {
		f.write(filepath.Join(dir, name), s.PEM())
	}
	n := startNode(t, "tls", append(f.settings(), "--tls-ca-cert-file", "", "--tls-ca-cert-dir", dir)...)
	_, _, err := n.greet(clientTLS())
	assert.NoError(t, err)
	c := authority.Stranger()
	c.Certificates = stray.Client().Certificates
	_, _, err = n.greet(c)
	assert.Error(t, err)
}

func TestAnImportVerifiesTheNameUnlessItSaysAnyName(t *testing.T) {
	f := newTLSFiles(t)
	for _, tt := range []struct {
		issuer             *certtest.Signer
		roots, words, want string
	}{
		{authority, f.roots, "TLS", "cannot validate certificate for 127.0.0.1"},
		{authority, f.roots, "TLS ANYNAME", "+OK"},
		{authority, f.roots, "ANYNAME", "syntax"},
		{authority, "", "TLS ANYNAME", "set tls-ca-cert-file"},
		{certtest.NewSigner("another"), f.roots, "TLS ANYNAME", "unknown authority"},
	} {
		s, l := &pausedSource{dump: dumpWith(t, rdb.Header{}, "1"), replica: make(chan net.Conn, 1)}, listenAnywhere(t)
		with := &tls.Config{ClientAuth: tls.RequireAnyClientCert,
			Certificates: []tls.Certificate{tt.issuer.Certify(&x509.Certificate{Subject: pkix.Name{CommonName: "redis"}})}}
		go acceptAll(l, func() bool { return false }, func(c net.Conn) { go s.serve(tls.Server(c, with)) }, func(error) {})
		n := startNode(t, "tcp", "--dir", t.TempDir(), "--tls-ca-cert-file", tt.roots,
			"--tls-client-cert-file", f.cert, "--tls-client-key-file", f.key)
		host, port, _ := net.SplitHostPort(l.Addr().String())
		assert.Contains(t, n.ask(strings.Fields("IMPORT FROM "+host+" "+port+" "+tt.words)...), tt.want)
	}
}
