package tdigest

import (
	"math"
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

func text(x float64) string { return strconv.FormatFloat(x, 'g', -1, 64) }

// fill adds values in batches of random sizes up to most.
func fill(k *sketchtest.Keyspace, key string, values []float64, random *rand.Rand, most int) {
	for len(values) > 0 {
		args := []string{key}
		for _, x := range values[:min(len(values), 1+random.IntN(most))] {
			args = append(args, text(x))
		}
		k.Do(Add, args...)
		values = values[len(args)-1:]
	}
}

func TestSmallDigestsAreExact(t *testing.T) {
	for seed := range uint64(20) {
		random, k := rand.New(rand.NewPCG(seed, 0)), sketchtest.New(t, Type)
		k.Piece = 61 * int(seed%2)
		model := make([]float64, 2<<(seed%6)) // a power of two, so that ranks divide exactly
		for i := range model {
			model[i] = float64(random.IntN(50) - 25)
		}
		k.Do(Create, words("k COMPRESSION 300")...)
		fill(k, "k", model, random, 5)
		assert.LessOrEqual(t, len(k.Values["k"]), 60+20*len(model))
		slices.Sort(model)
		for rank, x := range model {
			below, _ := slices.BinarySearch(model, x)
			upTo, _ := slices.BinarySearch(model, x+0.5)
			require.Equal(t, x, k.Read(ByRank, words("k", rank)...).List[0].Double())
			require.Equal(t, x, k.Read(ByRevRank, words("k", len(model)-1-rank)...).List[0].Double())
			require.EqualValues(t, (below+upTo)/2, k.Read(Rank, "k", text(x)).List[0].Int)
			require.EqualValues(t, len(model)-(below+upTo+1)/2, k.Read(RevRank, "k", text(x)).List[0].Int)
			require.Equal(t, float64(upTo)/float64(len(model)), k.Read(CDF, "k", text(x+0.5)).List[0].Double())
		}
	}
}

func TestDigestsAgreeWithAModel(t *testing.T) {
	for seed := range uint64(12) {
		random, k := rand.New(rand.NewPCG(seed, 0)), sketchtest.New(t, Type)
		model, sum := make([]float64, 4000), 0.0
		for i := range model {
			model[i] = []float64{random.Float64(), random.NormFloat64(), random.ExpFloat64(), float64(i)}[seed%4]
			sum += model[i]
		}
		k.Do(Create, "a")
		k.Do(Create, "b")
		fill(k, "a", model[:3000], random, []int{3, 40, 3000}[seed%3])
		fill(k, "b", model[3000:], random, 10)
		before := k.Read(Quantile, words("b 0.1 0.5")...)
		k.Reload("b", "b")
		require.Equal(t, before, k.Read(Quantile, words("b 0.1 0.5")...))
		require.NoError(t, check(k.Values["a"]))
		require.Empty(t, k.Do(Merge, words("a 1 b")...).Err())
		slices.Sort(model)
		for _, q := range []float64{0, 0.001, 0.01, 0.1, 0.5, 0.75, 0.99, 0.999} {
			tolerance := 0.0005 + 0.15*q*(1-q)
			rank, _ := slices.BinarySearch(model, k.Read(Quantile, "a", text(q)).List[0].Double())
			assert.InDelta(t, q, float64(rank)/4000, tolerance, "seed %d", seed)
			assert.InDelta(t, q, k.Read(CDF, "a", text(model[int(q*4000)])).List[0].Double(), tolerance, "seed %d", seed)
		}
		assert.Equal(t, model[3999], k.Read(Max, "a").Double())
		assert.InDelta(t, sum/4000, k.Read(TrimmedMean, words("a 0 1")...).Double(), 1e-9)
		assert.Less(t, len(k.Values["a"]), 2000)
	}
}

func TestExtremeValuesDoNotOverflow(t *testing.T) {
	k := sketchtest.New(t, Type)
	k.Do(Create, words("k COMPRESSION 5")...)
	for range 50 {
		k.Do(Add, words("k 1.7e308 -1.7e308 1.6e308")...)
	}
	require.NoError(t, check(k.Values["k"]))
	assert.InDelta(t, 1.6e308/3, k.Read(TrimmedMean, words("k 0 1")...).Double(), 1e300)
	assert.InDelta(t, 0.5, k.Read(CDF, words("k 0")...).List[0].Double(), 0.4)
	for range 54 {
		require.Empty(t, k.Do(Merge, words("k 1 k")...).Err())
		k.Reload("k", "k")
	}
	assert.EqualValues(t, errOverflow, k.Do(Merge, words("k 3 k k k")...).Err())
}

// RedisBloom answers NaN until a digest has two values.
func TestASingleValueIsEveryQuantile(t *testing.T) {
	k := sketchtest.New(t, Type)
	k.Do(Create, "k")
	k.Do(Add, "k", "6")
	assert.Equal(t, 6.0, k.Read(Quantile, "k", "0.99").List[0].Double())
	assert.Equal(t, 6.0, k.Read(TrimmedMean, "k", "0.1", "0.9").Double())
	assert.Equal(t, 0.5, k.Read(CDF, "k", "6").List[0].Double())
	assert.Zero(t, k.Read(Rank, "k", "6").List[0].Int)
}

func TestASingleValueSurvivesADump(t *testing.T) {
	k := sketchtest.New(t, Type)
	k.Do(Create, "own")
	k.Do(Add, "own", "6")
	k.Reload("own", "own")
	m := Type.Dump(k.Values["own"]) // RedisBloom counts the value as unmerged, and omits it
	m.Fields[4].Number, m.Fields[5].Number, m.Fields[7], m.Fields[8] = 0, 1, m.Fields[8], m.Fields[7]
	m.Fields = m.Fields[:9]
	var err error
	k.Values["redis"], err = Type.Restore(nil, m, nil)
	require.NoError(t, err)
	for _, key := range []string{"own", "redis"} {
		k.Do(Add, key, "1", "30")
		assert.Equal(t, 6.0, k.Read(ByRank, key, "1").List[0].Double(), key)
	}
}

func TestLongCommandsPause(t *testing.T) {
	k, args := sketchtest.New(t, Type), []string{"k"}
	k.Do(Create, words("k COMPRESSION 1000000")...)
	for _, i := range rand.New(rand.NewPCG(1, 2)).Perm(40_000) {
		args = append(args, strconv.Itoa(i))
	}
	for i, step := range []struct {
		run  sketchtest.Command
		args []string
	}{{Add, args}, {Merge, words("k 1 k")}, {Rank, args[:5000]}} {
		k.Do(step.run, step.args...)
		assert.True(t, k.Sliced, i)
		assert.Less(t, k.Burst, 6000, i)
	}
	assert.EqualValues(t, 2*12345+1, k.Read(Rank, "k", "12345").List[0].Int)
	k.Budget = 1 << 20
	assert.Equal(t, "OOM", k.Do(Merge, words("other 1 k")...).Err())
}

func TestDamagedFieldsAreRefused(t *testing.T) {
	k, bits := sketchtest.New(t, Type), math.Float64bits
	k.Do(Create, "k")
	k.Do(Add, words("k 1 2")...)
	nan := bits(math.NaN())
	for field, numbers := range [][]uint64{
		{0, nan, bits(1e9), bits(100.5)}, {nan, bits(1.5)}, {bits(math.Inf(1))}, {611}, {3, 600, 1 << 60}, {1, 2}, {},
		{nan, bits(9)}, {bits(1)}, {nan, bits(3)}, {bits(0)}, {nan, bits(-1), bits(1.5)},
	} {
		for _, n := range numbers {
			change := func(f []rdb.ModuleField) { f[field].Number = n }
			assert.True(t, sketchtest.Refuses(Type, k.Values["k"], change), "field %d: %x", field, n)
		}
	}
}

func FuzzLoadTDigest(f *testing.F) {
	seeds := sketchtest.New(f, Type)
	seeds.Do(Create, words("k COMPRESSION 2")...)
	seeds.Do(Add, words("k 1 2 3 4 5 6 7")...)
	seeds.Do(Add, words("k 4.5")...)
	sketchtest.FuzzLoad(f, seeds, func(t *testing.T, k *sketchtest.Keyspace) {
		k.Do(Add, words("k 1 2")...)
		k.Do(Merge, words("k 1 k")...)
		low, high := k.Read(Min, "k").Double(), k.Read(Max, "k").Double()
		for _, x := range k.Read(Quantile, words("k 0 0.3 0.9 1")...).List {
			require.True(t, low <= x.Double() && x.Double() <= high)
		}
		k.Read(Rank, words("k 1 1.5")...)
		k.Read(TrimmedMean, words("k 0.1 0.9")...)
	})
}
