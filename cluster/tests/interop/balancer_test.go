//go:build interop

package interop

import (
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// balanced makes startFollower return a load balancer in front of all three nodes.
var balanced bool

// The scenarios with several connections have the results of Redis if consecutive connections reach different nodes.
func TestNodesBehindALoadBalancerReplyAsOneRedis(t *testing.T) {
	atFollower, balanced = true, true
	defer func() { atFollower, balanced = false, false }()

	t.Run("waiting clients", waitAtDifferentNodes)
	t.Run("events", TestEventsAreThoseOfRedis)
	t.Run("channels", TestChannelsAreThoseOfRedis)
	t.Run("watched keys", TestAWatchedKeyIsTouchedAsInRedis)
	t.Run("invalidations", TestInvalidationsAreThoseOfRedis)
}

// startBalancer passes the connections to a Unix socket on to the nodes in turn.
func startBalancer(t testing.TB, socket string, nodes ...net.Addr) *testNode {
	listener, err := net.Listen("unix", socket)
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	pass := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // any error ends the connection
		_ = to.Close()
	}
	go func() {
		for turn := 0; ; turn++ {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			node, err := net.Dial("tcp", nodes[turn%len(nodes)].String())
			if err != nil {
				_ = client.Close()
				continue
			}
			go pass(client, node)
			go pass(node, client)
		}
	}()
	return &testNode{t: t, network: "unix", addr: listener.Addr()}
}

// dialSameNode returns a connection to the node of the last one.
func dialSameNode(dial func() *testClient) *testClient {
	if balanced {
		dial()
		dial()
	}
	return dial()
}

// racesWithAPop reports whether a script depends on a documented difference: a client of another node pops one commit
// after the push, and clients of different nodes share enough elements in any order.
func racesWithAPop(script string) bool {
	races := []string{"|LPOP ", "|RPUSH k 1|RPUSH", "C BLPOP k 0; D RPUSH k 1 2", "B BLPOP k 0; C RPUSH k 1 2"}
	return slices.ContainsFunc(races, func(part string) bool { return strings.Contains(script, part) })
}

// waitAtDifferentNodes lets the nodes reach the state of Redis after each line, and compares all replies.
func waitAtDifferentNodes(t *testing.T) {
	redis, ours := startRedis(t), startCompared(t, "unix")
	nodes := []*testClient{ours.dial(), ours.dial(), ours.dial()}
	for _, script := range slices.Concat(blockingScripts, readingScripts) {
		if racesWithAPop(script) || strings.Contains(script, " WAIT 1 ") {
			continue
		}
		var states []string
		want := converseInSteps(t, "unix", redis, "3", script, func(state func() string) {
			states = append(states, state())
		})
		got := converseInSteps(t, "unix", ours.addr.String(), "3", script, func(state func() string) {
			for began := time.Now(); state() != states[0]; {
				if time.Since(began) > *proctest.Patience {
					require.Equal(t, states[0], state(), script)
				}
			}
			if strings.Count(states[0], "waits") > 1 {
				awaitHints(nodes)
			}
			states = states[1:]
		})
		assert.Equal(t, streamGone.ReplaceAllString(want, "gone"), streamGone.ReplaceAllString(got, "gone"), script)
	}
}

// awaitHints returns when the nodes know each other's blocked clients. A node announces them within a millisecond, on
// the connection that also carries its published messages.
func awaitHints(nodes []*testClient) {
	for _, c := range nodes {
		c.do("BLPOP", "nothing", "0.003")
		c.do("PUBLISH", "nobody", "")
	}
}
