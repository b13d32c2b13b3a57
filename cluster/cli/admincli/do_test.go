package admincli

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/certtest"
	"duva/config"
)

// serveTLS starts a server that sends each client the same reply.
func serveTLS(t *testing.T, reply string) (port int, certificate []byte) {
	signer := certtest.NewSigner("server")
	own := certtest.Must(tls.X509KeyPair(signer.Issue("localhost")))
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{own}})
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for nc, err := l.Accept(); err == nil; nc, err = l.Accept() {
			_, _ = io.WriteString(nc, reply+"\r\n")
			_, _ = io.Copy(io.Discard, nc)
			_ = nc.Close()
		}
	}()
	return l.Addr().(*net.TCPAddr).Port, signer.PEM()
}

func TestWithTLSDoFollowsARedirectionOnlyToATrustedNode(t *testing.T) {
	trusted, certificate := serveTLS(t, "+OK")
	stranger, _ := serveTLS(t, "+OK")
	file := filepath.Join(t.TempDir(), "ca.pem")
	require.NoError(t, os.WriteFile(file, certificate, 0o600))
	follow := func(to int) error {
		port, _ := serveTLS(t, fmt.Sprint("-MOVED 7 127.0.0.1:", to))
		cfg := &config.Config{Bind: []string{"127.0.0.1"}, TLSPort: port, TLSCACertFile: file, Do: []string{"GET", "k"}}
		return Do(cfg, io.Discard)
	}
	assert.NoError(t, follow(trusted))
	assert.ErrorContains(t, follow(stranger), "unknown authority")
}

func TestCLITrustsOnlyTheGivenAuthority(t *testing.T) {
	trusted, certificate := serveTLS(t, "+PONG")
	stranger, _ := serveTLS(t, "+PONG")
	file := filepath.Join(t.TempDir(), "ca.pem")
	require.NoError(t, os.WriteFile(file, certificate, 0o600))
	ping := func(port int) error {
		return CLI([]string{"-p", strconv.Itoa(port), "--tls", "--cacert", file, "PING"}, nil, io.Discard, io.Discard)
	}
	assert.NoError(t, ping(trusted))
	assert.ErrorContains(t, ping(stranger), "unknown authority")
}
