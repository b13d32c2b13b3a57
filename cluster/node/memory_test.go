package node

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/internal/bufpool"
	"duva/config"
)

func TestSpareMemoryKeepsToMaxmemory(t *testing.T) {
	const size = 32 << 10
	const limit = 2 * pooledPart * size
	m := memory{owners: make([]usage, 1)}
	defer m.trimPool(0, 0)
	bufpool.Purge()
	for range 3 {
		bufpool.Values{}.Free(make([]byte, size))
	}
	m.owners[0].victim.Store(true)
	m.trimPool(limit, maxPooledBytes)
	assert.EqualValues(t, 2*size, m.counted(limit))

	m.owners[0].victim.Store(false)
	m.owners[0].bytes.Store(limit - 1)
	assert.EqualValues(t, limit-1, m.counted(limit), "no write is refused for it")
	m.trimPool(limit, maxPooledBytes)
	assert.Equal(t, size, bufpool.Values{}.Free(make([]byte, size)), "there is no room for it")
}

func TestAClusterEvictsForItsPoolOnlyIfItLacksRAM(t *testing.T) {
	const size = 32 << 10
	m := memory{owners: make([]usage, 1)}
	m.owners[0].victim.Store(true)
	defer m.trimPool(0, 0)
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
		m.trimPool(cfg.MaxMemory, mostCountedPool(cfg, tt.machine, 2))
		assert.Equal(t, tt.counted, m.counted(cfg.MaxMemory), "%+v", tt)
	}
}
