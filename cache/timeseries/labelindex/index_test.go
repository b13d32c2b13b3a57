package labelindex

import (
	"hash/maphash"
	"math/rand/v2"
	"runtime"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestListsMatchAModel(t *testing.T) {
	const termCount = 12
	rng := rand.New(rand.NewPCG(1, 2))
	var x Index
	model := map[string][]Term{}
	for step := range 3000 {
		key := strconv.Itoa(rng.IntN(60))
		var terms []Term
		if growing := step/500%2 == 0; growing || rng.IntN(20) == 0 {
			for range rng.IntN(6) {
				terms = append(terms, Term(rng.IntN(termCount)))
			}
		}
		model[key] = slices.Clone(terms)
		x.Set([]byte(key), terms)

		term := Term(rng.IntN(termCount))
		var want, got []string
		for key, terms := range model {
			if slices.Contains(terms, term) {
				want = append(want, key)
			}
		}
		for _, e := range x.List(term) {
			require.True(t, e.Has(term))
			got = append(got, e.Key)
		}
		slices.Sort(want)
		slices.Sort(got)
		require.Equal(t, want, got, "step %d", step)
	}
	for key := range model {
		x.Remove([]byte(key))
	}
	assert.Zero(t, x.Len())
	assert.Zero(t, x.Bytes())
}

func TestANameAndAValueAreNotInterchangeable(t *testing.T) {
	a, b, seed := []byte("a"), []byte("b"), maphash.MakeSeed()
	hash := func(text []byte) uint64 { return maphash.Bytes(seed, text) }
	assert.Equal(t, TermOf(hash, a, b), TermOf(hash, []byte("a"), []byte("b")))
	assert.NotEqual(t, TermOf(hash, a, b), TermOf(hash, b, a))
	assert.NotEqual(t, TermOf(hash, a, a), TermOf(hash, b, b))
}

func TestBytesIsCloseToTheRealMemory(t *testing.T) {
	heap := func() float64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return float64(stats.HeapAlloc)
	}
	var x Index
	before := heap()
	for i := range Term(20_000) {
		x.Set([]byte("series:"+strconv.Itoa(int(i))), []Term{1, 2 + i%10, 1e6 + i/10, 2e6 + i})
	}
	assert.InEpsilon(t, heap()-before, float64(x.Bytes()), 0.25)
}
