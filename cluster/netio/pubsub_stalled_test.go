package netio

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestStalledSubscribersShareTheirMessagesAndLoseNone(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		const messages, length = 80, 100_000
		n := startNode(t, network, "--maxmemory", "100mb")
		subscribers := []*testClient{n.dial(), n.dial(), n.dial(), n.dial()}
		for _, s := range subscribers {
			s.do("SUBSCRIBE", "c")
		}
		text := func(i int64) string { return decimal(i) + strings.Repeat("m", length) }
		for i := range int64(messages) {
			require.Equal(t, ":4\r\n", n.ask("PUBLISH", "c", text(i)))
		}
		for _, s := range subscribers {
			s.send(request("PING"))
		}
		for i := range int64(messages) {
			if i%10 == 0 {
				require.Less(t, n.infoNumber("mem_clients_normal"), messages*length*3/2, "after %d messages", i)
			}
			for _, s := range subscribers {
				require.True(t, s.read() == request("message", "c", text(i)), "message %d", i)
			}
		}
		for _, s := range subscribers {
			assert.Equal(t, request("pong", ""), s.read())
		}
		assert.Zero(t, n.infoNumber("mem_unread_messages"))
		assert.Zero(t, n.infoNumber("evicted_subscribers"))
	})
}
