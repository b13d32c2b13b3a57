package cuckoo

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/internal/sketch/sketchtest"
	"duva/persist/rdb"
)

var words = sketchtest.Words

func numbers(from, to int) (items []string) {
	for i := from; i < to; i++ {
		items = append(items, strconv.Itoa(i))
	}
	return items
}

// The model counts the copies of each item. A filter may count more, but never fewer. The filter "single" gets its
// items one at a time, and must end up with the same bytes as "batch".
func TestFiltersAgreeWithAModel(t *testing.T) {
	for seed := range uint64(12) {
		random, k, model := rand.New(rand.NewPCG(seed, 0)), sketchtest.New(t, Type), map[string]int64{}
		k.Piece, k.Settings.Cuckoo.MaxExpansions = 61*int(seed%2), 1000
		options := words("32 BUCKETSIZE", 1+random.IntN(4), "EXPANSION", seed%3, "MAXITERATIONS", 1+random.IntN(80))
		k.Do(Reserve, append([]string{"single"}, options...)...)
		k.Do(Reserve, append([]string{"batch"}, options...)...)
		for step := range 60 {
			items := make([]string, 2+random.IntN(8))
			for i := range items {
				items[i] = strconv.Itoa(random.IntN(150))
			}
			if step%20 >= 8 {
				for _, item := range slices.Concat(items, numbers(step*10%150, step*10%150+10)) {
					if model[item] > 0 {
						model[item]--
						require.EqualValues(t, 1, k.Do(Delete, "single", item).Int, "seed %d", seed)
						k.Do(Delete, "batch", item)
					}
				}
				continue
			}
			args, length := append(words("batch ITEMS"), items...), len(k.Values["batch"])
			growth := k.Growth(Insert.Growth, args...)
			results := k.Do(Insert.Run, args...).List
			require.Equal(t, len(k.Values["batch"])-length, growth+k.Kept, "seed %d", seed)
			for i, item := range items {
				want := len(k.Values["single"]) + k.Growth(Add.Growth, "single", item)
				if k.Do(Add.Run, "single", item).Err() == "" {
					model[item]++
					require.EqualValues(t, added, results[i].Int)
				}
				require.Len(t, k.Values["single"], want)
			}
			k.Reload("batch", "batch")
			require.Equal(t, k.Values["single"], k.Values["batch"], "seed %d", seed)
		}
		k.Do(Compact, "single")
		total := int64(0)
		for item, copies := range model {
			total += copies
			require.GreaterOrEqual(t, k.Read(Count, "single", item).Int, copies, "seed %d", seed)
			require.True(t, copies == 0 || k.Read(Exists, "single", item).Int == 1, "seed %d", seed)
		}
		slots := k.Values["single"][HeaderBytes:]
		assert.Equal(t, total, k.Read(Info, "single").List[7].Int)
		assert.Len(t, slices.DeleteFunc(slots, func(b byte) bool { return b == 0 }), int(total))
	}
}

func TestABatchThatExceedsItsBudgetChangesNothing(t *testing.T) {
	k := sketchtest.New(t, Type)
	k.Do(Reserve, words("k 1024 EXPANSION 1024")...)
	k.Budget = 1 << 20
	assert.Equal(t, "OOM", k.Do(Insert.Run, words("k ITEMS a b c c c c c")...).Err())
}

func TestLongCommandsPause(t *testing.T) {
	k := sketchtest.New(t, Type)
	k.Do(Reserve, words("k 8192")...)
	k.Do(Reserve, words("full 64 EXPANSION 0 MAXITERATIONS 500")...)
	for i, step := range []struct {
		run  sketchtest.Command
		args []string
	}{
		{Insert.Run, append(words("k ITEMS"), numbers(0, 20_000)...)},
		{Insert.Run, append(words("full ITEMS"), numbers(0, 100)...)},
		{MExists, append(words("k"), numbers(0, 5000)...)},
		{Compact, words("k")},
	} {
		k.Do(step.run, step.args...)
		assert.True(t, k.Sliced, i)
		assert.Less(t, k.Burst, 4000, i)
	}
	assert.EqualValues(t, 1, k.Read(Exists, "k", "19999").Int)
}

func TestDamagedFieldsAreRefused(t *testing.T) {
	k := sketchtest.New(t, Type)
	k.Do(Reserve, words("k 8 EXPANSION 2")...)
	for field, numbers := range [][]uint64{
		{0, 2, 40, 1 << 40}, {0, 3, 8, 1 << 63}, {1 << 63}, {1 << 63}, {0, 3, 256}, {0, 65536}, {3, 65536}, {8},
	} {
		for _, n := range numbers {
			change := func(f []rdb.ModuleField) { f[field].Number = n }
			assert.True(t, sketchtest.Refuses(Type, k.Values["k"], change), "field %d: %d", field, n)
		}
	}
}

func TestFiltersWithoutOptionsLoad(t *testing.T) {
	k := sketchtest.New(t, Type)
	k.Do(Insert.Run, words("k CAPACITY 4 ITEMS a b c d e f")...)
	m := Type.Dump(k.Values["k"])
	m.Version, m.Fields = 3, []rdb.ModuleField{m.Fields[0], m.Fields[1], m.Fields[2], m.Fields[8], m.Fields[10]}
	value, err := Type.Restore(nil, m, nil)
	require.NoError(t, err)
	assert.Equal(t, k.Values["k"], value)
}

func useFilter(t *testing.T, k *sketchtest.Keyspace) {
	for _, item := range numbers(0, 12) {
		if k.Growth(Add.Growth, "k", item) < 1<<16 && k.Do(Add.Run, "k", item).Err() == "" {
			require.EqualValues(t, 1, k.Read(Exists, "k", item).Int)
		}
	}
	k.Do(Delete, "k", "3")
	k.Do(Compact, "k")
}

func FuzzLoadCuckooFilter(f *testing.F) {
	seeds := sketchtest.New(f, Type)
	seeds.Do(Insert.Run, words("k CAPACITY 4 ITEMS a b c d e f")...)
	sketchtest.FuzzLoad(f, seeds, useFilter)
}

func FuzzLoadCuckooChunks(f *testing.F) {
	h := header{items: 1, buckets: 2, layers: 2, bucketSize: 2, iterations: 20, expansion: 2}
	f.Add(string(h.appendTo(nil)), int64(5), "abcd")
	f.Fuzz(func(t *testing.T, header string, cursor int64, chunk string) {
		k := sketchtest.New(t, Type)
		if k.Growth(LoadChunkGrowth, "k", "1", header) < 1<<12 && k.Do(LoadChunk, "k", "1", header).Err() == "" {
			k.Do(LoadChunk, "k", fmt.Sprint(cursor), chunk)
			useFilter(t, k)
			k.Reload("k", "copy")
		}
	})
}
