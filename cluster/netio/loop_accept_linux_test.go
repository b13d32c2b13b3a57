package netio

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/netio/internal/accept"
	"duva/cluster/netio/turn"
)

// lentListener returns a listener of the node from which only its loop accepts.
func (n *testNode) lentListener() *net.TCPListener {
	l := listenAnywhere(n.t).(*net.TCPListener)
	require.NotNil(n.t, n.server.loops.borrow(l))
	return l
}

func TestALoopAcceptsClients(t *testing.T) {
	n := startNode(t, "tcp")
	p := dial(t, "tcp", n.lentListener().Addr().String())
	assert.Equal(t, "+OK\r\n", p.do("SET", "k", "v"))
	assert.Contains(t, p.do("CLIENT", "LIST"), " addr="+p.LocalAddr().String()+" laddr="+p.RemoteAddr().String()+" ")
	long := strings.Repeat("v", 1<<20)
	assert.True(t, p.do("ECHO", long) == bulk(long))
	require.NoError(t, p.Close())
	n.until("forget the client", func() bool { return n.server.count.Load() == 0 })
}

func TestALoopLeavesStrangersAndSurplusClientsInTheBacklog(t *testing.T) {
	for _, settings := range [][]string{{"--maxclients", "1"}, {"--requirepass", "secret"}} {
		n := startNode(t, "tcp", settings...)
		n.dial().do("PING")
		dial(t, "tcp", n.lentListener().Addr().String())
		l := n.server.loops.first()
		for range 2 { // the second turn begins after the connection
			l.ring()
			n.until("take a turn", func() bool { return !l.rung.Load() })
		}
		assert.EqualValues(t, 1, n.server.count.Load(), settings)
	}
}

func TestAListenerReturnsFromAStalledLoop(t *testing.T) {
	n := startOneLoop(t, "tcp")
	n.inOneTurn(func() {
		for range rushClients + 2 {
			n.dial()
		}
		n.until("accept all", func() bool { return n.server.count.Load() == rushClients+2 })
	})
}

func TestALoopRefusesOtherHostsInProtectedMode(t *testing.T) {
	n := startNode(t, "tcp")
	fd, client := socketPair(t)
	n.server.loops.first().welcome(accept.Conn{FD: fd, Remote: "192.0.2.1:5", Local: "192.0.2.2:6379"})
	require.Zero(t, n.server.count.Load())
	reply, err := io.ReadAll(client)
	require.NoError(t, err)
	assert.Contains(t, string(reply), "-DENIED")
}

func TestALoopWithALogPausesLongerWhileItAccepts(t *testing.T) {
	for _, tt := range []struct {
		pace turn.Pace
		loan *loan
		want time.Duration
	}{
		{turn.Pace{Logged: true}, new(loan), rushPause},
		{turn.Pace{Logged: true}, nil, turn.PauseTime},
		{turn.Pace{}, new(loan), turn.PauseTime},
		{turn.Pace{Logged: true, Due: time.Microsecond}, new(loan), time.Microsecond},
	} {
		l := &loop{pace: tt.pace}
		l.loan.Store(tt.loan)
		assert.Equal(t, tt.want, l.pauseTime(), "%+v", tt)
	}
}
