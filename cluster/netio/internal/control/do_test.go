package control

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

	"duva/cluster/internal/tests/certtest"
	"duva/config"
)

// serveTLS starts a server that sends each client the same reply.
func serveTLS(t *testing.T, reply string) (port int, certificate []byte) {
	signer := certtest.NewSigner("server")
	own := tls.Certificate{Certificate: [][]byte{signer.Cert.Raw}, PrivateKey: signer.Key}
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

func TestWithTLSDoFollowsNoRedirection(t *testing.T) {
	other, _ := serveTLS(t, "+OK")
	moved := fmt.Sprint("MOVED 7 127.0.0.1:", other)
	port, _ := serveTLS(t, "-"+moved)
	cfg := &config.Config{Bind: []string{"127.0.0.1"}, TLSPort: port, Do: []string{"GET", "k"}}
	assert.EqualError(t, Do(cfg, io.Discard), moved)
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
