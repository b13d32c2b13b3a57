package actor

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestABatchRunsPostponedWorkByStages(t *testing.T) {
	sys := New(Options{})
	defer sys.Stop()
	var ran []string
	postpone := func(stage Stage, name string, then func()) {
		require.True(t, sys.Postpone(stage, func() { ran = append(ran, name); then() }))
	}
	nothing := func() {}
	assert.False(t, sys.Postpone(Collect, nothing), "no batch is open")

	sys.BeginBatch()
	postpone(Emit, "emit", nothing)
	postpone(Decide, "decide", func() { postpone(Collect, "collect again", nothing) })
	postpone(Collect, "collect", nothing)
	assert.Empty(t, ran)
	sys.EndBatch()

	assert.Equal(t, []string{"collect", "decide", "collect again", "emit"}, ran)
	assert.False(t, sys.Postpone(Collect, nothing), "the batch has ended")
}

func TestEndlessWorkDoesNotKeepABatchOpen(t *testing.T) {
	sys := New(Options{})
	defer sys.Stop()
	refused, emitted := false, false
	var again func()
	again = func() { refused = !sys.Postpone(Collect, again) }
	sys.BeginBatch()
	sys.Postpone(Emit, func() { emitted = true })
	again()
	sys.EndBatch()
	assert.True(t, refused)
	assert.True(t, emitted)
}

// caller is an actor whose messages are functions.
type caller struct{}

func (caller) Receive(f func()) { f() }

func TestActorsOfABatchNeedNoWorkers(t *testing.T) {
	sys := New(Options{})
	defer sys.Stop()
	first, ran := Spawn[func()](sys, "first", 1, caller{}), 0
	others := []Ref[func()]{Spawn[func()](sys, "a", 1, caller{}), Spawn[func()](sys, "b", 1, caller{}), Spawn[func()](sys, "c", 1, caller{})}
	sys.BeginBatch()
	first.Post(&Envelope[func()]{Message: func() {
		for _, o := range others {
			o.TellNext(func() { ran++ })
		}
	}})
	sys.EndBatch()
	require.Zero(t, sys.workers.started.Load())
	assert.Equal(t, len(others), ran)
}

func TestATimerRunsTheWorkOfAStalledBatch(t *testing.T) {
	sys := New(Options{})
	defer sys.Stop()
	sys.BeginBatch() // its owner never ends it
	ran := false
	require.True(t, sys.Postpone(Emit, func() { ran = true }))
	fired := make(chan bool)
	After(sys, stalledBatch, Spawn[func()](sys, "ticking", 1, caller{}), func() { fired <- ran })
	assert.True(t, <-fired)
	assert.False(t, sys.Postpone(Emit, func() {}), "further work must not wait for that owner")
}
