package actor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestDelayedWorkRunsInTheFirstBatchAfterItsWait(t *testing.T) {
	s, runs := New(Options{}), 0
	defer s.Stop()
	work := func() { runs++ }
	batch := func() {
		s.BeginBatch()
		s.EndBatch()
	}
	assert.False(t, s.Delay(0, work), "nobody has promised a batch")
	assert.Zero(t, s.Crowd(true))
	assert.True(t, s.Delay(0, work))
	assert.False(t, s.Delay(0, work), "one at a time")
	assert.Positive(t, s.Crowd(false), "the owner must not sleep")
	batch()
	assert.Equal(t, 1, runs)

	assert.Zero(t, s.Crowd(true))
	assert.True(t, s.Delay(time.Hour, work))
	batch()
	assert.Equal(t, 1, runs)
}
