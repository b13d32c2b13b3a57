package prefix

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
)

// smallnessOf rates a full memory that has so many keys of one byte for each form of nameLike.
func smallnessOf(r *rand.Rand, forms []string, keys func(form int) int) *Smallness {
	c, memory := NewCensus(1), 0
	c.Renew(0, func(s *Sample[Size]) {
		for i, form := range forms {
			for range keys(i) {
				s.Add(nameLike(r, form), Size{Keys: 1, Bytes: 1, EvictableBytes: 1})
			}
		}
		memory = s.Len()
	}, new(Sample[Counts]), 0)
	return c.Smallness(int64(memory))
}

func TestAFewKeysAreSmallAmongRowsWithTheSamePrefix(t *testing.T) {
	for _, forms := range [][]string{
		{"user:#:profile", "user:#:session"},
		{"%:cache:#", "%:session:?"},
		{"order:#", "order:#:lock"},
		{"%%%%", "celery"},
		{"shop:%%", "shop:queues:default"},
	} {
		for _, sampled := range []int{0, 1, 50} {
			r := rand.New(rand.NewPCG(1, 2))
			small := smallnessOf(r, forms, func(form int) int { return []int{600, sampled}[form] })
			row, other := nameLike(r, forms[0]), nameLike(r, forms[1])
			assert.Zero(t, small.Of(row), "%s", row)
			assert.EqualValues(t, 1, small.Of(other), "%s, %d in the sample", other, sampled)
			assert.Zero(t, testing.AllocsPerRun(1, func() { small.Of(row) }))
		}
	}
}

func TestTheSmallestPrefixIsSmallIfTheTableHasNoRoomForIt(t *testing.T) {
	r, forms := rand.New(rand.NewPCG(1, 2)), []string{"app:session:?"}
	for i := range 2 * MaxClasses {
		forms = append(forms, fmt.Sprintf("app:%c%crow:#", 'a'+i%10, 'a'+i/10))
	}
	small := smallnessOf(r, forms, func(form int) int { return 10 + 10*min(form, 1) })
	assert.EqualValues(t, 1, small.Of(nameLike(r, forms[0])))
	var sum float32
	for _, form := range forms {
		sum += small.Of(nameLike(r, form))
	}
	assert.Less(t, sum/float32(len(forms)), float32(0.4), "most rows are not small")
}

func TestFreeTextAndIDsAreNotSmall(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, name := range []func() string{
		func() string { return fmt.Sprintf("row:%04x-%04x", r.IntN(1<<16), r.IntN(1<<16)) },
		func() string { return fmt.Sprintf("find:#:x%c%c%c", 'a'+r.IntN(26), 'a'+r.IntN(26), 'a'+r.IntN(26)) },
	} {
		forms := make([]string, 1000)
		for i := range forms {
			forms[i] = name()
		}
		small := smallnessOf(r, forms, func(int) int { return 1 })
		var sum float32
		for range 1000 {
			sum += small.Of(nameLike(r, name()))
		}
		assert.Less(t, sum, float32(10), forms[0])
	}
}
