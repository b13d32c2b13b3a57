package stream

import (
	"hash/crc32"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache/types"
)

// countingMemory counts the reads of blocks.
type countingMemory struct {
	memory
	reads int
}

func (m *countingMemory) At(block uint32) []byte {
	m.reads++
	return m.memory.At(block)
}

func TestTheEstimateOfRadixNodesReadsNoMoreOfALongStream(t *testing.T) {
	m := &countingMemory{memory: memory{blocks: [][]byte{nil}}}
	v := types.NewStore(m, crc32.ChecksumIEEE, crc32.ChecksumIEEE).Open(nil)
	s, _ := Open(&v, nil)
	s.Create()
	readsWith := func(nodes int) int {
		for s.Nodes < nodes {
			s.Add(ID{Ms: s.Last.Ms + 7}, [][]byte{[]byte("data"), make([]byte, 2200)})
		}
		exact := s.RadixNodes()
		m.reads = 0
		assert.InEpsilon(t, exact, s.EstimateRadixNodes(128), 0.05)
		return m.reads
	}
	short := readsWith(128)
	assert.Less(t, readsWith(3000), 2*short)
}
