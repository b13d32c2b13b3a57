package session

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// newPipelineClient returns a client with a pipeline in its buffer, at the leader of the key foo.
func newPipelineClient(pipeline string) *client {
	w := newWorld()
	w.shared.SharesTrips = true
	w.member("foo", "")
	c := w.connect()
	c.Filled(copy(c.Buffer(), lines(pipeline)))
	return c
}

func TestAConvoyThatIsTakenBackTwiceRunsEachCommandOnce(t *testing.T) {
	c := newPipelineClient("INCR foo / MULTI / INCR foo / EXEC / INCR foo / MULTI / INCR foo")
	for _, convoy := range []bool{true, false} { // first the leader changes, then a replicated cluster splits
		require.Equal(t, Spread, c.Next(c.round, micros, 1))
		require.Equal(t, convoy, c.round.Convoy())
		c.readmit(c.round)
		c.round.Reset()
	}
	c.run()
	assert.Equal(t, ":1 +OK +QUEUED *1 :2 :3 +OK +QUEUED *1 :4", words(c.do(lines("EXEC"))))
}

func TestNoConvoyHasCommandsFromBeforeAChangeOfTheSession(t *testing.T) {
	for between, want := range map[string]bool{"PING": true, "READONLY": false} {
		c := newPipelineClient("INCR foo / " + between + " / MULTI / INCR foo / EXEC")
		c.Next(c.round, micros, 1)
		assert.Equal(t, want, c.round.Convoy(), between)
	}
}
