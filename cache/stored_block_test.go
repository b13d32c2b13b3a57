package cache

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/compress/dictcodec"
	"duva/cache/compress/dictsnapshot"
	"duva/cache/evict/lhd"
	"duva/persist/rdb"
)

// blockFile returns a dump with blocks and hints. The raw values must be strings.
func (c compressing) blockFile() []byte {
	var (
		w     StoredWriter
		items Items
	)
	cut := c.all.Cut()
	cut.KeepUses(c.now)
	cut.KeepCompressed()
	cut.UseBlocks()
	cut.KeepHints()
	b := w.AppendHints(nil, cut)
	for owner := range c.keys.stores {
		for done := false; !done; items.Reset() {
			done = cut.Step(owner, &items)
			require.Less(c.t, items.Bytes(), blockBytes+longestCompressed)
			if block, ok := items.Block(); ok {
				b = w.AppendBlock(rdb.AppendSelect(b, block.DB), &items)
			}
			for i := items.Cursor(); i.Next(); {
				enc := rdb.Encoder{Use: i.Use}
				if b = rdb.AppendSelect(b, i.DB); i.Type.Stored() {
					b = w.Append(b, &enc, &i)
				} else {
					b = enc.AppendString(b, i.Key, i.Value, i.Deadline)
				}
			}
		}
	}
	return fileOfItems(b)
}

// loadBlocks loads a file as a node does.
func (c compressing) loadBlocks(file []byte, trusted bool) error {
	c.all.AcceptCompressed()
	var r StoredReader
	layout := c.all.Layout()
	for in := rdb.NewReader(bytes.NewReader(file), rdb.Options{Stored: true}); ; {
		parts := make([]Items, layout.Owners)
		e, err := in.Next()
		items := &parts[layout.Owner(int(layout.Key(e.Key).Shard))]
		switch items.Use = e.Use; {
		case err != nil:
		case e.Kind == rdb.KindEnd:
			c.keys.Owned(0).AdoptModel(r.Model())
			return r.EndFile()
		case e.Kind == rdb.KindBlock:
			from := BlockSource{Trusted: trusted, ExpiredBy: c.now}
			err = r.AddBlock(&e, from, layout, func(owner int) *Items { return &parts[owner] })
		case e.Type.Stored():
			err = r.Add(items, &e)
		case e.Kind == rdb.KindItem:
			items.Add(e.DB, e.Key, e.Value, e.Deadline)
		}
		for owner := range parts {
			if _, hasBlock := parts[owner].Block(); hasBlock || parts[owner].Len() > 0 || e.Type.Stored() {
				err = cmp.Or(err, c.keys.Owned(owner).Load(&parts[owner], c.now))
			}
		}
		if err != nil {
			return err
		}
	}
}

func compressingIn(t testing.TB, layout Layout) compressing {
	c := newCompressing(t)
	c.keys = NewKeyspace(layout)
	c.all = c.keys.All()
	return c
}

func TestBlocksLoadWholeIntoAnyLayout(t *testing.T) {
	want := withEachForm(t)
	want.do("HSET", "wide", "a", strings.Repeat("long", 100))
	want.do("SET", strings.Repeat("long key", 200), "v")
	want.do("SET", "long", strings.Repeat(rows.JSON(0, 32), 500))
	want.all.SetCompression(CompressNone)
	want.do("MSET", "number", "-17", "empty", "", "raw", "text", "", "no name")
	want.do("SWAPDB", "0", "3")
	want.all.SetCompression(CompressAll)
	for i := range 500 {
		want.do("SET", rowKey(i), rows.JSON(i, 8), "EX", fmt.Sprint(1000+i))
	}
	file := want.blockFile()
	for _, layout := range []Layout{want.keys.layout, {Shards: 16, Owners: 3}, {Shards: 5, Owners: 2}, {Shards: 1, Owners: 1}} {
		for _, trusted := range []bool{true, false} {
			layout.Databases = 16
			got := compressingIn(t, layout)
			require.NoError(t, got.loadBlocks(file, trusted))
			assert.Equal(t, want.state(), got.state())
			assert.Equal(t, want.all.Compressed().Raw, got.all.Compressed().Raw)
			got.do("SWAPDB", "0", "3")
			assert.Equal(t, asBulk("int"), got.do("OBJECT", "ENCODING", "number"))
			assert.Equal(t, asBulk("hashtable"), got.do("OBJECT", "ENCODING", "wide"))
		}
	}
	decoded := newCompressing(t)
	require.NoError(t, decoded.loadDecoded(file))
	assert.Equal(t, want.state(), decoded.state())
}

// A value can be a thousand times as long as its record.
func TestABlockEndsBeforeItsValuesAreTooLongToCheck(t *testing.T) {
	c := newCompressing(t)
	c.all.SetCompression(CompressAll)
	for i := range 6 {
		c.do("SET", fmt.Sprint("{a}", i), strings.Repeat("x", 900_000))
	}
	got := newCompressing(t)
	require.NoError(t, got.loadBlocks(c.blockFile(), false))
	assert.Equal(t, c.state(), got.state())
}

func TestALoadInTheOrderOfThePagesMakesNoMoreOfThem(t *testing.T) {
	layout := Layout{Shards: 1, Owners: 1, Databases: 1}
	c, ordered := compressingIn(t, layout), compressingIn(t, layout)
	c.all.AcceptCompressed()
	for i := range 20_000 {
		c.do("SET", rowKey(i), "v")
	}
	require.NoError(t, ordered.loadBlocks(c.blockFile(), true))
	assert.Equal(t, c.state(), ordered.state())
	st := ordered.keys.stores[0]
	assert.NotZero(t, st.compression.pageDepth.depth)
	assert.InEpsilon(t, c.keys.stores[0].pages.live, st.pages.live, 0.02)
}

var lhdForBlocks = Eviction{Order: LeastHitDensity, Samples: 5, Dense: true, Limit: 1 << 20}

// withLHDHistory returns a client whose keys have many different states, and whose policy remembers deleted keys.
func withLHDHistory(t *testing.T) compressing {
	c := newCompressing(t)
	c.all.SetCompression(CompressAll)
	c.all.SetEviction(lhdForBlocks)
	for _, st := range c.keys.stores {
		st.lhd.evicted = true
	}
	for i := range 4000 {
		c.do("SET", rowKey(i%700), "value")
		c.do("GET", rowKey(i*i%700))
		c.do("DEL", rowKey(i*7%1500))
	}
	return c
}

// lhdView is what LHD knows, independent of the current tick.
type lhdView struct {
	states          map[string][2]uint32
	history, counts []byte
}

func (c compressing) lhdView() lhdView {
	model := c.keys.stores[0].lhd.shared
	v := lhdView{states: map[string][2]uint32{}, counts: model.model.AppendCounts(nil)}
	c.all.eachPlace(AllShards, func(st *store, p *place) {
		state, _ := st.lhd.state(p)
		v.states[string(st.key(p.ref))] = [2]uint32{uint32(state.StoredClass()), state.Age(model.tick())}
	})
	for _, st := range c.keys.stores {
		v.history, _ = st.lhd.history.AppendSlots(v.history, 0, st.lhd.history.Bytes(), model.tick())
	}
	return v
}

func TestOnlyATrustedFileBringsTheModelAndTheHistory(t *testing.T) {
	c := withLHDHistory(t)
	want, file := c.lhdView(), c.blockFile()
	require.NotEmpty(t, bytes.Trim(want.history, "\x00"))
	require.Greater(t, len(slices.Compact(slices.SortedFunc(maps.Values(want.states), func(a, b [2]uint32) int {
		return slices.Compare(a[:], b[:])
	}))), 20)
	load := func(layout Layout, trusted bool) lhdView {
		next := compressingIn(t, layout)
		next.all.SetEviction(lhdForBlocks)
		require.NoError(t, next.loadBlocks(file, trusted))
		got := next.lhdView()
		assert.Equal(t, want.states, got.states)
		assert.Equal(t, trusted, len(bytes.Trim(got.counts, "\x00")) > 0)
		return got
	}
	layout := c.keys.layout
	assert.Equal(t, want.history, load(layout, true).history)
	assert.Empty(t, load(layout, false).history)
	layout.Owners--
	assert.Empty(t, load(layout, true).history, "other owners have other keys")
	layout.Owners, layout.HashKey = layout.Owners+1, [2]uint64{7, 8}
	assert.Empty(t, load(layout, true).history, "another hash key gives other slots")
}

// blockValue returns the value of a block with the given records, after change has altered the block.
func blockValue(change func(*dictsnapshot.Block), records ...dictsnapshot.Record) []byte {
	b := dictsnapshot.Block{Dictionaries: []*dictcodec.Dictionary{testPlan().For(0, nil)}, Policy: lhd.StoredVersion}
	for i := range records {
		b.Add(&records[i])
	}
	if change != nil {
		change(&b)
	}
	return append(new(dictsnapshot.Writer).Block(&b), b.Body...)
}

func fileOfBlock(value []byte) []byte {
	return fileOfItems(new(rdb.Encoder).AppendStored(nil, nil, rdb.TypeBlock, nil, value, 0))
}

func recordOf(form dictsnapshot.Form, raw []byte) dictsnapshot.Record {
	return dictsnapshot.Record{Key: []byte("k"), Form: form, Piece: compressedPiece(raw), Deadline: 9e12,
		Use: rdb.Use{Idle: 5, Freq: 7, Ticks: 300, HasIdle: true, HasFreq: true, HasTicks: true}, Class: 200}
}

func TestMalformedBlocksFailTheLoad(t *testing.T) {
	good := recordOf(dictsnapshot.String, []byte("some text"))
	altered := func(change func(*dictsnapshot.Record)) []byte {
		r := good
		change(&r)
		return blockValue(nil, r)
	}
	newer := blockValue(func(b *dictsnapshot.Block) { b.Dictionaries = nil })
	newer[2]++
	for i, tt := range []struct {
		value       []byte
		want        string
		onlyChecked bool // a trusted file passes
	}{
		{value: newer, want: "version 2"},
		{value: blockValue(func(b *dictsnapshot.Block) { b.Count++ }, good), want: "malformed"},
		{value: blockValue(func(b *dictsnapshot.Block) { b.Count = 1 << 30 }, good), want: "out of range"},
		{value: blockValue(func(b *dictsnapshot.Block) { b.Body = append(b.Body, 0) }, good), want: "malformed"},
		{value: blockValue(func(b *dictsnapshot.Block) { b.Shards, b.Shard = 16, 16 }, good), want: "out of range"},
		{value: altered(func(r *dictsnapshot.Record) { r.Number = 1 }), want: "malformed"},
		{value: altered(func(r *dictsnapshot.Record) { r.RawLength = 1 << 21 }), want: "malformed"},
		{value: altered(func(r *dictsnapshot.Record) { r.Key = make([]byte, bigKey+1) }), want: "malformed"},
		{value: altered(func(r *dictsnapshot.Record) { r.Deadline = -5 }), want: "malformed"},
		{value: altered(func(r *dictsnapshot.Record) { r.Form = dictsnapshot.List }), want: "malformed"},
		{value: altered(func(r *dictsnapshot.Record) { r.Form, r.Compressed = dictsnapshot.SmallHash, false }), want: "malformed"},
		{altered(func(r *dictsnapshot.Record) { r.RawLength += 1000 }), "do not suit their dictionary", true},
		{altered(func(r *dictsnapshot.Record) { r.Form = dictsnapshot.SmallHash }), "malformed", true},
		{altered(func(r *dictsnapshot.Record) { r.Form = dictsnapshot.Document }), "no JSON document", true},
	} {
		file := fileOfBlock(tt.value)
		assert.ErrorContains(t, newCompressing(t).loadBlocks(file, false), tt.want, i)
		assert.ErrorContains(t, newCompressing(t).loadDecoded(file), tt.want, i)
		assert.Equal(t, tt.onlyChecked, newCompressing(t).loadBlocks(file, true) == nil, i)
	}
	assert.ErrorIs(t, newCompressing(t).loadBlocks(fileOfBlock(blockValue(nil, good, good)), true), errTwice)
	misplaced := blockValue(func(b *dictsnapshot.Block) {
		b.Shards, b.Shard = 16, int(newCompressing(t).keys.layout.Key(good.Key).Shard^1)
	}, good)
	assert.ErrorIs(t, newCompressing(t).loadBlocks(fileOfBlock(misplaced), false), errOtherShard)
}

// No block crashes a reader, and one that a server loads has the same keys as its standard form.
func FuzzBlocks(f *testing.F) {
	for form, raw := range pieceOfEachForm(f)[:dictsnapshot.List] {
		plain := dictsnapshot.Record{Key: []byte("plain"), Bytes: []byte("12")}
		f.Add(blockValue(nil, recordOf(dictsnapshot.Form(form), raw), plain))
		f.Add(blockValue(func(b *dictsnapshot.Block) { b.Dictionaries = nil }, plain))
	}
	hint := func(kind dictsnapshot.BlockKind, body []byte) {
		f.Add(blockValue(func(b *dictsnapshot.Block) { b.Kind, b.Shards, b.Dictionaries, b.Body = kind, 4, nil, body }))
	}
	hint(dictsnapshot.Model, newSharedModel().stored())
	hint(dictsnapshot.History, append(newCompressing(f).keys.layout.historyHeader(9, 1), "twelve bytes"...))
	f.Fuzz(func(t *testing.T, value []byte) {
		file := fileOfBlock(value)
		trusting, loaded, decoded := newCompressing(t), newCompressing(t), newCompressing(t)
		trusting.all.SetEviction(lhdForBlocks)
		trustErr, loadErr, decodeErr := trusting.loadBlocks(file, true), loaded.loadBlocks(file, false), decoded.loadDecoded(file)
		if loadErr != nil {
			return
		}
		require.NoError(t, cmp.Or(trustErr, decodeErr))
		assert.Equal(t, loaded.state(), trusting.state())
		for _, read := range [][]string{{"GET", "k"}, {"JSON.GET", "k"}, {"HLEN", "k"}, {"PTTL", "k"}, {"GET", "plain"}} {
			require.Equal(t, loaded.do(read...), decoded.do(read...))
		}
	})
}
