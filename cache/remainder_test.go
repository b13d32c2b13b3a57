package cache

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/resp"
)

// divisible runs a command whose reply may leave a remainder.
func (tc *testClient) divisible(args ...string) (*Call, *resp.Reply) {
	b := make([][]byte, len(args))
	for i, a := range args {
		b[i] = []byte(a)
	}
	r := &resp.Reply{Proto: tc.proto}
	c := tc.call(tc.table.Resolve(b, r), b, r)
	c.Divisible = true
	tc.run(c)
	return c, r
}

// freed checks that no remainder has left anything behind.
func (tc *testClient) freed(t *testing.T) {
	for tc.all.Free() {
	}
	for _, st := range tc.keys.stores {
		assert.Zero(t, st.containers.views, "views")
		assert.Empty(t, st.containers.remainders)
	}
}

// longReplies has commands with long replies, by the command that creates their container with elements.
var longReplies = map[string][][]string{
	"RPUSH": {{"LRANGE", "k", "0", "-1"}, {"LRANGE", "k", "100", "-100"}, {"LPOP", "k", "20000"}, {"RPOP", "k", "20000"}, {"RPOP", "k", "100000"}},
	"HSET":  {{"HGETALL", "k"}, {"HKEYS", "k"}, {"HVALS", "k"}},
	"SADD":  {{"SMEMBERS", "k"}},
}

func TestLongRepliesShowOneInstant(t *testing.T) { // types:T10
	simtest.Slow(t)
	const elements = 22_000
	for create, commands := range longReplies {
		for _, args := range commands {
			for _, later := range [][]string{{"PING"}, {"DEL", "k"}, {"SET", "k", "v"}, {"FLUSHALL"}, {"RENAME", "k", "l"}, {create, "k", "1", "2", "3", "4"}} {
				t.Run(args[0]+" "+later[0], func(t *testing.T) {
					tc := newTestClient(t)
					all := []string{create, "k"}
					for i := range elements {
						all = append(all, "element "+strconv.Itoa(i))
					}
					tc.do(all...)
					tc.do("COPY", "k", "copy")
					whole := append([]string{args[0], "copy"}, args[2:]...)
					want := tc.do(whole...)
					c, r := tc.divisible(args...)
					got := r.AppendTo(nil)
					require.Less(t, len(got), partBytes+100)
					require.NotNil(t, c.Remainder)
					tc.do(later...)
					for !c.Remainder.Done() {
						c.Remainder.Next()
						require.Less(t, c.Remainder.Part.Len(), partBytes+100)
						got = c.Remainder.Part.AppendTo(got)
						c.Remainder.Part.Reset()
					}
					require.Equal(t, want, string(got))
					tc.freed(t)
				})
			}
		}
	}
}

func TestAnAbandonedReplyIsFreed(t *testing.T) { // types:T10
	tc := newTestClient(t)
	all := []string{"RPUSH", "k"}
	for i := range 22_000 {
		all = append(all, "element "+strconv.Itoa(i))
	}
	tc.do(all...)
	c, _ := tc.divisible("LRANGE", "k", "0", "-1")
	c.Remainder.Next()
	tc.do("DEL", "k")
	c.Remainder.Abandon()
	tc.freed(t)
	for _, st := range tc.keys.stores {
		assert.Zero(t, st.slabs.Used)
	}
}
