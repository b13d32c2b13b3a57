package node

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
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
