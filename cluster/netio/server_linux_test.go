package netio

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTCPKeepaliveZeroTurnsTheProbesOff(t *testing.T) {
	for seconds, want := range map[string]int{"0": 0, "300": 1} {
		n := startNode(t, "tcp", "--tcp-keepalive", seconds)
		n.dial().do("MONITOR") // a monitor keeps its net.Conn
		var raw syscall.RawConn
		n.server.each(func(c *conn) { raw = must(c.nc.(syscall.Conn).SyscallConn()) })
		require.NoError(t, raw.Control(func(fd uintptr) {
			assert.Equal(t, want, must(syscall.GetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_KEEPALIVE)), "tcp-keepalive %s", seconds)
		}))
	}
}
