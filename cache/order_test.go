package cache

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

func TestListsAreSorted(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range simtest.Rounds(2000) {
		n, keys := 1+r.IntN(300), 1+r.IntN(400)
		var o order
		for range n {
			o.add(uint64(r.IntN(keys)))
		}
		if r.IntN(3) == 0 {
			o.tie = func(a, b uint32) int { return int(b/4) - int(a/4) }
		}
		if r.IntN(2) == 0 {
			o.reverse()
		}
		want := slices.Clone(o.list)
		slices.SortStableFunc(want, func(a, b sortKey) int { return o.compare(&a, &b) })

		part := order{list: slices.Clone(o.list), tie: o.tie}
		first := r.IntN(n)
		last := first + r.IntN(n-first)
		part.sortPart(first, last)
		for i := first; i <= last; i++ {
			assert.Zero(t, o.compare(&want[i], &part.list[i]))
		}
		o.sort()
		assert.Equal(t, want, o.list)

		slices.SortFunc(part.list, func(a, b sortKey) int { return int(a.at) - int(b.at) })
		for i := range part.list {
			assert.EqualValues(t, i, part.list[i].at, "no element is lost")
		}
	}
}

func TestKeysHaveTheOrderOfTheirElements(t *testing.T) {
	numbers := []float64{-1e300, -2, -1, 0, 1e-300, 1, 1.5, 2, 1e300}
	texts := []string{"", "\x00", "a", "a\x00", "aaaaaaaa", "aaaaaaaaa", "b", "\xff"}
	assert.Equal(t, numberKey(0), numberKey(-1/numbers[len(numbers)-1]*0))
	for i := 1; i < len(numbers); i++ {
		assert.Less(t, numberKey(numbers[i-1]), numberKey(numbers[i]))
	}
	for i := 1; i < len(texts); i++ {
		assert.Negative(t, bytes.Compare([]byte(texts[i-1]), []byte(texts[i])))
		assert.LessOrEqual(t, textKey([]byte(texts[i-1])), textKey([]byte(texts[i])))
	}
}
