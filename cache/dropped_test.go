package cache

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/resp"
)

func TestDroppedCountsGarbage(t *testing.T) {
	const large = 2 * resp.OwnedBytes
	v := strings.Repeat("v", large)
	p := newPair(t, Layout{Shards: 2, Owners: 1, Databases: 1})
	p.space.SetRecycler(nil)
	dropped := func(what func()) int {
		before := p.space.Dropped()
		what()
		return int(p.space.Dropped() - before)
	}
	assert.Zero(t, dropped(func() { p.set("a", v); p.set("b", v); p.set("small", "x") }))
	assert.GreaterOrEqual(t, dropped(func() { p.set("a", v) }), large, "overwritten with a large value")
	assert.GreaterOrEqual(t, dropped(func() { p.set("a", "x") }), large, "overwritten with a small value")
	assert.GreaterOrEqual(t, dropped(func() { p.del("b") }), large)
	assert.Zero(t, dropped(func() { p.del("a"); p.del("small") }), "freed cells are reused")
	assert.GreaterOrEqual(t, dropped(func() {
		p.set("a", v)
		it, _ := p.space.findAt(0, p.key("a"), p.call(0).Now)
		p.space.appendString(p.call(0), p.key("a"), it, []byte(v))
	}), large, "it has grown out of its memory")

	for i := range 20_000 {
		p.set(fmt.Sprint("k", i), strings.Repeat("v", 500))
	}
	before := p.space.Stats().SlabBytes
	gone := dropped(func() {
		for i := range 20_000 {
			p.del(fmt.Sprint("k", i))
		}
	})
	const refuge = 4 << 10 // a new chunk takes the last records of the fitted class
	assert.Equal(t, before+refuge-p.space.Stats().SlabBytes, gone, "empty chunks")
	p.set("a", v)
	assert.GreaterOrEqual(t, dropped(p.space.Clear), large, "the whole keyspace")
}
