package shareddefs

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/topology"
	"duva/raft"
)

func at(version raft.Index, now time.Duration) Facts {
	return Facts{Self: raft.NodeID{1}, Now: now, Version: version, Random: func() uint64 { return 7 }}
}

// unanswered returns a change whose entry for version 3 has had no outcome.
func unanswered(t *testing.T) (*Queue, *Edit, *topology.Entry) {
	q, e := new(Queue), &Edit{Kind: Users, Changes: func() ([]topology.TextChange, error) {
		return []topology.TextChange{{Name: "ann", Body: "on"}}, nil
	}}
	require.True(t, q.Add(e, 0))
	step := q.Next(e, at(3, 0))
	require.Equal(t, Propose, step.Action)
	require.Equal(t, Retry, q.Proposed(e, Outcome{Result: raft.Unknown}, 0).Action)
	return q, e, step.Entry
}

func TestAnUnansweredEntryIsRepeatedUnchanged(t *testing.T) {
	q, e, entry := unanswered(t)
	assert.Same(t, entry, q.Next(e, at(9, 0)).Entry, "a snapshot may have brought its effect")
	assert.ErrorContains(t, q.Next(e, at(9, editTimeout)).Err, "UNKNOWN")
}

func TestTheLogDecidesAnUnansweredEntry(t *testing.T) {
	after := &topology.Topology{Users: topology.Texts{Version: 9}}
	q, e, entry := unanswered(t)
	q.Applied(entry, 9, after)
	assert.Equal(t, Step{Action: Complete, Version: 9}, q.Next(e, at(9, 0)))

	q, e, _ = unanswered(t)
	q.Applied(&topology.Entry{Kind: topology.UsersEntry, Base: 3}, 9, after)
	assert.EqualValues(t, 9, q.Next(e, at(9, 0)).Entry.Base, "another entry has won")
}

func TestAChangeFailsOnlyByCurrentTexts(t *testing.T) {
	q, e := new(Queue), &Edit{Changes: func() ([]topology.TextChange, error) { return nil, assert.AnError }}
	q.Add(e, 0)
	assert.Equal(t, Step{Action: Refresh}, q.Next(e, at(3, 0)))
	e.Refreshed()
	assert.Equal(t, Step{Action: End, Err: assert.AnError}, q.Next(e, at(3, 0)))
}

func TestAClearedChangeTakesNoFurtherStep(t *testing.T) {
	q, e, _ := unanswered(t)
	assert.Len(t, q.Clear(), 1)
	assert.Zero(t, q.Next(e, at(3, 0)))
	assert.False(t, q.Remove(e))
}
