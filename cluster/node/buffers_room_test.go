package node

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAFullCacheRefusesOnlyRepliesThatExceedItsMachine(t *testing.T) {
	m := memory{owners: make([]usage, 1)}
	m.owners[0].bytes.Store(200 << 20)
	m.compression.saved.Store(1 << 20)
	m.replies.Room = m.roomForReplies

	m.heap.Store(new(heapOf(242<<20, 0)))
	assert.True(t, m.replies.Fits(24<<20))
	assert.False(t, m.replies.Fits(32<<20))

	m.heap.Store(new(heapOf(1<<30, mappedBytes+210<<20)))
	assert.False(t, m.replies.Fits(24<<20), "ulimit -d leaves no such margin")
}
