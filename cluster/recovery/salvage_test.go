package recovery

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cache/evict/hittest"
	"duva/cluster/node"
	"duva/persist/rdb"
	"duva/persist/vfs"
)

type memoryFile struct {
	vfs.File
	content []byte
}

func (f memoryFile) ReadAt(p []byte, from int64) (int, error) {
	return bytes.NewReader(f.content).ReadAt(p, from)
}

// compressedSnapshot has a list in several items, and then strings with a TTL in database 1.
func compressedSnapshot(t *testing.T, elements, rows int) []byte {
	var list, texts cache.Items
	records := hittest.NewRecords(1)
	for i := range elements {
		if i == 0 {
			list.AddContainer(0, []byte("the-list"), rdb.TypeList, 0, 0, 0)
		}
		list.AddElement(&rdb.Element{Text: []byte(records.JSON(i, 16))})
	}
	for i := range rows {
		texts.Add(1, []byte("row:"+strconv.Itoa(i)), []byte(records.JSON(i, 16)), 7e12)
	}
	var stored cache.StoredWriter
	b := rdb.AppendHeader(nil, rdb.Header{})
	for db, items := range []*cache.Items{&list, &texts} {
		b = rdb.AppendSelect(b, db)
		cut := compressedCut(t, items)
		for done := false; !done; {
			items.Reset()
			done = cut.Step(0, items)
			for c := items.Cursor(); c.Next(); {
				require.True(t, c.Type.Stored(), "%s is not compressed", c.Key)
				b = stored.Append(b, new(rdb.Encoder), &c)
			}
		}
	}
	return sealed(t, b)
}

func compressedCut(t *testing.T, items *cache.Items) *cache.Cut {
	space := cache.NewKeyspace(cache.Layout{Shards: 1, Owners: 1, Databases: 2, HashKey: [2]uint64{1e18, 7e18 + 1}}).All()
	require.NoError(t, space.Load(items, 1))
	space.SetCompression(cache.CompressLearned)
	var trainer cache.Trainer
	for range 4 {
		for more := true; more; more = trainer.Step(nil) {
			space.Visit(&trainer)
		}
		for more := true; more; {
			_, more = space.Compress()
		}
	}
	cut := space.Cut()
	cut.KeepCompressed()
	return cut
}

func sealed(t *testing.T, parts []byte) []byte {
	var file bytes.Buffer
	w := rdb.NewWriter(&file, true)
	_, _ = w.Write(parts) // Finish returns the error, too
	require.NoError(t, w.Finish())
	return file.Bytes()
}

// recovered returns the values that --recover saves from a snapshot, their databases and deadlines, and the problems.
func recovered(t *testing.T, snapshot []byte) (values, places map[string]string, problems string) {
	shard, err := node.NewOffline(node.Shape{Databases: 16}, node.Whole)
	require.NoError(t, err)
	defer shard.Close()
	r := recovery{progress: progress{to: io.Discard}}
	file := dump{File: memoryFile{content: snapshot}, size: int64(len(snapshot))}
	_, err = r.salvage(file, "1.rdb", shard.Install)
	require.NoError(t, err)
	var out bytes.Buffer
	require.NoError(t, shard.Dump(&out))
	values, places = map[string]string{}, map[string]string{}
	in := rdb.NewReader(&out, rdb.Options{Containers: true, Modules: cache.LoadsModule})
	for e, err := in.Next(); err != io.EOF; e, err = in.Next() {
		require.NoError(t, err)
		if e.Kind != rdb.KindItem {
			continue
		}
		value := bytes.Clone(e.Value)
		for el, err := in.Element(); err == nil; el, err = in.Element() {
			value = append(append(value, el.Text...), el.Value...)
		}
		values[string(e.Key)], places[string(e.Key)] = string(value), fmt.Sprint(e.DB, e.Deadline)
	}
	return values, places, strings.Join(r.problems, "\n")
}

func damaged(file []byte, offset int, masks ...byte) []byte {
	file = bytes.Clone(file)
	for i, mask := range masks {
		file[offset+i] ^= mask
	}
	return file
}

func TestOneFlippedBitCostsNoKey(t *testing.T) {
	requireRepairs(t, 100, func(random *rand.Rand) byte { return 1 << random.IntN(8) })
}

func TestOneDamagedByteCostsNoKey(t *testing.T) {
	requireRepairs(t, 10, func(random *rand.Rand) byte { return byte(1 + random.IntN(255)) })
}

// requireRepairs damages one byte of a snapshot in each round, and requires that all keys are recovered.
func requireRepairs(t *testing.T, rounds int, mask func(*rand.Rand) byte) {
	released, err := os.ReadFile("../../cache/testdata/stored/version-1.rdb")
	require.NoError(t, err)
	want, wantPlaces, _ := recovered(t, released)
	require.NotEmpty(t, want)
	random := rand.New(rand.NewPCG(1, 2))
	for range rounds {
		offset := random.IntN(len(released))
		got, places, problems := recovered(t, damaged(released, offset, mask(random)))
		require.Equal(t, len(want), len(got), problems)
		require.Equal(t, want, got)
		require.Equal(t, wantPlaces, places)
		require.Contains(t, problems, fmt.Sprintf("damaged byte at offset %d,", offset))
	}
}

func TestAFlippedBitThatCannotBeLocatedCostsOneKey(t *testing.T) {
	simtest.Slow(t)
	file := compressedSnapshot(t, 0, 3000)
	want, _, _ := recovered(t, file)
	file = damaged(file, len(file)-2, 0xff, 0xff)
	random := rand.New(rand.NewPCG(1, 2))
	var losses []int
	for range 100 {
		got, _, _ := recovered(t, damaged(file, random.IntN(len(file)), 1<<random.IntN(8)))
		lost := 0
		for key, value := range want {
			if saved, ok := got[key]; ok {
				require.Equal(t, value, saved)
			} else {
				lost++
			}
		}
		losses = append(losses, lost)
	}
	slices.Sort(losses)
	t.Log("lost keys:", losses)
	assert.Equal(t, 1, losses[len(losses)/2])
}

func TestADamagedPartCostsItsWholeContainerAndNoOtherKey(t *testing.T) {
	simtest.Slow(t)
	file, name := compressedSnapshot(t, 10_000, 3000), []byte("the-list")
	require.Greater(t, bytes.Count(file, name), 2)
	want, wantPlaces, _ := recovered(t, file)
	delete(want, string(name))
	delete(wantPlaces, string(name))
	withDictionary := bytes.Index(file, name) + 1
	second := withDictionary + bytes.Index(file[withDictionary:], name)
	for _, part := range []int{withDictionary, second, bytes.LastIndex(file, name)} {
		got, places, problems := recovered(t, damaged(file, part+100, 0xff, 0xff))
		require.Equal(t, len(want), len(got), problems)
		assert.Equal(t, want, got)
		assert.Equal(t, wantPlaces, places)
		assert.Contains(t, problems, `key "the-list" of database 0 in 1.rdb was left out`)
	}
}

func TestUnusableItemsAfterADamagedOneDoNotCostTheEarlierKeys(t *testing.T) {
	var enc rdb.Encoder
	head := enc.AppendString(rdb.AppendHeader(nil, rdb.Header{}), []byte("a"), []byte("v"), 0)
	head = enc.AppendStored(head, []byte("b"), rdb.TypeStored, nil, nil, 0)
	head[len(head)-1]++
	for rest, keys := range map[string]int{"\x00\x01c\x00": 2, "\x00\x01c\x00\x70": 1, "\x00\x01a\x00": 1} {
		got, _, _ := recovered(t, sealed(t, append(head, rest...)))
		assert.Len(t, got, keys, "%q", rest)
		assert.Equal(t, "v", got["a"])
	}
}

// snapshotInBlocks returns a snapshot of compressed strings, and the number of keys in its largest block.
func snapshotInBlocks(t *testing.T, rows int) (file []byte, most int) {
	var items cache.Items
	records := hittest.NewRecords(1)
	for i := range rows {
		items.Add(0, []byte("row:"+strconv.Itoa(i)), []byte(records.JSON(i, 16)), 0)
	}
	cut := compressedCut(t, &items)
	cut.UseBlocks()
	var stored cache.StoredWriter
	b := rdb.AppendSelect(rdb.AppendHeader(nil, rdb.Header{}), 0)
	for done := false; !done; {
		items.Reset()
		done = cut.Step(0, &items)
		if items.BlockKeys() > 0 {
			b, most = stored.AppendBlock(b, &items), max(most, items.BlockKeys())
		}
	}
	return sealed(t, b), most
}

// blockOffsets returns the offset of each block in a file.
func blockOffsets(t *testing.T, file []byte) (offsets []int) {
	in := rdb.NewReader(bytes.NewReader(file), rdb.Options{Containers: true, Modules: cache.LoadsModule, Stored: true})
	for e, err := in.Next(); err != io.EOF; e, err = in.Next() {
		if require.NoError(t, err); e.Kind == rdb.KindBlock {
			offsets = append(offsets, int(e.Offset))
		}
	}
	return offsets
}

func TestADamagedDictionaryCostsNoOtherBlock(t *testing.T) {
	const rows = 3000
	file, most := snapshotInBlocks(t, rows)
	require.Less(t, most, rows/2)
	all, _, _ := recovered(t, file)
	for _, offset := range blockOffsets(t, file)[:3] {
		broken := damaged(file, offset+100, 0xff, 0xff)
		standard, _, _ := converted(t, broken)
		for _, snapshot := range [][]byte{broken, standard} {
			rest, _, problems := recovered(t, snapshot)
			require.GreaterOrEqual(t, len(rest), rows-most, problems)
			for key, value := range rest {
				require.Equal(t, all[key], value, key)
			}
		}
	}
}

func TestAFlippedBitInEachBlockCostsNoKey(t *testing.T) {
	file, _ := snapshotInBlocks(t, 3000)
	want, _, _ := recovered(t, file)
	random, offsets := rand.New(rand.NewPCG(1, 2)), blockOffsets(t, file)
	require.Greater(t, len(offsets), 3)
	for i, end := range offsets[1:] {
		const framing = 16 // more than the bytes before or after a block's value
		file = damaged(file, offsets[i]+framing+random.IntN(end-offsets[i]-2*framing), 1<<random.IntN(8))
	}
	got, _, problems := recovered(t, damaged(file, len(file)-1, 0xff))
	require.Equal(t, len(want), len(got), problems)
	assert.Equal(t, want, got)
	assert.Equal(t, len(offsets), strings.Count(problems, "was corrected"))
}
