package cache

import (
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
	"duva/resp"
)

func TestAReplyBeyondItsLimitIsNotBuilt(t *testing.T) {
	simtest.Slow(t)
	const most = 256 << 20
	space := NewKeyspace(Layout{Shards: 1, Owners: 1, Databases: 1}).All()
	bounds := new(resp.Bounds)
	bounds.Most.Store(most)
	run := func(words ...string) string {
		c := Call{Now: 1, Reply: &resp.Reply{Proto: 2, Bounds: bounds}}
		for _, word := range words {
			c.Args = append(c.Args, []byte(word))
		}
		c.Cmd = NewTable(Commands).Find(c.Args)
		keys, _ := c.Cmd.CountKeys(c.Args)
		for i := range keys {
			c.Keys = append(c.Keys, space.layout.Key(c.Args[c.Cmd.KeyAt(c.Args, i)]))
		}
		c.Reply.OK() // the reply to an earlier command of the batch
		space.Do(&c)
		return string(c.Reply.AppendTo(nil))
	}
	value := strings.Repeat("v", 20_000)
	run("SET", "k", value)
	run("HSET", "h", "f", value)
	run("SADD", "s", "a", "b")
	run("ZADD", "z", "1", value)
	run(append([]string{"RPUSH", "l"}, slices.Repeat([]string{"k"}, 20_000)...)...)
	for _, words := range [][]string{
		{"SRANDMEMBER", "s", "-1000000000000"},
		{"SRANDMEMBER", "s", "-50000000"},
		{"HRANDFIELD", "h", "-20000", "WITHVALUES"},
		{"ZRANDMEMBER", "z", "-20000"},
		append([]string{"MGET"}, slices.Repeat([]string{"k"}, 20_000)...),
		append([]string{"HMGET", "h"}, slices.Repeat([]string{"f"}, 20_000)...),
		{"SORT", "l", "BY", "nosort", "GET", "*"},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		reply := run(words...)
		runtime.ReadMemStats(&after)
		assert.Regexp(t, "^\\+OK\r\n-ERR .* needs more than 268435456 bytes", reply, words[0])
		assert.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(most/8), words[0])
	}
	assert.Len(t, run("ZRANDMEMBER", "z", "-500"), len("+OK\r\n*500\r\n")+500*len("$20000\r\n"+value+"\r\n"), "a long reply within the limit")
}
