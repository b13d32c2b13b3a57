package clusterjoin

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/raft"
)

// Between the answers of one poll a group can move from a node that answers late to one that has answered early.
func TestOneCensusDoesNotFindAGroupLost(t *testing.T) {
	poll := func(s raft.Standing) *Poll {
		return &Poll{answers: map[raft.NodeID]ReplicaStates{{1}: {Groups: []raft.Standing{s}}}}
	}
	vacant, voter := raft.Standing{Branch: 1}, raft.Standing{Branch: 1, Self: 1, Campaigns: true, Voters: []raft.ReplicaID{1}}
	assert.False(t, poll(vacant).lost(0, nil))
	assert.False(t, poll(vacant).lost(0, poll(voter)))
	assert.False(t, poll(voter).lost(0, poll(voter)))
	assert.True(t, poll(vacant).lost(0, poll(vacant)))
}
