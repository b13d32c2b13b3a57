package cache

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// prepared returns a call that can run many times.
func (tc *testClient) prepared(line string) *Call {
	var args [][]byte
	for _, w := range strings.Fields(line) {
		args = append(args, []byte(w))
	}
	r := &resp.Reply{Buf: make([]byte, 0, 64<<10)}
	cmd := tc.table.Resolve(args, r)
	require.NotNil(tc.t, cmd, "%s: %s", line, r.Buf)
	return tc.call(cmd, args, r)
}

// hotCommands are the commands whose speed matters most, with existing and missing keys.
var hotCommands = []string{
	"GET k", "GET n", "GET none", "SET k v", "SET new 12345", "SET k " + strings.Repeat("v", 4000), "SET k v EX 100", "SET k v NX", "INCR n",
	"INCRBY n 100000", "DECR n", "MGET a b c none k", "MSET a 1 b 2 c xyz", "DEL none", "DEL k a", "EXISTS k none", "EXPIRE b 100", "TTL b", "STRLEN b",
	"APPEND none2 x", "GETRANGE c 0 1", "SETEX b 100 v", "GETSET b v", "PERSIST b", "TYPE b", "OBJECT ENCODING b", "GETEX b PX 100000",
	"SETBIT c 3 1", "SETBIT n 3 0", "GETBIT c 3", "BITCOUNT c", "BITPOS c 1 1 -1 BIT", "BITFIELD c INCRBY u5 3 7 GET i3 9", "BITFIELD_RO n GET u8 0",
	"SET k v IFEQ v EX 100", "SET k w IFDEQ 0123456789abcdef", "DIGEST k", "DELEX k IFEQ w", "DELIFEQ k w", "MSETEX 2 a 1 b 2 XX EX 100", "INCREX n UBOUND 100 EX 100 ENX",
	"PFADD h a b", "PFADD h2 a", "PFADD dense a b", "PFCOUNT h", "PFCOUNT h dense",
}

func TestHotCommandsAllocateNothing(t *testing.T) {
	for _, line := range hotCommands {
		tc := newTestClient(t)
		tc.do("MSET", "k", "v", "n", "5", "a", "1", "b", "2", "c", "xyz")
		tc.do("PFADD", "h", "x")
		tc.do("PFADD", "dense", "x")
		tc.do("PFDEBUG", "TODENSE", "dense")
		c := tc.prepared(line)
		assert.Zero(t, testing.AllocsPerRun(200, func() {
			c.Reply.Reset()
			tc.all.Do(c)
		}), line)
	}
}

func BenchmarkCommand(b *testing.B) {
	for _, line := range []string{"GET k", "SET k v", "SET k v EX 100", "INCR n", "MGET a b c d e f g h i j", "MSET a 1 b 2 c 3 d 4 e 5", "INCRBYFLOAT f 0.1", "TTL k",
		"SETRANGE s 10 abc", "EXPIRE k 1000", "KEYS *", "SCAN 0 COUNT 100"} {
		b.Run(line, func(b *testing.B) {
			tc := newTestClient(b)
			fill(tc, 10000)
			c := tc.prepared(line)
			b.ReportAllocs()
			for b.Loop() {
				c.Reply.Reset()
				tc.run(c)
			}
		})
	}
}
