package cluster

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node"
)

func TestAnEndedSpanKeepsNoData(t *testing.T) {
	for _, n := range []int{3, keptEntries + 1} {
		entries, ended := make([]node.Entry, n), false
		entries[1] = node.Entry{Index: 7, Data: []byte("a long value")}
		s := openSpan{entries: entries, done: func() { ended = true }}
		s.release()
		assert.True(t, ended)
		assert.Zero(t, entries[1], "Raft's own entries must not inherit the data")
		assert.Empty(t, s.entries)
		assert.Equal(t, n <= keptEntries, cap(s.entries) == n)
	}
}
