package cache

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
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
		own.stores[0].slabs.MaxChunks, own.stores[0].slabs.Full = tt.mostChunks, 4<<10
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

func TestALoadStopsALittleAboveEachCeiling(t *testing.T) {
	const ceiling = 100
	text := func(l *Items, i int) { l.Add(0, fmt.Append(nil, "{a}", i), make([]byte, 4000), 0) }
	element := func(l *Items, i int) {
		l.AddContainer(0, []byte("a"), rdb.TypeList, i, 2*ceiling, 0)
		l.AddElement(&rdb.Element{Text: []byte("v")})
	}
	for name, tt := range map[string]struct {
		lower func(*store)
		add   func(*Items, int)
	}{
		"keys":     {func(st *store) { st.ceilings.keys = ceiling }, text},
		"chunks":   {func(st *store) { st.slabs.MaxChunks, st.slabs.Full = ceiling, 4<<10 }, text},
		"elements": {func(st *store) { st.ceilings.elements = ceiling }, element},
	} {
		c := newTestClient(t)
		for _, st := range c.keys.stores {
			tt.lower(st)
		}
		load := func(from, to int) error {
			var l Items
			for i := from; i < to; i++ {
				tt.add(&l, i)
			}
			return c.all.Load(&l, c.now)
		}
		require.NoError(t, load(0, ceiling+2), name)
		assert.ErrorIs(t, load(ceiling+2, ceiling+4), errOverdrawn, name)
	}
}

func TestPendingEntriesStopAtTheirCeiling(t *testing.T) {
	c := newTestClient(t)
	c.keys.stores[0].ceilings.pending = 6
	for i := range 4 {
		c.do("XADD", "k", fmt.Sprint(i+1), "f", "v")
	}
	const refused = "-OOM a stream cannot have more than 6 pending entries"
	for _, step := range [][2]string{
		{"XGROUP CREATE k a 0", "+OK"},
		{"XGROUP CREATE k b 0", "+OK"},
		{"XREADGROUP GROUP a c STREAMS k >", "4-0"},
		{"XREADGROUP GROUP b c STREAMS k >", refused},
		{"XREADGROUP GROUP b c COUNT 2 STREAMS k k > >", refused},
		{"XREADGROUP GROUP b c COUNT 2 STREAMS k >", "1-0"},
		{"XREADGROUP GROUP b c COUNT 1 STREAMS k >", refused},
		{"XCLAIM k b c 0 3 FORCE", refused},
		{"XNACK k b FAIL IDS 1 3 FORCE", refused},
		{"XREADGROUP GROUP a c STREAMS k >", "*-1"},
		{"XREADGROUP GROUP b c STREAMS k 0", "2-0"},
		{"XCLAIM k b d 0 2", "2-0"},
		{"XREADGROUP GROUP b c COUNT 1 NOACK STREAMS k >", "3-0"},
		{"XACK k a 1", ":1"},
		{"XREADGROUP GROUP b c STREAMS k >", "4-0"},
	} {
		require.Contains(t, c.do(strings.Fields(step[0])...), step[1], step[0])
	}
	assert.Greater(t, c.keys.stores[0].ceilings.pendingFor(&Call{Level: elementsLevel - 1}), int64(mostPending))
}
