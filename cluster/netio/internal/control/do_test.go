package control

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
)

// serveTLS starts a server that sends each client the same reply.
func serveTLS(t *testing.T, reply string) (port int, certificate []byte) {
	public, private, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour)}
	certificate, err = x509.CreateCertificate(rand.Reader, template, template, public, private)
	require.NoError(t, err)
	own := tls.Certificate{Certificate: [][]byte{certificate}, PrivateKey: private}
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
	return l.Addr().(*net.TCPAddr).Port, certificate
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
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})
	require.NoError(t, os.WriteFile(file, text, 0o600))
	ping := func(port int) error {
		return CLI([]string{"-p", strconv.Itoa(port), "--tls", "--cacert", file, "PING"}, nil, io.Discard, io.Discard)
	}
	assert.NoError(t, ping(trusted))
	assert.ErrorContains(t, ping(stranger), "unknown authority")
}
