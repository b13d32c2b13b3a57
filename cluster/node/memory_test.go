package node

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/internal/bufpool"
	"duva/cluster/node/ledger"
	"duva/config"
)

// memoryOn returns the counters of a node with one shard actor.
func memoryOn(ram int64, cfg config.Config) *memory {
	m := &memory{owners: make([]usage, 1)}
	m.plan.Store(ledger.NewPlan(ledger.Machine{RAM: ram, Cores: 2}, &cfg))
	return m
}

func TestSpareMemoryKeepsToMaxmemory(t *testing.T) {
	const size = 32 << 10
	const limit = 2 * 32 * size
	m := memoryOn(0, config.Config{MaxMemory: limit})
	defer memoryOn(0, config.Config{}).trimPool()
	bufpool.Purge()
	for range 3 {
		bufpool.Values{}.Free(make([]byte, size))
	}
	m.owners[0].victim.Store(true)
	m.trimPool()
	assert.EqualValues(t, 2*size, m.counted(limit))

	m.owners[0].victim.Store(false)
	m.owners[0].bytes.Store(limit - 1)
	assert.EqualValues(t, limit-1, m.counted(limit), "no write is refused for it")
	m.trimPool()
	assert.Equal(t, size, bufpool.Values{}.Free(make([]byte, size)), "there is no room for it")
}

func TestAClusterEvictsForItsPoolOnlyIfItLacksRAM(t *testing.T) {
	const size = 32 << 10
	defer memoryOn(0, config.Config{}).trimPool()
	for _, tt := range []struct {
		cluster          bool
		machine, counted int64
	}{
		{true, 330 << 20, 0},
		{true, 330<<20 - 1000, 1000},
		{true, 250 << 20, size},
		{true, 0, size},
		{false, 330 << 20, size},
	} {
		bufpool.Purge()
		bufpool.Values{}.Free(make([]byte, size))
		cfg := &config.Config{MaxMemory: 200 << 20, Cluster: tt.cluster}
		m := memoryOn(tt.machine, *cfg)
		m.owners[0].victim.Store(true)
		m.trimPool()
		assert.Equal(t, tt.counted, m.counted(cfg.MaxMemory), "%+v", tt)
	}
}
