package netio

import (
	"net"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
)

// farListener makes clients appear to come from another address.
type farListener struct {
	net.Listener
	from atomic.Pointer[net.TCPAddr]
}

func (l *farListener) Accept() (net.Conn, error) {
	nc, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return farConn{nc.(*net.TCPConn), l.from.Load()}, nil
}

type farConn struct {
	*net.TCPConn
	from net.Addr
}

func (c farConn) RemoteAddr() net.Addr { return c.from }

func TestProtectedModeRefusesOtherHosts(t *testing.T) {
	n := startNode(t, "tcp")
	l, err := net.Listen("tcp", "127.0.0.1:0")
	assert.NoError(t, err)
	far := &farListener{Listener: l}
	go n.server.accept(far, n.node.Congested)
	defer l.Close()
	refused := func() string { return dial(t, "tcp", l.Addr().String()).rest() } // sends nothing, because unread input would cause a reset
	ping := func() string { return dial(t, "tcp", l.Addr().String()).do("PING") }
	set := func(name, value string) { assert.Equal(t, "+OK\r\n", n.ask("CONFIG", "SET", name, value)) }

	for _, from := range []string{"10.1.2.3", "192.168.0.1", "8.8.8.8", "2001:db8::1", "fe80::1"} {
		far.from.Store(&net.TCPAddr{IP: net.ParseIP(from), Port: 5})
		assert.Contains(t, refused(), "-DENIED Redis is running in protected mode because protected mode is enabled", from)
	}
	assert.Contains(t, n.ask("INFO", "stats"), "rejected_connections:5\r\n")
	for _, from := range []string{"127.0.0.1", "127.1.2.3", "::1", "::ffff:127.0.0.1"} {
		far.from.Store(&net.TCPAddr{IP: net.ParseIP(from), Port: 5})
		assert.Equal(t, "+PONG\r\n", ping(), from)
	}
	far.from.Store(&net.TCPAddr{IP: net.ParseIP("10.1.2.3"), Port: 5})
	set("protected-mode", "no")
	assert.Equal(t, "+PONG\r\n", ping())
	set("protected-mode", "yes")
	assert.Contains(t, refused(), "-DENIED")
	set("requirepass", "p")
	assert.Equal(t, "-NOAUTH Authentication required.\r\n", ping())
}
