package netio

import (
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// TestBusyLoopsShareTheirClients has loops that always find that they have too much to do, and that the others have little.
func TestBusyLoopsShareTheirClients(t *testing.T) {
	simtest.Slow(t)
	if runtime.GOMAXPROCS(0) == 1 {
		t.Skip("there is only one loop")
	}
	n := startNode(t, "loop")
	var peers []*testClient
	for range 8 {
		peers = append(peers, n.dial())
	}
	i := int64(0)
	n.until("change the loop", func() bool {
		i++
		n.server.loops.mu.Lock()
		for _, l := range n.server.loops.all {
			l.worked.Store(0)
		}
		n.server.loops.mu.Unlock()
		for j, p := range peers {
			k, v := decimal(int64(j)), decimal(i)
			require.Equal(t, "+OK\r\n", p.do("SET", k, v))
			require.Equal(t, bulk(v), p.do("GET", k))
		}
		return n.server.loops.moves.Load() >= 3
	})
}

// TestLoopsLookForIdleOnesWhileTheyStop has a loop that is busy until it ends.
func TestLoopsLookForIdleOnesWhileTheyStop(t *testing.T) {
	l := new(loop)
	s := &loops{all: []*loop{l}}
	s.wg.Go(func() {
		for over := false; !over; runtime.Gosched() {
			l.mu.Lock()
			over = l.over
			l.mu.Unlock()
		}
		s.idle(l, 0)
	})
	s.stop()
}

// The end of a round consumes the call of Shutdown. If the client changes its loop right then, the new loop must close it all the same.
func TestALoopClosesAClientThatArrivesDuringTheShutdown(t *testing.T) {
	n := startNode(t, "tcp")
	other := listenAnywhere(t)
	p, err := tryDial(t, "tcp", other.Addr().String())
	require.NoError(t, err)
	nc, err := other.Accept()
	require.NoError(t, err)
	c := n.server.conn(nc, "remote", "local")
	require.True(t, n.server.enter(c))
	c.client.Open()

	n.server.stopping.Store(true)
	require.True(t, c.join())
	require.Empty(t, p.rest())
}
