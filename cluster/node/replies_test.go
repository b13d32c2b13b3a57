package node

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/resp"
)

func TestATransactionThatWritesKeepsAllItsReplies(t *testing.T) {
	const reads, fields = 1800, 50
	n := startOn(t, Ports{CompressAll: true}, "--compression", "yes")
	n.memory.replies.Room = func() int64 { return 0 } // a reply still gets 16 MiB
	c := connectTo(t, n)
	for field := range fields {
		exchange(t, c, fmt.Appendf(nil, "HSET h %d %s\r\n", field, strings.Repeat("v", 200)))
	}
	valuesWith := func(last string) int {
		reply, _ := exchange(t, c, []byte("MULTI\r\n"+strings.Repeat("HVALS h\r\n", reads)+last+"\r\nEXEC\r\n"))
		return bytes.Count(reply, []byte("v\r\n"))
	}
	assert.Less(t, valuesWith("SORT other"), reads*fields, "it only reads")
	assert.Equal(t, reads*fields, valuesWith("DEL h"))
}

func TestATransactionThatDeletesACompressedListCanCopyIt(t *testing.T) {
	simtest.Slow(t)
	const elements = 2000
	text := make([]byte, 10_000)
	for i, random := 0, rand.New(rand.NewPCG(1, 2)); i < len(text); i++ {
		text[i] = byte('a' + random.IntN(26))
	}
	for _, read := range []string{"SORT_RO q ALPHA", "DUMP q"} {
		c := withBacklog(t, 50<<20)
		for range elements {
			exchange(t, c, fmt.Appendf(nil, "RPUSH q %s\r\n", text))
		}
		reply, _ := exchange(t, c, []byte(read+"\r\n"))
		assert.True(t, bytes.HasPrefix(reply, []byte("-OOM")), "%s alone", read)
		reply, _ = exchange(t, c, []byte("MULTI\r\n"+read+"\r\nDEL q\r\nEXEC\r\n"))
		assert.Greater(t, len(reply), 16<<20, "%s: %.100q", read, reply)
	}
}

func TestATransactionKeepsNoRemainderThatItHasSent(t *testing.T) {
	const reads = 200
	c := connectTo(t, startOn(t, Ports{}))
	exchange(t, c, []byte("RPUSH q"+strings.Repeat(" "+strings.Repeat("v", 200), 100)+"\r\n"))
	exchange(t, c, []byte("MULTI\r\n"+strings.Repeat("LRANGE q 0 -1\r\n", reads)))
	c.Filled(copy(c.Buffer(), "EXEC\r\n"))
	require.Equal(t, Running, c.Start())
	for done := false; !done; done = c.Finished() {
		require.True(t, c.Wait())
	}
	remainders := map[*cache.Remainder]bool{}
	for out := new(resp.Reply); c.Emit(out); out.Reset() {
		require.True(t, c.Wait())
		if c.work != nil && c.work.part.rest != nil {
			remainders[c.work.part.rest] = true
		}
	}
	require.Greater(t, len(remainders), reads/2)
	for sent := range remainders {
		require.Zero(t, cap(sent.Part.Buf))
	}
}
