package cache

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestHeadroomEndsBeforeWritesAreRefusedAtACeiling(t *testing.T) {
	for name, tt := range map[string]struct{ keyBytes, valueBytes, mostChunks, stored int }{
		"keys":   {0, 10, 1000, 200},
		"blobs":  {2000, 30_000, 1000, 100},
		"chunks": {0, 4000, 63, 64},
	} {
		c := newTestClient(t)
		key := func(i int) string { return fmt.Sprint("{a}", i, strings.Repeat("k", tt.keyBytes)) }
		own := c.keys.Owned(c.keys.layout.Owner(c.keys.layout.Shard(Slot([]byte("a")))))
		own.LimitKeys(200)
		own.stores[0].slabs.MostChunks, own.stores[0].slabs.Full = tt.mostChunks, 4<<10
		for i := range tt.stored {
			room, near := own.Headroom()
			assert.True(t, near || i <= tt.stored/2, "%s: near after %d", name, i)
			assert.True(t, room >= 0 || i > tt.stored*15/16, "%s: room after %d", name, i)
			assert.True(t, room < 0 || i < tt.stored-1, "%s: room for the last key", name)
			require.Equal(t, "+OK\r\n", c.do("SET", key(i), strings.Repeat("v", tt.valueBytes)), name)
		}
		assert.Equal(t, "-"+ErrMemory+"\r\n", c.do("SET", key(-1), "v"), name)
		assert.Equal(t, ":2\r\n", c.do("DEL", key(0), key(1)), name)
		assert.Equal(t, "+OK\r\n", c.do("SET", key(-1), "v"), name)
	}
}

const elementsRefused = "-OOM a key cannot have more than 2000 elements: remove some, or use several keys\r\n"

func TestAContainerStopsAtItsCeiling(t *testing.T) {
	for add, remove := range map[string]string{
		"RPUSH k %d": "LPOP k", "SADD k %d": "SPOP k", "HSET k %d v": "HDEL k 0", "ZADD k 1 %d": "ZREM k 0",
	} {
		c := newTestClient(t)
		c.keys.stores[0].ceilings.elements = 2000
		grow := func(i int) string { return c.do(strings.Fields(fmt.Sprintf(add, i))...) }
		for i := range 2000 {
			require.NotEqual(t, elementsRefused, grow(i), add)
		}
		assert.Equal(t, elementsRefused, grow(-1), add)
		c.do(strings.Fields(remove)...)
		assert.NotEqual(t, elementsRefused, grow(-1), add)
		assert.Equal(t, elementsRefused, grow(-2), add)
	}
}

func TestAUnionAboveTheCeilingChangesNothing(t *testing.T) {
	c := newTestClient(t)
	c.keys.stores[0].ceilings.elements = 2000
	for i := range 2001 {
		c.do("SADD", fmt.Sprint("s", i%3), fmt.Sprint("m", i))
	}
	c.do("SET", "to", "v")
	before := c.all.Stats().SlabUsed
	assert.Equal(t, elementsRefused, c.do("SUNIONSTORE", "to", "s0", "s1", "s2"))
	assert.Equal(t, elementsRefused, c.do("ZUNIONSTORE", "to", "3", "s0", "s1", "s2"))
	assert.Equal(t, "$1\r\nv\r\n", c.do("GET", "to"))
	for c.all.Free() {
	}
	assert.Equal(t, before, c.all.Stats().SlabUsed)
}
