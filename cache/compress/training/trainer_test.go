package training

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// catalogue returns a source of values, each of which names some of so many articles.
func catalogue(seed uint64, articles int) func() []byte {
	r := rand.New(rand.NewPCG(seed, 0))
	return func() (value []byte) {
		for range 8 {
			name := rand.NewPCG(seed, uint64(r.IntN(articles)))
			value = fmt.Appendf(value, "%x%x%x=%d,", name.Uint64(), name.Uint64(), name.Uint64(), r.Uint32())
		}
		return value
	}
}

var testKey = []byte("key")

// runRound runs a round for a cache with so many values, which all have the planned dictionary. A quarter of
// them is new.
func runRound(t *Trainer, next func() []byte, values int, allKeys bool) {
	d := t.Plan().For(String, testKey)
	const picks = 64
	for range picks {
		value := next()
		stored := int(ratioOf(d, [][]byte{value}, nil) * float64(len(value)))
		t.Pick(Item{Key: testKey, Raw: len(value), Stored: stored, Dictionary: d}, float64(values)/picks)
	}
	t.Observe(Activity{Bytes: 4, Changed: 1, AllKeys: allKeys})
	for t.Step(nil) {
		for t.Phase() == Collecting && !t.Full() {
			t.Collect(next())
		}
	}
}

func TestATextIsOnlyLargeIfThatSavesMemory(t *testing.T) {
	for _, articles := range []int{10, 800} {
		var trainer Trainer
		runRound(&trainer, catalogue(1, articles), 1e6, true)
		stored := trainer.Plan().For(String, testKey).Append(nil)
		assert.Equal(t, articles == 800, len(stored) > 2*smallText, "%d articles", articles)
	}
}

func TestAServerThatMayRefuseWritesGivesUpNoMemoryForSpeed(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	common, rare := catalogue(1, 10), catalogue(2, 300)
	next := func() []byte {
		if r.IntN(100) == 0 {
			return rare()
		}
		return common()
	}
	for _, allKeys := range []bool{true, false} {
		var trainer Trainer
		runRound(&trainer, next, 1e6, allKeys)
		stored := trainer.Plan().For(String, testKey).Append(nil)
		assert.Equal(t, !allKeys, len(stored) > 2*smallText, "%d bytes", len(stored))
	}
}

func TestTrainingsCeaseWhileTheValuesStayAlike(t *testing.T) {
	var trainer Trainer
	next := catalogue(1, 10)
	for range 80 {
		runRound(&trainer, next, 1000, true)
	}
	assert.LessOrEqual(t, trainer.Trainings(), 2)
	assert.Equal(t, 1, trainer.Plan().Revision())

	runRound(&trainer, catalogue(2, 10), 1000, true)
	assert.Equal(t, 2, trainer.Plan().Revision(), "a new format gets its dictionary at once")
}

func TestACacheThatEvictsPutsOffSmallGains(t *testing.T) {
	last := attempt{raw: 1e6, ratio: 0.2, rest: usualRest}
	for name, tt := range map[string]struct {
		family family
		node   Activity
		due    bool
	}{
		"growth with room":         {family{raw: 3e6, stored: 6e5}, Activity{Bytes: 1e8}, true},
		"growth of a small family": {family{raw: 3e6, stored: 6e5}, Activity{Bytes: 1e8, Evicts: true}, false},
		"growth of a large family": {family{raw: 3e6, stored: 6e5}, Activity{Bytes: 1e6, Evicts: true}, true},
		"a slightly worse ratio":   {family{raw: 1e6, stored: 25e4}, Activity{Bytes: 1e8, Evicts: true}, false},
		"a new format":             {family{raw: 1e6, stored: 4e5}, Activity{Bytes: 1e8, Evicts: true}, true},
		"the regular attempt":      {family{raw: 1e6, stored: 2e5}, Activity{1e8, usualRest * 1e8, true, true}, true},
	} {
		_, due := last.next(&tt.family, tt.node)
		assert.Equal(t, tt.due, due, name)
	}
}

func TestRecompressionWaitsUntilItFreesEnoughMemory(t *testing.T) {
	for name, tt := range map[string]struct {
		node    Activity
		revised bool
	}{
		"a small cache":                   {Activity{Bytes: 1e7, AllKeys: true}, true},
		"a large cache":                   {Activity{Bytes: 1e12, AllKeys: true}, false},
		"a server that may reject writes": {Activity{Bytes: 1e12}, true},
	} {
		var trainer Trainer
		trainer.Observe(tt.node)
		runRound(&trainer, catalogue(1, 10), 1e5, tt.node.AllKeys)
		first := trainer.Plan()
		require.Equal(t, 1, first.Revision(), "%s: raw values never wait", name)

		for _, seed := range []uint64{1, 2} { // the first round measures the ratio that the second one falls short of
			trainer.Observe(tt.node)
			runRound(&trainer, catalogue(seed, 10), 1e5, tt.node.AllKeys)
		}
		assert.NotSame(t, first.For(String, testKey), trainer.Plan().For(String, testKey), name)
		assert.Equal(t, tt.revised, trainer.Plan().Revision() > 1, name)
	}
}

func TestSmallSavingsAddUpToARecompressionPass(t *testing.T) {
	trainer := Trainer{plan: new(Plan), prefersSpeed: true, bytes: 1000 * passPart}
	for i := range 8 {
		trainer.requestPass(300, false)
		assert.Equal(t, (i+1)/4, trainer.Plan().Revision())
	}
}
