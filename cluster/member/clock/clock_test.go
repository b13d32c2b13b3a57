package clock

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/raft"
)

func TestAClockThatJumpsAheadIsBoundByTheOthers(t *testing.T) {
	right := time.Unix(1e9, 0)
	wrong := right.Add(24 * time.Hour)
	var m Median
	m.Update([]time.Duration{Offset(wrong, 0)}, 3)
	assert.False(t, m.Known())
	assert.Equal(t, wrong, m.Bound(wrong, 0))

	m.Update([]time.Duration{Offset(wrong, 0), Offset(right, 0)}, 3)
	assert.Equal(t, right, m.Bound(wrong, 0), "the lower of two clocks counts")
	assert.False(t, m.Agreed())

	m.Update([]time.Duration{Offset(wrong, 0), Offset(right, 0), Offset(right, 0)}, 3)
	assert.True(t, m.Agreed())
	assert.Equal(t, right.Add(time.Hour), m.Bound(right.Add(time.Hour), time.Hour))
}

// A starting node compares the times of entries with its own start. An error in those would cost a message.
func TestAClockThatIsFarOffLeavesNoError(t *testing.T) {
	right := time.Unix(1e9, 0)
	var m Median
	m.Update([]time.Duration{Offset(right, 0), Offset(right, 0)}, 3)
	const ms = time.Millisecond
	for off, left := range map[time.Duration]time.Duration{
		400 * ms: 400 * ms, 500 * ms: 500 * ms, 501 * ms: 499 * ms, 999 * ms: ms, time.Second: 0, time.Hour: 0,
	} {
		assert.Equal(t, right.Add(left), m.Bound(right.Add(off), 0), "%v ahead", off)
		assert.Equal(t, right.Add(-left), m.Bound(right.Add(-off), 0), "%v behind", off)
	}
}

// testClocks has a monotonic clock, and the lead of the wall clock over that.
type testClocks struct{ elapsed, ahead time.Duration }

func (c *testClocks) read() (time.Time, time.Duration) {
	return time.Unix(1e9, 0).Add(c.elapsed + c.ahead), c.elapsed
}

func TestNoLeaseCountsForATermAfterASuspension(t *testing.T) {
	var c testClocks
	w := NewSuspendWatch(c.read, raft.Options{ElectionMin: raft.Time(time.Second)})
	for _, step := range []time.Duration{time.Minute, -time.Minute, largeStep + 1} {
		c.elapsed += time.Hour
		assert.Zero(t, w.Slept())
		c.ahead += step
		assert.Equal(t, time.Second, w.Slept())
		c.elapsed += time.Second - 1
		assert.Equal(t, time.Second, w.Slept())
		c.elapsed++
		assert.Zero(t, w.Slept())
	}
}

func TestALeaseIsShortenedByAllStepsSinceItsRequest(t *testing.T) {
	var c testClocks
	w, random := NewSuspendWatch(c.read, raft.Options{}), rand.New(rand.NewPCG(1, 1))
	var forward []time.Duration // the step of each millisecond, or 0
	within := func(period time.Duration) (sum time.Duration) {
		for _, step := range forward[max(0, len(forward)-int(period.Milliseconds())):] {
			sum += step
		}
		return sum
	}
	for _, rarity := range []int{1, 10, 100, 400} {
		for range 3000 {
			var step time.Duration
			if random.IntN(rarity) == 0 {
				step = time.Duration(random.IntN(15)-5) * time.Millisecond
			}
			c.elapsed += time.Millisecond
			c.ahead += step
			forward = append(forward, max(0, step))
			require.GreaterOrEqual(t, w.Slept(), within(defaultLease))
			require.LessOrEqual(t, w.Slept(), within(2*defaultLease))
		}
	}
}
