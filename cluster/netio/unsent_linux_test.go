package netio

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheSocketsOfStalledSubscribersHoldFewMessages(t *testing.T) {
	const subscribers, messages, length = 8, 150, 10_000
	n := startNode(t, "tcp", "--maxmemory", "32mb")
	var last *testClient
	for range subscribers {
		last = n.dial()
		last.do("SUBSCRIBE", "c")
	}
	publisher, text := n.dial(), strings.Repeat("m", length)
	for range messages {
		publisher.do("PUBLISH", "c", text)
	}
	assert.Greater(t, n.infoNumber("mem_unread_messages"), messages*length/2)
	for i := range messages {
		require.True(t, last.read() == request("message", "c", text), "message %d", i)
	}
	n.ask("CLIENT", "KILL", "TYPE", "pubsub")
}

func TestASmallerSocketDoesNotShortenTheBurstThatASubscriberSurvives(t *testing.T) {
	n := startNode(t, "tcp", "--maxmemory", "8mb", "--client-output-buffer-limit", "pubsub 1mb 0 0")
	subscriber, publisher, text := n.dial(), n.dial(), strings.Repeat("m", 100_000)
	subscriber.do("SUBSCRIBE", "c")
	for range 30 {
		publisher.do("PUBLISH", "c", text)
	}
	require.Zero(t, n.infoNumber("client_output_buffer_limit_disconnections"))
	for range 100 {
		publisher.do("PUBLISH", "c", text)
	}
	assert.Equal(t, 1, n.infoNumber("client_output_buffer_limit_disconnections"))
}

// Celery subscribes to the result of each new task, and reads only when it needs a result.
func TestASubscriberWithUnreadMessagesCanSubscribeAgain(t *testing.T) {
	n := startNode(t, "tcp", "--maxmemory", "8mb")
	subscriber, publisher, text := n.dial(), n.dial(), strings.Repeat("m", 100_000)
	subscriber.do("SUBSCRIBE", "first")
	for range 12 {
		publisher.do("PUBLISH", "first", text)
	}
	subscriber.send(request("SUBSCRIBE", "second"))
	subscribed := func() bool { return n.ask("PUBLISH", "second", "result") == ":1\r\n" }
	assert.Eventually(t, subscribed, 10*time.Second, time.Millisecond)
	n.ask("CLIENT", "KILL", "TYPE", "pubsub")
}

func TestOnlyManySubscribersOfASmallCacheGetSmallerSockets(t *testing.T) {
	assert.Zero(t, unsentLimit(0, 1000), "without maxmemory")
	assert.Zero(t, unsentLimit(256<<20, 1))
	assert.Zero(t, unsentLimit(8<<30, 50))
	assert.Equal(t, 1<<20, unsentLimit(256<<20, 8))
	assert.Equal(t, minUnsent, unsentLimit(256<<20, 1000))
}
