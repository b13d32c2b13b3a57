package types

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// equalBlocks is a Memory whose blocks have 100 bytes.
type equalBlocks struct{ Memory }

func (equalBlocks) At(uint32) []byte { return make([]byte, 100) }

func TestSavedBlocksCountWhileAViewHoldsThem(t *testing.T) {
	s, h := &Store{memories: []Memory{equalBlocks{}}}, new(history)
	v := &view{history: h, saved: map[uint32]uint32{}}
	h.views = append(h.views, v)
	v.save(s, 1, 2)
	assert.Zero(t, s.Held())
	h.addHolders(s, 1)
	v.save(s, 3, 4)
	assert.Equal(t, 200, s.Held())
	h.addHolders(s, -1)
	assert.Zero(t, s.Held())
}
