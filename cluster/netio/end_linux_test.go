package netio

import (
	"fmt"
	"math/rand/v2"
	"net"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// TestAConnectionThatWaitsHasMissedNothing checks the moment when a connection starts to wait. The poller
// reports only later events, so the connection must have seen all earlier ones. The test lets the server
// read between the client's actions, in random order.
func TestAConnectionThatWaitsHasMissedNothing(t *testing.T) {
	simtest.Slow(t)
	n := startNode(t, "tcp")
	n.server.count.Add(100) // with few connections the server would poll
	defer n.server.count.Add(-100)
	l := listenAnywhere(t)
	n.ask("CLIENT", "PAUSE", "1000000", "WRITE")
	commands := []string{
		request("GET", "k"), request("GET", "k"), request("CLIENT", "REPLY", "SKIP"), "\r\n", "*0\r\n",
		request("STRLEN", strings.Repeat("x", 30_000)), request("SET", "k", "v"),
	}
	for seed := range uint64(100) {
		random, said := rand.New(rand.NewPCG(seed, 0)), []string{}
		p := dial(t, "tcp", l.Addr().String())
		nc, err := l.Accept()
		require.NoError(t, err)
		c := n.server.conn(nc, "test", "test")
		c.member.never = true
		raw, err := nc.(*net.TCPConn).SyscallConn()
		require.NoError(t, err)
		var in string
		for range 20 {
			in += commands[random.IntN(len(commands))]
		}
		for done := false; !done; {
			if c.client.Postponed() {
				in = in[:min(len(in), 1000)] // a close behind more data than the socket's buffer holds would not arrive
			}
			for range random.IntN(4) {
				n := min(len(in), 1+random.IntN([]int{10, 100, 10_000}[random.IntN(3)]))
				said = append(said, fmt.Sprintf("%d bytes", n))
				p.send(in[:n])
				in = in[n:]
			}
			switch random.IntN(8) {
			case 0:
				said = append(said, "reset")
				p.reset()
				done = true
			case 1:
				said = append(said, "end")
				p.closeWrite()
				done = true
			}
			require.NoError(t, raw.Control(func(fd uintptr) {
				for done && !hungUp(fd) || !done && unsent(t, p) {
					runtime.Gosched() // the kernel has not delivered all data yet
				}
				tellRest(fd)
				ended := c.readable(fd)
				said = append(said, "look")
				require.Equal(t, done, ended, "seed %d: %s", seed, said)
				if !ended && !c.client.Postponed() {
					_, _, err := syscall.Recvfrom(int(fd), make([]byte, 1), syscall.MSG_PEEK)
					require.Equal(t, syscall.EAGAIN, err, "seed %d: the connection waits, but there is input: %s", seed, said)
				}
			}))
		}
		c.client.Close()
		_ = nc.Close()
		_ = p.Close()
	}
}

// unsent reports whether the other end has yet to receive some of the data.
func unsent(t *testing.T, p *testClient) bool {
	raw, err := p.Conn.(*net.TCPConn).SyscallConn()
	require.NoError(t, err)
	var bytes int32
	require.NoError(t, raw.Control(func(fd uintptr) {
		_, _, errno := syscall.Syscall(syscall.SYS_IOCTL, fd, syscall.TIOCOUTQ, uintptr(unsafe.Pointer(&bytes)))
		require.Zero(t, errno)
	}))
	return bytes > 0
}
