package slab

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Each chunk of a large class has 1,024 cells or nearly 1 MiB. So this holds for any mix of sizes.
func TestNumbersLastForTwoBillionRecordsAndATebibyte(t *testing.T) {
	var s Allocator
	s.Init(nil)
	const leastBytes = 1<<20 - MaxCell
	k := &s.classes[0]
	k.bytes = hugeFrom * fullChunk
	for k.cell = minCell; k.cell <= MaxCell; k.cell += unitBytes {
		cells := s.chunkBytes(0) / int(k.cell)
		require.True(t, cells == maxCells || cells < maxCells && cells*int(k.cell) >= leastBytes, "%d bytes", k.cell)
	}
	smaller := classCount * (1 + fittedEach) * 2 * hugeFrom // chunks before the classes are large
	assert.Less(t, smaller+2_000_000_000/maxCells+(1<<40)/leastBytes, s.MaxChunks)
}

func TestTheLastNumberHoldsRecords(t *testing.T) {
	c := newCells(t)
	c.memory, c.chunks = make([]extent, maxChunks-1, maxChunks), make([]chunk, maxChunks-1, maxChunks)
	c.classes[0].bytes = fullChunk
	for range maxCells {
		c.add(minCell)
	}
	assert.Equal(t, noRef-maxCells, c.refs[maxCells-1])
	assert.Len(t, c.At(c.refs[maxCells-1]), minCell)
	assert.True(t, c.Exhausted())
	for n := range c.refs {
		c.delete(n)
	}
	assert.Zero(t, c.Used)
}

func TestHugeChunksHoldRecordsAndAreUsedAgain(t *testing.T) {
	c := newCells(t)
	c.Full = 4 << 10
	for len(c.memory) == 0 || int(c.memory[len(c.memory)-1].size) < hugeChunks*c.Full {
		c.add(1000)
		require.Less(t, c.Used, 16<<20)
	}
	c.delete(len(c.refs) - 1)
	c.add(1000)
	assert.Zero(t, c.Dropped)
	c.check()
}
