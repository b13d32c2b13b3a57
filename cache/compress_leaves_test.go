package cache

import (
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPagesInHashesShrink(t *testing.T) {
	c, plain := newCompressing(t), newTestClient(t)
	both := func(words ...string) { require.True(t, plain.do(words...) == c.do(words...), words[:2]) }
	for i := range 30 {
		both("HSET", rowKey(i), "absexp", "-1", "sldexp", "-1", "data", rows.JSON(i, 700+50*i))
	}
	c.rest()
	assert.Less(t, c.all.Used(), plain.all.Used()/2)

	long := rows.JSON(1, 50_000)
	for _, length := range []int{20_000, longestCompressed, longestLeaf} {
		both("DEL", "row:new")
		both("HSET", "row:new", "absexp", "-1", "data", long[:length])
		assert.Equal(t, length <= longestCompressed, c.item("row:new").memory() < length/2, length)
		both("HINCRBY", "row:new", "hits", "1")
		both("HGETALL", "row:new")
	}
}

const testJobs = 2000

func job(i int) string { return rows.JSON(i, 12) }

// withQueue returns a client with a compressed list of testJobs jobs.
func withQueue(t *testing.T) compressing {
	c := newCompressing(t)
	for i := range testJobs {
		c.do("LPUSH", "queue", job(i))
	}
	raw := c.item("queue").memory()
	c.rest()
	require.Less(t, c.item("queue").memory(), raw/3)
	return c
}

func TestWaitingJobsShrinkAndReturnUnchanged(t *testing.T) {
	c := withQueue(t)
	memory := c.item("queue").memory()
	for i := range testJobs {
		c.do("LPUSH", "queue", job(testJobs+i))
		require.Equal(t, asBulk(job(i)), c.do("RPOP", "queue"))
	}
	assert.InEpsilon(t, memory, c.item("queue").memory(), 0.1)
}

// Otherwise the queues of a full server would not fit into it after a restart.
func TestADrainedListTakesAsMuchMemoryAsANewOne(t *testing.T) {
	c := withQueue(t)
	c.do("LTRIM", "queue", "0", "59")
	drained := c.item("queue").memory()
	c.do("DEL", "queue")
	for i := range 60 {
		c.do("LPUSH", "queue", job(testJobs-60+i))
	}
	assert.InEpsilon(t, drained, c.item("queue").memory(), 0.25)
}

func TestEditsAndCopiesLeaveAListCompressed(t *testing.T) {
	for _, mode := range []Compression{CompressLearned, CompressNone} {
		c := withQueue(t)
		c.all.SetCompression(mode)
		most := c.item("queue").memory() * 11 / 10
		for i := 0; i < testJobs; i += 4 {
			c.do("LSET", "queue", strconv.Itoa(i), "done")
		}
		assert.Less(t, c.item("queue").memory(), most)
		c.do("LREM", "queue", "0", "done")
		for _, name := range []string{"a", "b", "c"} {
			c.do("COPY", "queue", "copy")
			c.do("RENAME", "copy", name)
			assert.Less(t, c.item(name).memory(), most)
		}
	}
}

func TestALongPushLeavesMostOfItsCompressionToSlices(t *testing.T) {
	c, push := withQueue(t), []string{"RPUSH", "queue"}
	for i := range 4 * testJobs {
		push = append(push, job(i))
	}
	c.do(push...)
	memory := c.item("queue").memory()
	owner := c.keys.Owned(slices.Index(c.keys.stores, c.item("queue").d.st))
	for more := true; more; {
		_, more = owner.Compress()
	}
	assert.Less(t, c.item("queue").memory(), memory/2)
}

func TestALoadCompressesAListFromACutThatHasOutlivedItsKeys(t *testing.T) {
	c, loaded := withQueue(t), withQueue(t)
	memory, want := c.item("queue").memory(), c.do("LRANGE", "queue", "0", "-1")
	cut := c.all.Cut()
	c.do("FLUSHALL")
	loaded.do("DEL", "queue")
	for o := range c.keys.stores {
		for done := false; !done; {
			var items Items
			done = cut.Step(o, &items)
			require.NoError(t, loaded.all.Load(&items, c.now))
		}
	}
	assert.InEpsilon(t, memory, loaded.item("queue").memory(), 0.15)
	assert.True(t, want == loaded.do("LRANGE", "queue", "0", "-1"))
}

func TestAnEditedHashWithAPageCountsAsCompressedUntilItCools(t *testing.T) {
	c := newCompressing(t)
	for i := range 30 {
		c.do("HSET", rowKey(i), "data", rows.JSON(i, 1000))
	}
	c.rest()
	live, values := c.all.Live(), c.all.Compressed().Values
	for i := range 30 {
		c.do("HSET", rowKey(i), "data", rows.JSON(i+30, 1000), "hits", "1")
	}
	assert.Zero(t, c.all.Compressed().Values)
	assert.InEpsilon(t, live, c.all.Live(), 0.1)
	c.rest()
	assert.Equal(t, values, c.all.Compressed().Values)
}
