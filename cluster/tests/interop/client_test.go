//go:build interop

package interop

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestClientSubcommandsAnswerAsRedisDoes(t *testing.T) {
	redis := startRedis(t)
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		for _, text := range []string{
			"CLIENT KILL", "CLIENT KILL x", "CLIENT KILL 1.2.3.4:5", "CLIENT KILL ID x", "CLIENT KILL ID 0", "CLIENT KILL ID -1", "CLIENT KILL ID 99999", "CLIENT KILL ID", "CLIENT KILL foo bar",
			"CLIENT KILL TYPE foo", "CLIENT KILL TYPE master", "CLIENT KILL TYPE pubsub", "CLIENT KILL type replica SKIPME no", "CLIENT KILL SKIPME x", "CLIENT KILL SKIPME yes ID 99999", "CLIENT KILL SKIPME no ID 99999 / PING",
			"CLIENT KILL USER foo", "CLIENT KILL USER default ID 99999", "CLIENT KILL ID 99999 ADDR", "CLIENT KILL ADDR 1.2.3.4:5 LADDR 6.7.8.9:1", "CLIENT KILL TYPE normal ID 99999 / PING", "CLIENT KILL TYPE normal SKIPME no ID 99999 / PING",
			"CLIENT KILL ID 1 ID 99999", "CLIENT REPLY", "CLIENT REPLY foo", "CLIENT REPLY ON", "CLIENT REPLY ON x", "CLIENT REPLY OFF / PING / GET / CLIENT REPLY foo / CLIENT REPLY ON / PING", "CLIENT REPLY SKIP / PING / PING",
			"CLIENT REPLY OFF / CLIENT REPLY SKIP / PING / CLIENT REPLY ON / PING", "CLIENT REPLY SKIP / CLIENT REPLY ON / PING", "CLIENT REPLY SKIP / CLIENT REPLY SKIP / PING / PING", "CLIENT REPLY SKIP / foo / PING",
			"CLIENT REPLY OFF / RESET / PING", "CLIENT REPLY SKIP / RESET / PING", "CLIENT REPLY OFF / QUIT", "CLIENT REPLY OFF / KEYS * / MGET a b c / CLIENT REPLY ON / DBSIZE",
			"CLIENT NO-EVICT", "CLIENT NO-EVICT x", "CLIENT NO-EVICT on", "CLIENT NO-EVICT OFF", "CLIENT UNBLOCK", "CLIENT UNBLOCK x", "CLIENT UNBLOCK 99999", "CLIENT UNBLOCK 99999 foo", "CLIENT UNBLOCK x foo", "CLIENT UNBLOCK 99999 TIMEOUT", "CLIENT UNBLOCK 99999 error x",
		} {
			var in strings.Builder
			for line := range strings.SplitSeq(text, " / ") {
				in.WriteString(request(strings.Fields(line)...))
			}
			assert.Equal(t, exchange(t, "unix", redis, in.String()), exchange(t, network, n.addr.String(), in.String()), text)
		}
	})
}
