package session

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestATransactionIsOneBatch(t *testing.T) { // conv:M1
	w := newWorld()
	c := w.connect()
	a, b := w.keyOf(0, 0), w.keyOf(3, 0)
	in := "MULTI\r\nSET " + a + " 1\r\nSET " + b + " 2\r\nPING\r\nMGET " + a + " " + b + "\r\nEXEC\r\nGET " + a + "\r\n"
	out := "+OK\r\n" + strings.Repeat("+QUEUED\r\n", 4) + "*4\r\n+OK\r\n+OK\r\n+PONG\r\n*2\r\n$1\r\n1\r\n$1\r\n2\r\n" + "$1\r\n1\r\n"
	assert.Equal(t, out, c.do(in))
	assert.Equal(t, []Kind{Exec, Spread}, c.kinds)
}

// The queued commands stay intact, however their bytes arrive and however many they are.
func TestALongTransactionIsWhole(t *testing.T) { // conv:M4
	const calls = 3_000
	w := newWorld()
	var commands, replies strings.Builder
	for i := range calls {
		commands.WriteString(request("APPEND", fmt.Sprint("k", i%100), "12345"))
		fmt.Fprintf(&replies, ":%d\r\n", 5*(1+i/100))
	}
	in := request("MULTI") + commands.String() + request("EXEC")
	out := "+OK\r\n" + strings.Repeat("+QUEUED\r\n", calls) + fmt.Sprintf("*%d\r\n", calls) + replies.String()
	for _, step := range []int{7, 1000, 1 << 20} {
		c := w.connect()
		c.feed(in, step)
		require.Equal(t, out, string(c.wrote), "in steps of %d bytes", step)
		assert.Equal(t, Exec, c.kinds[len(c.kinds)-1])
		assert.Zero(t, c.Unfinished())
		c.do(request("FLUSHALL"))
	}
}

// The queue counts as unfinished input, so client-query-buffer-limit bounds it.
func TestTheQueueCountsAsInput(t *testing.T) {
	c := newWorld().connect()
	c.do(request("MULTI"))
	for range 100 {
		c.do(request("SET", "k", strings.Repeat("x", 100)))
	}
	c.Buffer()
	assert.Greater(t, c.Unfinished(), 10_000)
	commands, bytes := c.Queued()
	assert.Equal(t, 100, commands)
	assert.Greater(t, bytes, 10_000)
	assert.Equal(t, "+OK\r\n", c.do(request("DISCARD")))
	assert.Zero(t, c.Unfinished())
	commands, _ = c.Queued()
	assert.Equal(t, -1, commands)
}
