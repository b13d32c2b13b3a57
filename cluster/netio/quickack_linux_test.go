package netio

import (
	"crypto/tls"
	"log/slog"
	"net"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/testnode"
)

// socketSpy remembers the last socket that a listener has accepted.
type socketSpy struct {
	net.Listener
	last net.Conn
}

func (l *socketSpy) Accept() (nc net.Conn, err error) {
	l.last, err = l.Listener.Accept()
	return l.last, err
}

func TestTheEndOfATLS13HandshakeIsAcknowledgedAtOnce(t *testing.T) {
	for _, certificates := range []string{"yes", "no"} {
		for _, port := range []string{"clients and Sentinel", "HTTP"} {
			cfg := testnode.Config(t, "--tls-auth-clients", certificates)
			secure := listenTLS(t, cfg, slog.New(slog.DiscardHandler))
			defer secure.Close()
			spy := &socketSpy{Listener: secure.Listener}
			var l net.Listener = &tlsListener{spy, secure.keys}
			if port == "HTTP" {
				l = bound(l)
			}
			socket := must(net.Dial("tcp", l.Addr().String()))
			defer socket.Close()
			settings := clientTLS().Clone()
			settings.ServerName = "127.0.0.1"
			go func() { _ = tls.Client(socket, settings).Handshake() }() // the server's handshake reports failures
			server := must(l.Accept())
			defer server.Close()
			require.NoError(t, server.(*tls.Conn).Handshake())

			require.NoError(t, must(spy.last.(syscall.Conn).SyscallConn()).Control(func(fd uintptr) {
				quick := must(syscall.GetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_QUICKACK))
				assert.Equal(t, 1, quick, "%s, tls-auth-clients %s", port, certificates)
			}))
		}
	}
}
