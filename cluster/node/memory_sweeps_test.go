package node

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/ledger"
)

func TestSweepsGetTheirTurnsInOrder(t *testing.T) {
	n := startOn(t, Ports{Memory: 190 << 20, Cores: 1}, "--maxmemory", "100mb")
	m := sweepMemory{n}
	var allowances []int64
	for client := range int64(6) {
		_, allowance := m.Book(client, 1<<20)
		allowances = append(allowances, allowance>>10)
	}
	assert.Equal(t, []int64{0, 1024, 1024, 1024, 1024, 128}, allowances)
	assert.EqualValues(t, 6<<20, n.memory.sheet().Bytes[ledger.Sweeps])

	for _, client := range []int64{3, 2, 1} {
		assert.False(t, m.TakeTurn(client))
	}
	m.Release(3)
	m.Release(0)
	assert.False(t, m.TakeTurn(1))
	assert.True(t, m.TakeTurn(2))
	assert.EqualValues(t, 4<<20, n.memory.sheet().Bytes[ledger.Sweeps])
	assert.Equal(t, []int64{1}, n.memory.sweeps.admit(1, n.sys.Elapsed()+stalledSweep), "the second one has stalled")
}
