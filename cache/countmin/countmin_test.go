package countmin

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/internal/murmur"
	"duva/cache/internal/sketch/sketchtest"
	"duva/persist/rdb"
)

var words = sketchtest.Words

func TestTheHashIsThatOfRedisBloom(t *testing.T) {
	assert.Equal(t, uint32(0xe56129cb), murmur.Sum32([]byte("hello"), 0))
	assert.Equal(t, uint32(0x234dad03), murmur.Sum32([]byte("hello"), 1919))
}

// model holds the exact count of each item.
type model map[string]int64

// estimate returns what a sketch of the model must answer: the lowest total of the items that share a counter.
func (m model) estimate(item string, s shape) int64 {
	lowest := int64(math.MaxInt64)
	for row := range s.depth {
		sum := int64(0)
		for other, n := range m {
			if murmur.Sum32([]byte(other), row)%s.width == murmur.Sum32([]byte(item), row)%s.width {
				sum += n
			}
		}
		lowest = min(lowest, sum)
	}
	return lowest
}

func TestSketchesAgreeWithAModel(t *testing.T) {
	for seed := range uint64(10) {
		random, k := rand.New(rand.NewPCG(seed, 0)), sketchtest.New(t, Type)
		s, models := shape{1 + random.Uint32N(30), 1 + random.Uint32N(5)}, map[string]model{"a": {}, "b": {}}
		k.Piece = 61 * int(seed%2)
		for key := range models {
			require.Equal(t, s.length(), k.Growth(InitByDimGrowth, words(key, s.width, s.depth)...))
			k.Do(InitByDim, words(key, s.width, s.depth)...)
		}
		for step := range 200 {
			key, item := []string{"a", "b"}[random.IntN(2)], fmt.Sprint("item:", random.IntN(40))
			switch m := models[key]; {
			case step%40 == 39:
				sum := model{}
				for item, n := range models["a"] {
					sum[item] += 2 * n
				}
				for item, n := range models["b"] {
					sum[item] += n
				}
				require.Empty(t, k.Do(Merge, words(key, "3 b a a WEIGHTS 1 -1 3")...).Err())
				models[key] = sum
			case step%10 == 0:
				k.Reload(key, key)
			case step%2 == 0:
				require.Equal(t, m.estimate(item, s), k.Read(Query, key, item).List[0].Int, "seed %d", seed)
			default:
				n := random.Int64N(100)
				m[item] += n
				require.Equal(t, m.estimate(item, s), k.Do(IncrBy, words(key, item, n)...).List[0].Int, "seed %d", seed)
			}
		}
		total := int64(0)
		for _, n := range models["a"] {
			total += n
		}
		assert.Equal(t, total, k.Read(Info, "a").List[5].Int)
	}
}

func TestOverflowsAreErrors(t *testing.T) {
	k := sketchtest.New(t, Type)
	k.Do(InitByDim, words("a 9 2")...)
	k.Do(InitByDim, words("b 9 2")...)
	k.Do(IncrBy, words("a x 4")...)
	for _, weights := range []string{"-1 0", "1073741824 0", "4611686018427387904 0", "-9223372036854775808 1"} {
		assert.EqualValues(t, errOverflow, k.Do(Merge, words("b 2 a a WEIGHTS", weights)...).Err(), weights)
	}
	reply := k.Do(IncrBy, words("a x", int64(math.MaxInt64), "x", int64(math.MaxInt64))...)
	assert.EqualValues(t, errSaturated, reply.List[1].Err())
	assert.EqualValues(t, math.MaxInt64, k.Read(Info, "a").List[5].Int)
	assert.Contains(t, k.Do(InitByProb, words("c 1e-300 0.5")...).Err(), "512 MiB")
}

func TestLongCommandsPause(t *testing.T) {
	k, pairs := sketchtest.New(t, Type), []string{"a"}
	k.Do(InitByDim, words("a 50000 4")...)
	for i := range 5000 {
		pairs = append(pairs, strconv.Itoa(i%10), "1")
	}
	for _, step := range []struct {
		run  sketchtest.Command
		args []string
	}{{IncrBy, pairs}, {Merge, words("a 2 a a")}, {Query, pairs}} {
		k.Do(step.run, step.args...)
		assert.True(t, k.Sliced)
		assert.Less(t, k.Burst, 4000)
	}
	assert.EqualValues(t, 1000, k.Read(Query, "a", "7").List[0].Int)
	k.Budget = 1 << 20
	assert.Equal(t, "OOM", k.Do(Merge, words("a 2 a a")...).Err())
}

func TestDamagedFieldsAreRefused(t *testing.T) {
	k := sketchtest.New(t, Type)
	k.Do(InitByDim, words("k 4 2")...)
	for _, sizes := range [][2]uint64{{0, 2}, {4, 0}, {4, 3}, {1<<32 + 4, 2}, {1<<63 + 4, 2}} {
		assert.True(t, sketchtest.Refuses(Type, k.Values["k"], func(f []rdb.ModuleField) {
			f[0].Number, f[1].Number = sizes[0], sizes[1]
		}), sizes)
	}
}

func FuzzLoadCountMinSketch(f *testing.F) {
	seeds := sketchtest.New(f, Type)
	seeds.Do(InitByDim, words("k 4 2")...)
	sketchtest.FuzzLoad(f, seeds, func(t *testing.T, k *sketchtest.Keyspace) {
		k.Do(IncrBy, words("k a 3")...)
		k.Do(Merge, words("k 2 k k")...)
		require.GreaterOrEqual(t, k.Read(Query, "k", "a").List[0].Int, int64(3))
	})
}

func TestAnEndlessCommandIsRefused(t *testing.T) {
	k := sketchtest.New(t, Type)
	k.Do(InitByDim, words("a 1 200000")...)
	items := slices.Repeat([]string{"1"}, 30_000)
	assert.Contains(t, k.Do(IncrBy, append([]string{"a"}, items...)...).Err(), "would take too long")
	assert.Contains(t, k.Read(Query, append([]string{"a"}, items...)...).Err(), "would take too long")
	assert.Zero(t, k.Read(Query, "a", "1").List[0].Int)
}
