package cache

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/compress/dictcodec"
	"duva/cache/compress/training"
	"duva/cache/evict/hittest"
	"duva/persist/rdb"
)

// fileOfItems returns an RDB file with encoded items.
func fileOfItems(items []byte) []byte {
	var file bytes.Buffer
	out := rdb.NewWriter(&file, true)
	_, _ = out.Write(append(rdb.AppendHeader(nil, rdb.Header{}), items...)) // a bytes.Buffer never fails
	_ = out.Finish()
	return file.Bytes()
}

// fileOf returns the snapshot of a cut, whose raw values must be strings.
func (c compressing) fileOf(cut *Cut) []byte {
	var (
		b     []byte
		enc   rdb.Encoder
		w     StoredWriter
		items Items
	)
	cut.KeepCompressed()
	for owner := range c.keys.stores {
		for done := false; !done; items.Reset() {
			done = cut.Step(owner, &items)
			for i := items.Cursor(); i.Next(); {
				if b = rdb.AppendSelect(b, i.DB); i.Type.Stored() {
					b = w.Append(b, &enc, &i)
					continue
				}
				require.Equal(c.t, rdb.TypeString, i.Type)
				b = enc.AppendString(b, i.Key, i.Value, i.Deadline)
			}
		}
	}
	return fileOfItems(b)
}

func (c compressing) file() []byte { return c.fileOf(c.all.Cut()) }

// install loads a snapshot as a node does.
func (c compressing) install(r *StoredReader, file []byte) (err error) {
	defer func() { err = errors.Join(err, r.EndFile()) }()
	c.all.AcceptCompressed()
	var items Items
	for in := rdb.NewReader(bytes.NewReader(file), rdb.Options{Stored: true}); ; items.Reset() {
		e, err := in.Next()
		switch {
		case err != nil:
		case e.Kind == rdb.KindEnd:
			c.keys.Owned(0).AdoptDictionaries()
			return nil
		case e.Type.Stored():
			err = r.Add(&items, &e)
		case e.Kind == rdb.KindItem:
			items.Add(e.DB, e.Key, e.Value, e.Deadline)
		}
		if err = cmp.Or(err, c.all.Load(&items, c.now)); err != nil {
			return err
		}
	}
}

// restarted returns another client, which has loaded a snapshot of this one.
func (c compressing) restarted(mode Compression) compressing {
	next := compressing{newTestClient(c.t), new(Trainer)}
	next.all.SetCompression(mode)
	require.NoError(c.t, next.install(new(StoredReader), c.file()))
	return next
}

// restAfterLoad is rest, which also waits until no further snapshot is expected.
func (c compressing) restAfterLoad() {
	for range loadPause {
		c.passSecond()
	}
	c.rest()
}

func (c compressing) state() uint64 { return stateOfAll(c.keys) }

func stateOfAll(keys *Keyspace) (sum uint64) {
	var items Items
	cut := keys.All().Cut()
	for owner := range keys.stores {
		for done := false; !done; items.Reset() {
			done = cut.Step(owner, &items)
			sum += items.State()
		}
	}
	return sum
}

// hasWorked reports whether the keyspace has tried to compress any value.
func (c compressing) hasWorked() bool {
	return slices.ContainsFunc(c.keys.stores, func(st *store) bool { return st.compression.encoder != nil })
}

// dictionaries returns those of all records.
func (c compressing) dictionaries() []*dictcodec.Dictionary {
	all := map[*dictcodec.Dictionary]bool{}
	for _, st := range c.keys.stores {
		for _, slot := range st.compression.slots {
			all[slot.dictionary] = true
		}
	}
	delete(all, nil)
	return slices.Collect(maps.Keys(all))
}

func (c compressing) useDictionary(d *dictcodec.Dictionary) {
	for _, st := range c.keys.stores {
		st.compression.plan = training.Uniform(d)
	}
}

// dictionaryFor returns a small dictionary of some records from one on.
func dictionaryFor(records *hittest.Records, first int) *dictcodec.Dictionary {
	var samples [][]byte
	for i := range 8 {
		samples = append(samples, []byte(records.JSON(first+i, 32)))
	}
	return dictcodec.Train(samples, 2<<10, nil)
}

func TestASnapshotBringsValuesAsTheyWereWithAndWithoutCompression(t *testing.T) {
	c := newCompressing(t)
	c.useDictionary(dictionaryFor(rows, 0))
	for i := range 20 {
		id := strconv.Itoa(i)
		c.do("SET", "text:"+id, rows.JSON(i, 32), "EX", "1000")
		c.do("JSON.SET", "doc:"+id, "$", rows.JSON(i, 32))
		c.do("HSET", "hash:"+id, "7", "-300", "data", rows.JSON(i, 32))
		c.do("HSET", "page:"+id, "absexp", "-1", "data", strings.Repeat(rows.JSON(i, 32), 30))
	}
	for i := range 2 * testJobs {
		c.do("LPUSH", "queue", job(i))
	}
	for _, mode := range []Compression{CompressLearned, CompressNone} {
		next := c.restarted(mode)
		assert.False(t, next.hasWorked())
		assert.Equal(t, c.all.Compressed(), next.all.Compressed())
		assert.Equal(t, c.state(), next.state())
		assert.Equal(t, asBulk("hashtable"), next.do("OBJECT", "ENCODING", "page:1"))
	}
	assert.Less(t, len(c.file()), c.all.Compressed().Raw/2)
}

func TestSurveysBetweenTheSnapshotsOfShardsCompressNothingAgain(t *testing.T) {
	simtest.Slow(t)
	c, next, orders := newCompressing(t), newCompressing(t), hittest.NewRecords(2)
	for i := range 2 * testRows {
		c.do("SET", rowKey(i), rows.JSON(i, 32))
		c.do("SET", fmt.Sprint("order:", i), orders.JSON(i, 32))
	}
	c.rest()
	require.Len(t, c.dictionaries(), 2)
	var r StoredReader
	for shard := range c.keys.layout.Shards {
		require.NoError(t, next.install(&r, c.fileOf(c.all.CutShard(shard))))
		next.passSecond()
	}
	next.restAfterLoad()
	assert.False(t, next.hasWorked())
	assert.Len(t, next.dictionaries(), 2)

	for prefix, records := range map[string]*hittest.Records{"row:": rows, "order:": orders} {
		next.do("SET", prefix+"9999", records.JSON(9999, 32))
		assert.True(t, next.item(prefix+"1").dictionary() == next.item(prefix+"9999").dictionary(), prefix)
	}
}

func TestALoadRepeatsNoTraining(t *testing.T) {
	c := newCompressing(t)
	c.useDictionary(dictionaryFor(rows, 0))
	for i := range testRows {
		c.do("SET", rowKey(i), rows.JSON(i, 32))
	}
	next := c.restarted(CompressLearned)
	next.restAfterLoad()
	assert.Equal(t, 1, next.trainer.core.Trainings(), "SetCompression counts as one")
}

func TestASecondDatabaseKeepsItsLoadedDictionary(t *testing.T) {
	simtest.Slow(t)
	c := withRows(t)
	c.do("SWAPDB", "0", "1")
	for i := range 30_000 {
		c.do("INCR", fmt.Sprint("hits:", i))
	}
	next := c.restarted(CompressLearned)
	next.restAfterLoad()
	assert.False(t, next.hasWorked())
	next.do("SET", rowKey(testRows), rows.JSON(testRows, 32))
	assert.True(t, next.item(rowKey(testRows)).dictionary().Loaded())
}

func TestALoadedDictionaryIsReplacedWhenTheValuesChange(t *testing.T) {
	simtest.Slow(t)
	c, deployed := withRows(t).restarted(CompressLearned), hittest.NewRecords(2)
	c.restAfterLoad()
	ratio := c.ratio()
	for i := range testRows {
		c.do("SET", rowKey(i), deployed.JSON(i, 32))
	}
	c.rest()
	assert.Greater(t, c.ratio(), 0.8*ratio)
	assert.False(t, slices.ContainsFunc(c.dictionaries(), (*dictcodec.Dictionary).Loaded))
}

func TestAfterALoadBitmapsStayRawAndWaitingValuesShrink(t *testing.T) {
	c := withRows(t)
	c.all.SetCompression(CompressNone)
	c.do("SETBIT", "row:seen", "800000", "1")
	c.do("SET", "row:late", rows.JSON(1, 32))
	next := c.restarted(CompressLearned)
	next.restAfterLoad()
	assert.Zero(t, next.item("row:seen").savedBytes())
	assert.Positive(t, next.item("row:late").savedBytes())
}

func TestValuesInUseTakeNoMoreMemoryAfterALoad(t *testing.T) {
	c := newCompressing(t)
	c.useDictionary(dictionaryFor(rows, 0))
	for i := range 30 {
		page := strings.Repeat(rows.JSON(i, 32), 30)
		c.do("SET", rowKey(i), page)
		c.do("SETRANGE", rowKey(i), "0", page+"x")
		c.do("HSET", "h"+rowKey(i), "data", page)
		c.do("HSET", "h"+rowKey(i), "data", page+"x")
	}
	require.Zero(t, c.all.Compressed().Values)
	next := c.restarted(CompressNone)
	assert.Less(t, next.all.Live(), c.all.Live()*11/10)
	assert.Equal(t, c.state(), next.state())
}

func TestASnapshotHasNoBytesOfDeletedValuesBehindCompressedOnes(t *testing.T) {
	c := newCompressing(t)
	for i := range 8000 {
		c.do("SET", fmt.Sprint("old", i), strings.Repeat("\xaa", i/10))
	}
	for i := range 8000 {
		if i%16 != 0 { // the others keep the chunks
			c.do("DEL", fmt.Sprint("old", i))
		}
	}
	c.useDictionary(dictionaryFor(rows, 0))
	for i := range 400 {
		c.do("SET", rowKey(i), rows.JSON(i, 32))
		c.do("RPUSH", "queue", job(i))
	}
	for i := 0; i < 8000; i += 16 {
		c.do("DEL", fmt.Sprint("old", i))
	}
	for _, st := range c.keys.stores {
		st.slabs.Scramble()
	}
	assert.False(t, bytes.Contains(c.file(), bytes.Repeat([]byte{0xaa}, 5)))
}

func TestTheDictionariesOfManyLeadersAreReducedWithoutGrowth(t *testing.T) {
	simtest.Slow(t)
	const leaders = 40
	for _, alike := range []bool{true, false} {
		c := newCompressing(t)
		for leader := range leaders {
			records := rows
			if !alike {
				records = hittest.NewRecords(uint64(leader))
			}
			c.useDictionary(dictionaryFor(records, 8*leader))
			for i := range 200 {
				c.do("SET", rowKey(200*leader+i), records.JSON(i, 32))
			}
		}
		next := c.restarted(CompressLearned)
		require.Len(t, next.dictionaries(), leaders)
		next.passSecond()
		before := next.all.Compressed()
		next.restAfterLoad()
		after := next.all.Compressed()
		assert.Equal(t, before.Raw, after.Raw, "no value becomes raw")
		assert.LessOrEqual(t, after.Stored+after.DictionaryBytes, before.Stored+before.DictionaryBytes)
		assert.Equal(t, alike, len(next.dictionaries()) < leaders-4)
		assert.Equal(t, c.state(), next.state())
	}
}

func TestValuesBeyondTheSlotsForDictionariesAreDecoded(t *testing.T) {
	simtest.Slow(t)
	c, next, text := newCompressing(t), newCompressing(t), dictionaryFor(rows, 0).Append(nil)
	var r StoredReader
	var want uint64
	for i := range dictionarySlots + 4 {
		d, err := dictcodec.Parse(strconv.AppendInt(text, int64(i), 10))
		require.NoError(t, err)
		c.do("FLUSHALL")
		c.useDictionary(d)
		c.do("SET", fmt.Sprint("{a}text", i), rows.JSON(i, 32))
		c.do("HSET", fmt.Sprint("{a}page", i), "data", strings.Repeat(rows.JSON(i, 32), 30))
		want += c.state()
		require.NoError(t, next.install(&r, c.file()))
	}
	assert.Equal(t, 2*loadedSlots, next.all.Compressed().Values)
	assert.Equal(t, want, next.state())
}
