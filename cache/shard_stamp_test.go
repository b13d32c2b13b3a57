package cache

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

func TestAShardKnowsWhichKeysAreTheSameAsAtAStamp(t *testing.T) {
	table := NewTable(Commands)
	for name, tt := range map[string]struct {
		between []string
		later   Millis
		same    int64
	}{
		"other keys":       {[]string{"set other 1", "get b"}, 99, 4},
		"there and back":   {[]string{"incr b", "decr b"}, 0, 1},
		"a passing key":    {[]string{"set none 1", "del none"}, 0, 3},
		"an expired field": {nil, 150, 2},
		"an expired key":   {nil, 250, 1},
		"a flush":          {[]string{"flushall", "shardstamp 0"}, 0, 0},
		"a swap":           {[]string{"swapdb 0 1"}, 0, 0},
		"too many changes": {append([]string{"incr a"}, slices.Repeat([]string{"incr other"}, 4096)...), 0, 0},
	} {
		space := NewKeyspace(Layout{Shards: 1, Owners: 1, Databases: 2}).All()
		now, seed := Millis(1e12), uint64(0)
		do := func(command string) resp.Value {
			seed++
			c := Call{Args: bytes.Fields([]byte(command)), Now: now, Seed: seed, Reply: new(resp.Reply)}
			if i := slices.IndexFunc(Parts, func(row *Command) bool { return Is(c.Args[0], row.Name) }); i >= 0 {
				c.Cmd = Parts[i]
			} else if c.Cmd = table.Find(c.Args); c.Cmd.HasKeys() {
				c.Keys = []Key{space.Layout().Key(c.Args[1])}
			}
			space.Do(&c)
			reply, _, _ := resp.Decode(c.Reply.AppendTo(nil))
			require.NotEqual(t, resp.KindError, reply.Kind, "%s: %s", command, reply.Text)
			return reply
		}
		for _, command := range []string{"set a 1", "set b 1 px 200", "hset h f 1 g 1", "hpexpire h 100 fields 1 f"} {
			do(command)
		}
		stamp := do("shardstamp 0").List
		for _, command := range tt.between {
			do(command)
		}
		now += tt.later
		question := fmt.Sprintf("shardsame 0 %s %s %s a b h none", stamp[0].Text, stamp[1].Text, stamp[2].Text)
		assert.Equal(t, tt.same, do(question).Int, name)
	}
}
