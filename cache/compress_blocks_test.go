package cache

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// mirrored is a client with compression, whose replies must be those of one without.
type mirrored struct {
	compressing
	plain *testClient
}

func newMirrored(t *testing.T) mirrored { return mirrored{newCompressing(t), newTestClient(t)} }

// decodedBy runs a command, and returns the bytes that it has read from compressed leaves.
func (c mirrored) decodedBy(words ...string) (bytes int) {
	for _, st := range c.keys.stores {
		st.containers.decoded = 0
	}
	want, got := c.plain.do(words...), c.do(words...)
	require.True(c.t, want == got || words[0] == "HRANDFIELD", "%.40q: %.80q", words, got)
	for _, st := range c.keys.stores {
		bytes += st.containers.decoded
	}
	return bytes
}

func TestCommandsBesideALongFieldDoNotDecodeIt(t *testing.T) {
	c := newMirrored(t)
	for i := range 20 { // the name decides where the long field lies among the others
		c.decodedBy("HSET", rowKey(i), "absexp", "-1", "sldexp", "1200", "data"+strconv.Itoa(i), rows.JSON(i, 1000))
	}
	c.rest()
	for i := range 20 {
		names := strings.NewReplacer("key", rowKey(i), "data", "data"+strconv.Itoa(i))
		require.Greater(t, c.decodedBy("HVALS", rowKey(i)), 16<<10)
		for _, line := range []string{"HMGET key absexp sldexp absent", "HEXISTS key data", "HSTRLEN key data",
			"HKEYS key", "HSCAN key 0 NOVALUES", "HRANDFIELD key 3", "HTTL key FIELDS 1 data", "HSETNX key data x",
			"HPERSIST key FIELDS 1 data", "HSETEX key FNX FIELDS 1 data x",
			"HDEL key absexp sldexp", "HINCRBY key hits 1", "HSET key state done", "COPY key copy REPLACE",
			"HDEL key data", "HGETALL key"} {
			assert.Less(t, c.decodedBy(strings.Fields(names.Replace(line))...), 500, line)
		}
		c.decodedBy("HGETALL", "copy")
	}
}

func TestACounterAmongManyFieldsWarmsOnlyItsLeaf(t *testing.T) {
	c := newMirrored(t)
	for i := range 2000 {
		c.decodedBy("HSET", rowKey(i/400), strconv.Itoa(i), job(i), "hits", "0")
	}
	c.rest()
	assert.Less(t, c.decodedBy("HKEYS", rowKey(0)), c.decodedBy("HVALS", rowKey(1))*3/4)
	require.Positive(t, c.decodedBy("HINCRBY", rowKey(2), "hits", "1"))
	assert.LessOrEqual(t, int(c.item(rowKey(2)).rawWarm().bytes), sharedLeaf+warmOverhead)
}

func TestCancellingAJobDecodesFewLeavesOfItsQueue(t *testing.T) {
	c, r := newMirrored(t), rand.New(rand.NewPCG(1, 2))
	ids := make([]string, 15_000)
	for i := range ids {
		ids[i] = fmt.Sprintf("%016x-job%016x", r.Uint64(), r.Uint64())
		c.decodedBy("RPUSH", "queue", ids[i])
	}
	c.rest()
	all := c.all.Compressed().Raw
	require.Greater(t, all, 36*len(ids))
	cancel := func(key string, i int) {
		last := ids[len(ids)-i]
		decoded := c.decodedBy("LPOS", key, last) + c.decodedBy("LINSERT", key, "BEFORE", "absent", "x") +
			c.decodedBy("LREM", key, "1", last) + c.decodedBy("LREM", key, "-1", ids[i])
		assert.Less(t, decoded/4, all/3, "%s %d", key, i)
	}
	cancel("queue", 100)

	figures := c.all.Compressed()
	c.compressing = c.restarted(CompressNone)
	assert.Equal(t, figures.Stored, c.all.Compressed().Stored)
	cancel("queue", 200)

	absent := c.decodedBy("LPOS", "queue", "absent")
	c.decodedBy("COPY", "queue", "copy")
	assert.Equal(t, absent, c.decodedBy("LPOS", "copy", "absent"))
	cancel("copy", 300)
}

func TestCommandsBesideLongElementsDoNotDecodeThem(t *testing.T) {
	c := newMirrored(t)
	for i := range 30 {
		c.decodedBy("RPUSH", "pages", rows.JSON(i, 800))
	}
	c.rest()
	for _, line := range []string{"LPOS pages x", "LREM pages -1 x", "LTRIM pages 2 -3", "LPUSH pages x", "LPOP pages",
		"RPUSH pages x", "LINSERT pages BEFORE x y", "RPOP pages 2"} {
		assert.Zero(t, c.decodedBy(strings.Fields(line)...), line)
	}
	assert.Positive(t, c.decodedBy("LREM", "pages", "0", rows.JSON(9, 800)))
	c.decodedBy("LRANGE", "pages", "0", "-1")
}
