package clock

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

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
	assert.Equal(t, right.Add(maxError), m.Bound(wrong, 0), "the lower of two clocks counts")
	assert.False(t, m.Agreed())

	m.Update([]time.Duration{Offset(wrong, 0), Offset(right, 0), Offset(right, 0)}, 3)
	assert.True(t, m.Agreed())
	assert.Equal(t, right.Add(time.Hour), m.Bound(right.Add(time.Hour), time.Hour))
}

func TestNoLeaseCountsForATermAfterASuspension(t *testing.T) {
	var elapsed, suspended time.Duration
	clocks := func() (time.Time, time.Duration) { return time.Unix(1e9, 0).Add(elapsed + suspended), elapsed }
	w := NewSuspendWatch(clocks, raft.Options{})
	elapsed = time.Hour
	assert.True(t, w.Awake())
	suspended = time.Minute
	assert.False(t, w.Awake())
	elapsed += time.Second - 1
	assert.False(t, w.Awake())
	elapsed++
	assert.True(t, w.Awake())
}
