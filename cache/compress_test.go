package cache

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/evict/hittest"
	"duva/resp"
)

// compressing is a client whose keyspace learns dictionaries.
type compressing struct {
	*testClient
	trainer *Trainer
}

func newCompressing(t testing.TB) compressing {
	c := compressing{newTestClient(t), new(Trainer)}
	c.all.SetCompression(CompressLearned)
	return c
}

// rest lets seconds pass until nothing is left to do, and all values have cooled.
func (c compressing) rest() {
	for c.passSecond() {
	}
}

// passSecond lets the owners do what a node has them do in a second, and reports whether there was anything.
func (c compressing) passSecond() (busy bool) {
	c.now += 1000
	for o := range c.keys.stores {
		s := c.keys.Owned(o)
		s.Due(c.now, 1, func(int, []byte, Millis) {})
		for more := s.WantsTraining(); more; more = c.trainer.Step(nil) {
			for other := range c.keys.stores {
				c.keys.Owned(other).Visit(c.trainer)
			}
			busy = true
		}
		for s.stores[0].compression.hasWork() {
			s.Compress()
			busy = true
		}
	}
	return busy
}

const testRows = 1000

var rows = hittest.NewRecords(1)

func rowKey(i int) string { return "row:" + strconv.Itoa(i) }

func asBulk(s string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(s), s) }

// withRows returns a client with testRows compressed strings.
func withRows(t testing.TB) compressing { return withRecords(t, rows) }

func withRecords(t testing.TB, records *hittest.Records) compressing {
	c := newCompressing(t)
	for i := range testRows {
		c.do("SET", rowKey(i), records.JSON(i, 32))
	}
	c.rest()
	require.Equal(t, testRows, c.all.Compressed().Values)
	return c
}

func (c compressing) ratio() float64 {
	figures := c.all.Compressed()
	return float64(figures.Raw) / float64(figures.Stored)
}

func TestStringsDocumentsAndHashesShrinkAndReturnUnchanged(t *testing.T) {
	c, plain := newCompressing(t), newTestClient(t)
	both := func(words ...string) { require.Equal(t, plain.do(words...), c.do(words...), words[:2]) }
	for i := range testRows {
		text, id := rows.JSON(i, 24), strconv.Itoa(i)
		both("SET", "text:"+id, text)
		both("JSON.SET", "doc:"+id, "$", text)
		both(append([]string{"HSET", "hash:" + id}, strings.Split(strings.ReplaceAll(text, ":", ","), ",")...)...)
	}
	c.rest()
	assert.Equal(t, 3*testRows, c.all.Compressed().Values)
	assert.Less(t, c.all.Used(), plain.all.Used()/2)
	for _, line := range []string{"GET text:7", "STRLEN text:7", "OBJECT ENCODING text:7", "DUMP text:7",
		"JSON.NUMINCRBY doc:7 $.id 1", "JSON.GET doc:7", "HINCRBY hash:7 n 1", "HGETALL hash:7", "TYPE doc:8"} {
		both(strings.Fields(line)...)
	}
}

func TestLargeValuesAreCompressedUpToTheirLimit(t *testing.T) {
	c := withRows(t)
	long := rows.JSON(1, 50_000)
	for _, length := range []int{resp.OwnedBytes, 400_000, longestCompressed, longestCompressed + 1} {
		c.do("DEL", "row:long")
		c.do("SET", "row:long", long[:length])
		k := c.keys.layout.Key([]byte("row:long"))
		memory := c.all.locate(0, &k).roughMemory()
		assert.Equal(t, length <= longestCompressed, memory < length/2)
		assert.Greater(t, memory, length/20)
		assert.True(t, asBulk(long[:length]) == c.do("GET", "row:long"))
	}
}

func TestTheSweepCompressesALongValueInSlicesAndKeepsTheWritesBetweenThem(t *testing.T) {
	c, long := withRows(t), rows.JSON(1, 16_000)
	k := c.keys.layout.Key([]byte(rowKey(1)))
	st := c.all.store(&k)
	owner := c.keys.Owned(slices.Index(c.keys.stores, st))
	for write, want := range map[string]string{
		"STRLEN row:1":       asBulk(long + "!"),
		"SETRANGE row:1 0 x": asBulk("x" + long[1:] + "!"),
		"SET row:1 7":        asBulk("7"),
		"DEL row:1":          "$-1\r\n",
	} {
		c.do("SET", rowKey(1), long)
		c.do("SETRANGE", rowKey(1), "0", long+"!")
		for range longIdleLimit {
			c.now += 1000
			st.tendCompression(c.now)
		}
		for range len(long) / compressionSlice {
			_, more := owner.Compress()
			require.True(t, more)
		}
		c.do(strings.Fields(write)...)
		c.rest()
		assert.True(t, want == c.do("GET", rowKey(1)), write)
		assert.Equal(t, len(want) > len(long), c.all.Compressed().Values == testRows, write)
	}
}

func TestSmallEditsAndNewNamesLeaveValuesCompressed(t *testing.T) {
	for _, mode := range []Compression{CompressLearned, CompressNone} {
		c := withRows(t)
		c.all.SetCompression(mode)
		c.rest()
		c.all.SetEviction(Eviction{Limit: 2 << 20})
		for i := range testRows {
			c.do("APPEND", rowKey(i), "!")
		}
		assert.GreaterOrEqual(t, c.all.Compressed().Values, testRows*9/10)
		for i := range testRows {
			c.do("SETRANGE", rowKey(i), "0", "[")
			c.do("RENAME", rowKey(i), "old"+rowKey(i))
		}
		assert.Equal(t, testRows, c.all.Compressed().Values)
		assert.Equal(t, asBulk("["+rows.JSON(5, 32)[1:]+"!"), c.do("GET", "oldrow:5"))
		assert.Positive(t, c.all.Compressed().DictionaryBytes)
	}
}

func TestABusyValueStaysRawUntilItsEditsEnd(t *testing.T) {
	c := withRows(t)
	c.do("APPEND", rowKey(1), "!")
	assert.Equal(t, testRows-1, c.all.Compressed().Values)
	c.rest()
	assert.Equal(t, testRows, c.all.Compressed().Values)
}

func TestDictionariesFollowTheFormatOfTheValues(t *testing.T) {
	simtest.Slow(t)
	c := withRows(t)
	bytes := c.all.Compressed().DictionaryBytes
	for format := range uint64(3) {
		records := hittest.NewRecords(2 + format)
		for i := range 3 * testRows {
			if c.do("SET", rowKey(i%testRows), records.JSON(i, 32)); i%200 == 199 {
				c.rest()
			}
		}
		assert.Equal(t, testRows, c.all.Compressed().Values)
		assert.Greater(t, c.ratio(), 0.9*withRecords(t, records).ratio())
		assert.Less(t, c.all.Compressed().DictionaryBytes, 2*bytes, "the old ones are retired")
	}
}

func TestValuesThatDoNotShrinkCostNoMemory(t *testing.T) {
	c, plain := newCompressing(t), newTestClient(t)
	random, value := rand.NewChaCha8([32]byte{}), make([]byte, 800)
	for i := range testRows {
		_, _ = random.Read(value)
		c.do("SET", rowKey(i), string(value))
		plain.do("SET", rowKey(i), string(value))
	}
	c.rest()
	assert.Equal(t, plain.all.Used(), c.all.Used())
}

func TestAHyperLogLogIsNeverCompressed(t *testing.T) {
	c := newTestClient(t)
	c.all.SetCompression(CompressAll)
	c.do("PFADD", "visits", "a", "b")
	_, text, _ := strings.Cut(strings.TrimSuffix(c.do("GET", "visits"), "\r\n"), "\r\n")
	c.do("MSET", "copy", text, "other", "text")
	assert.Equal(t, ":2\r\n", c.do("PFCOUNT", "copy"))
	assert.Equal(t, 1, c.all.Compressed().Values)
}

func TestScriptsCountTheRawSizeOfACompressedValue(t *testing.T) {
	c, plain := withRows(t), newTestClient(t)
	plain.do("SET", rowKey(1), rows.JSON(1, 32))
	k := c.keys.layout.Key([]byte(rowKey(1)))
	assert.Equal(t, plain.all.weight(0, &k, c.now), c.all.weight(0, &k, c.now))
	assert.Equal(t, plain.all.locate(0, &k).formerMemory(), c.all.locate(0, &k).formerMemory())
}

func TestFlushAllDropsTheDictionariesButACutKeepsThem(t *testing.T) {
	c := withRows(t)
	cut := c.all.Cut()
	c.do("FLUSHALL")
	c.rest()
	c.do("SET", rowKey(0), rows.JSON(0, 32))
	assert.Zero(t, c.all.Compressed())

	loaded := withRows(t)
	for i := range testRows {
		loaded.do("RENAME", rowKey(i), "old"+rowKey(i))
	}
	for o := range c.keys.stores {
		for done := false; !done; {
			var items Items
			done = cut.Step(o, &items)
			require.NoError(t, loaded.all.Load(&items, c.now))
		}
	}
	assert.Equal(t, 2*testRows, loaded.all.Compressed().Values, "a load compresses at once")
	assert.Equal(t, asBulk(rows.JSON(9, 32)), loaded.do("GET", rowKey(9)))
}

func TestReadsAndWritesOfCompressedValuesAllocateNothing(t *testing.T) {
	c := withRows(t)
	c.all.SetEviction(Eviction{Limit: 256 << 10}) // a few values become warm, and the others stay cold
	c.do("SET", "row:log", testLog())
	c.do("SET", "row:page", testLog()[:9000])
	many := []string{"MGET"}
	for i := range 200 { // more than the arenas hold
		many = append(many, rowKey(i))
	}
	for _, words := range [][]string{{"GET", "row:1"}, {"GETRANGE", "row:1", "0", "9"}, many,
		{"SET", "row:1", rows.JSON(1, 32)}, {"GETRANGE", "row:log", "900", "909"}, {"GETBIT", "row:page", "50000"}} {
		var args [][]byte
		for _, word := range words {
			args = append(args, []byte(word))
		}
		call := c.call(c.table.Find(args), args, &resp.Reply{Buf: make([]byte, 0, resp.PieceBytes)})
		for range 2 * hotUses {
			c.do(words...)
		}
		assert.Zero(t, testing.AllocsPerRun(5, func() {
			for range 200/len(args) + 1 {
				call.Reply.Buf = call.Reply.Buf[:0]
				c.all.Do(call)
			}
		}), words[0])
	}
}

func TestAnEditedValueDoesNotStayRawInASmallShareOfMemory(t *testing.T) {
	c := withRows(t)
	c.all.SetEviction(Eviction{Limit: 2 << 20})
	c.do("SET", rowKey(1), rows.JSON(1, 4000))
	c.do("SETRANGE", rowKey(1), "5", "x")
	assert.Equal(t, testRows, c.all.Compressed().Values)
}

func TestPoliciesAndPrefixesCountTheCompressedSize(t *testing.T) {
	c := withRows(t)
	for _, fields := range []int{32, 16_000} { // in a cell, and external
		value := rows.JSON(1, fields)
		c.do("DEL", rowKey(1))
		c.do("SET", rowKey(1), value)
		k := c.keys.layout.Key([]byte(rowKey(1)))
		it := c.all.locate(0, &k)
		size := it.sizeTimes(1)
		assert.EqualValues(t, size.Bytes, it.d.st.roughSize(it.pn, it.i, it.s))
		assert.InDelta(t, len(value), size.Bytes+size.SavedBytes, 100)
		assert.Greater(t, size.SavedBytes, size.Bytes)
	}
}
