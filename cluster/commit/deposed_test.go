package commit

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAFollowerThatForwardsWritesRunsTheReadsBeforeThem(t *testing.T) {
	r := newReplica(1)
	r.Publishes = true
	r.Lead(false)
	r.Retry()
	c := r.send("get a", "get b", "set a 1", "get a")
	r.Advance()
	require.Zero(t, r.executor.Finished.Len(), "the reads wait for their confirmation")
	r.confirm(0, Fresh)
	assert.Equal(t, 1, r.executor.Finished.Len())
	assert.Same(t, &c.calls[2], c.Batch.First)
	assert.Same(t, &c.calls[3], c.Batch.First.Next)
	assert.Empty(t, r.proposals)
}
