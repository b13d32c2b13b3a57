package slab

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestANewShareKeepsTheLastRecordOfAChunk(t *testing.T) {
	var s Allocator
	s.Init(nil)
	r := s.Alloc(32)
	s.SetShare(1 << 30)
	assert.NotEqual(t, r, s.Alloc(32))
}
