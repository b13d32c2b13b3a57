package accept

import (
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestConnectionsHaveTheLatestOptions(t *testing.T) {
	var lc net.ListenConfig
	lc.SetMultipathTCP(false)
	l, err := lc.Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	raw, err := l.(*net.TCPListener).SyscallConn()
	require.NoError(t, err)
	s := Socket{Raw: raw}
	for _, idle := range []int{300, 300, 7, 7, 0, 0} { // the second of each pair inherits its options
		probes := net.KeepAliveConfig{Enable: idle > 0, Interval: time.Second, Count: 3}
		probes.Idle = time.Duration(idle) * time.Second
		client, err := net.Dial("tcp", l.Addr().String())
		require.NoError(t, err)
		defer client.Close()
		c, err := s.Accept(probes)
		for err == syscall.EAGAIN {
			c, err = s.Accept(probes)
		}
		require.NoError(t, err)
		defer syscall.Close(c.FD)
		assert.Equal(t, Conn{c.FD, client.LocalAddr().String(), l.Addr().String()}, c)
		option := func(level, name int) int {
			value, err := syscall.GetsockoptInt(c.FD, level, name)
			require.NoError(t, err)
			return value
		}
		assert.Equal(t, 1, option(syscall.IPPROTO_TCP, syscall.TCP_NODELAY))
		on := option(syscall.SOL_SOCKET, syscall.SO_KEEPALIVE)
		assert.Equal(t, idle, on*option(syscall.IPPROTO_TCP, syscall.TCP_KEEPIDLE))
		_, err = s.Accept(probes)
		require.Equal(t, syscall.EAGAIN, err)
	}
	require.NoError(t, l.Close())
	_, err = s.Accept(net.KeepAliveConfig{})
	assert.ErrorIs(t, err, net.ErrClosed)
}

func TestAddressesOfIPv6SocketsAreWrittenAsInPackageNet(t *testing.T) {
	for _, text := range []string{"::1", "::ffff:127.0.0.1"} {
		want := net.TCPAddr{IP: net.ParseIP(text), Port: 0x0101}
		raw := syscall.RawSockaddrInet6{Family: syscall.AF_INET6, Port: 0x0101, Addr: [16]byte(want.IP)}
		assert.Equal(t, want.String(), address(&raw))
	}
}
