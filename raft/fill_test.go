package raft

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAPeerIsFilledUntilItHasCaughtUpOrPauses(t *testing.T) {
	m := new(Machine)
	m.lead.peers = []peer{{}}
	assert.False(t, m.IsCatchingUpPeer())
	m.lead.peers[0].restored = true
	assert.True(t, m.IsCatchingUpPeer())
	m.now = fillPause + 1
	assert.False(t, m.IsCatchingUpPeer())
}
