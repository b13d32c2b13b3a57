package node

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/resp"
)

// askUnread connects a client that sends commands, and stops reading at the beginning of a long reply.
func askUnread(t *testing.T, n *Node, in string, out *resp.Reply) *Client {
	c := n.Connect("test", "test")
	c.Open()
	t.Cleanup(c.Close)
	for len(in) > 0 {
		taken := copy(c.Buffer(), in)
		c.Filled(taken)
		in = in[taken:]
		for c.Start() == Running {
			for c.Wait() && c.Emit(out) {
				if out.Len() > 10_000 {
					c.Waiting(out.Len(), c.Unwritten())
					return c
				}
			}
		}
	}
	require.FailNow(t, "the replies are short", "%.200q", out.Bytes())
	return nil
}

func TestUnreadRepliesShareTheirValues(t *testing.T) {
	simtest.Slow(t)
	const values, valueBytes, clients = 100, 20_000, 16
	n := startWith(t, nil)
	writer := n.Connect("test", "test")
	writer.Open()
	defer writer.Close()
	var keys, gets string
	var fill, want []byte
	for i := range values {
		key, value := strconv.Itoa(i), strings.Repeat(fmt.Sprintf("%04d", i), valueBytes/4)
		fill = resp.AppendCommandString(fill, "SET", key, value)
		fill = resp.AppendCommandString(fill, "HSET", "hash", key, value)
		fill = resp.AppendCommandString(fill, "RPUSH", "list", value)
		keys, gets, want = keys+" "+key, gets+"GET "+key+"\r\n", resp.AppendBulkString(want, value)
	}
	for _, command := range []string{
		"MGET" + keys, "HMGET hash" + keys, "SORT list ALPHA", "MULTI\r\n" + gets + "EXEC",
		`EVAL "return redis.call('lrange', KEYS[1], 0, -1)" 1 list`,
	} {
		t.Run(strings.Fields(command)[0], func(t *testing.T) {
			exchange(t, writer, fill)
			unread := map[*Client]*resp.Reply{}
			for range clients {
				out := new(resp.Reply)
				unread[askUnread(t, n, command+"\r\n", out)] = out
			}
			assert.Less(t, n.memory.ofClients(), int64(clients*len(want)*6/10))
			exchange(t, writer, []byte("FLUSHALL\r\n"))
			for c, out := range unread {
				assert.Greater(t, c.memory(), int64(len(want)/2), "maxmemory-clients sees the whole reply")
				got := make([]byte, 0, 2*len(want))
				for more := true; more; more = c.Wait() && c.Emit(out) {
					got = out.AppendTo(got)
					out.Reset()
				}
				assert.True(t, bytes.HasSuffix(out.AppendTo(got), want))
			}
			assert.Zero(t, n.memory.replies.Bytes())
		})
	}
}
