package repair

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestDigestsGetAHundredthOfTheTime(t *testing.T) {
	const slice, idle = 950 * time.Microsecond, time.Hour
	var b Budget
	var worked time.Duration
	for now := idle; now < idle+time.Minute; now += time.Millisecond {
		if b.Paid(now) {
			b.Spend(now, slice, 0)
			worked += slice + handOver
		}
	}
	assert.InDelta(t, 0.01, worked.Minutes(), 0.0001)
}

func TestAPauseOfTheProcessIsNoWork(t *testing.T) {
	var b Budget
	b.Spend(time.Hour, time.Minute, 64<<10)
	assert.True(t, b.Paid(time.Hour+time.Second))
	b.Spend(time.Hour, 100*time.Millisecond, 512<<20)
	assert.False(t, b.Paid(time.Hour+9*time.Second), "a long value is")
}

func TestRepeatedRepairsWaitLonger(t *testing.T) {
	var b Backoff
	for _, seconds := range []float64{0, 10, 40, 160, 640, 1800, 1800} {
		assert.Equal(t, seconds, b.Next(time.Hour).Seconds())
	}
	assert.Zero(t, b.Next(time.Hour+forgetAfter))
}
