package commit

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

const ms = time.Millisecond

func TestWritesWaitForTheClientsOfTheLastEntry(t *testing.T) {
	var g linger
	assert.Zero(t, g.wait(1, 10*ms), "nothing is expected yet")
	g.noteProposed(1, 10*ms)
	g.noteCommitted(20, 11*ms) // 19 batches have arrived meanwhile
	assert.Equal(t, 2*ms, g.wait(19, 11*ms), "twice as long as the last entry took")
	assert.Equal(t, ms/2, g.wait(19, 12*ms+ms/2))
	assert.Zero(t, g.wait(19, 13*ms), "they have waited for long enough")
	assert.Zero(t, g.wait(20, 11*ms), "all are there")

	g.noteProposed(20, 20*ms)
	g.noteCommitted(20, 60*ms)
	assert.Equal(t, maxLinger, g.wait(1, 60*ms), "the log was slow")
}

func TestWritesWaitSeldomForClientsThatDoNotReturn(t *testing.T) {
	var g linger
	waits, now := 0, time.Duration(0)
	const entries = 1000
	for range entries {
		if g.wait(1, now) > 0 {
			waits++
		}
		g.noteProposed(1, now)
		now += ms
		g.noteCommitted(20, now)
	}
	assert.Less(t, waits, entries/20)
	g.noteProposed(20, now)
	for g.skip > 0 {
		g.noteProposed(20, now)
	}
	g.noteProposed(20, now)
	g.noteCommitted(20, now+ms)
	assert.Equal(t, 2*ms, g.wait(1, now+ms), "the clients are back")
}
