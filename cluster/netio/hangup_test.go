package netio

import (
	"io"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// onPortablePath runs a test with servers that read as they do outside Linux.
func onPortablePath(t *testing.T, test func(t *testing.T, n *testNode)) {
	for _, network := range []string{"unix", "tls"} {
		t.Run(network, func(t *testing.T) {
			n := startNode(t, network)
			n.server.mu.Lock()
			n.server.portable = true
			n.server.mu.Unlock()
			test(t, n)
		})
	}
}

// dialWaiting returns a client whose command waits.
func (n *testNode) dialWaiting(command ...string) *testClient {
	c := n.dial()
	c.send(request(command...))
	n.until("have the command wait", func() bool { return n.figure("clients", "blocked_clients") == 1 })
	return c
}

// The TLS client leaves its socket open, so that not even Linux can show the end without a read.
func TestThePortablePathForgetsAWaitingClientThatLeaves(t *testing.T) {
	onPortablePath(t, func(t *testing.T, n *testNode) {
		for _, behind := range []int{0, 1, 1000} {
			leave := func(c *testClient) {
				c.send(strings.Repeat(request("INCR", "n"), behind))
				c.closeWrite()
				n.alone()
			}
			leave(n.dialWaiting("BLPOP", "queue", "0"))
			require.Equal(t, "+OK\r\n", n.ask("CLIENT", "PAUSE", "1000000", "WRITE"))
			leave(n.dialWaiting("INCR", "n"))
			require.Equal(t, "+OK\r\n", n.ask("CLIENT", "UNPAUSE"))
			require.Equal(t, "$-1\r\n", n.ask("GET", "n"))
		}
	})
}

func TestThePortablePathRunsTheInputBehindAWaitingCommand(t *testing.T) {
	onPortablePath(t, func(t *testing.T, n *testNode) {
		for _, length := range []int{1, 1000, watchedInput + 1000} {
			require.Equal(t, "+OK\r\n", n.ask("CLIENT", "PAUSE", "1000000", "WRITE"))
			c, value := n.dialWaiting("SET", "k", "first"), strings.Repeat("v", length)
			c.send(request("GETSET", "k", value) + request("BLPOP", "queue", "0") + request("GET", "k"))
			require.Equal(t, "+OK\r\n", n.ask("CLIENT", "UNPAUSE"))
			require.Equal(t, "+OK\r\n", c.read())
			require.Equal(t, "$5\r\nfirst\r\n", c.read())
			n.ask("RPUSH", "queue", "job")
			require.Contains(t, c.read(), "job")
			require.Contains(t, c.read(), "\n"+value+"\r")
			require.Equal(t, "+PONG\r\n", c.do("PING"))
		}
	})
}

func TestASocketIsSilentUntilInputOrItsEndArrives(t *testing.T) {
	near, far, err := pair()
	require.NoError(t, err)
	defer near.Close()
	raw, err := near.(syscall.Conn).SyscallConn()
	require.NoError(t, err)
	isSilent := func() (is bool) {
		require.NoError(t, raw.Control(func(fd uintptr) { is = silent(fd) }))
		return is
	}
	assert.True(t, isSilent())

	_, err = far.Write([]byte("ab"))
	require.NoError(t, err)
	_, err = near.Read(make([]byte, 1))
	require.NoError(t, err)
	assert.False(t, isSilent(), "with TLS, a record precedes the end")

	require.NoError(t, far.Close())
	rest, err := io.ReadAll(near)
	require.NoError(t, err)
	assert.Equal(t, "b", string(rest))
	assert.False(t, isSilent())
}

func TestARelayThatTheLeaderHasClosedIsNotReused(t *testing.T) {
	a := newTestPeer(t, 1)
	near, far, err := pair()
	require.NoError(t, err)
	require.NoError(t, far.Close())
	_, err = near.Read(make([]byte, 1))
	require.ErrorIs(t, err, io.EOF)
	a.keepRelay(&relay{conn: near, address: "leader", proto: 2})
	assert.Nil(t, a.takeRelay("leader", 2))
}
