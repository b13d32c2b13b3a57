package node

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/ledger"
	"duva/resp"
)

func connectTo(t *testing.T, n *Node) *Client {
	c := n.Connect("test", "test")
	c.Open()
	t.Cleanup(c.Close)
	return c
}

func TestLongRepliesKeepTheirValuesCompressed(t *testing.T) {
	simtest.Slow(t)
	const values, valueBytes = 2400, 10_000
	for _, tt := range []struct{ write, begin, each, end, form string }{
		{"SET %s", "MGET", " %s", "", "%s"},
		{"SET %s", "MULTI\r\n", "GETDEL %s\r\n", "EXEC", "%s"},
		{"SET %s", "MULTI\r\n", "GETRANGE %s 0 -1\r\n", "EXEC", "%s"},
		{"SET %s", "SORT ids GET *", "%.0s", "", "%s"},
		{"HSET %s page", "MULTI\r\n", "HGET %s page\r\n", "EXEC", "%s"},
		{"HSET %s other " + strings.Repeat("x", 7000) + " page", "MULTI\r\n", "HGET %s page\r\n", "EXEC", "%s"},
		{"JSON.SET %s $", "JSON.MGET", " %s", " $", "[%s]"},
		{"JSON.SET %s $", "MULTI\r\n", "JSON.GET %s $\r\n", "EXEC", "[%s]"},
	} {
		t.Run(strings.Fields(strings.TrimPrefix(tt.begin, "MULTI") + tt.each)[0], func(t *testing.T) {
			n := startOn(t, Ports{CompressAll: true}, "--compression", "yes")
			writer, command := connectTo(t, n), []byte(tt.begin)
			want := make([]byte, 0, values*(valueBytes+20))
			for i := range values {
				key, value := strconv.Itoa(i), `"`+strings.Repeat(fmt.Sprintf("page %05d", i), valueBytes/10)+`"`
				fill := resp.AppendCommandString(nil, append(strings.Fields(fmt.Sprintf(tt.write, key)), value)...)
				exchange(t, writer, resp.AppendCommandString(fill, "RPUSH", "ids", key))
				command = fmt.Appendf(command, tt.each, key)
				want = resp.AppendBulkString(want, fmt.Sprintf(tt.form, value))
			}
			out := new(resp.Reply)
			c := askUnread(t, n, string(command)+tt.end+"\r\n", out)
			assert.Less(t, n.memory.ofClients(), int64(len(want)/2))
			assert.Less(t, n.memory.sheet().Bytes[ledger.Clients], n.memory.ofClients(), "packed values evict no keys")

			exchange(t, writer, []byte("FLUSHALL\r\n"))
			got := make([]byte, 0, len(want)+len(command))
			for more := true; more; more = c.Wait() && c.Emit(out) {
				require.Less(t, out.Len(), 1<<20)
				got = out.AppendTo(got)
				out.Reset()
			}
			assert.True(t, bytes.HasSuffix(out.AppendTo(got), want))
			assert.Zero(t, n.memory.replies.Bytes())
		})
	}
}

// Short values are not packed in a reply.
func TestAReplyThatOutgrowsTheMachineIsRefused(t *testing.T) {
	simtest.Slow(t)
	const reads = 4000 // of 10 kB each
	replyWith := func(ports Ports, compression string) []byte {
		c := connectTo(t, startOn(t, ports, "--compression", compression, "--maxmemory", "8mb"))
		for field := range 50 {
			exchange(t, c, fmt.Appendf(nil, "HSET h %d %s\r\n", field, strings.Repeat("v", 200)))
		}
		reply, _ := exchange(t, c, []byte("MULTI\r\n"+strings.Repeat("HVALS h\r\n", reads)+"EXISTS h\r\nEXEC\r\n"))
		require.True(t, bytes.HasSuffix(reply, []byte("\r\n:1\r\n")), "a short reply stays")
		return reply
	}
	fault := []byte("-ERR the command was executed, but its reply needs more memory")
	refused := replyWith(Ports{Memory: 50 << 20, CompressAll: true}, "yes")
	assert.True(t, bytes.Contains(refused, fault))
	assert.Less(t, len(refused), 25<<20)
	assert.False(t, bytes.Contains(replyWith(Ports{Memory: 100 << 20, CompressAll: true}, "yes"), fault))
	assert.False(t, bytes.Contains(replyWith(Ports{Memory: 50 << 20}, "no"), fault))
}

// withBacklog returns a client of a server whose list q takes 30 MB raw.
func withBacklog(t *testing.T, machineBytes int64) *Client {
	c := connectTo(t, startOn(t, Ports{Memory: machineBytes, CompressAll: true}, "--compression", "yes"))
	for i := range 3000 {
		exchange(t, c, fmt.Appendf(nil, "RPUSH q %d%s\r\n", i, strings.Repeat("v", 10_000)))
	}
	return c
}

func TestTheReplyToAWriteIsNeverDroppedForLackOfMemory(t *testing.T) {
	simtest.Slow(t)
	c := withBacklog(t, 50<<20)
	const pops = "EVAL \"return redis.call('LPOP', KEYS[1], 500)\" 1 q\r\n"
	reply, _ := exchange(t, c, []byte("MULTI\r\n"+strings.Repeat(pops, 6)+"EXEC\r\n"))
	assert.Equal(t, 3000, bytes.Count(reply, []byte("v\r\n")))
}

func TestACopyOfACompressedListMustFitIntoTheMachine(t *testing.T) {
	simtest.Slow(t)
	refuses := func(c *Client, command string) bool {
		reply, _ := exchange(t, c, []byte(command+"\r\n"))
		return bytes.HasPrefix(reply, []byte("-OOM"))
	}
	small, large := withBacklog(t, 50<<20), withBacklog(t, 100<<20)
	for _, command := range []string{"SORT q ALPHA LIMIT 0 1", "SORT_RO q ALPHA LIMIT 0 1", "SORT q BY nosort STORE r"} {
		assert.True(t, refuses(small, command), command)
		assert.False(t, refuses(large, command), command)
	}
	assert.False(t, refuses(small, "SORT q BY nosort LIMIT 0 10"))
	assert.False(t, refuses(small, "DUMP q"), "the payload is short, because its elements repeat one byte")

	text := make([]byte, 10_000)
	for i, random := 0, rand.New(rand.NewPCG(1, 2)); i < len(text); i++ {
		text[i] = byte('a' + random.IntN(26))
	}
	for range 2000 {
		exchange(t, small, fmt.Appendf(nil, "RPUSH q %s\r\n", text))
	}
	assert.True(t, refuses(small, "DUMP q"))
}
