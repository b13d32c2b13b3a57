package netio

import (
	"net"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestALocalHealthCheckPassesTheClientsThatAListenerDelays(t *testing.T) {
	n := startNode(t, "tcp")
	s := n.server
	n.lentListener() // so that the loop borrows no other listener
	n.ask("PING")    // Serve has begun, so it does not take the following listener
	l, err := net.Listen("tcp4", "0.0.0.0:0")
	require.NoError(t, err)
	port := ":" + strconv.Itoa(Listeners{l}.Port())
	n.ask("CONFIG", "SET", "requirepass", "secret")
	n.ask("AUTH", "secret")

	storm := make([]*testClient, spareConnections+300)
	for i := range storm {
		storm[i] = dial(t, "tcp", "127.0.0.2"+port)
		storm[i].send(request("AUTH", "secret"))
	}
	var congested atomic.Bool
	congested.Store(true)
	s.mu.Lock()
	s.listeners = append(s.listeners, l)
	s.accepting.Go(func() { s.accept(l, congested.Load) })
	s.mu.Unlock()
	for _, c := range storm[:spareConnections+2] { // the listener pauses before the last of these
		require.Equal(t, "+OK\r\n", c.read())
	}

	require.NoError(t, HealthCheck(healthSettings(t, l.Addr(), "--bind", "*")))
	assert.Less(t, n.infoNumber("connected_clients"), len(storm))
	_, err = net.Listen("tcp4", "127.0.0.1"+port)
	assert.ErrorIs(t, err, errAddressInUse, "a second server must still fail")

	congested.Store(false)
	for _, c := range storm[spareConnections+2:] {
		require.Equal(t, "+OK\r\n", c.read())
	}

	next := *n.node.Config()
	next.Bind, next.Port = []string{"127.0.0.1", "127.0.0.2"}, Listeners{l}.Port()
	assert.NoError(t, s.Relisten(&next), "both listeners give up the port")
}
