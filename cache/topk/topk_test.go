package topk

import (
	"cmp"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/internal/sketch/sketchtest"
	"duva/persist/rdb"
)

var words = sketchtest.Words

// The table is so wide that the counts are exact. Names have all lengths, so that they are often repacked.
func TestListsAgreeWithAModel(t *testing.T) {
	for seed := range uint64(8) {
		random, k, size := rand.New(rand.NewPCG(seed, 0)), sketchtest.New(t, Type), 1+int(seed)
		k.Piece = 61 * int(seed%2)
		k.Do(Reserve, words("k", size, "300 4 0.9")...)
		counts, members := map[string]int64{}, map[string]bool{}
		for step := range 150 {
			i, n := random.IntN(20), 1+random.Int64N(300)
			item := strings.Repeat("\x00"+strconv.Itoa(i), i*i*i*i/50)[:i*i*i*i/50] + strings.Repeat("x", i)
			args := []string{"k", item, strconv.FormatInt(n, 10)}
			most := len(k.Values["k"]) + k.Growth(IncrByGrowth, args...)
			expelled := k.Do(IncrBy, args...).List[0]
			require.LessOrEqual(t, len(k.Values["k"]), most)
			require.NoError(t, check(k.Values["k"]))
			counts[item] += n
			if !expelled.Null {
				require.True(t, members[string(expelled.Text)], "seed %d", seed)
				delete(members, string(expelled.Text))
			}
			if k.Read(Query, "k", item).List[0].Int == 1 {
				members[item] = true
			}
			if step%20 == 0 {
				k.Reload("k", "k")
			}
			require.Equal(t, counts[item], k.Read(Count, "k", item).List[0].Int, "seed %d", seed)
			highest := slices.SortedFunc(maps.Values(counts), func(a, b int64) int { return cmp.Compare(b, a) })
			listed := k.Read(List, "k", "WITHCOUNT").List
			require.Len(t, listed, 2*min(size, len(counts)))
			for i := 0; i < len(listed); i += 2 {
				name, count := listed[i].Text, listed[i+1].Int
				require.True(t, members[string(name)] && counts[string(name)] == count && highest[i/2] == count)
			}
		}
	}
}

func TestAListShrinksWhenALongNameLeaves(t *testing.T) {
	k := sketchtest.New(t, Type)
	k.Do(Reserve, "k", "1")
	k.Do(Add, "k", strings.Repeat("x", 10_000))
	assert.Len(t, k.Do(IncrBy, words("k short 100")...).List[0].Text, 10_000)
	assert.Less(t, len(k.Values["k"]), 1000)
	assert.Equal(t, "short", string(k.Read(List, "k").List[0].Text))
}

func TestAnInvalidIncrementAddsNothing(t *testing.T) {
	k := sketchtest.New(t, Type)
	k.Do(Reserve, "k", "3")
	reply := k.Read(IncrBy, words("k a 1 b 100001 c 1")...).List
	require.Len(t, reply, 3)
	assert.EqualValues(t, errSkipped, reply[0].Err())
	assert.EqualValues(t, errIncrement, reply[1].Err())
}

func TestWearIsDistributedLikeSingleTrials(t *testing.T) {
	const samples = 1000
	random, d := rand.New(rand.NewPCG(1, 2)), dice{}
	for _, tt := range []struct {
		count, n uint32
		decay    float64
	}{{5, 1, 0.9}, {5, 8, 0.9}, {40, 300, 0.9}, {70, 1000, 0.9}, {8, 600, 0.5}, {5, 5, 1}, {5, 9, 1}, {5, 4, 1}} {
		var got, want, squares float64
		for seed := range uint64(samples) {
			d.seed(seed)
			count, left := d.wear(tt.count, tt.n, tt.decay)
			if count > 0 {
				left = 0
			}
			got += (float64(left) - float64(count)) / samples
			count, left = tt.count, tt.n
			for p := math.Pow(tt.decay, float64(count)); left > 0; left-- {
				if random.Float64() < p {
					if count, p = count-1, p/tt.decay; count == 0 {
						break
					}
				}
			}
			x := float64(left) - float64(count)
			want, squares = want+x/samples, squares+x*x/samples
		}
		assert.InDelta(t, want, got, 1e-6+5*math.Sqrt(2*max(squares-want*want, 0)/samples), "%v", tt)
	}
}

func TestLongCommandsPause(t *testing.T) {
	k, items := sketchtest.New(t, Type), []string{"k"}
	k.Do(Reserve, words("k 5000 10000 3 0.9")...)
	for i := range 6000 {
		items = append(items, "a rather long name "+strconv.Itoa(i))
	}
	for i, step := range []struct {
		run  sketchtest.Command
		args []string
	}{{Add, items}, {Count, items}, {Query, items}, {List, words("k")}} {
		assert.GreaterOrEqual(t, len(k.Do(step.run, step.args...).List), 5000, i)
		assert.True(t, k.Sliced, i)
		assert.Less(t, k.Burst, 4000, i)
	}
	assert.NoError(t, check(k.Values["k"]))
}

func TestDamagedFieldsAreRefused(t *testing.T) {
	k := sketchtest.New(t, Type)
	k.Do(Reserve, words("k 1 2 2 0.9")...)
	k.Do(Add, "k", "ash")
	for i, change := range []func(f []rdb.ModuleField){
		func(f []rdb.ModuleField) { f[0].Number = 1<<32 + 1 },
		func(f []rdb.ModuleField) { f[0].Number = 1 << 24 },
		func(f []rdb.ModuleField) { f[1].Number = 3 },
		func(f []rdb.ModuleField) { f[3].Number = math.Float64bits(math.NaN()) },
		func(f []rdb.ModuleField) { f[6].Bytes = nil },
		func(f []rdb.ModuleField) { f[6].Bytes = []byte("ash") },
		func(f []rdb.ModuleField) { f[6].Bytes = []byte("birch\x00") },
	} {
		assert.True(t, sketchtest.Refuses(Type, k.Values["k"], change), i)
	}
}

func FuzzLoadTopK(f *testing.F) {
	seeds := sketchtest.New(f, Type)
	seeds.Do(Reserve, words("k 3 2 2 0.9")...)
	seeds.Do(Add, "k", "ash", "")
	sketchtest.FuzzLoad(f, seeds, func(t *testing.T, k *sketchtest.Keyspace) {
		require.Len(t, k.Do(IncrBy, words("k a 9", strings.Repeat("b", 99), "999 ash 100000")...).List, 3)
		k.Read(Count, "k", "a", "ash")
		k.Read(List, "k")
	})
}
