package origincache

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/cluster/commit/entry"
	"duva/cluster/origin"
	"duva/config"
	"duva/resp"
)

// An entry that is in flight makes the cache forget a key that is in its origin. Later entries must not count on the
// copy.
func TestAReadWaitsForAnEntryThatForgetsItsKey(t *testing.T) { // origin:O15
	layout := cache.Layout{Shards: 1, Owners: 1, Databases: 1}
	space := cache.NewKeyspace(layout).All()
	e := &Engine{layout: &layout}
	s := &Shard{engine: e, space: space}
	s.loader = &loader{engine: e, shard: s, table: origin.NewTable([]config.Origin{{Pattern: "row:*"}}, 1)}
	s.loader.pending = pendingWrites{keys: map[uint64]pendingWrite{}, waiting: map[uint64][]origin.Waiter{}}
	e.shards = []*Shard{s}
	h := &logHook{engine: e, owners: []int{0}}

	call := func(marks cache.Marks, args ...string) *cache.Call {
		c := &cache.Call{
			Cmd: entry.Commands.Lookup([]byte(args[0])), Keys: []cache.Key{layout.Key([]byte(args[1]))},
			Now: 1, Reply: new(resp.Reply), Marks: marks,
		}
		for _, arg := range args {
			c.Args = append(c.Args, []byte(arg))
		}
		return c
	}
	lacks := func() cache.Absence {
		next, _ := h.loadMissing(new(cache.Batch), call(0, "get", "row:a"), 1)
		return next
	}
	space.Do(call(cache.Loaded, "set", "row:a", "x"))
	assert.Equal(t, cache.Unknown, lacks())
	h.Accept(call(cache.Loaded, "unload", "row:a"), 1)
	h.Closed(7)
	assert.Equal(t, cache.Awaited, lacks())
	h.Ended(7, true)
	assert.Equal(t, cache.Unknown, lacks())
}
