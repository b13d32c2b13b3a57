//go:build interop

package interop

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// TestChannelsAreThoseOfRedis omits one intended difference: in RESP3, a client that publishes to itself
// gets the reply before the message.
func TestChannelsAreThoseOfRedis(t *testing.T) {
	redis := startRedis(t)
	n := startCompared(t, "unix")
	for _, proto := range []string{"2", "3"} {
		want := channelTalk(t, func() *testClient { return dial(t, "unix", redis) }, proto)
		assert.Equal(t, want, channelTalk(t, n.dial, proto), "RESP%s", proto)
	}
}
