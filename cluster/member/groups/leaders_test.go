package groups

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/raft"
)

func TestTheLeaderOfTheHighestTermIsKnown(t *testing.T) {
	l := make(leaders, 2)
	a, b := raft.NodeID{1}, raft.NodeID{2}
	_, known := l.of(1, 0)
	assert.False(t, known)
	assert.True(t, l.heard(1, 5, a, 0))
	assert.False(t, l.heard(1, 5, a, 1), "the same leader is no news")
	assert.False(t, l.heard(1, 4, b, 2), "an old leader still believes that it leads")
	node, known := l.of(1, 2)
	assert.Equal(t, a, node)
	assert.True(t, known)
	_, known = l.of(1, ClaimTTL+1)
	assert.False(t, known, "the leader was silent for too long")
	assert.True(t, l.heard(1, 6, b, ClaimTTL))
	assert.False(t, l.resigned(1, a))
	assert.True(t, l.resigned(1, b))
	_, known = l.of(1, ClaimTTL)
	assert.False(t, known)
	assert.False(t, l.heard(9, 1, a, 0), "a group that does not exist")

	assert.True(t, l.heard(0, 1, a, 0))
	assert.True(t, l.heard(1, 7, b, 0))
	assert.True(t, l.lost(a))
	assert.False(t, l.lost(a))
	_, known = l.of(0, 1)
	assert.False(t, known, "nobody can reach the node")
	_, known = l.of(1, 1)
	assert.True(t, known)
}
