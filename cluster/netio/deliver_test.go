package netio

import (
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

// TestAClientContinuesAfterAWait checks that commands run which arrive while their client waits for a value.
func TestAClientContinuesAfterAWait(t *testing.T) { // conv:B4
	n := startNode(t, "tcp")
	c, other := n.dial(), n.dial()
	for range 100 {
		c.send(request("BLPOP", "q", "0"))
		n.until("blocked", func() bool { return strings.Contains(other.do("INFO", "clients"), "blocked_clients:1") })
		c.send(request("PING"))
		other.do("RPUSH", "q", "x")
		assert.Equal(t, "*2\r\n$1\r\nq\r\n$1\r\nx\r\n", c.read())
		assert.Equal(t, "+PONG\r\n", c.read())
		assert.Equal(t, ":0\r\n", c.do("LLEN", "q"))
	}
}

// TestAValueArrivesWhileTheClientBeginsToWait pushes the value after the client has joined the queue, but before its connection waits
// for input.
func TestAValueArrivesWhileTheClientBeginsToWait(t *testing.T) { // conv:B4
	for _, network := range []string{"unix", "tls"} { // a loop could not serve the other client meanwhile
		n := startNode(t, network, "--requirepass", "secret")
		other, c := n.dial(), n.dial()
		other.do("AUTH", "secret")
		other.do("PING") // now the server has noticed that the client has authenticated
		c.do("PING")
		n.server.mu.Lock() // the connection needs it when its client has authenticated
		c.send(request("AUTH", "secret") + request("BLPOP", "q", "0") + request("PING"))
		for !strings.Contains(other.do("INFO", "clients"), "blocked_clients:1") {
			runtime.Gosched()
		}
		other.do("RPUSH", "q", "x")
		n.server.mu.Unlock()
		assert.Equal(t, "+OK\r\n", c.read())
		assert.Equal(t, "*2\r\n$1\r\nq\r\n$1\r\nx\r\n", c.read())
		assert.Equal(t, "+PONG\r\n", c.read())
		assert.Equal(t, "+PONG\r\n", c.do("PING"))
	}
}

// TestASubscriberThatReadsLaterGetsAllMessages sends more messages than the sockets of an idle subscriber hold.
func TestASubscriberThatReadsLaterGetsAllMessages(t *testing.T) {
	simtest.Slow(t)
	n := startNode(t, "tcp", "--client-output-buffer-limit", "pubsub 0 0 0")
	c, other := n.dial(), n.dial()
	c.do("SUBSCRIBE", "x")
	messages := 20
	for i := range messages {
		other.do("PUBLISH", "x", strings.Repeat(string(rune('a'+i)), 1<<20))
	}
	for i := range messages {
		want := "*3\r\n$7\r\nmessage\r\n$1\r\nx\r\n$1048576\r\n" + strings.Repeat(string(rune('a'+i)), 1<<20) + "\r\n"
		got := c.read()
		assert.True(t, got == want, "message %d is %.80q", i, got)
	}
}
