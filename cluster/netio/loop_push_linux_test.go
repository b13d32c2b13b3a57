package netio

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// startOneLoop starts a node whose clients all share a loop.
func startOneLoop(t *testing.T, network string, settings ...string) *testNode {
	n := startNode(t, network, settings...)
	n.server.loops.mu.Lock()
	defer n.server.loops.mu.Unlock()
	n.server.loops.number = 1
	return n
}

// allInLoops reports whether no client has a goroutine.
func (n *testNode) allInLoops() bool {
	all := true
	n.server.each(func(c *conn) { all = all && c.nc == nil })
	return all
}

// inOneTurn stalls the loop while send runs, so that the next turn finds all the input.
func (n *testNode) inOneTurn(send func()) {
	n.until("pass all clients to the loop", n.allInLoops)
	l := n.server.loops.first()
	n.until("sleep", l.asleep.Load)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ring()
	n.until("stall", func() bool { return !l.rung.Load() })
	send()
}

func channelMessage(text string) string { return request("message", "c", text) }

func TestTheMessagesOfATurnShareAWrite(t *testing.T) {
	n := startOneLoop(t, "tcp")
	subscriber, publisher := n.dial(), n.dial()
	subscriber.do("SUBSCRIBE", "c")
	publisher.do("PING")
	n.inOneTurn(func() { publisher.send(strings.Repeat(request("PUBLISH", "c", "m"), 20)) })
	for range 20 {
		require.Equal(t, ":1\r\n", publisher.read())
		require.Equal(t, channelMessage("m"), subscriber.read())
	}
	assert.Contains(t, publisher.do("INFO", "stats"), "total_writes_processed:4\r\n", "two for each client")
}

func TestAMessagePrecedesTheReplyToALaterUnsubscribe(t *testing.T) {
	for _, network := range []string{"tcp", "tls"} {
		n := startOneLoop(t, network)
		subscriber, publisher := n.dial(), n.dial()
		subscriber.do("SUBSCRIBE", "c")
		publisher.do("PING")
		n.inOneTurn(func() {
			publisher.send(request("PUBLISH", "c", "m"))
			subscriber.send(request("UNSUBSCRIBE"))
		})
		if publisher.read() == ":1\r\n" { // the kernel rarely reports the clients in the other order
			assert.Equal(t, channelMessage("m"), subscriber.read())
		}
		assert.Contains(t, subscriber.read(), "unsubscribe")
		assert.Equal(t, "+PONG\r\n", subscriber.do("PING"))
	}
}

func TestABusySubscriberReturnsToItsLoop(t *testing.T) {
	n := startOneLoop(t, "tcp")
	subscriber, publisher := n.dial(), n.dial()
	subscriber.do("SUBSCRIBE", "other")
	publisher.do("PING")
	n.until("pass all clients to the loop", n.allInLoops)
	subscriber.do("SUBSCRIBE", "c") // it leaves the loop, because the server has fewClients
	n.until("pass the subscriber back", func() bool {
		publisher.do("PUBLISH", "c", "m")
		require.Equal(t, channelMessage("m"), subscriber.read())
		return n.allInLoops()
	})
}

func TestABlockedClientStaysInItsLoop(t *testing.T) {
	for _, network := range []string{"tcp", "tls"} {
		n := startOneLoop(t, network)
		worker, pusher := n.dial(), n.dial()
		worker.send(request("BLPOP", "q", "0") + request("BLPOP", "q", "0"))
		n.until("block", n.node.Awaited)
		n.inOneTurn(func() { worker.send(request("PING")) })
		for _, job := range []string{"a", "b"} {
			pusher.do("RPUSH", "q", job)
			assert.Equal(t, request("q", job), worker.read())
		}
		assert.Equal(t, "+PONG\r\n", worker.read())
		n.until("keep all clients in the loop", n.allInLoops)
	}
}

func TestNoJobIsLostIfABlockedClientStopsSending(t *testing.T) {
	for first := range 2 {
		n := startOneLoop(t, "tcp")
		worker, pusher := n.dial(), n.dial()
		worker.send(request("BLPOP", "q", "0"))
		pusher.do("PING")
		n.until("block", n.node.Awaited)
		steps := []func(){worker.closeWrite, func() { pusher.send(request("RPUSH", "q", "job")) }}
		n.inOneTurn(func() {
			steps[first]()
			steps[1-first]()
		})
		pusher.read()
		assert.Equal(t, 1, strings.Count(worker.rest()+pusher.do("LPOP", "q"), "job"), "step %d came first", first)
	}
}

func TestAMessagePrecedesTheReplyToALaterPingOutsideALoop(t *testing.T) {
	n := startNode(t, "unix")
	subscriber := n.dial()
	subscriber.do("SUBSCRIBE", "c")
	var served *conn
	n.server.each(func(c *conn) { served = c })
	for range 5 {
		served.side.Lock() // so the command arrives before a messenger can write
		n.ask("PUBLISH", "c", "m")
		subscriber.send(request("PING"))
		served.side.Unlock()
		require.Equal(t, channelMessage("m"), subscriber.read())
		require.Equal(t, request("pong", ""), subscriber.read())
	}
}
