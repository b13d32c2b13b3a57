package node

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

func TestAdaptingAMessageDoesNotChangeItForOthers(t *testing.T) {
	message := []byte(">3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n")
	c := Client{switched: true} // from RESP3 to RESP2
	assert.Equal(t, "*"+string(message[1:]), string(c.adapt(message)))
	assert.Equal(t, byte('>'), message[0], "the message of the others has changed")
}

func TestOnlyDangerDisconnectsTheSubscriberThatIsFurthestBehind(t *testing.T) {
	n := startOn(t, Ports{Memory: 48 << 20}, "--maxmemory", "16mb")
	publisher, far, near := obedientClient(t, n), obedientClient(t, n), obedientClient(t, n)
	converse(far, "SUBSCRIBE far\r\n")
	converse(near, "SUBSCRIBE near\r\n")
	publish := func(channel string, mebibytes int) {
		command := string(resp.AppendCommandString(nil, "PUBLISH", channel, strings.Repeat("m", 1<<18)))
		for range 4 * mebibytes {
			converse(publisher, command)
		}
		checked := make(chan struct{})
		n.holdNode(0, func() {
			n.nodeActor.evictSubscribers()
			close(checked)
		})
		<-checked
	}
	publish("far", 18)
	require.Empty(t, far.DisconnectReason(), "the machine still has room")
	publish("near", 8)
	assert.Equal(t, furthestBehind, far.DisconnectReason())
	assert.Empty(t, near.DisconnectReason())
	assert.Less(t, n.memory.inboxes.Load(), int64(9<<20))
	assert.Contains(t, converse(publisher, "INFO stats\r\n"), "evicted_subscribers:1\r\n")
}
