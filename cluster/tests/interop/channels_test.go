package interop

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// channelLines has commands that two clients send in turn: the subscriber c, in RESP2 and in RESP3, and
// another client w. Pushed messages follow each reply.
const channelLines = `c SUBSCRIBE x; c SUBSCRIBE y; c SUBSCRIBE x; c PSUBSCRIBE x*; c PSUBSCRIBE [xy]; c GET k; c CLIENT ID; c PING; c PING hi; c PING a b; c NOSUCH; c GET
	c UNSUBSCRIBE z; w PUBLISH x one; w PUBLISH y two; w PUBLISH z three; w PUBLISH xx four; w PUBSUB CHANNELS x*; w PUBSUB CHANNELS x* y; w PUBSUB NUMSUB; w PUBSUB NUMSUB x q
	w PUBSUB NUMPAT; w PUBSUB; w PUBSUB FOO; w PUBSUB NUMPAT x; w PUBLISH x; w SUBSCRIBE; w PUBLISH; c UNSUBSCRIBE x; w PUBLISH x five; c PUNSUBSCRIBE x*; w PUBLISH x six; w PUBLISH y seven
	c HELLO 3; c UNSUBSCRIBE y; c PUNSUBSCRIBE [xy]; c UNSUBSCRIBE; c UNSUBSCRIBE a; c PUNSUBSCRIBE; c GET k; w PUBLISH x eight; w PUBSUB CHANNELS; w PUBSUB NUMPAT
	c SSUBSCRIBE x; w SPUBLISH x a; w PUBLISH x a; w SPUBLISH y a; c SUBSCRIBE x; c SSUBSCRIBE y; w SPUBLISH x b; w PUBSUB SHARDCHANNELS y*; w PUBSUB SHARDNUMSUB
	w PUBSUB SHARDNUMSUB x z; w PUBSUB SHARDCHANNELS a b; w PUBSUB CHANNELS; w PUBSUB NUMSUB x y; c UNSUBSCRIBE; c GET k; c SUNSUBSCRIBE z; c SUNSUBSCRIBE x; c SUNSUBSCRIBE; c GET k; c SUNSUBSCRIBE; w SPUBLISH x; w SSUBSCRIBE
	c HELLO 2; c SSUBSCRIBE x; c GET k; w SPUBLISH x c; c SUNSUBSCRIBE x; c GET k; w SPUBLISH x d
	c SUBSCRIBE x; c RESET; w PUBLISH x nine; c GET k; c PSUBSCRIBE ?; w PUBLISH ? ten; c QUIT`

// channelTalk returns each line with its reply, and the messages that c received after it.
func channelTalk(t *testing.T, dial func() *testClient, proto string) (all []string) {
	c, w := dial(), dial()
	c.do("HELLO", proto)
	for line := range strings.SplitSeq(strings.ReplaceAll(channelLines, "\n\t", "; "), "; ") {
		f := strings.Fields(line)
		if f[0] == "c" {
			reply := c.do(f[1:]...)
			if f[1] == "HELLO" || proto == "3" && f[1] == "CLIENT" {
				reply = reply[:1]
			}
			all = append(all, line+": "+reply)
			continue
		}
		reply := w.do(f[1:]...)
		all = append(all, line+": "+reply)
		if strings.HasSuffix(f[1], "PUBLISH") && strings.HasPrefix(reply, ":") {
			var came []string // by patterns, in any order
			for n := reply[1] - '0'; n > 0; n-- {
				came = append(came, "  "+c.read())
			}
			slices.Sort(came)
			all = append(all, came...)
		}
	}
	return all
}

func TestMessagesReachTheirSubscribers(t *testing.T) {
	n := startNode(t, "tcp")
	talk := strings.Join(channelTalk(t, n.dial, "2"), "")
	for _, part := range []string{
		"c SUBSCRIBE y: *3\r\n$9\r\nsubscribe\r\n$1\r\ny\r\n:2\r\n",
		"c GET k: -ERR Can't execute 'get': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context\r\n",
		"c PING: *2\r\n$4\r\npong\r\n$0\r\n\r\n",
		"w PUBLISH x one: :3\r\n  *3\r\n$7\r\nmessage\r\n$1\r\nx\r\n$3\r\none\r\n  *4\r\n$8\r\npmessage\r\n$2\r\nx*\r\n$1\r\nx\r\n$3\r\none\r\n  *4\r\n$8\r\npmessage\r\n$4\r\n[xy]\r\n$1\r\nx\r\n",
		"w PUBLISH z three: :0\r\n",
		"w PUBSUB NUMSUB x q: *4\r\n$1\r\nx\r\n:1\r\n$1\r\nq\r\n:0\r\n",
		"c UNSUBSCRIBE: *3\r\n$11\r\nunsubscribe\r\n$-1\r\n:0\r\n",
		"w PUBLISH x nine: :0\r\n", "w PUBSUB CHANNELS: *0\r\n",
	} {
		assert.Contains(t, talk, part)
	}
}
