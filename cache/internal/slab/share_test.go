package slab

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestANewShareKeepsTheLastRecordOfAChunk(t *testing.T) {
	var s Allocator
	s.Init(nil)
	r := s.Alloc(32)
	s.SetShare(1 << 30)
	assert.NotEqual(t, r, s.Alloc(32))
}

func TestASmallShareReturnsItsMemoryInSmallSteps(t *testing.T) {
	const share = 4 << 20
	var s Allocator
	s.Init(nil)
	s.SetDense(true)
	s.SetShare(share)
	for s.Used < share {
		s.Alloc(4000)
	}
	for _, chunk := range s.memory {
		require.LessOrEqual(t, int(chunk.size), share/64, "keys would be evicted until such a chunk is empty")
	}
}
