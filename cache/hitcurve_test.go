package cache

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/hittest"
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
	simtest.Slow(t)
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
		assert.Equal(t, !deletes, curve[4] > 0.9, "%v", curve)
	}
}
