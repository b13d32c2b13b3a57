package netio

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node"
	"duva/resp"
)

func TestNoMessageFollowsTheEndOfItsSubscription(t *testing.T) {
	n := startNode(t, "unix")
	client := n.node.Connect("test", "test") // without a socket, so messages stay in its inbox
	client.Open()
	defer client.Close()
	do := func(args ...string) string {
		var out resp.Reply
		client.Feed([]byte(request(args...)))
		for client.Start() == node.Running {
			require.True(t, awaitRound(n.node, client))
			require.False(t, client.Emit(&out))
		}
		return string(out.Bytes())
	}
	for prefix, publish := range map[string]string{"": "PUBLISH", "P": "PUBLISH", "S": "SPUBLISH"} {
		do(prefix+"SUBSCRIBE", "c")
		n.ask(publish, "c", "m")
		assert.Regexp(t, "(?s)message.*unsubscribe", do(prefix+"UNSUBSCRIBE"))
	}
}
