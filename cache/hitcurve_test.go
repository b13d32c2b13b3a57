package cache

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/evict/hittest"
)

// curve returns the estimated hit rates by their factors.
func (l *limited) curve() map[float64]float64 {
	var samples []*ReadSample
	for owner := range l.cold {
		samples = append(samples, l.keys.Owned(owner).SampleReads())
	}
	rates := map[float64]float64{}
	for _, p := range HitCurve(samples, int64(l.limit), 0) {
		rates[p.Factor] = p.HitRate
	}
	return rates
}

func TestTheCurveForetellsTheHitRateOfOtherLimits(t *testing.T) {
	simtest.Long(t)
	const reads, room, bytes = 100_000, 3000, 1000
	all := hittest.Seeded(1, reads, room, bytes)
	for _, w := range []hittest.Workload{all[0], all[1], all[len(all)-1]} {
		for order, tolerance := range map[Order]float64{LeastRecent: 0.03, LeastHitDensity: 0.05} {
			run := func(factor float64) (*limited, float64) {
				l := newLimited(t, order, 4, int(factor*room*bytes))
				l.replay(w.Keys[:reads/4], w.Sizes)
				return l, 1 - float64(l.replay(w.Keys[reads/4:], w.Sizes))/(reads*3/4)
			}
			l, _ := run(1)
			for _, factor := range []float64{0.5, 2} {
				_, measured := run(factor)
				assert.InDelta(t, measured, l.curve()[factor], tolerance,
					"%s, order %d, factor %v", w.Name, order, factor)
			}
		}
	}
}

func TestTheCurveIsEmptyUntilThereAreReadsAtThisLimit(t *testing.T) {
	l := newLimited(t, LeastRecent, 4, 1<<20)
	l.flood(5000, 100)
	assert.Empty(t, l.curve())
	for i := range 10_000 {
		l.use(strconv.Itoa(i%2000), 100)
	}
	assert.NotEmpty(t, l.curve())
	l.setPolicy(LeastRecent)
	assert.NotEmpty(t, l.curve(), "nothing has changed")
	l.limit *= 2
	l.setPolicy(LeastRecent)
	assert.Empty(t, l.curve())
}

func TestMoreMemoryDoesNotHelpKeysThatAreDeleted(t *testing.T) {
	const keys = 2000
	for _, deletes := range []bool{false, true} {
		l := newLimited(t, LeastRecent, 4, keys*1000/2)
		for i := range 10 * keys {
			if deletes {
				l.do("DEL", strconv.Itoa((i+10)%keys)) // it has been evicted
			}
			l.use(strconv.Itoa(i%keys), 1000)
		}
		curve := l.curve()
		require.Less(t, curve[1], 0.2)
		require.Contains(t, curve, 4.0)
		assert.Equal(t, !deletes, curve[4] > 0.9, "%v", curve)
	}
}

func TestTheCurveKnowsThatLHDPrefersSmallKeys(t *testing.T) {
	simtest.Slow(t)
	const reads, limit = 140_000, 3 << 20
	run := func(factor float64) (*limited, float64) {
		l, r, hits := newLimited(t, LeastHitDensity, 4, int(factor*limit)), rand.New(rand.NewPCG(1, 2)), 0.0
		for i := range reads {
			prefix, keys, bytes := "row:", 20_000.0, 200
			if r.IntN(100) < 7 {
				prefix, keys, bytes = "page:", 5000, 20_000
			}
			if l.use(prefix+strconv.Itoa(int(keys*math.Pow(r.Float64(), 3))), bytes) && i >= reads/2 {
				hits++
			}
		}
		return l, hits / (reads / 2)
	}
	l, _ := run(1)
	for _, factor := range []float64{0.5, 2, 3} {
		_, measured := run(factor)
		assert.InDelta(t, measured, l.curve()[factor], 0.05, "factor %v", factor)
	}
}

func TestTheCurveLeavesRoomForKeysThatMustStay(t *testing.T) {
	simtest.Slow(t)
	const keys, limit = 2000, 8 << 20
	for _, order := range []Order{LeastRecent, LeastFrequent, LeastHitDensity} {
		for _, volatile := range []bool{false, true} {
			l, r := newLimited(t, order, 4, limit), rand.New(rand.NewPCG(1, 2))
			l.all.SetEviction(Eviction{Order: order, Volatile: volatile, Dense: true, Limit: limit})
			for range 5 { // too few for the sample
				l.flood(1, 900_000)
			}
			for i := range 8 * keys {
				if i%keys == 0 {
					l.curve() // like the reports of a node, this lets the cold start fade
				}
				if key := strconv.Itoa(r.IntN(keys)); !l.read(key) {
					l.do("SET", key, string(filler[:1000]), "EX", "3600")
				}
			}
			curve := l.curve()
			assert.Greater(t, curve[1], 0.95)
			if volatile {
				assert.NotContains(t, curve, 0.5, "order %d", order)
				assert.InDelta(t, 0.55, curve[0.7], 0.15, "order %d", order)
			} else {
				assert.Greater(t, curve[0.5], 0.9, "order %d", order)
			}
		}
	}
}

func TestAYoungCurveEndsNearTheBytesThatItHasSeen(t *testing.T) {
	simtest.Slow(t)
	for _, order := range []Order{LeastRecent, LeastHitDensity} {
		l, r := newLimited(t, order, 4, 1<<20), rand.New(rand.NewPCG(1, 2))
		read := func(n int) {
			for range n {
				l.use(strconv.Itoa(r.IntN(8000)), 250)
			}
		}
		read(5000)
		assert.Contains(t, l.curve(), 0.5)
		assert.Contains(t, l.curve(), 1.0)
		assert.NotContains(t, l.curve(), 3.0)
		read(50_000)
		assert.Greater(t, l.curve()[3], 0.9, "order %d", order)
	}
}

func TestTheCurveForetellsTheHitsOfResultsThatAreReadOnce(t *testing.T) {
	simtest.Slow(t)
	const writes, limit = 40_000, 4 << 20
	for _, order := range []Order{LeastRecent, LeastHitDensity} {
		run := func(factor float64) *limited {
			l, r, due := newLimited(t, order, 2, int(factor*limit)), rand.New(rand.NewPCG(1, 2)), map[int][]string{}
			for i := range writes {
				key, at := "result:"+strconv.Itoa(i), i+1500+r.IntN(3000)
				l.write(key, 1000)
				due[at] = append(due[at], key)
				for _, key := range due[i] {
					l.read(key)
				}
				if i%2000 == 0 {
					l.curve() // like the reports of a node, this lets the cold start fade
				}
			}
			return l
		}
		curve := run(1).curve()
		for _, factor := range []float64{0.5, 2} {
			assert.InDelta(t, run(factor).curve()[1], curve[factor], 0.05, "order %d, factor %v", order, factor)
		}
	}
}
